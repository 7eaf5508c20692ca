//! System extensions: images that the provider uploads for new nodes, and installers for existing
//! ones.

use std::collections::{BTreeMap, BTreeSet};

use acceptance_macros::acceptance;
use sandbox::ledger::{Call, Matcher};
use terraform_driver::{Kind, Workspace};
use test_server::Response;
use test_support::versions::TALOS;

use crate::harness::assertions::{self, cluster};
use crate::harness::cloud::Cloud;
use crate::harness::configuration::Configuration;
use crate::harness::policies::{IMAGES, INTEGRATION, NETWORKS, allow_only, assert_calls_equal};
use crate::harness::world::World;

/// Returns the schematic of the official images. The AMIs have an extension since v1.12.
fn official() -> &'static str {
    if Cloud::selected() == Cloud::Aws {
        "10e276a06c1f86b182757a962258ac00655d3425e5957f617bdc82f06894e39b"
    } else {
        "376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba"
    }
}

/// Returns a configuration with one control-plane node and these workers, and the sandbox' Image
/// Factory.
pub(super) fn small(world: &World, workers: u32, extensions: &[&str]) -> Configuration {
    world
        .cluster()
        .with(|it| it.provider_extra = world.image_factory_setting())
        .with_cluster(|it| {
            it.control_plane = 1;
            it.workers = workers;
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
pub(super) async fn assert_extended(world: &World, workspace: &Workspace) {
    let schematic = cluster(workspace).await["schematic_id"]
        .as_str()
        .unwrap()
        .to_owned();
    assert_ne!(schematic, official());
    assert_eq!(schematics(world).await, [schematic].into());
}

/// Returns the number of registered images, and of their snapshots.
pub(super) async fn images(world: &World) -> (usize, usize) {
    let inventory = world.inventory().await;
    (inventory.of("image").len(), inventory.of("snapshot").len())
}

/// Returns the instances whose installer has run after a request.
pub(super) fn installed_after(world: &World, number: u64) -> Vec<String> {
    let is_install = |call: &Call| Matcher::node("install").matches(call);
    world
        .ledger()
        .calls_after(number)
        .into_iter()
        .filter(is_install)
        .map(|call| call.service)
        .collect()
}

pub(super) async fn finish(world: &World, workspace: &Workspace) {
    workspace.plan().await.unwrap().is_empty_plan();
    assertions::one_etcd_cluster(world).await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws)]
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
    assert_eq!(schematics(&world).await, [official().to_owned()].into());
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
    assert_eq!(schematics(&world).await, [official().to_owned()].into());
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

/// Unit tests cover the rule for each kind of redirect.
#[acceptance]
async fn refuses_an_image_factory_that_redirects_to_http(kind: Kind) {
    let host = test_server::serve(|_| {
        Response::empty(307).with_header("location", "http://storage.invalid/x")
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
    assert_eq!(schematics(&world).await, [official().to_owned()].into());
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
async fn no_change_drops_a_part_of_an_image_unnamed(kind: Kind) {
    const LOSSES: [&str; 2] = ["extension:iscsi-tools", "kernel_argument:lockdown"];
    const GVISOR: &str = "extensions = [\"siderolabs/gvisor\"]";
    let world = World::start().await;
    let schematic = "customization: {extraKernelArgs: [lockdown=confidentiality], \
                     systemExtensions: {officialExtensions: [siderolabs/iscsi-tools]}}";
    let schematics = world.nodes().unwrap().schematics();
    let (id, _) = schematics.create(schematic.as_bytes()).unwrap();
    let own = format!("schematic_id = \"{id}\"");
    let own = own.as_str();
    let workspace = world.workspace(kind, &world.region());
    let configure = |cluster: &str, pool: &str| {
        let pool = format!(
            "worker_pool {{\nname = \"a\"\ncount = 1\nmachine_type = \"small\"\n{pool}\n}}"
        );
        let configuration = small(&world, 0, &[]);
        let configuration =
            configuration.with_cluster(|it| it.extra = format!("{cluster}\n{pool}"));
        workspace.write("main.tf", &configuration.hcl()).unwrap();
        &workspace
    };
    configure(own, "").apply().await.unwrap().succeeds();
    for (cluster, pool) in [(own, GVISOR), (GVISOR, ""), ("", own)] {
        let planned = configure(cluster, pool).plan().await.unwrap();
        planned.fails().says(&LOSSES);
    }

    let accepting = &format!("{own}\naccept_image_loss = {LOSSES:?}");
    let applied = configure(accepting, GVISOR).apply().await.unwrap();
    applied.succeeds().warns(&["Pool `a` loses", LOSSES[1]]);
    // The plan shows that the extension leaves `extensions`.
    let planned = configure(own, "").plan().await.unwrap();
    planned.has_changes().warns(&["extension:gvisor"]);
    // The entries were for the pool.
    let leftover = &format!("accept_image_loss = {LOSSES:?}");
    let planned = configure(leftover, GVISOR).plan().await.unwrap();
    planned.fails().says(&["The control plane would lose"]);
}

#[acceptance]
async fn plans_refuse_invalid_extensions(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &small(&world, 0, &["siderolabs/iscsi-tool"]));
    let unknown = workspace.plan().await.unwrap().fails();
    unknown.says(&[
        &format!("`siderolabs/iscsi-tool` is not available for Talos {TALOS}"),
        "siderolabs/iscsi-tools",
        "siderolabs/gvisor",
    ]);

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

    // The Image Factory returns the ID to compare only for a schematic that it has stored.
    let both = small(&world, 0, &["siderolabs/gvisor"]).with_cluster(|it| {
        it.extra = format!("{}\n  schematic_id = \"{}\"", it.extra, official());
    });
    workspace.write("main.tf", &both.hcl()).unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["`extensions` and `schematic_id` cannot be combined"]);
}
