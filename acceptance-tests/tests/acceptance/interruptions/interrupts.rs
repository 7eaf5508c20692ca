//! Ctrl-C during an apply.

use std::time::Duration;

use acceptance_macros::acceptance;
use sandbox::docker_engine;
use sandbox::ledger::Matcher;
use terraform_driver::Kind;

use crate::harness::assertions;
use crate::harness::cloud::Cloud;
use crate::harness::signals::Signal;
use crate::harness::world::World;

/// Maximum time until an interrupted apply stops.
const ENDS_WITHIN: Duration = Duration::from_secs(2);

async fn stops_quickly_and_resumes(kind: Kind, at: Matcher) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.cluster());
    let (outcome, sent) = world
        .signal_at(
            &workspace,
            &["apply", "-json", "-auto-approve"],
            Signal::CtrlC,
            at,
        )
        .await;
    let took = sent.at.elapsed();
    assert_ne!(outcome.code, Some(0), "{}", outcome.report());
    assert!(
        took < ENDS_WITHIN,
        "the apply took {took:?} to stop: {}",
        outcome.report()
    );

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
async fn stops_within_two_seconds_during_the_creation_of_instances(kind: Kind) {
    stops_quickly_and_resumes(kind, Cloud::selected().creation().after(2)).await;
}

#[acceptance(slow)]
async fn stops_within_two_seconds_after_the_bootstrap(kind: Kind) {
    stops_quickly_and_resumes(kind, Matcher::talos("Bootstrap")).await;
}

#[acceptance(docker, slow)]
async fn stops_within_two_seconds_during_the_creation_of_containers(kind: Kind) {
    // After the two load balancers and two nodes.
    let at = Matcher::cloud(docker_engine::SERVICE, "POST /containers/create").after(3);
    stops_quickly_and_resumes(kind, at).await;
}
