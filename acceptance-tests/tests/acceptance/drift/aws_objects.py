"""The objects of the simulated AWS as documents, which can be written back field by field."""

import json

import boto3
from botocore.exceptions import ClientError


class Client:
    """Loads a service when it is first used, which takes longer than most calls."""

    def __init__(self, service):
        self.service = service
        self.client = None

    def __getattr__(self, name):
        self.client = self.client or boto3.client(self.service)
        return getattr(self.client, name)


ec2, elb, iam, route53, s3 = map(Client, ["ec2", "elbv2", "iam", "route53", "s3"])
SOURCES = ["IpRanges", "Ipv6Ranges", "PrefixListIds", "UserIdGroupPairs"]
#: The name of the calls for each setting of a bucket, by the name of their parameter.
BUCKET_SETTINGS = {
    "LifecycleConfiguration": "bucket_lifecycle_configuration",
    "ObjectLockConfiguration": "object_lock_configuration",
    "OwnershipControls": "bucket_ownership_controls",
    "Policy": "bucket_policy",
    "PublicAccessBlockConfiguration": "public_access_block",
    "ServerSideEncryptionConfiguration": "bucket_encryption",
    "VersioningConfiguration": "bucket_versioning",
}


def to_map(pairs):
    return {pair["Key"]: pair["Value"] for pair in pairs}


def to_pairs(values):
    return [{"Key": key, "Value": value} for key, value in values.items()]


def without(items, others):
    return [item for item in items if item not in others]


def content(response):
    return {key: value for key, value in response.items() if key not in ("ResponseMetadata", "TransitionDefaultMinimumObjectSize")}


def single_rules(permissions):
    return [
        {**{key: value for key, value in permission.items() if key not in SOURCES}, kind: [source]}
        for permission in permissions
        for kind in SOURCES
        for source in permission.get(kind, [])
    ]


def zone():
    return next(zone["Id"] for zone in route53.list_hosted_zones()["HostedZones"] if zone["Name"] == "inferadb.com.")


def read_ec2():
    for vpc in ec2.describe_vpcs(Filters=[{"Name": "is-default", "Values": ["false"]}])["Vpcs"]:
        id = vpc["VpcId"]
        for name in ["DnsSupport", "DnsHostnames"]:
            vpc[f"Enable{name}"] = ec2.describe_vpc_attribute(VpcId=id, Attribute=f"enable{name}")[f"Enable{name}"]["Value"]
        yield "vpc", id, vpc
    for kind, field, objects in [
        ("subnet", "SubnetId", ec2.describe_subnets()["Subnets"]),
        ("internet-gateway", "InternetGatewayId", ec2.describe_internet_gateways()["InternetGateways"]),
        ("route-table", "RouteTableId", ec2.describe_route_tables()["RouteTables"]),
        ("security-group", "GroupId", ec2.describe_security_groups()["SecurityGroups"]),
    ]:
        for it in filter(lambda it: it.get("Tags"), objects):
            if kind == "security-group":
                it["IpPermissions"] = single_rules(it["IpPermissions"])
            if kind == "route-table":
                it["Routes"] = [route for route in it["Routes"] if route["DestinationCidrBlock"] == "0.0.0.0/0"]
            yield kind, it[field], it
    for reservation in ec2.describe_instances(Filters=[{"Name": "instance-state-name", "Values": ["running"]}])["Reservations"]:
        for it in reservation["Instances"]:
            yield "instance", it["InstanceId"], {**it, "SecurityGroups": [group["GroupName"] for group in it["SecurityGroups"]]}


def read_elb():
    tags = lambda arn: elb.describe_tags(ResourceArns=[arn])["TagDescriptions"][0]["Tags"]
    for it in elb.describe_load_balancers()["LoadBalancers"]:
        arn = it["LoadBalancerArn"]
        it["Attributes"] = to_map(elb.describe_load_balancer_attributes(LoadBalancerArn=arn)["Attributes"])
        it["Listeners"] = elb.describe_listeners(LoadBalancerArn=arn)["Listeners"]
        yield "load-balancer", arn.split("/")[-1], {**it, "Tags": tags(arn)}
    for it in elb.describe_target_groups()["TargetGroups"]:
        arn = it["TargetGroupArn"]
        it["Attributes"] = to_map(elb.describe_target_group_attributes(TargetGroupArn=arn)["Attributes"])
        targets = elb.describe_target_health(TargetGroupArn=arn)["TargetHealthDescriptions"]
        it["Targets"] = [target["Target"]["Id"] for target in targets if target["TargetHealth"]["State"] != "draining"]
        yield "target-group", arn.split("/")[-1], {**it, "Tags": tags(arn)}


def read_iam():
    for it in iam.get_account_authorization_details(Filter=["Role"])["RoleDetailList"]:
        yield "role", it["RoleName"], it
    for it in iam.list_instance_profiles()["InstanceProfiles"]:
        yield "instance-profile", it["InstanceProfileName"], {**it, "Roles": [role["RoleName"] for role in it["Roles"]]}
    for it in iam.list_open_id_connect_providers()["OpenIDConnectProviderList"]:
        yield "oidc-provider", "issuer", {**it, **content(iam.get_open_id_connect_provider(OpenIDConnectProviderArn=it["Arn"]))}


def read_s3():
    for name in [bucket["Name"] for bucket in s3.list_buckets()["Buckets"]]:
        it = {"Tags": s3.get_bucket_tagging(Bucket=name)["TagSet"]}
        for field, call in BUCKET_SETTINGS.items():
            try:
                response = content(getattr(s3, f"get_{call}")(Bucket=name))
            except ClientError:
                continue
            it[field] = json.loads(response[field]) if field == "Policy" else response.get(field, response)
        yield "bucket", name, it


def read_route53():
    for it in route53.list_resource_record_sets(HostedZoneId=zone())["ResourceRecordSets"]:
        if it["Type"] == "A":
            yield "record", it["Name"], it
    for it in route53.list_health_checks()["HealthChecks"]:
        yield "health-check", it["Id"], it["HealthCheckConfig"]


def read():
    objects = [*read_ec2(), *read_elb(), *read_iam(), *read_s3(), *read_route53()]
    return {f"{kind}/{id}": {**it, "Tags": to_map(it["Tags"])} if "Tags" in it else it for kind, id, it in objects}


def set_tags(kind, id, it, old, new):
    removed = without(old, new)
    if kind == "bucket":
        return s3.put_bucket_tagging(Bucket=id, Tagging={"TagSet": to_pairs(new)})
    if kind in ("load-balancer", "target-group"):
        calls = elb.add_tags, elb.remove_tags, {"ResourceArns": [it.get("LoadBalancerArn") or it["TargetGroupArn"]]}
    elif kind == "role":
        calls = iam.tag_role, iam.untag_role, {"RoleName": id}
    elif kind == "instance-profile":
        calls = iam.tag_instance_profile, iam.untag_instance_profile, {"InstanceProfileName": id}
    elif kind == "oidc-provider":
        calls = iam.tag_open_id_connect_provider, iam.untag_open_id_connect_provider, {"OpenIDConnectProviderArn": it["Arn"]}
    else:
        untag = lambda TagKeys, **target: ec2.delete_tags(Tags=[{"Key": key} for key in TagKeys], **target)
        calls = ec2.create_tags, untag, {"Resources": [id]}
    tag, untag, target = calls
    if new:
        tag(Tags=to_pairs(new), **target)
    if removed:
        untag(TagKeys=removed, **target)


def list_calls(kind, field, id, it):
    """Returns the calls that add and remove an item, if the field is such a list."""
    match kind, field:
        case "security-group", "IpPermissions":
            calls = ec2.authorize_security_group_ingress, ec2.revoke_security_group_ingress
            arguments = lambda rule: dict(GroupId=id, IpPermissions=[rule])
        case "target-group", "Targets":
            calls = elb.register_targets, elb.deregister_targets
            arguments = lambda target: dict(TargetGroupArn=it["TargetGroupArn"], Targets=[{"Id": target}])
        case "instance-profile", "Roles":
            calls = iam.add_role_to_instance_profile, iam.remove_role_from_instance_profile
            arguments = lambda role: dict(InstanceProfileName=id, RoleName=role)
        case "oidc-provider", "ClientIDList":
            calls = iam.add_client_id_to_open_id_connect_provider, iam.remove_client_id_from_open_id_connect_provider
            arguments = lambda audience: dict(OpenIDConnectProviderArn=it["Arn"], ClientID=audience)
        case "load-balancer", "Listeners":
            # A repair gives listeners and associations new IDs.
            existing = elb.describe_listeners(LoadBalancerArn=it["LoadBalancerArn"])["Listeners"]
            arns = {listener["Port"]: listener["ListenerArn"] for listener in existing}
            fields = ["LoadBalancerArn", "Protocol", "Port", "DefaultActions"]
            return (
                lambda listener: elb.create_listener(**{field: listener[field] for field in fields}),
                lambda listener: elb.delete_listener(ListenerArn=arns[listener["Port"]]),
            )
        case "route-table", "Routes":
            route = lambda item: dict(RouteTableId=id, DestinationCidrBlock=item["DestinationCidrBlock"])
            return lambda item: ec2.create_route(GatewayId=item["GatewayId"], **route(item)), lambda item: ec2.delete_route(**route(item))
        case "route-table", "Associations":
            existing = ec2.describe_route_tables(RouteTableIds=[id])["RouteTables"][0]["Associations"]
            ids = {item["SubnetId"]: item["RouteTableAssociationId"] for item in existing}
            return (
                lambda item: ec2.associate_route_table(RouteTableId=id, SubnetId=item["SubnetId"]),
                lambda item: ec2.disassociate_route_table(AssociationId=ids[item["SubnetId"]]),
            )
        case _:
            return None
    return [lambda item, call=call: call(**arguments(item)) for call in calls]


def change_record(action, record):
    route53.change_resource_record_sets(HostedZoneId=zone(), ChangeBatch={"Changes": [{"Action": action, "ResourceRecordSet": record}]})


def set_field(kind, id, field, it, old):
    new = it.get(field)
    if calls := list_calls(kind, field, id, it):
        if field == "IpPermissions":
            old = single_rules(old)
            new = single_rules(new)
        # In this order, a refusal changes nothing.
        for call, items in zip(calls, [without(new, old), without(old, new)]):
            for item in items:
                call(item)
        return
    match kind, field:
        case _, "Tags":
            set_tags(kind, id, it, old, new)
        case "vpc", "EnableDnsSupport" | "EnableDnsHostnames":
            ec2.modify_vpc_attribute(VpcId=id, **{field: {"Value": new}})
        case "subnet", "MapPublicIpOnLaunch":
            ec2.modify_subnet_attribute(SubnetId=id, **{field: {"Value": new}})
        case "instance", "MetadataOptions":
            ec2.modify_instance_metadata_options(InstanceId=id, **{key: new[key] for key in without(new, ["State"])})
        case "instance", "SecurityGroups":
            groups = ec2.describe_security_groups(Filters=[{"Name": "vpc-id", "Values": [it["VpcId"]]}])["SecurityGroups"]
            ids = {group["GroupName"]: group["GroupId"] for group in groups}
            groups = [ids.get(name, ids["default"]) for name in new or ["default"]]
            ec2.modify_network_interface_attribute(NetworkInterfaceId=it["NetworkInterfaces"][0]["NetworkInterfaceId"], Groups=groups)
        case "instance", "IamInstanceProfile":
            found = ec2.describe_iam_instance_profile_associations(Filters=[{"Name": "instance-id", "Values": [id]}])
            if new["Arn"].endswith("x"):
                ec2.disassociate_iam_instance_profile(AssociationId=found["IamInstanceProfileAssociations"][0]["AssociationId"])
            else:
                ec2.associate_iam_instance_profile(InstanceId=id, IamInstanceProfile={"Name": new["Arn"].split("/")[-1]})
        case "load-balancer", "Attributes":
            elb.modify_load_balancer_attributes(LoadBalancerArn=it["LoadBalancerArn"], Attributes=without(to_pairs(new), to_pairs(old)))
        case "load-balancer", "SecurityGroups":
            elb.set_security_groups(LoadBalancerArn=it["LoadBalancerArn"], SecurityGroups=new)
        case "load-balancer", "AvailabilityZones":
            elb.set_subnets(LoadBalancerArn=it["LoadBalancerArn"], Subnets=[zone["SubnetId"] for zone in new])
        case "target-group", "Attributes":
            elb.modify_target_group_attributes(TargetGroupArn=it["TargetGroupArn"], Attributes=without(to_pairs(new), to_pairs(old)))
        case "target-group", _ if "health" in field.lower():
            elb.modify_target_group(TargetGroupArn=it["TargetGroupArn"], **{field: new})
        case "role", "AssumeRolePolicyDocument":
            iam.update_assume_role_policy(RoleName=id, PolicyDocument=json.dumps(new))
        case "role", "RolePolicyList":
            for policy in new:
                iam.put_role_policy(RoleName=id, PolicyName=policy["PolicyName"], PolicyDocument=json.dumps(policy["PolicyDocument"]))
            for name in {policy["PolicyName"] for policy in old} - {policy["PolicyName"] for policy in new}:
                iam.delete_role_policy(RoleName=id, PolicyName=name)
        case "role", "AttachedManagedPolicies" | "PermissionsBoundary":
            document = json.dumps(it["RolePolicyList"][0]["PolicyDocument"])
            arn = iam.create_policy(PolicyName=f"{id}-{field}", PolicyDocument=document)["Policy"]["Arn"]
            if field == "PermissionsBoundary":
                iam.put_role_permissions_boundary(RoleName=id, PermissionsBoundary=arn)
            else:
                iam.attach_role_policy(RoleName=id, PolicyArn=arn)
        case "oidc-provider", "ThumbprintList":
            iam.update_open_id_connect_provider_thumbprint(OpenIDConnectProviderArn=it["Arn"], ThumbprintList=[item[-40:] for item in new])
        case "bucket", _:
            getattr(s3, f"put_{BUCKET_SETTINGS[field]}")(Bucket=id, **{field: json.dumps(new) if field == "Policy" else new})
        case "record", _:
            change_record("UPSERT", it)
        case "health-check", _:
            route53.update_health_check(HealthCheckId=id, **{field: new})
        case _:
            raise NotImplementedError(f"the test cannot set {field}")


def write(*changes):
    refusals = {}
    for key, old, new in changes:
        for field in filter(lambda field: new[field] != old.get(field), new):
            try:
                set_field(*key.split("/"), field, new, old.get(field))
            except (ClientError, NotImplementedError) as error:
                refusals[key] = str(error)
    return refusals


def delete(key, it):
    kind, id = key.split("/")
    calls = {
        "bucket": lambda: s3.delete_bucket(Bucket=id),
        "health-check": lambda: route53.delete_health_check(HealthCheckId=id),
        "instance": lambda: ec2.terminate_instances(InstanceIds=[id]),
        "instance-profile": lambda: iam.delete_instance_profile(InstanceProfileName=id),
        "internet-gateway": lambda: ec2.delete_internet_gateway(InternetGatewayId=id),
        "load-balancer": lambda: elb.delete_load_balancer(LoadBalancerArn=it["LoadBalancerArn"]),
        "oidc-provider": lambda: iam.delete_open_id_connect_provider(OpenIDConnectProviderArn=it["Arn"]),
        "record": lambda: change_record("DELETE", it),
        "role": lambda: iam.delete_role(RoleName=id),
        "route-table": lambda: ec2.delete_route_table(RouteTableId=id),
        "security-group": lambda: ec2.delete_security_group(GroupId=id),
        "subnet": lambda: ec2.delete_subnet(SubnetId=id),
        "target-group": lambda: elb.delete_target_group(TargetGroupArn=it["TargetGroupArn"]),
        "vpc": lambda: ec2.delete_vpc(VpcId=id),
    }
    try:
        calls[kind]()
    except ClientError:
        return False
    return True


def launch(*instances):
    for it in instances:
        settings = {field: it[field] for field in ["ImageId", "InstanceType", "SubnetId"]}
        tags = [{"ResourceType": "instance", "Tags": to_pairs(it["Tags"])}]
        ec2.run_instances(MinCount=1, MaxCount=1, TagSpecifications=tags, **settings)
