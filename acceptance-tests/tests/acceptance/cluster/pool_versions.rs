//! Pools with their own version of Talos and their own extensions.

use std::collections::BTreeSet;

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use terraform_driver::Kind;
use test_support::versions::TALOS;

use crate::harness::assertions;
use crate::harness::imports::import;
use crate::harness::running::Running;

fn own_image() -> String {
    format!("talos_version = \"{TALOS}\"\nextensions = [\"siderolabs/gvisor\"]")
}

fn pool(count: u32, settings: &str) -> String {
    format!(
        "worker_pool {{\nname = \"trial\"\ncount = {count}\nmachine_type = \"large\"\n{settings}\n}}"
    )
}

/// Asserts that exactly the nodes of the pool have [`own_image`], and that an import sees it.
async fn assert_only_the_pool_differs(cluster: &Running, count: usize) {
    let world = &cluster.world;
    let nodes = world.nodes().unwrap();
    let state = assertions::cluster(&cluster.workspace).await;
    let schematic = state["worker_pool"][1]["schematic_id"].as_str().unwrap();
    let others =
        BTreeSet::from(["control-plane-0", "general-0"].map(|node| cluster.instance(node)));
    let machines = world.inventory().await.machines();
    assert_eq!(machines.len(), others.len() + count);
    for id in &machines {
        let is_own = !others.contains(id.as_str());
        assert_eq!(nodes.talos_version(id).unwrap() == TALOS, is_own, "{id}");
        assert_eq!(nodes.schematic(id).unwrap() == schematic, is_own, "{id}");
    }
    cluster.plan().await.is_empty_plan();
    let imported = cluster.workspace.copy().unwrap();
    import(&imported, "inferadb_region.nyc1", &world.region_id()).await;
    import(&imported, "inferadb_cluster.demo", &world.cluster_id()).await;
    imported.plan().await.unwrap().is_empty_plan();
}

#[acceptance]
async fn a_canary_pool_goes_ahead_of_the_cluster(kind: Kind) {
    let cluster = Running::create(kind, |it| {
        it.workers = 1;
        it.extra = pool(1, "");
    })
    .await;
    cluster.configure(|it| it.extra = pool(1, "talos_version = \"v1.12.0\""));
    cluster
        .plan()
        .await
        .fails()
        .says(&["Pool `trial` cannot run Talos v1.12.0"]);
    cluster
        .configure(|it| it.extra = pool(2, &own_image()))
        .apply()
        .await
        .succeeds();
    assert_eq!(cluster.world.ledger().count(&Matcher::talos("Reboot")), 1);
    assert_only_the_pool_differs(&cluster, 2).await;
}

#[acceptance(groups)]
async fn groups_launch_the_image_of_their_pool(kind: Kind) {
    let cluster = Running::create(kind, |it| {
        it.workers = 1;
        it.extra = pool(1, &format!("{}\nspot {{}}", own_image()));
    })
    .await;
    assert_only_the_pool_differs(&cluster, 1).await;

    cluster.configure(|it| {
        it.talos_version = TALOS.into();
        it.extra = pool(1, "extensions = [\"siderolabs/gvisor\"]\nspot {}");
    });
    let plan = cluster.plan().await.warns(&["Upgrade 2 nodes"]).report();
    assert!(!plan.contains("of pool trial"), "{plan}");
}
