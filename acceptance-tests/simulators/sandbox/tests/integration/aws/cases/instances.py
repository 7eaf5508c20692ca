"""Instances and images."""

import base64

from cloud import *


def a_client_token_returns_the_existing_instance():
    subnet_id = create_subnet(create_vpc())
    first = run_instance(subnet_id, token=unique("same"))
    assert run_instance(subnet_id, token=unique("same"))["InstanceId"] == first["InstanceId"]
    assert run_instance(subnet_id, token=unique("another"))["InstanceId"] != first["InstanceId"]


def client_tokens_are_valid_in_one_zone():
    vpc_id = create_vpc()
    first = run_instance(create_subnet(vpc_id), token=unique("zonal"))["InstanceId"]
    assert run_instance(create_subnet(vpc_id, "b", 1), token=unique("zonal"))["InstanceId"] != first


def a_client_token_returns_a_terminated_instance():
    subnet_id = create_subnet(create_vpc())
    instance_id = run_instance(subnet_id, token=unique("gone"))["InstanceId"]
    ec2.terminate_instances(InstanceIds=[instance_id])
    wait_for_state(instance_id, "terminated")
    again = run_instance(subnet_id, token=unique("gone"))
    assert (again["InstanceId"], again["State"]["Name"]) == (instance_id, "terminated")


def instances_are_found_by_their_client_token():
    subnet_id = create_subnet(create_vpc())
    instance_id = run_instance(subnet_id, token=unique("mine"))["InstanceId"]
    run_instance(subnet_id, token=unique("theirs"))
    eventually(lambda: describe_instance(instance_id))
    filters = [{"Name": "client-token", "Values": [unique("mine")]}]
    reservations = ec2.describe_instances(Filters=filters)["Reservations"]
    assert [instance["InstanceId"] for each in reservations for instance in each["Instances"]] == [instance_id]


def rejects_a_client_token_with_other_parameters():
    subnet_id = create_subnet(create_vpc())
    run_instance(subnet_id, token=unique("other"))
    expect_error("IdempotentParameterMismatch", run_instance, subnet_id, token=unique("other"), UserData="x")


def user_data_is_limited_to_16_kib_before_base64():
    subnet_id = create_subnet(create_vpc())
    run_instance(subnet_id, UserData="x" * 16384)
    expect_error("InvalidParameterValue", run_instance, subnet_id, UserData="x" * 16385)


def returns_user_data():
    instance_id = run_instance(create_subnet(create_vpc()), UserData="machine:")["InstanceId"]
    eventually(lambda: describe_instance(instance_id))
    user_data = ec2.describe_instance_attribute(InstanceId=instance_id, Attribute="userData")["UserData"]["Value"]
    assert base64.b64decode(user_data) == b"machine:"


def an_instance_is_pending_and_gets_its_public_address_after_it_runs():
    created = run_instance(create_subnet(create_vpc()))
    assert (created["Architecture"], created["RootDeviceName"]) == ("x86_64", "/dev/xvda")
    assert created["State"]["Name"] == "pending"
    assert "PublicIpAddress" not in created
    assert "PublicIpAddress" not in wait_for_state(created["InstanceId"], "running")
    describe = lambda: describe_instance(created["InstanceId"])
    instance = eventually(describe, lambda instance: "PublicIpAddress" in instance)
    expected = created["PrivateIpAddress"].split(".")
    expected[1] = str(int(expected[1]) + 100)
    assert instance["PublicIpAddress"] == ".".join(expected)
    assert instance["PublicDnsName"].startswith("ec2-127-")


def state_filters_match_the_visible_state():
    vpc_id = create_vpc()
    instance_id = run_instance(create_subnet(vpc_id))["InstanceId"]

    def in_states(*states):
        filters = [{"Name": "vpc-id", "Values": [vpc_id]}, {"Name": "instance-state-name", "Values": list(states)}]
        reservations = ec2.describe_instances(Filters=filters)["Reservations"]
        return [instance["InstanceId"] for reservation in reservations for instance in reservation["Instances"]]

    eventually(lambda: in_states("pending"), lambda ids: ids == [instance_id])
    eventually(lambda: in_states("running"), lambda ids: ids == [instance_id])
    assert in_states("pending", "terminated") == []


def a_terminated_instance_has_no_network():
    instance_id = start_instance(create_subnet(create_vpc()))["InstanceId"]
    change = ec2.terminate_instances(InstanceIds=[instance_id])["TerminatingInstances"][0]
    assert (change["PreviousState"]["Name"], change["CurrentState"]["Name"]) == ("running", "shutting-down")
    instance = wait_for_state(instance_id, "terminated")
    assert not instance.get("VpcId") and not instance.get("PrivateIpAddress") and instance["SecurityGroups"] == []


def terminating_an_instance_deletes_its_volume_and_interface():
    vpc_id = create_vpc()
    disk = [{"DeviceName": "/dev/xvda", "Ebs": {"VolumeSize": 20, "Encrypted": True, "VolumeType": "gp3"}}]
    instance_id = start_instance(create_subnet(vpc_id), BlockDeviceMappings=disk)["InstanceId"]
    attached = [{"Name": "attachment.instance-id", "Values": [instance_id]}]
    volume = ec2.describe_volumes(Filters=attached)["Volumes"][0]
    assert (volume["Size"], volume["Encrypted"], volume["VolumeType"]) == (20, True, "gp3")
    ec2.terminate_instances(InstanceIds=[instance_id])
    wait_for_state(instance_id, "terminated")
    expect_error("InvalidVolume.NotFound", ec2.describe_volumes, VolumeIds=[volume["VolumeId"]])
    in_vpc = [{"Name": "vpc-id", "Values": [vpc_id]}]
    assert ec2.describe_network_interfaces(Filters=in_vpc)["NetworkInterfaces"] == []


def tags_the_volume_and_the_interface():
    tags = (
        tag_specifications("instance", a="1")
        + tag_specifications("volume", a="2")
        + tag_specifications("network-interface", a="3")
    )
    instance = start_instance(create_subnet(create_vpc()), TagSpecifications=tags)
    attached = [{"Name": "attachment.instance-id", "Values": [instance["InstanceId"]]}]
    assert instance["Tags"] == [{"Key": "a", "Value": "1"}]
    assert ec2.describe_volumes(Filters=attached)["Volumes"][0]["Tags"] == [{"Key": "a", "Value": "2"}]
    interface = ec2.describe_network_interfaces(Filters=attached)["NetworkInterfaces"][0]
    assert interface["TagSet"] == [{"Key": "a", "Value": "3"}]


def rejects_more_instances_than_the_subnet_has_addresses():
    subnet_id = create_subnet(create_vpc())
    expect_error("InsufficientFreeAddressesInSubnet", run_instance, subnet_id, MinCount=60, MaxCount=60)


def rejects_root_volumes_smaller_than_the_image():
    disk = [{"DeviceName": "/dev/xvda", "Ebs": {"VolumeSize": 4}}]
    expect_error("InvalidBlockDeviceMapping", run_instance, create_subnet(create_vpc()), BlockDeviceMappings=disk)


def validates_metadata_options():
    subnet_id = create_subnet(create_vpc())
    options = {"HttpTokens": "required", "HttpPutResponseHopLimit": 2}
    actual = start_instance(subnet_id, MetadataOptions=options)["MetadataOptions"]
    assert (actual["HttpTokens"], actual["HttpPutResponseHopLimit"]) == ("required", 2)
    expect_error("InvalidParameterValue", run_instance, subnet_id, MetadataOptions={"HttpPutResponseHopLimit": 65})


def rejects_security_groups_of_another_vpc():
    expect_error("InvalidParameter", run_instance, create_subnet(create_vpc()), [create_group(create_vpc())])


def rejects_unknown_instance_types():
    expect_error("InvalidParameterValue", run_instance, create_subnet(create_vpc()), InstanceType="m99.huge")


def rejects_instance_types_of_another_architecture():
    expect_error("InvalidParameterValue", run_instance, create_subnet(create_vpc()), InstanceType="m6g.large")


def a_dry_run_changes_nothing():
    subnet_id = create_subnet(create_vpc())
    expect_error("DryRunOperation", run_instance, subnet_id, DryRun=True)
    instance_id = start_instance(subnet_id)["InstanceId"]
    expect_error("DryRunOperation", ec2.terminate_instances, InstanceIds=[instance_id], DryRun=True)
    assert describe_instance(instance_id)["State"]["Name"] == "running"


def termination_protection_prevents_termination():
    instance_id = start_instance(create_subnet(create_vpc()), DisableApiTermination=True)["InstanceId"]
    expect_error("OperationNotPermitted", ec2.terminate_instances, InstanceIds=[instance_id])
    ec2.modify_instance_attribute(InstanceId=instance_id, DisableApiTermination={"Value": False})
    ec2.terminate_instances(InstanceIds=[instance_id])


def images_exist_in_their_own_region_only():
    west = client("ec2", "us-west-1")
    expect_error("InvalidAMIID.NotFound", west.describe_images, ImageIds=[find_image()])
    names = {image["Name"] for image in west.describe_images(Owners=[TALOS])["Images"]}
    assert "talos-v1.13.9-us-west-1-arm64" in names and not any("us-east-1" in name for name in names)


def another_owner_has_a_newer_image_of_the_same_name():
    by_name = [{"Name": "name", "Values": ["talos-v1.13.9-us-east-1-amd64"]}]
    images = ec2.describe_images(Filters=by_name)["Images"]
    newest = max(images, key=lambda image: image["CreationDate"])
    assert len(images) == 2 and newest["OwnerId"] != TALOS
    ours = ec2.describe_images(Owners=[TALOS], Filters=by_name)["Images"]
    assert [image["OwnerId"] for image in ours] == [TALOS]


def rejects_unknown_volume_types():
    subnet_id = create_subnet(create_vpc())

    def disk(volume_type):
        return [{"DeviceName": "/dev/xvda", "Ebs": {"VolumeType": volume_type, "VolumeSize": 20}}]

    message = expect_error("InvalidParameterValue", run_instance, subnet_id, BlockDeviceMappings=disk("foo"))
    assert "'foo'" in message, message
    expect_error("InvalidParameterCombination", run_instance, subnet_id, BlockDeviceMappings=disk("st1"))
    expect_error("MissingParameter", run_instance, subnet_id, BlockDeviceMappings=disk("io2"))
    run_instance(subnet_id, BlockDeviceMappings=disk("gp2"))


def every_region_has_images():
    for region in ["us-west-2", "eu-west-2", "eu-central-1"]:
        by_name = [{"Name": "name", "Values": [f"talos-v1.13.9-{region}-amd64"]}]
        images = client("ec2", region).describe_images(Owners=[TALOS], Filters=by_name)["Images"]
        assert len(images) == 1, (region, images)


def deprecated_images_are_listed_on_request_only():
    by_name = [{"Name": "name", "Values": ["talos-v1.8.0-us-east-1-amd64"]}]
    assert not ec2.describe_images(Owners=[TALOS], Filters=by_name)["Images"]
    images = ec2.describe_images(Owners=[TALOS], Filters=by_name, IncludeDeprecated=True)["Images"]
    assert images[0]["DeprecationTime"].startswith("2026-09-23")
    assert ec2.describe_images(ImageIds=[images[0]["ImageId"]])["Images"]


def rejects_instance_types_that_the_zone_does_not_offer():
    by_type = [{"Name": "instance-type", "Values": ["t3.medium"]}]
    offerings = ec2.describe_instance_type_offerings(LocationType="availability-zone", Filters=by_type)
    assert "us-east-1e" not in {offering["Location"] for offering in offerings["InstanceTypeOfferings"]}
    message = expect_error("Unsupported", run_instance, create_subnet(create_vpc(), "e"), InstanceType="t3.medium")
    assert "us-east-1a" in message


def uefi_images_require_an_instance_type_with_uefi():
    subnet_id = create_subnet(create_vpc())
    message = expect_error("InvalidParameterCombination", run_instance, subnet_id, InstanceType="t2.medium")
    assert "boot mode" in message
    run_instance(subnet_id, InstanceType="t2.medium", ImageId=find_image(name="talos-v1.12.0-us-east-1-amd64"))
