"""Network load balancers, target groups and health checks."""

import socket
import threading

from cloud import *


def _serve(address, port=6443):
    """Sends `hello` to every client."""
    server = socket.socket()
    server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    server.bind((address, port))
    server.listen()

    def greet():
        while True:
            try:
                connection, _ = server.accept()
                connection.sendall(b"hello")
                connection.close()
            except OSError:
                return

    threading.Thread(target=greet, daemon=True).start()
    return server


def _greeting(address, source=None, port=6443):
    """Returns what the server sends, or nothing if no answer arrives."""
    source = (source, 0) if source else None
    with socket.create_connection((address, port), timeout=1, source_address=source) as connection:
        try:
            return connection.recv(5)
        except TimeoutError:
            return b""


def _create_service(open_nodes=True):
    """Creates a load balancer with one target that serves. `open_nodes` lets clients reach the node."""
    vpc_id = create_public_vpc()
    subnet_id = create_subnet(vpc_id)
    outer, nodes = create_group(vpc_id, "outer"), create_group(vpc_id, "nodes")
    allow_tcp(outer, 6443)
    if open_nodes:
        allow_tcp(nodes, 6443)
    load_balancer = create_load_balancer(unique("service"), [subnet_id], [outer])
    targets = create_target_group(unique("service"), vpc_id)
    create_listener(load_balancer["LoadBalancerArn"], targets)
    instance = start_instance(subnet_id, [nodes])
    elb.register_targets(TargetGroupArn=targets, Targets=[{"Id": instance["InstanceId"]}])
    server = _serve(instance["PrivateIpAddress"])
    return load_balancer, targets, instance, nodes, server


def _wait_for_health(targets, state):
    eventually(lambda: target_health(targets), lambda health: health["State"] == state)


def validates_names():
    vpc_id = create_public_vpc()
    subnet_id = create_subnet(vpc_id)
    for invalid in ["x" * 33, "-x", "x-", "a_b", "internal-x"]:
        expect_error("ValidationError", create_load_balancer, invalid, [subnet_id])
    for invalid in ["x" * 33, "-x", "x-", "a_b"]:
        expect_error("ValidationError", create_target_group, invalid, vpc_id)


def creating_a_load_balancer_twice_returns_the_first():
    subnet_id = create_subnet(create_public_vpc())
    first = create_load_balancer(unique("twice"), [subnet_id])
    assert create_load_balancer(unique("twice"), [subnet_id])["LoadBalancerArn"] == first["LoadBalancerArn"]
    expect_error("DuplicateLoadBalancerName", create_load_balancer, unique("twice"), [subnet_id], Scheme="internal")


def creating_a_target_group_twice_returns_the_first():
    vpc_id = create_public_vpc()
    assert create_target_group(unique("twice"), vpc_id) == create_target_group(unique("twice"), vpc_id)
    expect_error("DuplicateTargetGroupName", create_target_group, unique("twice"), vpc_id, 6444)


def creating_a_listener_twice_returns_the_first():
    vpc_id = create_public_vpc()
    load_balancer = create_load_balancer(unique("ports"), [create_subnet(vpc_id)])["LoadBalancerArn"]
    one, two = create_target_group(unique("one"), vpc_id), create_target_group(unique("two"), vpc_id)
    assert create_listener(load_balancer, one) == create_listener(load_balancer, one)
    expect_error("DuplicateListener", create_listener, load_balancer, two)


def a_target_group_belongs_to_one_load_balancer():
    vpc_id = create_public_vpc()
    subnet_id = create_subnet(vpc_id)
    first = create_load_balancer(unique("first"), [subnet_id])["LoadBalancerArn"]
    second = create_load_balancer(unique("second"), [subnet_id])["LoadBalancerArn"]
    targets = create_target_group(unique("one"), vpc_id)
    create_listener(first, targets)
    expect_error("TargetGroupAssociationLimit", create_listener, second, targets)


def an_internet_facing_load_balancer_requires_an_internet_gateway():
    expect_error("InvalidSubnet", create_load_balancer, unique("none"), [create_subnet(create_vpc())])


def rejects_two_subnets_in_one_zone():
    vpc_id = create_public_vpc()
    subnets = [create_subnet(vpc_id), create_subnet(vpc_id, index=1)]
    expect_error("InvalidConfigurationRequest", create_load_balancer, unique("zones"), subnets)


def a_load_balancer_becomes_visible_and_active_after_a_delay():
    created = create_load_balancer(unique("slow"), [create_subnet(create_public_vpc())])
    arn = created["LoadBalancerArn"]
    assert created["State"]["Code"] == "provisioning" and ":loadbalancer/net/" in arn
    expect_error("LoadBalancerNotFound", elb.describe_load_balancers, LoadBalancerArns=[arn])
    expect_error("LoadBalancerNotFound", elb.describe_load_balancers, Names=[unique("slow")])
    state = lambda: elb.describe_load_balancers(LoadBalancerArns=[arn])["LoadBalancers"][0]["State"]["Code"]
    eventually(state, lambda state: state == "active")


def a_load_balancer_created_without_security_groups_cannot_get_any():
    vpc_id = create_public_vpc()
    subnet_id, one, two = create_subnet(vpc_id), create_group(vpc_id, "one"), create_group(vpc_id, "two")
    without = create_load_balancer(unique("without"), [subnet_id])["LoadBalancerArn"]
    expect_error("InvalidConfigurationRequest", elb.set_security_groups, LoadBalancerArn=without, SecurityGroups=[one])
    arn = create_load_balancer(unique("with"), [subnet_id], [one])["LoadBalancerArn"]
    elb.set_security_groups(LoadBalancerArn=arn, SecurityGroups=[two])
    load_balancer = eventually(lambda: elb.describe_load_balancers(LoadBalancerArns=[arn])["LoadBalancers"][0])
    assert load_balancer["SecurityGroups"] == [two]


def a_deleted_load_balancer_keeps_its_interfaces_for_a_while():
    vpc_id = create_public_vpc()
    subnet_id, group_id = create_subnet(vpc_id), create_group(vpc_id)
    arn = create_load_balancer(unique("gone"), [subnet_id], [group_id])["LoadBalancerArn"]
    elb.delete_load_balancer(LoadBalancerArn=arn)
    in_vpc = [{"Name": "vpc-id", "Values": [vpc_id]}]
    interfaces = ec2.describe_network_interfaces(Filters=in_vpc)["NetworkInterfaces"]
    assert [interface["Description"] for interface in interfaces] == ["ELB " + arn.split(":loadbalancer/")[1]]
    expect_error("DependencyViolation", ec2.delete_subnet, SubnetId=subnet_id)
    expect_error("DependencyViolation", ec2.delete_security_group, GroupId=group_id)
    eventually(lambda: ec2.delete_security_group(GroupId=group_id))
    ec2.delete_subnet(SubnetId=subnet_id)
    elb.delete_load_balancer(LoadBalancerArn=arn)


def a_target_group_in_use_cannot_be_deleted():
    vpc_id = create_public_vpc()
    load_balancer = create_load_balancer(unique("use"), [create_subnet(vpc_id)])["LoadBalancerArn"]
    targets = create_target_group(unique("use"), vpc_id)
    listener = create_listener(load_balancer, targets)
    expect_error("ResourceInUse", elb.delete_target_group, TargetGroupArn=targets)
    elb.delete_listener(ListenerArn=listener)
    elb.delete_target_group(TargetGroupArn=targets)


def deletion_protection_prevents_deletion():
    arn = create_load_balancer(unique("kept"), [create_subnet(create_public_vpc())])["LoadBalancerArn"]
    protect = lambda value: elb.modify_load_balancer_attributes(
        LoadBalancerArn=arn, Attributes=[{"Key": "deletion_protection.enabled", "Value": value}]
    )
    protect("true")
    expect_error("OperationNotPermitted", elb.delete_load_balancer, LoadBalancerArn=arn)
    protect("false")
    elb.delete_load_balancer(LoadBalancerArn=arn)


def rejects_invalid_attributes():
    vpc_id = create_public_vpc()
    arn = create_load_balancer(unique("attrs"), [create_subnet(vpc_id)])["LoadBalancerArn"]
    invalid = [{"Key": "idle_timeout.timeout_seconds", "Value": "60"}]
    expect_error("ValidationError", elb.modify_load_balancer_attributes, LoadBalancerArn=arn, Attributes=invalid)
    targets = create_target_group(unique("attrs"), vpc_id)
    invalid = [{"Key": "preserve_client_ip.enabled", "Value": "no"}]
    expect_error("ValidationError", elb.modify_target_group_attributes, TargetGroupArn=targets, Attributes=invalid)
    invalid = [{"Key": "proxy_protocol_v2.enabled", "Value": "v2"}]
    expect_error("ValidationError", elb.modify_target_group_attributes, TargetGroupArn=targets, Attributes=invalid)


def preserves_client_addresses_by_default():
    targets = create_target_group(unique("keep"), create_vpc())

    def preserves_client_ip():
        described = eventually(lambda: elb.describe_target_group_attributes(TargetGroupArn=targets))
        attributes = {attribute["Key"]: attribute["Value"] for attribute in described["Attributes"]}
        return attributes["preserve_client_ip.enabled"]

    assert preserves_client_ip() == "true"
    off = [{"Key": "preserve_client_ip.enabled", "Value": "false"}]
    elb.modify_target_group_attributes(TargetGroupArn=targets, Attributes=off)
    assert preserves_client_ip() == "false"


def validates_health_check_settings():
    expect_error("ValidationError", create_target_group, unique("limits"), create_vpc(), HealthyThresholdCount=1)
    expect_error("ValidationError", create_target_group, unique("limits"), create_vpc(), HealthCheckIntervalSeconds=4)


def registers_only_running_instances_of_its_vpc():
    vpc_id = create_public_vpc()
    targets = create_target_group(unique("running"), vpc_id)
    instance_id = run_instance(create_subnet(vpc_id))["InstanceId"]
    register = lambda target: elb.register_targets(TargetGroupArn=targets, Targets=[{"Id": target}])
    expect_error("InvalidTarget", register, instance_id)
    wait_for_state(instance_id, "running")
    register(instance_id)
    expect_error("InvalidTarget", register, "i-0123456789abcdef0")
    expect_error("InvalidTarget", register, start_instance(create_subnet(create_vpc()))["InstanceId"])


def the_quota_of_targets_counts_all_target_groups():
    vpc_id = create_public_vpc()
    subnet_id = create_subnet(vpc_id)
    load_balancer = create_load_balancer(unique("quota"), [subnet_id])["LoadBalancerArn"]
    http, https = [create_target_group(unique(name), vpc_id) for name in ["quota-a", "quota-b"]]
    create_listener(load_balancer, http)
    create_listener(load_balancer, https, port=443)
    instance_id = start_instance(subnet_id)["InstanceId"]
    targets = [{"Id": instance_id, "Port": port} for port in range(1, 252)]
    elb.register_targets(TargetGroupArn=http, Targets=targets)
    expect_error("TooManyTargets", elb.register_targets, TargetGroupArn=https, Targets=targets)
    elb.register_targets(TargetGroupArn=https, Targets=targets[:249])
    elb.register_targets(TargetGroupArn=http, Targets=targets)


def describe_calls_return_pages():
    vpc_id = create_vpc()
    created = {create_target_group(unique(name), vpc_id) for name in ["page-a", "page-b", "page-c"]}
    eventually(lambda: elb.describe_target_groups(TargetGroupArns=list(created)))
    listed, marker = set(), {}
    while marker is not None:
        page = elb.describe_target_groups(PageSize=1, **marker)
        assert len(page["TargetGroups"]) <= 1
        listed |= {group["TargetGroupArn"] for group in page["TargetGroups"]}
        marker = {"Marker": page["NextMarker"]} if "NextMarker" in page else None
    assert created <= listed
    expect_error("ValidationError", elb.describe_target_groups, PageSize=401)


def target_health_follows_the_health_checks():
    vpc_id = create_public_vpc()
    subnet_id, group_id = create_subnet(vpc_id), create_group(vpc_id)
    allow_tcp(group_id, 6443)
    targets = create_target_group(unique("health"), vpc_id)
    instance = start_instance(subnet_id, [group_id])
    elb.register_targets(TargetGroupArn=targets, Targets=[{"Id": instance["InstanceId"]}])
    assert target_health(targets)["Reason"] == "Target.NotInUse"
    load_balancer = create_load_balancer(unique("health"), [subnet_id])
    create_listener(load_balancer["LoadBalancerArn"], targets)
    assert target_health(targets)["State"] == "initial"
    _wait_for_health(targets, "unhealthy")
    server = _serve(instance["PrivateIpAddress"])
    _wait_for_health(targets, "healthy")
    assert _greeting(load_balancer["DNSName"]) == b"hello"
    server.shutdown(socket.SHUT_RDWR)
    server.close()
    _wait_for_health(targets, "unhealthy")


def a_deregistered_target_drains_and_disappears():
    _, targets, instance, _, _ = _create_service()
    target = [{"Id": instance["InstanceId"]}]
    elb.deregister_targets(TargetGroupArn=targets, Targets=target)
    assert target_health(targets)["State"] == "draining"
    eventually(lambda: target_health(targets), lambda health: health is None)
    elb.deregister_targets(TargetGroupArn=targets, Targets=target)
    described = elb.describe_target_health(TargetGroupArn=targets, Targets=target)
    assert described["TargetHealthDescriptions"][0]["TargetHealth"]["Reason"] == "Target.NotRegistered"


def a_terminated_instance_is_deregistered():
    _, targets, instance, _, _ = _create_service()
    ec2.terminate_instances(InstanceIds=[instance["InstanceId"]])
    eventually(lambda: target_health(targets), lambda health: health is None)


def a_target_cannot_reach_itself_while_client_addresses_are_preserved():
    load_balancer, targets, instance, _, _ = _create_service()
    _wait_for_health(targets, "healthy")
    address = load_balancer["DNSName"]
    assert _greeting(address) == b"hello"
    assert _greeting(address, source=instance["PrivateIpAddress"]) == b""
    off = [{"Key": "preserve_client_ip.enabled", "Value": "false"}]
    elb.modify_target_group_attributes(TargetGroupArn=targets, Attributes=off)
    assert _greeting(address, source=instance["PrivateIpAddress"]) == b"hello"


def a_closed_security_group_makes_a_target_unhealthy():
    load_balancer, targets, _, nodes, _ = _create_service(open_nodes=False)
    _wait_for_health(targets, "unhealthy")
    assert _greeting(load_balancer["DNSName"]) == b""
    source = {"GroupId": load_balancer["SecurityGroups"][0]}
    rule = {"IpProtocol": "tcp", "FromPort": 6443, "ToPort": 6443, "UserIdGroupPairs": [source]}
    ec2.authorize_security_group_ingress(GroupId=nodes, IpPermissions=[rule])
    _wait_for_health(targets, "healthy")
    assert _greeting(load_balancer["DNSName"]) == b"hello"


def the_security_group_of_a_load_balancer_filters_clients():
    load_balancer, targets, _, _, _ = _create_service()
    _wait_for_health(targets, "healthy")
    assert _greeting(load_balancer["DNSName"]) == b"hello"
    everyone = {"IpProtocol": "tcp", "FromPort": 6443, "ToPort": 6443, "IpRanges": [{"CidrIp": "0.0.0.0/0"}]}
    ec2.revoke_security_group_ingress(GroupId=load_balancer["SecurityGroups"][0], IpPermissions=[everyone])
    assert _greeting(load_balancer["DNSName"]) == b""


def rejects_zones_without_load_balancers():
    subnet_id = create_subnet(create_public_vpc(), "e")
    expect_error("AvailabilityZoneNotSupported", create_load_balancer, unique("lb"), [subnet_id])


def validates_the_characters_of_tags():
    def create_tagged(value):
        return create_target_group(unique("tg"), create_vpc(), Tags=[{"Key": "k", "Value": value}])

    expect_error("ValidationError", create_tagged, "a,b")
    create_tagged("Zürich: a/b=c+d-e@f_g.h")
    role = {"RoleName": unique("role"), "AssumeRolePolicyDocument": "{}", "Tags": [{"Key": "k#", "Value": ""}]}
    expect_error("ValidationError", iam.create_role, **role)
