//! A PodDisruptionBudget stops an apply early, and keeps no node from being added.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use crate::harness::assertions::one_etcd_cluster;
use crate::harness::cloud::Cloud;
use crate::harness::configuration::Cluster;
use crate::harness::kubernetes;
use crate::harness::policies::{INTEGRATION, NETWORKS, POOLS, allow_only};
use crate::harness::running::Running;

const IMPATIENT: &str = "drain_timeout = \"2s\"\n";
/// With it, the budget stops the drain itself, like one that appears during the apply.
const UNCHECKED: &str = "unchecked_disruption_budgets = [\"default/app-web\"]\n";
const BLOCKED: &[&str] = &["Disruption budgets block", "`default/app-web`"];

#[acceptance(slow)]
async fn a_blocked_drain_delays_no_repair_and_no_new_worker(kind: Kind) {
    let cluster = Running::create(kind, |it| {
        it.control_plane = 3;
        it.workers = 1;
        it.extra = [IMPATIENT, UNCHECKED].concat();
    })
    .await;
    cluster.protect_pod_on(cluster.instance("general-0"));
    cluster
        .configure(|it| it.worker_type = "medium".into())
        .apply()
        .await
        .fails()
        .says(&["is not drained"]);
    cluster
        .world
        .terminate_instance(cluster.instance("control-plane-1"))
        .await;
    cluster.configure(|it| {
        it.worker_type = "medium".into();
        it.workers = 2;
    });
    cluster.apply().await.fails().says(&["is not drained"]);
    let state = crate::harness::assertions::cluster(&cluster.workspace).await;
    for node in ["control-plane-1", "general-1"] {
        let id = state["nodes"][node]["instance_id"].as_str().unwrap();
        assert!(cluster.world.nodes().unwrap().is_ready(id), "{node}");
    }
    one_etcd_cluster(&cluster.world).await;
}

#[acceptance]
async fn a_rotation_stops_before_its_point_of_no_return(kind: Kind) {
    let cluster = Running::create(kind, |it| {
        it.workers = 1;
        it.extra = IMPATIENT.into();
    })
    .await;
    let machines = cluster.world.inventory().await.machines();
    cluster
        .configure(|it| it.extra += "ca_generation = 1")
        .plan()
        .await
        .has_changes();
    cluster.protect_pod_on(cluster.instance("general-0"));
    cluster
        .workspace
        .apply_plan()
        .await
        .unwrap()
        .fails()
        .says(BLOCKED);
    cluster.plan().await.warns(BLOCKED);

    cluster.configure(|_| ()).apply().await.succeeds();
    assert_eq!(cluster.world.inventory().await.machines(), machines);
}

fn spot_pool(cluster: &mut Cluster, team: &str, settings: &str) {
    cluster.workers = 0;
    cluster.extra = format!(
        "{IMPATIENT}{settings}worker_pool {{\nname = \"w\"\ncount = 1\nmachine_type = \"small\"\n{}\n\
         labels = {{ team = \"{team}\" }}\nspot {{}}\n}}",
        Cloud::selected().zones("a")
    );
}

#[acceptance(every_cloud, groups)]
async fn a_blocked_roll_can_be_taken_back(kind: Kind) {
    let cluster = Running::create(kind, |it| spot_pool(it, "a", "")).await;
    let machines = cluster.world.inventory().await.machines();
    let worker = machines
        .iter()
        .find(|id| *id != cluster.instance("control-plane-0"));
    cluster.protect_pod_on(worker.unwrap());
    if cluster.world.cloud() == Cloud::Aws {
        allow_only(&cluster.world, &[NETWORKS, INTEGRATION, POOLS]);
        cluster
            .configure(|it| spot_pool(it, "b", UNCHECKED))
            .apply()
            .await
            .fails()
            .says(&["is not drained"]);
        assert_eq!(cluster.world.inventory().await.machines().len(), 3);
    } else {
        // No instance can return to a managed instance group, so the roll must not begin.
        cluster
            .configure(|it| spot_pool(it, "b", ""))
            .apply()
            .await
            .fails()
            .says(BLOCKED)
            .warns(&["cannot be undone"]);
    }

    cluster.configure(|_| ()).apply().await.succeeds();
    cluster.plan().await.is_empty_plan();
    assert_eq!(cluster.world.inventory().await.machines(), machines);
    assert_eq!(
        kubernetes::cordoned_nodes(&cluster.workspace).await,
        [] as [String; 0]
    );
    let taints = kubernetes::taints(&cluster.workspace).await;
    assert!(!taints.concat().contains("outdated"), "{taints:?}");
}
