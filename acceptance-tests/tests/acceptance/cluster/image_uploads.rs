//! Images with system extensions, which the provider uploads to AWS.

use std::time::Duration;

use acceptance_macros::acceptance;
use sandbox::ledger::{Injection, Matcher};
use sandbox::{DiskImageSize, SandboxConfig};
use terraform_driver::Kind;

use super::extensions::{assert_extended, finish, images, installed_after, small};
use crate::harness::assertions::cluster;
use crate::harness::imports::import_region_and_cluster;
use crate::harness::world::World;

/// Creates a cluster with nodes of two architectures, and imports it into another state.
async fn creates_and_imports(kind: Kind, encrypts_disks: bool) {
    let mut config = SandboxConfig {
        disk_images: DiskImageSize::Small,
        ..SandboxConfig::default()
    };
    config.aws.encrypts_disks = encrypts_disks;
    let world = World::start_with(config).await;
    let configuration = small(
        &world,
        1,
        &["siderolabs/iscsi-tools", "siderolabs/util-linux-tools"],
    )
    .with_cluster(|it| "m6g.large".clone_into(&mut it.worker_type));
    let first = world.workspace(kind, &configuration);
    first.apply().await.unwrap().succeeds();
    assert_extended(&world, &first).await;
    assert_eq!(images(&world).await, (2, 2), "one for each architecture");
    assert_eq!(installed_after(&world, 0), Vec::<String>::new());
    first.plan().await.unwrap().is_empty_plan();

    let second = first.copy().unwrap();
    import_region_and_cluster(&second).await;
    second.plan().await.unwrap().is_empty_plan();
    let created = cluster(&first).await;
    let imported = cluster(&second).await;
    assert_eq!(
        (&imported["extensions"], &imported["schematic_id"]),
        (&created["extensions"], &created["schematic_id"])
    );
    finish(&world, &second).await;
}

#[acceptance(aws, slow)]
async fn creates_and_imports_if_disks_are_not_encrypted(kind: Kind) {
    creates_and_imports(kind, false).await;
}

#[acceptance(aws, slow)]
async fn creates_and_imports_if_disks_are_encrypted(kind: Kind) {
    creates_and_imports(kind, true).await;
}

/// The last block of the image is beyond 10 GiB.
#[acceptance(aws, slow)]
async fn uploads_an_image_of_the_real_size(kind: Kind) {
    let world = World::start_with(SandboxConfig::default()).await;
    let mut workspace = world.workspace(kind, &small(&world, 0, &["siderolabs/iscsi-tools"]));
    workspace.allow(Duration::from_mins(20));
    workspace.apply().await.unwrap().succeeds();
    assert_extended(&world, &workspace).await;
    let sizes = "print([it['VolumeSize'] for it in \
                 boto3.client('ec2').describe_snapshots(OwnerIds=['self'])['Snapshots']])";
    assert_eq!(world.run_boto3(sizes).await, "[11]");
}

/// Whoever can create snapshots, such as a storage driver, can give one the description of the
/// provider's.
#[acceptance(aws)]
async fn nodes_boot_from_no_image_or_snapshot_without_the_tags(kind: Kind) {
    const UNTAG: &str = "
ec2 = boto3.client('ec2')
[image] = ec2.describe_images(Owners=['self'])['Images']
snapshot = image['BlockDeviceMappings'][0]['Ebs']['SnapshotId']
ec2.delete_tags(Resources=[image['ImageId'], snapshot], Tags=[{'Key': tag['Key']} for tag in image['Tags']])
print(image['ImageId'])";
    let world = World::start().await;
    let workspace = world.workspace(kind, &small(&world, 0, &["siderolabs/gvisor"]));
    workspace.apply().await.unwrap().succeeds();
    let image = world.run_boto3(UNTAG).await;
    workspace
        .write("main.tf", &small(&world, 1, &["siderolabs/gvisor"]).hcl())
        .unwrap();
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&[&image, "does not belong to this resource"]);
    world
        .run_boto3(&format!(
            "boto3.client('ec2').deregister_image(ImageId='{image}')"
        ))
        .await;
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(world.aws().created()["StartSnapshot"], 2);
}

#[acceptance(aws, slow)]
async fn resumes_an_upload_after_the_provider_was_killed(kind: Kind) {
    let world = World::start().await;
    let configuration = small(&world, 0, &["siderolabs/iscsi-tools"]);
    let requests = [
        ("ebs", "StartSnapshot"),
        ("ebs", "PutSnapshotBlock"),
        ("ebs", "CompleteSnapshot"),
        ("ec2", "RegisterImage"),
    ];
    for (service, action) in requests {
        eprintln!("killed at {service}:{action}");
        let workspace = world.workspace(kind, &configuration);
        world
            .kill_provider_at(&workspace, Matcher::cloud(service, action))
            .await;
        workspace.apply().await.unwrap().succeeds();
        assert_eq!(images(&world).await, (1, 1));
        assert_extended(&world, &workspace).await;
        finish(&world, &workspace).await;
    }
    let created = world.aws().created();
    assert_eq!(
        (created["StartSnapshot"], created["RegisterImage"]),
        (4, 4),
        "each upload was resumed"
    );
}

#[acceptance(aws, slow)]
async fn uploads_one_image_for_all_nodes(kind: Kind) {
    let world = World::start().await;
    let with = |workers: u32| {
        small(&world, workers, &["siderolabs/gvisor"]).with_cluster(|it| {
            it.extra = format!(
                "{}\n  tags = {{ note = \"{}\" }}",
                it.extra,
                "x".repeat(256)
            );
        })
    };
    let workspace = world.workspace(kind, &with(0));
    for (service, action) in [
        ("ebs", "StartSnapshot"),
        ("ebs", "CompleteSnapshot"),
        ("ec2", "RegisterImage"),
    ] {
        world.ledger().inject(
            Matcher::cloud(service, action),
            Injection::LoseAnswer,
            Some(1),
        );
    }
    workspace.apply().await.unwrap().succeeds();
    let created = world.aws().created();
    assert_eq!((created["StartSnapshot"], created["RegisterImage"]), (1, 1));

    let before = world.ledger().newest();
    workspace.write("main.tf", &with(1).hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    let calls = world.ledger().calls_after(before);
    assert!(
        calls.iter().all(|call| call.service != "image-factory"),
        "the Image Factory is needed only once"
    );
    assert_eq!(images(&world).await, (1, 1));
    assert_extended(&world, &workspace).await;
    finish(&world, &workspace).await;
}

#[acceptance(aws, slow)]
async fn replaces_and_deletes_disabled_images(kind: Kind) {
    let world = World::start().await;
    let with = |workers: u32| small(&world, workers, &["siderolabs/gvisor"]);
    let disable = "ec2 = boto3.client('ec2')\nfor image in \
                   ec2.describe_images(Owners=['self'])['Images']: \
                   ec2.disable_image(ImageId=image['ImageId'])";
    let workspace = world.workspace(kind, &with(0));
    workspace.apply().await.unwrap().succeeds();
    world.run_boto3(disable).await;
    workspace.write("main.tf", &with(1).hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(
        images(&world).await,
        (1, 1),
        "the snapshot has another image"
    );
    assert_extended(&world, &workspace).await;
    world.run_boto3(disable).await;
    finish(&world, &workspace).await;
}
