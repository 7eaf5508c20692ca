"""Classic Load Balancers."""

from cloud import *

classic = LazyClient("elb")


def _listeners(port):
    return {"Listeners": [{"Protocol": "TCP", "LoadBalancerPort": port, "InstancePort": 31000}]}


def _request(vpc_id):
    network = {"Subnets": [create_subnet(vpc_id)], "SecurityGroups": [create_group(vpc_id)]}
    return {"LoadBalancerName": unique("classic")} | network | _listeners(80)


def rejects_invalid_load_balancers():
    vpc_id = create_vpc()
    request = _request(vpc_id) | {"Scheme": "internal"}
    same_zone = request["Subnets"] + [create_subnet(vpc_id, "a", 1)]
    table = [
        ("ValidationError", "name", {"LoadBalancerName": "a" * 33}),
        ("ValidationError", "name", {"LoadBalancerName": "a-"}),
        ("SubnetNotFound", "subnet-0123", {"Subnets": ["subnet-0123"]}),
        ("InvalidConfigurationRequest", "same AZ", {"Subnets": same_zone}),
        ("InvalidSecurityGroup", "sg-0123", {"SecurityGroups": ["sg-0123"]}),
        ("InvalidSubnet", "no internet gateway", {"Scheme": "internet-facing"}),
    ]
    expect_errors(classic.create_load_balancer, request, table)
    expect_error("LoadBalancerNotFound", classic.describe_tags, LoadBalancerNames=[unique("classic")])
    classic.create_load_balancer(**request)
    expect_error("DuplicateLoadBalancerName", classic.create_load_balancer, **request | _listeners(81))


def a_deleted_load_balancer_keeps_its_interfaces_for_a_while():
    request = _request(create_public_vpc())
    classic.create_load_balancer(**request)
    delete_group = lambda: ec2.delete_security_group(GroupId=request["SecurityGroups"][0])
    delete_subnet = lambda: ec2.delete_subnet(SubnetId=request["Subnets"][0])
    expect_error("DependencyViolation", delete_group)
    classic.delete_load_balancer(LoadBalancerName=unique("classic"))
    expect_error("DependencyViolation", delete_group)
    expect_error("DependencyViolation", delete_subnet)
    eventually(delete_group)
    delete_subnet()
