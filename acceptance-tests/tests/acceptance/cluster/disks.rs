//! Changes to the disks of existing nodes.

use acceptance_macros::acceptance;
use sandbox::Object;
use sandbox::ledger::Matcher;
use serde_json::json;
use terraform_driver::Kind;

use crate::harness::assertions;
use crate::harness::cloud::Cloud;
use crate::harness::imports::import_region_and_cluster;
use crate::harness::kubernetes;
use crate::harness::signals::Signal;
use crate::harness::world::World;

/// Returns a configuration whose nodes have disks of this size and type.
fn with_disks(world: &World, size: u32, disk_type: &str) -> String {
    let configuration = world.cluster().with_cluster(|it| it.workers = 1);
    let disk =
        format!("machine_type = \"medium\"\n disk_size = {size}\n disk_type = \"{disk_type}\"");
    let worker = disk.replace("medium", "large");
    configuration
        .hcl()
        .replace("machine_type = \"medium\"", &disk)
        .replace("machine_type = \"large\"", &worker)
}

/// Returns size and type of each volume.
async fn volumes(world: &World) -> serde_json::Value {
    if world.cloud() == Cloud::Gcp {
        let describe = |instance: &Object| {
            let path = format!("{}/disks/{}", instance.region, instance.name);
            let disk = world.gcp().call("GET", &path, &json!(null)).unwrap();
            let size: u32 = disk["sizeGb"].as_str().unwrap().parse().unwrap();
            json!([size, disk["type"].as_str().unwrap().rsplit('/').next()])
        };
        return world
            .inventory()
            .await
            .of("instance")
            .into_iter()
            .map(describe)
            .collect();
    }
    let script = "volumes = boto3.client('ec2').describe_volumes()['Volumes']
print(json.dumps(sorted([volume['Size'], volume['VolumeType']] for volume in volumes if volume['State'] == 'in-use')))";
    serde_json::from_str(&world.run_boto3(script).await).unwrap()
}

#[acceptance(aws)]
async fn disks_grow_in_place_and_never_shrink(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.region());
    workspace
        .write("main.tf", &with_disks(&world, 50, "gp2"))
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    let machines = world.inventory().await.machines();
    let boots = |world: &World| {
        machines
            .iter()
            .map(|id| world.nodes().unwrap().boots(id))
            .collect::<Vec<_>>()
    };

    // Another type needs no reboot.
    workspace
        .write("main.tf", &with_disks(&world, 50, "gp3"))
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(
        volumes(&world).await,
        json!([[50, "gp3"], [50, "gp3"], [50, "gp3"], [50, "gp3"]])
    );
    assert_eq!(boots(&world), [1; 4]);
    workspace.plan().await.unwrap().is_empty_plan();

    workspace
        .write("main.tf", &with_disks(&world, 80, "gp3"))
        .unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["Update and reboot 4 nodes, one at a time"]);
    let interrupted = world
        .try_kill_planned_apply_at(
            &workspace,
            Signal::KillProvider,
            Matcher::cloud("ec2", "ModifyVolume").after(1),
        )
        .await;
    assert!(interrupted.is_some());
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(
        volumes(&world).await,
        json!([[80, "gp3"], [80, "gp3"], [80, "gp3"], [80, "gp3"]])
    );
    assert_eq!(
        boots(&world),
        [2; 4],
        "each node reboots once, also the one whose disk had grown before the kill"
    );
    assert_eq!(world.inventory().await.machines(), machines);
    assertions::etcd_kept_its_quorum(&world);
    assert_eq!(
        kubernetes::cordoned_nodes(&workspace).await,
        Vec::<String>::new()
    );
    workspace.plan().await.unwrap().is_empty_plan();

    workspace
        .write("main.tf", &with_disks(&world, 60, "gp3"))
        .unwrap();
    let plan = workspace.plan().await.unwrap().fails();
    plan.says(&[
        "Disks cannot shrink from 80 to 60 GiB",
        "Set `disk_size` to 80 or more.",
    ]);
    workspace
        .write("main.tf", &with_disks(&world, 80, "gp3"))
        .unwrap();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(root_disks, slow)]
async fn a_larger_disk_and_a_patch_take_one_reboot(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.region());
    workspace
        .write("main.tf", &with_disks(&world, 50, "pd-ssd"))
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    let machines = world.inventory().await.machines();

    let file = "{ path = \"/var/etc/note\", content = \"x\", op = \"create\", permissions = 420 }";
    let patch = format!(
        "config_patches = [jsonencode({{ machine = {{ files = [{file}] }} }})]\n\n  control_plane {{"
    );
    workspace
        .write(
            "main.tf",
            &with_disks(&world, 80, "pd-ssd").replace("control_plane {", &patch),
        )
        .unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["Update and reboot 4 nodes, one at a time"]);
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(
        volumes(&world).await,
        json!([
            [80, "pd-ssd"],
            [80, "pd-ssd"],
            [80, "pd-ssd"],
            [80, "pd-ssd"]
        ])
    );
    for id in &machines {
        assert_eq!(world.nodes().unwrap().boots(id), 2, "{id} reboots once");
    }
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn disks_use_the_key_of_the_user(kind: Kind) {
    const KEYS: &str = "
volumes = boto3.client('ec2').describe_volumes()['Volumes']
print(sorted(volume['KmsKeyId'].split('/')[-1] for volume in volumes if volume['State'] == 'in-use' and volume['Encrypted']))";
    let world = World::start().await;
    let with_key = |region: &str, key: &str| {
        world.cluster().with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 1;
            it.extra = format!(
                "aws {{\ndisk_kms_key_arn = \"arn:aws:kms:{region}:123456789012:key/{key}\"\n}}\n\
                 worker_pool {{\nname = \"spot\"\nmachine_type = \"large\"\ncount = 1\n\
                 zones = [\"us-east-1a\"]\nspot {{\n}}\n}}"
            );
        })
    };
    let workspace = world.workspace(kind, &with_key("us-west-2", "first"));
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["The KMS key is in `us-west-2`, but the cluster is in `us-east-1`"]);
    workspace
        .write("main.tf", &with_key("us-east-1", "first").hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(world.run_boto3(KEYS).await, "['first', 'first', 'first']");

    let imported = workspace.copy().unwrap();
    import_region_and_cluster(&imported).await;
    imported.plan().await.unwrap().is_empty_plan();

    workspace
        .write("main.tf", &with_key("us-east-1", "second").hcl())
        .unwrap();
    let plan = workspace.plan().await.unwrap().has_changes();
    plan.warns(&["Existing nodes keep the key of their disks"])
        .warns(&["Replace all nodes of pool spot"]);
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(world.run_boto3(KEYS).await, "['first', 'first', 'second']");
}
