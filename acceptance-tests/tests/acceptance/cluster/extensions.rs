//! System extensions: images that the provider uploads for new nodes, and installers for existing
//! ones.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use acceptance_macros::acceptance;
use acceptance_tests::terraform::{Kind, Workspace};
use sandbox::ledger::{Call, Injection, Matcher};
use sandbox::{DiskImageSize, SandboxConfig};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use crate::harness::assertions::{self, cluster};
use crate::harness::configuration::Configuration;
use crate::harness::imports::import_region_and_cluster;
use crate::harness::policies::{IMAGES, INTEGRATION, NETWORKS, allow_only, assert_calls_equal};
use crate::harness::world::World;

/// Schematic of the official AMIs since v1.12.
const OFFICIAL: &str = "10e276a06c1f86b182757a962258ac00655d3425e5957f617bdc82f06894e39b";

/// Returns a configuration with one control-plane node and these workers, and the sandbox' Image
/// Factory.
fn small(world: &World, workers: u32, extensions: &[&str]) -> Configuration {
    Configuration::cluster(world.cidr())
        .with(|it| it.provider_extra = world.image_factory_setting())
        .with_cluster(|it| {
            (it.control_plane, it.workers) = (1, workers);
            if !extensions.is_empty() {
                it.extra = format!("extensions = {extensions:?}");
            }
        })
}

/// Returns the instance IDs by node name.
async fn instances(workspace: &Workspace) -> BTreeMap<String, String> {
    let cluster = cluster(workspace).await;
    let nodes = cluster["nodes"].as_object().unwrap();
    nodes
        .iter()
        .map(|(name, node)| {
            (
                name.clone(),
                node["instance_id"].as_str().unwrap().to_owned(),
            )
        })
        .collect()
}

/// Returns the schematics that the nodes run.
async fn schematics(world: &World) -> BTreeSet<String> {
    let nodes = world.nodes().unwrap();
    world
        .node_ids()
        .await
        .iter()
        .map(|id| nodes.schematic(id).unwrap())
        .collect()
}

/// Asserts that all nodes run the schematic in the state, which is not the official one.
async fn assert_extended(world: &World, workspace: &Workspace) {
    let schematic = cluster(workspace).await["schematic_id"]
        .as_str()
        .unwrap()
        .to_owned();
    assert_ne!(schematic, OFFICIAL);
    assert_eq!(schematics(world).await, [schematic].into());
}

/// Returns the number of registered images, and of their snapshots.
async fn images(world: &World) -> (usize, usize) {
    let inventory = world.inventory().await;
    (inventory.of("image").len(), inventory.of("snapshot").len())
}

/// Returns the instances whose installer has run after a request.
fn installed_after(world: &World, number: u64) -> Vec<String> {
    let is_install = |call: &Call| Matcher::node("install").matches(call);
    world
        .ledger()
        .calls_after(number)
        .into_iter()
        .filter(is_install)
        .map(|call| call.service)
        .collect()
}

async fn finish(world: &World, workspace: &Workspace) {
    workspace.plan().await.unwrap().is_empty_plan();
    assertions::one_etcd_cluster(world).await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance]
async fn changes_extensions_of_a_running_cluster(kind: Kind) {
    let world = World::start().await;
    allow_only(&world, &[NETWORKS, INTEGRATION, IMAGES]);
    let nodes = world.nodes().unwrap();
    let with = |workers: u32, extensions: &[&str]| {
        small(&world, workers, extensions)
            .with_cluster(|it| it.control_plane = 3)
            .hcl()
    };
    let workspace = world.workspace(
        kind,
        &small(&world, 1, &[]).with_cluster(|it| it.control_plane = 3),
    );
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(schematics(&world).await, [OFFICIAL.to_owned()].into());
    let existing = instances(&workspace).await;

    workspace
        .write("main.tf", &with(1, &["siderolabs/iscsi-tools"]))
        .unwrap();
    let plan = workspace.plan().await.unwrap().has_changes();
    plan.warns(&[
        "Change extensions of 4 nodes to siderolabs/iscsi-tools with a reboot",
        "control-plane-0, control-plane-1",
    ]);
    let before = world.ledger().newest();
    nodes.take_availability();
    workspace.apply_plan().await.unwrap().succeeds();
    assert!(
        nodes.take_availability().iter().all(|moment| moment.quorum),
        "etcd has lost its quorum"
    );
    let order: Vec<String> = [
        "control-plane-0",
        "control-plane-1",
        "control-plane-2",
        "general-0",
    ]
    .map(|it| existing[it].clone())
    .into();
    assert_eq!(installed_after(&world, before), order);
    assert_extended(&world, &workspace).await;
    assert_eq!(
        instances(&workspace).await,
        existing,
        "no instance was replaced"
    );
    assert_eq!(images(&world).await, (0, 0), "running nodes need no image");
    // Like the official schematic, the new one has the program that kubelets need for
    // `registry_credentials`.
    let state = cluster(&workspace).await;
    assert_eq!(state["registry_credentials"], true);
    let url = format!(
        "http://{}/schematics/{}",
        world.aws().image_factory(),
        state["schematic_id"].as_str().unwrap()
    );
    let schematic = world
        .run_boto3(&format!(
            "import urllib.request\nprint(urllib.request.urlopen('{url}').read())"
        ))
        .await;
    assert!(
        schematic.contains("siderolabs/ecr-credential-provider"),
        "{schematic}"
    );
    workspace.plan().await.unwrap().is_empty_plan();

    // A new node boots with the extension.
    workspace
        .write("main.tf", &with(2, &["siderolabs/iscsi-tools"]))
        .unwrap();
    let before = world.ledger().newest();
    workspace.apply().await.unwrap().succeeds();
    assert_extended(&world, &workspace).await;
    assert_eq!(
        (images(&world).await, installed_after(&world, before).len()),
        ((1, 1), 0)
    );
    workspace.plan().await.unwrap().is_empty_plan();

    workspace.write("main.tf", &with(2, &[])).unwrap();
    let plan = workspace.plan().await.unwrap().has_changes();
    plan.warns(&["Change extensions of 5 nodes to those of the official images"]);
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(schematics(&world).await, [OFFICIAL.to_owned()].into());
    assert_eq!(
        images(&world).await,
        (1, 1),
        "EC2 still names the image of the new node"
    );
    workspace.plan().await.unwrap().is_empty_plan();

    workspace.write("main.tf", &with(1, &[])).unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(
        images(&world).await,
        (0, 0),
        "no node has booted from the image"
    );
    finish(&world, &workspace).await;
    assert_calls_equal(&world, IMAGES);
}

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

#[acceptance(slow)]
async fn creates_and_imports_if_disks_are_not_encrypted(kind: Kind) {
    creates_and_imports(kind, false).await;
}

#[acceptance(slow)]
async fn creates_and_imports_if_disks_are_encrypted(kind: Kind) {
    creates_and_imports(kind, true).await;
}

/// The last block of the image is beyond 10 GiB.
#[acceptance(slow)]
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
#[acceptance]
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

/// Unit tests cover the rule for each kind of redirect.
#[acceptance]
async fn refuses_an_image_factory_that_redirects_to_http(kind: Kind) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let host = listener.local_addr().unwrap();
    let server = tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let _ = stream.read(&mut [0; 4096]).await;
            let response = "HTTP/1.1 307 Temporary Redirect\r\n\
                            Location: http://storage.invalid/x\r\nContent-Length: 0\r\n\r\n";
            let _ = stream.write_all(response.as_bytes()).await;
        }
    });
    let world = World::start().await;
    let configuration = small(&world, 0, &["siderolabs/gvisor"])
        .with(|it| it.provider_extra = format!("image_factory = \"{host}\""));
    world
        .workspace(kind, &configuration)
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["redirects to `storage.invalid` without HTTPS"]);
    server.abort();
}

#[acceptance(slow)]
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

#[acceptance(slow)]
async fn uploads_one_image_for_all_nodes(kind: Kind) {
    let world = World::start().await;
    let with = |workers: u32| {
        small(&world, workers, &["siderolabs/gvisor"]).with_cluster(|it| {
            it.extra = format!(
                "{}\n  tags = {{ note = \"{}\" }}",
                it.extra,
                "x".repeat(256)
            )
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

#[acceptance(slow)]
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

#[acceptance(slow)]
async fn installs_no_node_again_after_the_provider_was_killed(kind: Kind) {
    let world = World::start().await;
    let three =
        |extensions: &[&str]| small(&world, 0, extensions).with_cluster(|it| it.control_plane = 3);
    let workspace = world.workspace(kind, &three(&[]));
    workspace.apply().await.unwrap().succeeds();
    let existing = instances(&workspace).await;
    workspace
        .write("main.tf", &three(&["siderolabs/gvisor"]).hcl())
        .unwrap();
    let second = Matcher::node("install").on(&existing["control-plane-1"]);
    world.kill_provider_at(&workspace, second).await;
    let finished = &existing["control-plane-0"];
    let before = world.ledger().newest();
    let boots = world.nodes().unwrap().boots(finished);
    workspace.apply().await.unwrap().succeeds();
    assert!(
        !installed_after(&world, before).contains(finished),
        "a node with the extension was installed again"
    );
    assert_eq!(
        world.nodes().unwrap().boots(finished),
        boots,
        "a node with the extension was rebooted"
    );
    assert_extended(&world, &workspace).await;
    finish(&world, &workspace).await;
}

#[acceptance(slow)]
async fn the_next_boot_never_has_extensions_that_were_removed_again(kind: Kind) {
    let world = World::start().await;
    let nodes = world.nodes().unwrap();
    let workspace = world.workspace(kind, &small(&world, 0, &[]));
    workspace.apply().await.unwrap().succeeds();
    let node = instances(&workspace).await["control-plane-0"].clone();
    workspace
        .write("main.tf", &small(&world, 0, &["siderolabs/gvisor"]).hcl())
        .unwrap();
    world
        .kill_provider_at(&workspace, Matcher::node("install"))
        .await;

    workspace
        .write("main.tf", &small(&world, 0, &[]).hcl())
        .unwrap();
    workspace.plan().await.unwrap().has_changes().warns(&[
        "Undo the interrupted installation of Talos",
        "control-plane-0",
    ]);
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(nodes.boots(&node), 1, "the node was not rebooted");
    workspace.plan().await.unwrap().is_empty_plan();
    nodes.power_cycle(&node);
    assert_eq!(schematics(&world).await, [OFFICIAL.to_owned()].into());
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(slow)]
async fn accepts_the_id_of_a_schematic(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &small(&world, 0, &["siderolabs/tailscale"]));
    workspace.apply().await.unwrap().succeeds();
    let id = cluster(&workspace).await["schematic_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let by_id =
        small(&world, 0, &[]).with_cluster(|it| it.extra = format!("schematic_id = \"{id}\""));
    workspace.write("main.tf", &by_id.hcl()).unwrap();
    finish(&world, &workspace).await;
}

#[acceptance]
async fn plans_refuse_invalid_extensions(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &small(&world, 0, &["siderolabs/iscsi-tool"]));
    let unknown = workspace.plan().await.unwrap().fails();
    unknown.says(&[
        "`siderolabs/iscsi-tool` is not available for Talos v1.14.1",
        "siderolabs/iscsi-tools",
        "siderolabs/gvisor",
    ]);

    let both = small(&world, 0, &["siderolabs/gvisor"]).with_cluster(|it| {
        it.extra = format!("{}\n  schematic_id = \"{OFFICIAL}\"", it.extra);
    });
    workspace.write("main.tf", &both.hcl()).unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["`extensions` and `schematic_id` cannot be combined"]);

    let missing = "0123".repeat(16);
    let unknown =
        small(&world, 0, &[]).with_cluster(|it| it.extra = format!("schematic_id = \"{missing}\""));
    workspace.write("main.tf", &unknown.hcl()).unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&[&format!("has no schematic `{missing}`")]);

    let on_docker = small(&world, 0, &["siderolabs/gvisor"])
        .hcl()
        .replace("inferadb_region.nyc1.id", "\"test/docker/local/nyc1\"");
    workspace.write("main.tf", &on_docker).unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["`extensions` is not supported on `docker`"]);
    world.assert_unchanged_since(0);
}
