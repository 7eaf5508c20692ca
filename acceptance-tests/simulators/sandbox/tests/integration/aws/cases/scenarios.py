"""Steps of the Rust tests in `scenarios.rs`, which set quotas, inject faults or switch accounts between them."""

import json
import os
from urllib.error import HTTPError
from urllib.request import Request, urlopen

from botocore.exceptions import ConnectionClosedError, ConnectionError as Unreachable, ReadTimeoutError

from cloud import *


def the_quota_rejects_a_second_instance():
    subnet_id = create_subnet(create_vpc())
    run_instance(subnet_id)
    assert "vCPU limit" in expect_error("VcpuLimitExceeded", run_instance, subnet_id)


def a_terminated_instance_does_not_count():
    subnet_id = create_subnet(create_vpc())
    ec2.terminate_instances(InstanceIds=[run_instance(subnet_id)["InstanceId"]])
    run_instance(subnet_id)


def calls_are_denied():
    message = expect_error("UnauthorizedOperation", ec2.create_vpc, CidrBlock=CIDR)
    assert "not authorized to perform: ec2:CreateVpc" in message
    expect_error("AccessDenied", elb.describe_load_balancers)
    expect_error("AccessDenied", iam.list_roles)
    expect_error("AccessDenied", route53.list_hosted_zones)
    expect_error("AccessDenied", s3.list_buckets)


def calls_are_throttled():
    expect_error("RequestLimitExceeded", ec2.describe_vpcs)
    expect_error("Throttling", elb.describe_load_balancers)
    expect_error("Throttling", iam.list_roles)
    expect_error("Throttling", route53.list_hosted_zones)
    expect_error("SlowDown", s3.list_buckets)


def calls_fail_with_server_errors():
    expect_error("InternalError", ec2.describe_vpcs)
    expect_error("InternalFailure", elb.describe_load_balancers)
    expect_error("InternalFailure", iam.list_roles)
    expect_error("InternalFailure", route53.list_hosted_zones)
    expect_error("InternalError", s3.list_buckets)


def the_client_token_returns_the_instance_of_a_lost_response():
    subnet_id = create_subnet(create_vpc())
    try:
        run_instance(subnet_id, token="lost")
        raise AssertionError("the response was not lost")
    except (ConnectionClosedError, Unreachable):
        pass
    instance_id = run_instance(subnet_id, token="lost")["InstanceId"]
    assert run_instance(subnet_id, token="lost")["InstanceId"] == instance_id


def a_call_completes_after_its_client_timed_out():
    impatient = boto3.client("ec2", config=Config(retries={"total_max_attempts": 1}, read_timeout=0.2))
    try:
        impatient.create_vpc(CidrBlock=CIDR, TagSpecifications=tag_specifications("vpc", Name="impatient"))
        raise AssertionError("the client did not time out")
    except ReadTimeoutError:
        pass
    by_name = [{"Name": "tag:Name", "Values": ["impatient"]}]
    eventually(lambda: ec2.describe_vpcs(Filters=by_name)["Vpcs"])


def writes_reject_resources_that_are_not_visible_yet():
    vpc_id = ec2.create_vpc(CidrBlock=CIDR)["Vpc"]["VpcId"]
    expect_error("InvalidVpcID.NotFound", ec2.create_subnet, VpcId=vpc_id, CidrBlock=CIDR)
    eventually(lambda: ec2.create_subnet(VpcId=vpc_id, CidrBlock=CIDR))


def create_named_vpc():
    ec2.create_vpc(CidrBlock=CIDR, TagSpecifications=tag_specifications("vpc", Name="mine"))


def another_account_does_not_see_the_vpc():
    assert client("sts").get_caller_identity()["Account"] == "210987654321"
    assert ec2.describe_vpcs(Filters=[{"Name": "tag:Name", "Values": ["mine"]}])["Vpcs"] == []


def create_bucket():
    s3.create_bucket(Bucket="mine-alone")


def another_account_cannot_access_the_bucket():
    expect_error("BucketAlreadyExists", s3.create_bucket, Bucket="mine-alone")
    expect_error("AccessDenied", s3.get_bucket_tagging, Bucket="mine-alone")
    expect_error("403", s3.head_bucket, Bucket="mine-alone")


def unknown_credentials_are_rejected():
    unknown = {"aws_access_key_id": "AKIANOBODYKNOWS00000", "aws_secret_access_key": "x"}
    expect_error("AuthFailure", client("ec2", **unknown).describe_vpcs)
    expect_error("InvalidClientTokenId", client("sts", **unknown).get_caller_identity)
    expect_error("InvalidAccessKeyId", client("s3", **unknown).list_buckets)


def the_control_api_injects_faults_and_lists_calls():
    def control(method, path, body=None):
        data = None if body is None else json.dumps(body).encode()
        request = Request(os.environ["SANDBOX_CONTROL_URL"] + path, data=data, method=method)
        return json.load(urlopen(request, timeout=20))

    control("POST", "/faults", {"matcher": {"action": "CreateVpc"}, "injection": {"fault": "throttle"}, "times": 1})
    expect_error("RequestLimitExceeded", ec2.create_vpc, CidrBlock=CIDR)
    vpc_id = ec2.create_vpc(CidrBlock=CIDR)["Vpc"]["VpcId"]
    assert [resource["id"] for resource in control("GET", "/inventory")] == [vpc_id]
    assert control("GET", "/created") == {"CreateVpc": 1}
    calls = control("GET", "/ledger")
    assert [call["outcome"] for call in calls] == [{"failed": "RequestLimitExceeded"}, "ok"]
    assert control("GET", "/ledger?after=1") == calls[1:]
    control("POST", "/faults", {"matcher": {}, "injection": "lose_answer", "times": None})
    control("DELETE", "/faults")
    ec2.describe_vpcs()
    control("POST", "/quota", {"instances": 0})
    expect_error("VcpuLimitExceeded", run_instance, create_subnet(vpc_id))
    for invalid in [{"matcher": {"verb": "x"}, "injection": "lose_answer"}, {}]:
        try:
            control("POST", "/faults", invalid)
            raise AssertionError("accepted")
        except HTTPError as error:
            assert error.code == 400


def run_and_terminate_an_instance():
    more = {"UserData": "machine: secret", "TagSpecifications": tag_specifications("instance", Name="n1")}
    instance_id = start_instance(create_subnet(create_vpc()), **more)["InstanceId"]
    ec2.terminate_instances(InstanceIds=[instance_id])
    wait_for_state(instance_id, "terminated")
