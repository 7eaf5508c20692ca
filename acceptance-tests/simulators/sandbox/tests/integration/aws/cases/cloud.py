"""Clients of the sandbox's AWS, and helpers that create what a case needs."""

import os
import time

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

import models

boto3.DEFAULT_SESSION.events.register("after-call", models.check)

#: Without retries and client-side validation, a case sees the first answer.
ONCE = Config(retries={"total_max_attempts": 1}, read_timeout=20, parameter_validation=False)
#: Differs between cases that share a sandbox.
CASE_NUMBER = int(os.environ.get("CASE_NUMBER", "0"))
CIDR = os.environ["SANDBOX_NETWORK"]
TALOS = "540036508848"


def client(service, region="us-east-1", **more):
    return boto3.client(service, region_name=region, config=ONCE, **more)


class LazyClient:
    """Becomes a client on first use: creating one is slow."""

    def __init__(self, *args):
        self.args = args

    def __getattr__(self, attribute):
        real = client(*self.args)
        self.__class__, self.__dict__ = real.__class__, real.__dict__
        return getattr(real, attribute)


ec2 = LazyClient("ec2")
elb = LazyClient("elbv2")
iam = LazyClient("iam")
route53 = LazyClient("route53")
s3 = LazyClient("s3")
s3_west = LazyClient("s3", "us-west-1")


def expect_error(code, call, *args, **kwargs):
    """Asserts that the call fails with this error code (`None`: any), and returns the message."""
    try:
        result = call(*args, **kwargs)
    except ClientError as error:
        actual = error.response["Error"]["Code"]
        assert code in (None, actual), f"expected {code}, got {error}"
        return error.response["Error"]["Message"]
    raise AssertionError(f"expected {code}, got {result}")


def expect_errors(call, request, table):
    """Asserts an error for each row of the table: its code, a part of its message, and what differs from the request."""
    for code, words, changes in table:
        message = expect_error(code, call, **request | changes)
        assert words in message, f"expected {words!r}, got {message!r}"


def eventually(call, accept=bool, within=60):
    """Repeats the call until its result is accepted, and returns that. Errors count as not accepted."""
    deadline = time.monotonic() + within
    while True:
        try:
            result = call()
            if accept(result):
                return result
        except ClientError as error:
            result = error
        assert time.monotonic() < deadline, f"still {result} after {within} s"
        time.sleep(0.02)


def unique(name):
    """Returns a name that no other case uses."""
    return f"{name}-{CASE_NUMBER}"


def tag_specifications(resource_type, **tags):
    return [{"ResourceType": resource_type, "Tags": [{"Key": key, "Value": value} for key, value in tags.items()]}]


def create_vpc():
    vpc_id = ec2.create_vpc(CidrBlock=CIDR)["Vpc"]["VpcId"]
    eventually(lambda: ec2.describe_vpcs(VpcIds=[vpc_id]))
    return vpc_id


def create_subnet(vpc_id, zone="a", index=0):
    """Creates one of the case's four subnets, each with 64 addresses."""
    first, second, _, _ = CIDR.split("/")[0].split(".")
    block = f"{first}.{second}.{CASE_NUMBER}.{index * 64}/26"
    subnet = ec2.create_subnet(VpcId=vpc_id, CidrBlock=block, AvailabilityZone=f"us-east-1{zone}")["Subnet"]
    eventually(lambda: ec2.describe_subnets(SubnetIds=[subnet["SubnetId"]]))
    return subnet["SubnetId"]


def attach_gateway(vpc_id):
    gateway_id = ec2.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
    ec2.attach_internet_gateway(InternetGatewayId=gateway_id, VpcId=vpc_id)
    return gateway_id


def create_public_vpc():
    vpc_id = create_vpc()
    attach_gateway(vpc_id)
    return vpc_id


def create_group(vpc_id, name="nodes"):
    return ec2.create_security_group(GroupName=name, Description=name, VpcId=vpc_id)["GroupId"]


def allow_tcp(group_id, port, cidr="0.0.0.0/0"):
    permission = {"IpProtocol": "tcp", "FromPort": port, "ToPort": port, "IpRanges": [{"CidrIp": cidr}]}
    ec2.authorize_security_group_ingress(GroupId=group_id, IpPermissions=[permission])


def find_image(owner=TALOS, name="talos-v1.13.9-us-east-1-amd64"):
    images = ec2.describe_images(Owners=[owner], Filters=[{"Name": "name", "Values": [name]}])["Images"]
    return images[0]["ImageId"]


def run_instance(subnet_id, groups=(), token=None, **more):
    interface = {"DeviceIndex": 0, "SubnetId": subnet_id, "Groups": list(groups), "AssociatePublicIpAddress": True}
    request = {
        "ImageId": find_image(),
        "InstanceType": "m6i.large",
        "MinCount": 1,
        "MaxCount": 1,
        "NetworkInterfaces": [interface],
    }
    if token:
        request["ClientToken"] = token
    return ec2.run_instances(**(request | more))["Instances"][0]


def describe_instance(instance_id):
    return ec2.describe_instances(InstanceIds=[instance_id])["Reservations"][0]["Instances"][0]


def wait_for_state(instance_id, state):
    return eventually(lambda: describe_instance(instance_id), lambda instance: instance["State"]["Name"] == state)


def start_instance(subnet_id, groups=(), **more):
    """Runs an instance and waits until it is running."""
    return wait_for_state(run_instance(subnet_id, groups, **more)["InstanceId"], "running")


def create_load_balancer(name, subnets, groups=(), **more):
    request = {"Name": name, "Type": "network", "Subnets": subnets} | more
    if groups:
        request["SecurityGroups"] = list(groups)
    return elb.create_load_balancer(**request)["LoadBalancers"][0]


def create_target_group(name, vpc_id, port=6443, **more):
    request = {
        "Name": name,
        "Protocol": "TCP",
        "Port": port,
        "VpcId": vpc_id,
        "TargetType": "instance",
        "HealthyThresholdCount": 2,
        "UnhealthyThresholdCount": 2,
    } | more
    return elb.create_target_group(**request)["TargetGroups"][0]["TargetGroupArn"]


def create_listener(load_balancer_arn, target_group_arn, port=6443):
    action = {"Type": "forward", "TargetGroupArn": target_group_arn}
    created = elb.create_listener(LoadBalancerArn=load_balancer_arn, Protocol="TCP", Port=port, DefaultActions=[action])
    return created["Listeners"][0]["ListenerArn"]


def target_health(target_group_arn):
    """Returns the health of the group's first target, or `None` if it has no targets."""
    targets = elb.describe_target_health(TargetGroupArn=target_group_arn)["TargetHealthDescriptions"]
    return targets[0]["TargetHealth"] if targets else None
