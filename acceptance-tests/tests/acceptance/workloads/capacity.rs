//! A worker goes only while enough others can take its pods.

use acceptance_macros::acceptance;
use terraform_driver::Kind;
use test_support::versions::TALOS;

use crate::harness::kubernetes;
use crate::harness::running::Running;

#[acceptance]
async fn the_last_schedulable_worker_stays(kind: Kind) {
    let cluster = Running::create(kind, |_| ()).await;
    let workspace = &cluster.workspace;
    let first = cluster.kubernetes_name("general-0");
    let shrink = || {
        cluster.configure(|it| {
            it.workers = 1;
            it.extra = "timeouts {\nupdate = \"10s\"\n}".into();
        })
    };
    shrink().plan().await.has_changes();
    cluster
        .world
        .nodes()
        .unwrap()
        .power_off(cluster.instance("general-0"));
    kubernetes::report_unresponsive(workspace, &first, 1).await;
    workspace.apply_plan().await.unwrap().fails();
    assert_eq!(cluster.world.inventory().await.machines().len(), 3);
    assert_eq!(
        kubernetes::cordoned_nodes(workspace).await,
        [] as [String; 0]
    );
    cluster
        .plan()
        .await
        .warns(&["1. Wait for 1 node to be healthy and schedulable: general-0"]);

    cluster
        .world
        .nodes()
        .unwrap()
        .power_on(cluster.instance("general-0"));
    kubernetes::cordon(workspace, &first).await;
    let refused = &["Cordoned nodes block", "`general-0`"];
    cluster.plan().await.fails().says(refused);
    cluster
        .configure(|it| it.talos_version = TALOS.into())
        .plan()
        .await
        .fails()
        .says(refused);
}
