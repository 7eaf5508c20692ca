//! Clusters that are created, scaled, patched and destroyed.

use std::collections::BTreeSet;

use acceptance_macros::acceptance;
use sandbox::ledger::{Call, Matcher};
use terraform_driver::Kind;
use test_support::versions::TALOS;

use crate::harness::assertions;
use crate::harness::cloud::Cloud;
use crate::harness::configuration::large_manifest;
use crate::harness::world::{World, was_applied};

async fn creates_scales_and_destroys(kind: Kind) {
    let world = World::start().await;
    let configuration = world.cluster();
    let workspace = world.workspace(kind, &configuration);

    workspace.apply().await.unwrap().succeeds();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    assert_eq!(
        cluster["id"],
        format!("{}/demo", cluster["region_id"].as_str().unwrap())
    );
    assert_eq!(cluster["status"], "ready");
    let nodes = cluster["nodes"].as_object().unwrap();
    let names: Vec<&str> = nodes.keys().map(String::as_str).collect();
    assert_eq!(
        names,
        [
            "control-plane-0",
            "control-plane-1",
            "control-plane-2",
            "general-0",
            "general-1"
        ]
    );
    let zones: BTreeSet<&str> = nodes
        .iter()
        .filter(|(_, node)| node["role"] == "control-plane")
        .filter_map(|(_, node)| node["zone"].as_str())
        .collect();
    let expected = if [Cloud::Aws, Cloud::Gcp].contains(&world.cloud()) {
        3
    } else {
        1
    };
    assert_eq!(zones.len(), expected, "the control plane uses all zones");
    assertions::one_etcd_cluster(&world).await;
    workspace.plan().await.unwrap().is_empty_plan();

    // Scale up.
    let first = world.inventory().await.machines();
    workspace
        .write(
            "main.tf",
            &configuration
                .clone()
                .with_cluster(|it| it.workers = 3)
                .hcl(),
        )
        .unwrap();
    let planned = workspace.plan().await.unwrap().has_changes().planned();
    assert_eq!(
        planned.into_iter().collect::<Vec<_>>(),
        [("inferadb_cluster.demo".to_owned(), "update".to_owned())]
    );
    workspace.apply_plan().await.unwrap().succeeds();
    let grown = world.inventory().await.machines();
    assert!(
        grown.is_superset(&first) && grown.len() == 6,
        "{first:?} grew to {grown:?}"
    );
    workspace.plan().await.unwrap().is_empty_plan();

    // Scale down.
    workspace
        .write(
            "main.tf",
            &configuration
                .clone()
                .with_cluster(|it| it.workers = 1)
                .hcl(),
        )
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    let shrunk = world.inventory().await.machines();
    assert!(
        shrunk.is_subset(&first) && shrunk.len() == 4,
        "{grown:?} shrank to {shrunk:?}"
    );
    workspace.plan().await.unwrap().is_empty_plan();

    assertions::valid_configs(&world);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(every_cloud, opentofu)]
async fn creates_scales_and_destroys_in_the_sandbox(kind: Kind) {
    creates_scales_and_destroys(kind).await;
}

#[acceptance(docker)]
async fn creates_scales_and_destroys_on_docker(kind: Kind) {
    creates_scales_and_destroys(kind).await;
}

async fn applies_a_patch_in_place(kind: Kind) {
    let world = World::start().await;
    let configuration = world.cluster();
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let machines = world.inventory().await.machines();

    let patched = configuration.with_cluster(|it| {
        it.extra = "config_patches = [yamlencode({ machine = { sysctls = { \"vm.max_map_count\" \
                    = \"262144\" } } })]"
            .to_owned();
    });
    workspace.write("main.tf", &patched.hcl()).unwrap();
    let planned = workspace.plan().await.unwrap().has_changes().planned();
    assert_eq!(
        planned.into_iter().collect::<Vec<_>>(),
        [("inferadb_cluster.demo".to_owned(), "update".to_owned())]
    );
    let before = world.ledger().newest();
    workspace.apply_plan().await.unwrap().succeeds();
    let applied: BTreeSet<String> = world
        .ledger()
        .calls_after(before)
        .into_iter()
        .filter(|call| Matcher::talos("ApplyConfiguration").matches(call) && was_applied(call))
        .map(|call| call.service)
        .collect();
    assert_eq!(
        applied,
        world.node_ids().await,
        "all nodes get the patched config"
    );
    assert_eq!(
        world.inventory().await.machines(),
        machines,
        "the machines stay the same"
    );
    workspace.plan().await.unwrap().is_empty_plan();
    assertions::valid_configs(&world);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance]
async fn applies_patches_in_place(kind: Kind) {
    applies_a_patch_in_place(kind).await;
}

#[acceptance(docker, slow)]
async fn applies_patches_in_place_on_docker(kind: Kind) {
    applies_a_patch_in_place(kind).await;
}

async fn reboots_for_a_patch(kind: Kind) {
    let world = World::start().await;
    let configuration = world.cluster().with_cluster(|it| it.workers = 1);
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let machines = world.inventory().await.machines();

    let file = r#"{ path = "/var/etc/note", content = "x", op = "create", permissions = 420 }"#;
    let patched = configuration.with_cluster(|it| {
        it.extra = format!("config_patches = [yamlencode({{ machine = {{ files = [{file}] }} }})]");
    });
    workspace.write("main.tf", &patched.hcl()).unwrap();
    let plan = workspace.plan().await.unwrap().has_changes();
    plan.warns(&[
        "Update and reboot 4 nodes, one at a time: control-plane-0, control-plane-1, \
         control-plane-2, general-0",
    ]);
    workspace.apply_plan().await.unwrap().succeeds();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    assert!(
        cluster["nodes"]
            .as_object()
            .unwrap()
            .values()
            .all(|node| node["reboots"] == 1),
        "{}",
        cluster["nodes"]
    );
    if let Some(nodes) = world.nodes() {
        assert!(
            world
                .node_ids()
                .await
                .iter()
                .all(|node| nodes.boots(node) == 2),
            "each node reboots once"
        );
    }
    assert_eq!(
        world.inventory().await.machines(),
        machines,
        "the machines stay the same"
    );
    assertions::one_etcd_cluster(&world).await;
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance]
async fn reboots_one_node_at_a_time(kind: Kind) {
    reboots_for_a_patch(kind).await;
}

#[acceptance(docker, slow)]
async fn restarts_one_container_at_a_time_on_docker(kind: Kind) {
    reboots_for_a_patch(kind).await;
}

#[acceptance(slow)]
async fn applies_large_manifests_before_the_bootstrap(kind: Kind) {
    let world = World::start().await;
    let configuration = world
        .cluster()
        .with_cluster(|it| it.extra = large_manifest(60_000));
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();

    let calls = world.ledger().calls_after(0);
    let at = |action: &str| {
        let matches = |call: &&Call| Matcher::talos(action).matches(call) && was_applied(call);
        calls
            .iter()
            .filter(matches)
            .map(|call| call.number)
            .collect::<Vec<_>>()
    };
    let applied = at("ApplyConfiguration");
    let bootstrapped = at("Bootstrap");
    assert!(
        applied.iter().filter(|n| **n < bootstrapped[0]).count() >= 3,
        "{applied:?}, bootstrapped at {bootstrapped:?}"
    );
    let configs = world.nodes().unwrap().configs();
    assert!(
        configs
            .iter()
            .any(|config| config.contains("inlineManifests")),
        "no node has the manifest"
    );
    workspace.plan().await.unwrap().is_empty_plan();
    workspace
        .write(
            "main.tf",
            &configuration.with_cluster(|it| it.workers = 3).hcl(),
        )
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    assertions::valid_configs(&world);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(every_cloud, slow)]
async fn creates_clusters_with_the_oldest_and_the_newest_talos(kind: Kind) {
    for (talos, kubernetes) in [("v1.8.0", "1.31.14"), (TALOS, "1.37.0")] {
        let world = World::start().await;
        let configuration = world.cluster().with_cluster(|it| {
            talos.clone_into(&mut it.talos_version);
            kubernetes.clone_into(&mut it.kubernetes_version);
        });
        let workspace = world.workspace(kind, &configuration);
        workspace.apply().await.unwrap().succeeds();
        let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
        assert_eq!(cluster["config_contract"], talos);
        workspace.plan().await.unwrap().is_empty_plan();
        workspace.destroy().await.unwrap().succeeds();
        world.assert_empty().await;
    }
}

#[acceptance(zones, slow)]
async fn creates_nodes_in_the_configured_zones(kind: Kind) {
    let world = World::start().await;
    let pool = |letters: &str| {
        let zones = world.cloud().zones(letters);
        format!("worker_pool {{\nname = \"edge\"\ncount = 2\nmachine_type = \"small\"\n{zones}\n}}")
    };
    let configuration = world.cluster().with_cluster(|it| it.extra = pool("cb"));
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    assert_eq!(cluster["nodes"]["edge-0"]["zone"], world.cloud().zone('b'));
    assert_eq!(cluster["nodes"]["edge-1"]["zone"], world.cloud().zone('c'));

    // The order of the zones does not matter.
    let reordered = pool("bc");
    workspace
        .write(
            "main.tf",
            &configuration.with_cluster(|it| it.extra = reordered).hcl(),
        )
        .unwrap();
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn refuses_disks_that_no_node_boots_from(kind: Kind) {
    let world = World::start().await;
    let configuration = world.cluster().with_cluster(|it| {
        let pool = "name         = \"db\"\n    count        = 1\n    machine_type = \"large\"\n    disk_type    = \"io2\"";
        it.extra = format!("worker_pool {{\n    {pool}\n  }}");
    });
    let workspace = world.workspace(kind, &configuration);
    workspace.plan().await.unwrap().fails().says(&[
        "disk_type",
        "`io2` is not a supported disk type",
        "gp3",
    ]);
}
