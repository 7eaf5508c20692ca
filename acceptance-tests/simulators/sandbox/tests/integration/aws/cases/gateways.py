"""NAT gateways, their addresses, and VPC endpoints."""

from cloud import *


def _main_route_table(vpc_id):
    tables = ec2.describe_route_tables(Filters=[{"Name": "vpc-id", "Values": [vpc_id]}])["RouteTables"]
    return tables[0]["RouteTableId"]


def _create_nat_gateway(request, state):
    """Creates a gateway, and returns it once it has this state."""
    gateway_id = ec2.create_nat_gateway(**request)["NatGateway"]["NatGatewayId"]
    describe = lambda: ec2.describe_nat_gateways(NatGatewayIds=[gateway_id])["NatGateways"][0]
    return eventually(describe, lambda gateway: gateway["State"] == state)


def a_nat_gateway_requires_an_internet_gateway_and_a_free_address():
    vpc_id = create_vpc()
    request = {"SubnetId": create_subnet(vpc_id), "AllocationId": ec2.allocate_address(Domain="vpc")["AllocationId"]}
    table = [
        ("InvalidSubnetID.NotFound", "subnet-0123", {"SubnetId": "subnet-0123"}),
        ("InvalidAllocationID.NotFound", "eipalloc-0123", {"AllocationId": "eipalloc-0123"}),
    ]
    expect_errors(ec2.create_nat_gateway, request, table)
    assert _create_nat_gateway(request, "failed")["FailureCode"] == "Gateway.NotAttached"
    attach_gateway(vpc_id)
    _create_nat_gateway(request, "available")
    assert _create_nat_gateway(request, "failed")["FailureCode"] == "Resource.AlreadyAssociated"


def a_nat_gateway_keeps_its_address_and_network_until_it_is_deleted():
    vpc_id = create_vpc()
    attachment = {"InternetGatewayId": attach_gateway(vpc_id), "VpcId": vpc_id}
    subnet = {"SubnetId": create_subnet(vpc_id)}
    address = {"AllocationId": ec2.allocate_address(Domain="vpc")["AllocationId"]}
    gateway = {"NatGatewayId": _create_nat_gateway(subnet | address, "available")["NatGatewayId"]}
    blocked = [
        ("AuthFailure", ec2.release_address, address),
        ("DependencyViolation", ec2.delete_subnet, subnet),
        ("DependencyViolation", ec2.detach_internet_gateway, attachment),
    ]
    for code, call, request in blocked:
        expect_error(code, call, **request)
    ec2.delete_nat_gateway(**gateway)
    for _, call, request in blocked:
        eventually(lambda: call(**request))
    expect_error("NatGatewayNotFound", ec2.delete_nat_gateway, NatGatewayId="nat-0123")
    route = {"RouteTableId": _main_route_table(vpc_id), "DestinationCidrBlock": "0.0.0.0/0"}
    expect_error("InvalidNatGatewayID.NotFound", ec2.create_route, **route | gateway)


def addresses_and_nat_gateways_have_quotas():
    # No other case needs addresses in this region.
    west = client("ec2", "us-west-2")
    vpc_id = west.create_vpc(CidrBlock=CIDR)["Vpc"]["VpcId"]
    gateway_id = west.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
    west.attach_internet_gateway(InternetGatewayId=gateway_id, VpcId=vpc_id)
    subnet_id = west.create_subnet(VpcId=vpc_id, CidrBlock=CIDR, AvailabilityZone="us-west-2a")["Subnet"]["SubnetId"]
    for _ in range(5):
        request = {"SubnetId": subnet_id, "AllocationId": west.allocate_address(Domain="vpc")["AllocationId"]}
        west.create_nat_gateway(**request)
    expect_error("AddressLimitExceeded", west.allocate_address, Domain="vpc")
    expect_error("NatGatewayLimitExceeded", west.create_nat_gateway, **request)


def an_endpoint_keeps_its_route_and_its_vpc_until_it_is_deleted():
    vpc_id = create_vpc()
    request = {"VpcId": vpc_id, "VpcEndpointType": "Gateway", "ServiceName": "com.amazonaws.us-east-1.s3"}
    request["RouteTableIds"] = [_main_route_table(vpc_id)]
    endpoint_id = ec2.create_vpc_endpoint(**request)["VpcEndpoint"]["VpcEndpointId"]
    expect_error("RouteAlreadyExists", ec2.create_vpc_endpoint, **request)
    expect_error("InvalidVpcEndpointId.NotFound", ec2.describe_vpc_endpoints, VpcEndpointIds=["vpce-0123"])
    expect_error("DependencyViolation", ec2.delete_vpc, VpcId=vpc_id)
    unknown_id = "vpce-0123456789abcdef0"
    [failed] = ec2.delete_vpc_endpoints(VpcEndpointIds=[unknown_id, endpoint_id])["Unsuccessful"]
    assert (failed["ResourceId"], failed["Error"]["Code"]) == (unknown_id, "InvalidVpcEndpoint.NotFound")
    eventually(lambda: ec2.delete_vpc(VpcId=vpc_id))
