"""Snapshots that the EBS direct APIs write, and images of them."""

import base64
import hashlib

from cloud import *

ebs = LazyClient("ebs")
SIZE = 512 * 1024
BLOCK = b"talos".ljust(SIZE, b"\0")


def _checksum(data):
    return base64.b64encode(hashlib.sha256(data).digest()).decode()


def _start():
    return ebs.start_snapshot(VolumeSize=10, ClientToken=unique("token"), Description=unique("disk"))["SnapshotId"]


def _put(snapshot_id, data=BLOCK, checksum=None, index=3):
    ebs.put_snapshot_block(
        SnapshotId=snapshot_id,
        BlockIndex=index,
        BlockData=data,
        DataLength=len(data),
        Checksum=checksum or _checksum(data),
        ChecksumAlgorithm="SHA256",
    )


def _complete(snapshot_id, count):
    ebs.complete_snapshot(SnapshotId=snapshot_id, ChangedBlocksCount=count)


def _describe(snapshot_id):
    return ec2.describe_snapshots(SnapshotIds=[snapshot_id])["Snapshots"][0]


def _register(snapshot_id):
    disk = {"DeviceName": "/dev/xvda", "Ebs": {"SnapshotId": snapshot_id, "VolumeSize": 10}}
    return ec2.register_image(
        Name=unique("image"),
        Architecture="x86_64",
        VirtualizationType="hvm",
        RootDeviceName="/dev/xvda",
        BlockDeviceMappings=[disk],
        EnaSupport=True,
        ImdsSupport="v2.0",
    )["ImageId"]


def a_client_token_returns_the_existing_snapshot():
    assert _start() == _start()
    expect_error("ConflictException", ebs.start_snapshot, VolumeSize=20, ClientToken=unique("token"))


def rejects_tags_that_ec2_accepts():
    tag = {"Key": "note", "Value": "x" * 256}
    expect_error("ValidationException", ebs.start_snapshot, VolumeSize=10, ClientToken=unique("token"), Tags=[tag])


def rejects_blocks_of_another_size():
    expect_error("ValidationException", _put, _start(), BLOCK[1:])


def rejects_blocks_with_another_checksum():
    expect_error("ValidationException", _put, _start(), checksum=_checksum(b""))


def rejects_blocks_after_the_end_of_the_volume():
    expect_error("ValidationException", _put, _start(), index=10 * 2048)


def a_snapshot_is_completed_with_the_number_of_its_blocks():
    snapshot_id = _start()
    _put(snapshot_id)
    _put(snapshot_id)
    expect_error("ValidationException", _complete, snapshot_id, 2)
    _complete(snapshot_id, 1)
    expect_error("ValidationException", _put, snapshot_id)
    eventually(lambda: _describe(snapshot_id), lambda snapshot: snapshot["State"] == "completed")


def an_image_requires_a_completed_snapshot():
    snapshot_id = _start()
    _put(snapshot_id)
    expect_error("IncorrectState", _register, snapshot_id)
    _complete(snapshot_id, 1)
    image_id = eventually(lambda: _register(snapshot_id))
    expect_error("InvalidAMIName.Duplicate", _register, snapshot_id)
    expect_error("InvalidSnapshot.InUse", ec2.delete_snapshot, SnapshotId=snapshot_id)
    ec2.deregister_image(ImageId=image_id)
    ec2.delete_snapshot(SnapshotId=snapshot_id)
    expect_error("InvalidSnapshot.NotFound", ec2.delete_snapshot, SnapshotId=snapshot_id)
    expect_error("InvalidSnapshot.NotFound", _describe, snapshot_id)


def rejects_instances_of_a_damaged_image():
    snapshot_id = _start()
    _put(snapshot_id)
    _complete(snapshot_id, 1)
    image_id = eventually(lambda: _register(snapshot_id))
    eventually(lambda: ec2.describe_images(ImageIds=[image_id])["Images"], lambda images: images[0]["State"] == "available")
    assert "damaged" in expect_error("InvalidParameterValue", run_instance, create_subnet(create_vpc()), ImageId=image_id)
