"""S3, and the IAM roles for replication."""

import json

from cloud import *


def _create_bucket(name):
    s3.create_bucket(Bucket=unique(name))
    return unique(name)


def _create_bucket_in_us_west_1(name):
    s3_west.create_bucket(Bucket=unique(name), CreateBucketConfiguration={"LocationConstraint": "us-west-1"})
    return unique(name)


def _enable_versioning(client, bucket):
    client.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})


def _create_role():
    trust = '{"Version": "2012-10-17", "Statement": []}'
    return iam.create_role(RoleName=unique("role"), AssumeRolePolicyDocument=trust)["Role"]["Arn"]


def _replicate(source, target, role):
    rule = {
        "ID": "all",
        "Priority": 1,
        "Filter": {"Prefix": ""},
        "Status": "Enabled",
        "DeleteMarkerReplication": {"Status": "Enabled"},
        "Destination": {"Bucket": f"arn:aws:s3:::{target}"},
    }
    return s3.put_bucket_replication(Bucket=source, ReplicationConfiguration={"Role": role, "Rules": [rule]})


def _deny(resource, action="s3:*", **more):
    """Returns a bucket policy that denies an action to everybody."""
    statement = {"Effect": "Deny", "Principal": "*", "Action": action, "Resource": resource} | more
    return json.dumps({"Version": "2012-10-17", "Statement": [statement]})


def _deny_plain_http(bucket):
    return _deny([f"arn:aws:s3:::{bucket}/*"], Condition={"Bool": {"aws:SecureTransport": "false"}})


def creating_an_own_bucket_again_fails():
    bucket = _create_bucket_in_us_west_1("ours")
    location = {"LocationConstraint": "us-west-1"}
    expect_error("BucketAlreadyOwnedByYou", s3_west.create_bucket, Bucket=bucket, CreateBucketConfiguration=location)


def creating_an_own_bucket_again_in_us_east_1_succeeds():
    s3.create_bucket(Bucket=_create_bucket("ours"))


def rejects_locations_other_than_the_endpoints_region():
    other = {"LocationConstraint": "eu-west-1"}
    code = "IllegalLocationConstraintException"
    expect_error(code, s3_west.create_bucket, Bucket=unique("x"), CreateBucketConfiguration=other)
    expect_error(code, s3_west.create_bucket, Bucket=unique("x"))


def rejects_invalid_bucket_names():
    for invalid in ["Upper-case", "under_score", "ab", "192.0.2.1", "-x-y", "sthree-x", "backup--table-s3", "backup-an"]:
        expect_error("InvalidBucketName", s3.create_bucket, Bucket=invalid)


def new_buckets_are_encrypted_and_private():
    bucket = _create_bucket("new")
    rule = s3.get_bucket_encryption(Bucket=bucket)["ServerSideEncryptionConfiguration"]["Rules"][0]
    assert rule["ApplyServerSideEncryptionByDefault"] == {"SSEAlgorithm": "AES256"}
    assert all(s3.get_public_access_block(Bucket=bucket)["PublicAccessBlockConfiguration"].values())
    assert "Status" not in s3.get_bucket_versioning(Bucket=bucket)


def missing_settings_have_their_own_error_codes():
    bucket = _create_bucket("bare")
    expect_error("NoSuchTagSet", s3.get_bucket_tagging, Bucket=bucket)
    expect_error("NoSuchBucketPolicy", s3.get_bucket_policy, Bucket=bucket)
    expect_error("NoSuchLifecycleConfiguration", s3.get_bucket_lifecycle_configuration, Bucket=bucket)
    expect_error("ReplicationConfigurationNotFoundError", s3.get_bucket_replication, Bucket=bucket)
    expect_error("NoSuchBucket", s3.get_bucket_tagging, Bucket="nobody-has-this-bucket")
    expect_error("404", s3.head_bucket, Bucket="nobody-has-this-bucket")


def returns_bucket_settings_as_written():
    bucket = _create_bucket("set")
    rule = {
        "ID": "all",
        "Status": "Enabled",
        "Filter": {"Prefix": ""},
        "Transitions": [{"Days": 30, "StorageClass": "GLACIER_IR"}],
        "Expiration": {"Days": 365},
        "NoncurrentVersionExpiration": {"NoncurrentDays": 7},
        "AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 3},
    }
    s3.put_bucket_lifecycle_configuration(Bucket=bucket, LifecycleConfiguration={"Rules": [rule]})
    assert s3.get_bucket_lifecycle_configuration(Bucket=bucket)["Rules"] == [rule]
    policy = '{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:PutObject","Resource":"*"}]}'
    s3.put_bucket_policy(Bucket=bucket, Policy=policy)
    assert s3.get_bucket_policy(Bucket=bucket)["Policy"] == policy
    s3.put_bucket_tagging(Bucket=bucket, Tagging={"TagSet": [{"Key": "inferadb.com/name", "Value": "a b"}]})
    assert s3.get_bucket_tagging(Bucket=bucket)["TagSet"] == [{"Key": "inferadb.com/name", "Value": "a b"}]
    s3.delete_bucket_lifecycle(Bucket=bucket)
    expect_error("NoSuchLifecycleConfiguration", s3.get_bucket_lifecycle_configuration, Bucket=bucket)


def rejects_expiration_before_a_transition():
    rule = {"ID": "x", "Status": "Enabled", "Filter": {"Prefix": ""}, "Expiration": {"Days": 30}}
    rule["Transitions"] = [{"Days": 30, "StorageClass": "GLACIER_IR"}]
    request = {"Bucket": _create_bucket("days"), "LifecycleConfiguration": {"Rules": [rule]}}
    expect_error("InvalidArgument", s3.put_bucket_lifecycle_configuration, **request)


def redirects_to_the_region_of_a_bucket():
    bucket = _create_bucket_in_us_west_1("west")
    in_us_east_1 = boto3.client("s3", config=Config(retries={"total_max_attempts": 1}, s3={"addressing_style": "path"}))
    # boto3 follows the redirect, which contains the region.
    assert in_us_east_1.get_bucket_location(Bucket=bucket)["LocationConstraint"] == "us-west-1"


def a_bucket_with_object_versions_cannot_be_deleted():
    bucket = _create_bucket("full")
    _enable_versioning(s3, bucket)
    s3.put_object(Bucket=bucket, Key="k", Body=b"1")
    s3.delete_object(Bucket=bucket, Key="k")
    assert "Contents" not in s3.list_objects_v2(Bucket=bucket)
    expect_error("BucketNotEmpty", s3.delete_bucket, Bucket=bucket)
    listed = s3.list_object_versions(Bucket=bucket)
    for version in listed["Versions"] + listed["DeleteMarkers"]:
        s3.delete_object(Bucket=bucket, Key=version["Key"], VersionId=version["VersionId"])
    s3.delete_bucket(Bucket=bucket)


def replication_requires_versioning_on_both_buckets():
    source, target, role = _create_bucket("from"), _create_bucket_in_us_west_1("to"), _create_role()
    assert "Versioning must be" in expect_error("InvalidRequest", _replicate, source, target, role)
    _enable_versioning(s3, source)
    replicate = lambda: expect_error("InvalidRequest", _replicate, source, target, role)
    assert "must have versioning" in eventually(replicate, lambda message: "Destination" in message)
    _enable_versioning(s3_west, target)
    eventually(lambda: _replicate(source, target, role))
    expect_error("InvalidRequest", _replicate, source, "no-such-bucket-anywhere", role)


def a_new_role_becomes_usable_after_a_delay():
    source, target = _create_bucket("from"), _create_bucket_in_us_west_1("to")
    _enable_versioning(s3, source)
    _enable_versioning(s3_west, target)
    missing = "arn:aws:iam::123456789012:role/nobody"
    eventually(lambda: expect_error(None, _replicate, source, target, missing), lambda message: "Invalid role" in message)
    role = _create_role()
    assert "Invalid role" in expect_error("InvalidArgument", _replicate, source, target, role)
    eventually(lambda: _replicate(source, target, role))


def a_role_can_be_deleted_some_time_after_its_policies():
    _create_role()
    document = '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}'
    iam.put_role_policy(RoleName=unique("role"), PolicyName="p", PolicyDocument=document)
    expect_error("DeleteConflict", iam.delete_role, RoleName=unique("role"))
    iam.delete_role_policy(RoleName=unique("role"), PolicyName="p")
    expect_error("DeleteConflict", iam.delete_role, RoleName=unique("role"))
    eventually(lambda: iam.delete_role(RoleName=unique("role")))


def a_new_role_becomes_visible_after_a_delay():
    _create_role()
    expect_error("NoSuchEntity", iam.get_role, RoleName=unique("role"))
    eventually(lambda: iam.get_role(RoleName=unique("role")))
    expect_error("EntityAlreadyExists", _create_role)


def a_tls_only_bucket_accepts_objects():
    bucket = _create_bucket("tls")
    policy = _deny_plain_http(bucket)
    s3.put_bucket_policy(Bucket=bucket, Policy=policy)
    assert s3.get_bucket_policy(Bucket=bucket)["Policy"] == policy
    s3.put_object(Bucket=bucket, Key="k", Body=b"x")
    assert s3.get_object(Bucket=bucket, Key="k")["Body"].read() == b"x"
    s3.delete_object(Bucket=bucket, Key="k")
    s3.delete_bucket_policy(Bucket=bucket)
    expect_error("NoSuchBucketPolicy", s3.get_bucket_policy, Bucket=bucket)


def enforces_a_policy_that_denies_all_calls():
    bucket = _create_bucket("deny")
    s3.put_bucket_policy(Bucket=bucket, Policy=_deny([f"arn:aws:s3:::{bucket}/*"]))
    expect_error("AccessDenied", s3.put_object, Bucket=bucket, Key="k", Body=b"x")
    # A new policy replaces the old one.
    s3.put_bucket_policy(Bucket=bucket, Policy=_deny_plain_http(bucket))
    s3.put_object(Bucket=bucket, Key="k", Body=b"x")


def rejects_policies_that_are_not_json_objects():
    bucket = _create_bucket("odd")
    for invalid in ["policy", "[]", ""]:
        expect_error("MalformedPolicy", s3.put_bucket_policy, Bucket=bucket, Policy=invalid)
    expect_error("NoSuchBucket", s3.put_bucket_policy, Bucket=unique("none"), Policy=_deny(["arn:aws:s3:::none/*"]))


def a_bucket_policy_can_lock_out_the_owner():
    bucket = _create_bucket("closed")
    s3.put_bucket_policy(Bucket=bucket, Policy=_deny(f"arn:aws:s3:::{bucket}", "s3:GetBucketTagging"))
    expect_error("AccessDenied", s3.get_bucket_tagging, Bucket=bucket)
    s3.get_bucket_versioning(Bucket=bucket)
    s3.delete_bucket_policy(Bucket=bucket)
    expect_error("NoSuchTagSet", s3.get_bucket_tagging, Bucket=bucket)
