"""Launch templates and Auto Scaling groups."""

import base64

from cloud import *

scaling = LazyClient("autoscaling")
INVALID = "ValidationError"
HOOK = {"LifecycleHookName": "drain", "LifecycleTransition": "autoscaling:EC2_INSTANCE_TERMINATING"}
NO_TEMPLATE = "lt-0123456789abcdef0"


def _create_template(name, **data):
    request = {"LaunchTemplateName": unique(name), "LaunchTemplateData": {"ImageId": find_image()} | data}
    template_id = ec2.create_launch_template(**request)["LaunchTemplate"]["LaunchTemplateId"]
    eventually(lambda: ec2.describe_launch_template_versions(LaunchTemplateId=template_id, Versions=["1"]))
    return template_id


def _policy(template_id, types=("m6i.large",), version="1", **distribution):
    template = {
        "LaunchTemplateSpecification": {"LaunchTemplateId": template_id, "Version": version},
        "Overrides": [{"InstanceType": name} for name in types],
    }
    return {"MixedInstancesPolicy": {"LaunchTemplate": template, "InstancesDistribution": distribution}}


def _group():
    """Returns a valid request for a group without instances, and the ID of its template."""
    vpc_id = create_vpc()
    template_id = _create_template("nodes", NetworkInterfaces=[{"DeviceIndex": 0, "Groups": [create_group(vpc_id)]}])
    request = {"AutoScalingGroupName": unique("nodes"), "MinSize": 0, "MaxSize": 1}
    return request | {"VPCZoneIdentifier": create_subnet(vpc_id)} | _policy(template_id), template_id


def rejects_invalid_launch_templates():
    template_id = _create_template("taken")
    request = {"LaunchTemplateName": unique("new"), "LaunchTemplateData": {"ImageId": find_image()}}
    user_data = lambda size: {"LaunchTemplateData": {"UserData": base64.b64encode(b"x" * size).decode()}}
    table = [
        ("InvalidLaunchTemplateName.AlreadyExistsException", "in use", {"LaunchTemplateName": unique("taken")}),
        ("InvalidLaunchTemplateName.MalformedException", "invalid", {"LaunchTemplateName": "two words"}),
        ("MissingParameter", "LaunchTemplateData", {"LaunchTemplateData": {}}),
        ("InvalidUserData.Malformed", "16384 bytes", user_data(16385)),
    ]
    expect_errors(ec2.create_launch_template, request, table)
    ec2.create_launch_template(**request | user_data(16384))
    table = [
        ("InvalidLaunchTemplateId.NotFound", NO_TEMPLATE, {"LaunchTemplateId": NO_TEMPLATE}),
        ("InvalidLaunchTemplateName.NotFoundException", "missing", {"LaunchTemplateName": "missing"}),
        ("InvalidLaunchTemplateId.VersionNotFound", "version 2", {"LaunchTemplateId": template_id}),
    ]
    expect_errors(ec2.describe_launch_template_versions, {"Versions": ["2"]}, table)


def rejects_invalid_groups():
    request, template_id = _group()
    tags = lambda *keys: {"Tags": [{"Key": key, "Value": "1", "PropagateAtLaunch": True} for key in keys]}
    hook = lambda **changes: {"LifecycleHookSpecificationList": [HOOK | changes]}
    spot = _create_template("spot", InstanceMarketOptions={"MarketType": "spot"})
    target_group = "arn:aws:elasticloadbalancing:us-east-1:123456789012:targetgroup/missing/0123456789abcdef"
    table = [
        (INVALID, "not valid for a group", {"AutoScalingGroupName": "a:b"}),
        (INVALID, "Max bound", {"MinSize": 2}),
        (INVALID, "Desired capacity:2", {"DesiredCapacity": 2}),
        (INVALID, "subnet-0123", {"VPCZoneIdentifier": "subnet-0123"}),
        (INVALID, "Target Groups", {"TargetGroupARNs": [target_group]}),
        (INVALID, "Service-Linked Role", {"ServiceLinkedRoleARN": "arn:aws:iam::123456789012:role/missing"}),
        (INVALID, "'aws:a'", tags("aws:a")),
        ("LimitExceeded", "50 tags", tags(*map(str, range(51)))),
        (INVALID, "HeartbeatTimeout", hook(HeartbeatTimeout=29)),
        (INVALID, "DefaultResult", hook(DefaultResult="RETRY")),
        (INVALID, NO_TEMPLATE, _policy(NO_TEMPLATE)),
        (INVALID, "version does not exist", _policy(template_id, version="2")),
        (INVALID, "Incompatible launch template", _policy(spot)),
        (INVALID, "fully-formed launch template", _policy(template_id, ["m6g.large"])),
        (INVALID, "more than once", _policy(template_id, ["m6i.large"] * 2)),
        (INVALID, "SpotMaxPrice", _policy(template_id, SpotMaxPrice="0.0001")),
        (INVALID, "SpotAllocationStrategy", _policy(template_id, SpotAllocationStrategy="cheapest")),
    ]
    expect_errors(scaling.create_auto_scaling_group, request, table)
    scaling.create_auto_scaling_group(**request)
    expect_error("AlreadyExists", scaling.create_auto_scaling_group, **request)


def rejects_invalid_changes_of_a_group():
    request, _ = _group()
    scaling.create_auto_scaling_group(**request | {"MinSize": 1})
    name = {"AutoScalingGroupName": unique("nodes")}
    groups = lambda: scaling.describe_auto_scaling_groups(AutoScalingGroupNames=[unique("nodes")])["AutoScalingGroups"]
    in_service = lambda: [it for group in groups() for it in group["Instances"] if it["LifecycleState"] == "InService"]
    instance_id = eventually(in_service)[0]["InstanceId"]
    detach = lambda *ids: {"InstanceIds": list(ids), "ShouldDecrementDesiredCapacity": True}
    complete = {"LifecycleHookName": "drain", "LifecycleActionResult": "CONTINUE", "InstanceId": instance_id}
    for call, *row in [
        (scaling.update_auto_scaling_group, INVALID, "not found", {"AutoScalingGroupName": "missing"}),
        (scaling.set_desired_capacity, INVALID, "Desired capacity:0", {"DesiredCapacity": 0}),
        (scaling.detach_instances, INVALID, "min size", detach(instance_id)),
        (scaling.detach_instances, INVALID, "not part of", detach("i-0123")),
        (scaling.detach_instances, INVALID, "limited to 20", detach(*[instance_id] * 21)),
        (scaling.detach_load_balancer_target_groups, INVALID, "not part of", {"TargetGroupARNs": ["missing"]}),
        (scaling.delete_lifecycle_hook, INVALID, "No Lifecycle Hook", {"LifecycleHookName": "drain"}),
        (scaling.complete_lifecycle_action, INVALID, "No active Lifecycle Action", complete),
        (scaling.delete_auto_scaling_group, "ResourceInUse", "instances", {}),
    ]:
        expect_errors(call, name, [row])
    scaling.delete_auto_scaling_group(**name, ForceDelete=True)
    expect_error(INVALID, scaling.update_auto_scaling_group, **name, MaxSize=2)
    wait_for_state(instance_id, "terminated")
