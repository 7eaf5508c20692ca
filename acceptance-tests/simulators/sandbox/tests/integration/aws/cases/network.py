"""VPCs, subnets, gateways, security groups and tags."""

from cloud import *


def new_resources_become_visible_after_a_delay():
    vpc_id = ec2.create_vpc(CidrBlock=CIDR)["Vpc"]["VpcId"]
    expect_error("InvalidVpcID.NotFound", ec2.describe_vpcs, VpcIds=[vpc_id])
    by_filter = lambda: ec2.describe_vpcs(Filters=[{"Name": "vpc-id", "Values": [vpc_id]}])["Vpcs"]
    assert by_filter() == []
    eventually(by_filter)
    assert ec2.describe_vpcs(VpcIds=[vpc_id])["Vpcs"]


def tag_changes_become_visible_after_a_delay():
    vpc_id = create_vpc()
    ec2.create_tags(Resources=[vpc_id], Tags=[{"Key": "a", "Value": "1"}])
    read = lambda: ec2.describe_vpcs(VpcIds=[vpc_id])["Vpcs"][0].get("Tags", [])
    assert read() == []
    eventually(read)
    ec2.delete_tags(Resources=[vpc_id], Tags=[{"Key": "a"}])
    assert read() != []
    eventually(read, lambda tags: tags == [])


def tagging_a_missing_resource_fails():
    expect_error("InvalidVpcID.NotFound", ec2.create_tags, Resources=["vpc-0123"], Tags=[{"Key": "a", "Value": "1"}])


def rejects_reserved_tag_keys():
    expect_error(
        "InvalidParameterValue", ec2.create_tags, Resources=[create_vpc()], Tags=[{"Key": "aws:a", "Value": "1"}]
    )


def rejects_tag_specifications_of_another_resource_type():
    subnet_tags = tag_specifications("subnet", a="1")
    expect_error("InvalidParameterValue", ec2.create_vpc, CidrBlock=CIDR, TagSpecifications=subnet_tags)


def a_subnet_cannot_be_deleted_until_its_instances_are_terminated():
    subnet_id = create_subnet(create_vpc())
    instance_id = run_instance(subnet_id)["InstanceId"]
    expect_error("DependencyViolation", ec2.delete_subnet, SubnetId=subnet_id)
    ec2.terminate_instances(InstanceIds=[instance_id])
    expect_error("DependencyViolation", ec2.delete_subnet, SubnetId=subnet_id)
    wait_for_state(instance_id, "terminated")
    ec2.delete_subnet(SubnetId=subnet_id)


def a_security_group_used_by_an_instance_cannot_be_deleted():
    vpc_id = create_vpc()
    group_id = create_group(vpc_id)
    run_instance(create_subnet(vpc_id), [group_id])
    expect_error("DependencyViolation", ec2.delete_security_group, GroupId=group_id)


def a_security_group_referenced_by_another_cannot_be_deleted():
    vpc_id = create_vpc()
    referenced, referencing = create_group(vpc_id, "one"), create_group(vpc_id, "two")
    rule = [{"IpProtocol": "tcp", "FromPort": 1, "ToPort": 2, "UserIdGroupPairs": [{"GroupId": referenced}]}]
    ec2.authorize_security_group_ingress(GroupId=referencing, IpPermissions=rule)
    expect_error("DependencyViolation", ec2.delete_security_group, GroupId=referenced)
    ec2.revoke_security_group_ingress(GroupId=referencing, IpPermissions=rule)
    ec2.delete_security_group(GroupId=referenced)


def a_security_group_that_references_itself_can_be_deleted():
    group_id = create_group(create_vpc())
    rule = [{"IpProtocol": "-1", "UserIdGroupPairs": [{"GroupId": group_id}]}]
    ec2.authorize_security_group_ingress(GroupId=group_id, IpPermissions=rule)
    ec2.delete_security_group(GroupId=group_id)


def security_group_names_are_unique_in_a_vpc():
    vpc_id = create_vpc()
    create_group(vpc_id)
    expect_error("InvalidGroup.Duplicate", create_group, vpc_id)
    create_group(create_vpc())


def rejects_duplicate_security_group_rules():
    group_id = create_group(create_vpc())
    allow_tcp(group_id, 6443)
    expect_error("InvalidPermission.Duplicate", allow_tcp, group_id, 6443)


def rejects_invalid_characters_in_descriptions():
    vpc_id = create_vpc()
    create = ec2.create_security_group
    expect_error("InvalidParameterValue", create, GroupName="n", Description="the node's", VpcId=vpc_id)


def the_default_security_group_cannot_be_deleted():
    in_vpc = [{"Name": "vpc-id", "Values": [create_vpc()]}]
    groups = ec2.describe_security_groups(Filters=in_vpc)["SecurityGroups"]
    expect_error("CannotDelete", ec2.delete_security_group, GroupId=groups[0]["GroupId"])


def a_vpc_with_resources_cannot_be_deleted():
    vpc_id = create_vpc()
    group_id = create_group(vpc_id)
    expect_error("DependencyViolation", ec2.delete_vpc, VpcId=vpc_id)
    ec2.delete_security_group(GroupId=group_id)
    gateway_id = attach_gateway(vpc_id)
    expect_error("DependencyViolation", ec2.delete_vpc, VpcId=vpc_id)
    ec2.detach_internet_gateway(InternetGatewayId=gateway_id, VpcId=vpc_id)
    subnet_id = create_subnet(vpc_id)
    expect_error("DependencyViolation", ec2.delete_vpc, VpcId=vpc_id)
    ec2.delete_subnet(SubnetId=subnet_id)
    ec2.delete_vpc(VpcId=vpc_id)


def an_internet_gateway_cannot_be_detached_while_public_addresses_are_mapped():
    vpc_id = create_vpc()
    gateway_id = attach_gateway(vpc_id)
    instance_id = run_instance(create_subnet(vpc_id))["InstanceId"]
    detach = lambda: ec2.detach_internet_gateway(InternetGatewayId=gateway_id, VpcId=vpc_id)
    assert "mapped public address" in expect_error("DependencyViolation", detach)
    ec2.terminate_instances(InstanceIds=[instance_id])
    wait_for_state(instance_id, "terminated")
    detach()


def a_route_requires_a_gateway_of_the_same_vpc():
    table_id = ec2.create_route_table(VpcId=create_vpc())["RouteTable"]["RouteTableId"]
    route = {"DestinationCidrBlock": "0.0.0.0/0", "GatewayId": attach_gateway(create_vpc())}
    expect_error("InvalidParameterValue", ec2.create_route, RouteTableId=table_id, **route)


def a_route_requires_a_gateway_that_was_attached_some_time_ago():
    vpc_id = create_vpc()
    table_id = ec2.create_route_table(VpcId=vpc_id)["RouteTable"]["RouteTableId"]
    route = {"DestinationCidrBlock": "0.0.0.0/0", "GatewayId": attach_gateway(vpc_id), "RouteTableId": table_id}
    expect_error("InvalidParameterValue", ec2.create_route, **route)
    eventually(lambda: ec2.create_route(**route))


def a_client_token_returns_the_first_route_table_even_if_it_was_deleted():
    request = {"VpcId": create_vpc(), "ClientToken": unique("table")}
    table_id = ec2.create_route_table(**request)["RouteTable"]["RouteTableId"]
    ec2.delete_route_table(RouteTableId=table_id)
    assert ec2.create_route_table(**request)["RouteTable"]["RouteTableId"] == table_id
    expect_error("IdempotentParameterMismatch", ec2.create_route_table, **request | {"VpcId": create_vpc()})


def a_route_table_used_by_a_subnet_cannot_be_deleted():
    vpc_id = create_vpc()
    table_id = ec2.create_route_table(VpcId=vpc_id)["RouteTable"]["RouteTableId"]
    other_id = ec2.create_route_table(VpcId=vpc_id)["RouteTable"]["RouteTableId"]
    subnet_id = create_subnet(vpc_id)
    association = ec2.associate_route_table(RouteTableId=table_id, SubnetId=subnet_id)["AssociationId"]
    expect_error("Resource.AlreadyAssociated", ec2.associate_route_table, RouteTableId=other_id, SubnetId=subnet_id)
    expect_error("DependencyViolation", ec2.delete_route_table, RouteTableId=table_id)
    ec2.disassociate_route_table(AssociationId=association)
    ec2.delete_route_table(RouteTableId=table_id)


def describe_calls_return_pages():
    tags = tag_specifications("vpc", paged=unique("x"))
    vpc_ids = {ec2.create_vpc(CidrBlock=CIDR, TagSpecifications=tags)["Vpc"]["VpcId"] for _ in range(7)}
    tagged = [{"Name": "tag:paged", "Values": [unique("x")]}]
    eventually(lambda: ec2.describe_vpcs(Filters=tagged)["Vpcs"], lambda vpcs: len(vpcs) == 7)
    first = ec2.describe_vpcs(Filters=tagged, MaxResults=5)
    rest = ec2.describe_vpcs(Filters=tagged, MaxResults=5, NextToken=first["NextToken"])
    assert len(first["Vpcs"]) == 5 and "NextToken" not in rest
    assert {vpc["VpcId"] for vpc in first["Vpcs"] + rest["Vpcs"]} == vpc_ids
    expect_error("InvalidParameterValue", ec2.describe_vpcs, MaxResults=1001)
    expect_error("InvalidParameterValue", ec2.describe_route_tables, MaxResults=101)
    expect_error("InvalidParameterCombination", ec2.describe_instances, MaxResults=10, InstanceIds=["i-1"])


def tag_key_filters_match_every_resource_type():
    tags = lambda resource_type: tag_specifications(resource_type, **{unique("key"): "v"})
    vpc_id = ec2.create_vpc(CidrBlock=CIDR, TagSpecifications=tags("vpc"))["Vpc"]["VpcId"]
    eventually(lambda: ec2.describe_vpcs(VpcIds=[vpc_id]))
    subnet = {"CidrBlock": CIDR, "AvailabilityZone": "us-east-1a", "TagSpecifications": tags("subnet")}
    subnet_id = ec2.create_subnet(VpcId=vpc_id, **subnet)["Subnet"]["SubnetId"]
    group = {"GroupName": "own", "Description": "own", "TagSpecifications": tags("security-group")}
    group_id = ec2.create_security_group(VpcId=vpc_id, **group)["GroupId"]
    gateway = ec2.create_internet_gateway(TagSpecifications=tags("internet-gateway"))["InternetGateway"]
    table = ec2.create_route_table(VpcId=vpc_id, TagSpecifications=tags("route-table"))["RouteTable"]
    eventually(lambda: ec2.describe_subnets(SubnetIds=[subnet_id]))
    instance_id = run_instance(subnet_id, TagSpecifications=tags("instance"))["InstanceId"]
    eventually(lambda: describe_instance(instance_id))

    tagged = [{"Name": "tag-key", "Values": [unique("key")]}]
    ids = lambda resources, key: [resource[key] for resource in resources]
    assert ids(ec2.describe_vpcs(Filters=tagged)["Vpcs"], "VpcId") == [vpc_id]
    assert ids(ec2.describe_subnets(Filters=tagged)["Subnets"], "SubnetId") == [subnet_id]
    assert ids(ec2.describe_security_groups(Filters=tagged)["SecurityGroups"], "GroupId") == [group_id]
    gateways = ec2.describe_internet_gateways(Filters=tagged)["InternetGateways"]
    assert ids(gateways, "InternetGatewayId") == [gateway["InternetGatewayId"]]
    tables = ec2.describe_route_tables(Filters=tagged)["RouteTables"]
    assert ids(tables, "RouteTableId") == [table["RouteTableId"]]
    reservations = ec2.describe_instances(Filters=tagged)["Reservations"]
    assert [id for reservation in reservations for id in ids(reservation["Instances"], "InstanceId")] == [instance_id]


def rejects_overlapping_subnets():
    vpc_id = create_vpc()
    create_subnet(vpc_id)
    expect_error("InvalidSubnet.Conflict", create_subnet, vpc_id, "b")


def rejects_vpcs_outside_the_sandbox_network():
    message = expect_error("InvalidVpc.Range", ec2.create_vpc, CidrBlock="10.10.0.0/16")
    assert "10.10.0.0/16" in message and CIDR in message, message
    # Contains the sandbox's network, and more.
    expect_error("InvalidVpc.Range", ec2.create_vpc, CidrBlock="127.0.0.0/8")
