import os

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

ACCOUNT = dict(AccountId="123456789012")


def refused(code, call, **parameters):
    try:
        call(**parameters)
    except ClientError as error:
        assert error.response["Error"]["Code"] == code, error
    else:
        raise AssertionError(f"{parameters} should fail with {code}")


def tags(**pairs):
    return [dict(Key=key, Value=value) for key, value in pairs.items()]


# Budgets
budgets = boto3.client("budgets")
budget = dict(BudgetName="test", BudgetType="COST", TimeUnit="MONTHLY", BudgetLimit=dict(Amount="2000", Unit="USD"))
named = dict(ACCOUNT, BudgetName="test")
arn = dict(ResourceARN="arn:aws:budgets::123456789012:budget/test")
budgets.create_budget(**ACCOUNT, Budget=budget, ResourceTags=tags(a="1", b="2"))
refused("DuplicateRecordException", budgets.create_budget, **ACCOUNT, Budget=budget)
refused("AccessDeniedException", budgets.describe_budget, AccountId="999999999999", BudgetName="test")
budgets.update_budget(**ACCOUNT, NewBudget=dict(budget, BudgetLimit=dict(Amount="5", Unit="USD")))
assert budgets.describe_budget(**named)["Budget"]["BudgetLimit"]["Amount"] == "5.0"

notification = dict(named, Notification=dict(NotificationType="ACTUAL", ComparisonOperator="GREATER_THAN", Threshold=80))
emails = [dict(SubscriptionType="EMAIL", Address=f"{number}@example.com") for number in range(11)]
refused("CreationLimitExceededException", budgets.create_notification, **notification, Subscribers=emails)
budgets.create_notification(**notification, Subscribers=emails[:2])
refused("DuplicateRecordException", budgets.create_notification, **notification, Subscribers=emails[:1])
assert budgets.describe_subscribers_for_notification(**notification)["Subscribers"] == emails[:2]
budgets.delete_notification(**notification)
refused("NotFoundException", budgets.describe_subscribers_for_notification, **notification)

budgets.tag_resource(**arn, ResourceTags=tags(c="3"))
budgets.untag_resource(**arn, ResourceTagKeys=["a"])
assert budgets.list_tags_for_resource(**arn)["ResourceTags"] == tags(b="2", c="3")
budgets.delete_budget(**named)
refused("NotFoundException", budgets.list_tags_for_resource, **arn)

# S3 Control has the same tags as S3.
s3 = boto3.client("s3")
control = boto3.client("s3control", config=Config(proxies=dict(http=os.environ["AWS_ENDPOINT_URL"])))
bucket = dict(ACCOUNT, ResourceArn="arn:aws:s3:::tagged")
refused("NoSuchResource", control.list_tags_for_resource, **bucket)
s3.create_bucket(Bucket="tagged")
s3.put_bucket_tagging(Bucket="tagged", Tagging=dict(TagSet=tags(**{"old/1": "", "old/2": "", "kept": "1"})))
control.tag_resource(**bucket, Tags=tags(team="db"))
control.untag_resource(**bucket, TagKeys=["old/1", "old/2"])
assert control.list_tags_for_resource(**bucket)["Tags"] == s3.get_bucket_tagging(Bucket="tagged")["TagSet"] == tags(kept="1", team="db")

# Cost Explorer knows the keys that resources have had.
explorer = boto3.client("ce")
update = explorer.update_cost_allocation_tags_status
refused("ValidationException", update, CostAllocationTagsStatus=[dict(TagKey="unused", Status="Active")])
s3.delete_bucket(Bucket="tagged")
update(CostAllocationTagsStatus=[dict(TagKey="team", Status="Active")])
for status, key in [("Active", "team"), ("Inactive", "kept")]:
    assert [tag["TagKey"] for tag in explorer.list_cost_allocation_tags(Status=status)["CostAllocationTags"]] == [key]

# The parameter of Amazon Linux names an image of its region.
parameter = "/aws/service/ami-amazon-linux-latest/al2023-ami-kernel-default-"
ssm = boto3.client("ssm", region_name="us-west-2")
ids = [ssm.get_parameter(Name=parameter + "arm64")["Parameter"]["Value"]]
[image] = boto3.client("ec2", region_name="us-west-2").describe_images(ImageIds=ids)["Images"]
assert (image["Architecture"], image["BlockDeviceMappings"][0]["Ebs"]["VolumeSize"]) == ("arm64", 8), image
refused("InvalidAMIID.NotFound", boto3.client("ec2").describe_images, ImageIds=ids)
refused("ParameterNotFound", ssm.get_parameter, Name=parameter + "riscv")
