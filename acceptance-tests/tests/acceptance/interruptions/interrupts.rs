//! Ctrl-C during an apply.

use acceptance_macros::acceptance;
use sandbox::docker_engine;
use sandbox::ledger::Matcher;
use terraform_driver::Kind;

use crate::harness::assertions;
use crate::harness::cloud::Cloud;
use crate::harness::signals::Signal;
use crate::harness::world::World;

async fn stops_and_resumes(kind: Kind, at: Matcher) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.cluster());
    let (outcome, _) = world
        .signal_at(
            &workspace,
            &["apply", "-json", "-auto-approve"],
            Signal::CtrlC,
            at,
        )
        .await;
    // The provider only says this if it drops its work, instead of finishing it.
    outcome.fails().says(&["was interrupted"]);

    let existing = world.inventory().await.machines();
    workspace.apply().await.unwrap().succeeds();
    let now = world.inventory().await.machines();
    assert_eq!(now.len(), 5);
    assert!(
        now.is_superset(&existing),
        "existing machines were replaced: {existing:?}, {now:?}"
    );
    assertions::one_etcd_cluster(&world).await;
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance]
async fn stops_at_once_during_the_creation_of_instances(kind: Kind) {
    stops_and_resumes(kind, Cloud::selected().creation().after(2)).await;
}

#[acceptance(slow)]
async fn stops_at_once_after_the_bootstrap(kind: Kind) {
    stops_and_resumes(kind, Matcher::talos("Bootstrap")).await;
}

#[acceptance(docker, slow)]
async fn stops_at_once_during_the_creation_of_containers(kind: Kind) {
    // After the two load balancers and two nodes.
    let at = Matcher::cloud(docker_engine::SERVICE, "POST /containers/create").after(3);
    stops_and_resumes(kind, at).await;
}
