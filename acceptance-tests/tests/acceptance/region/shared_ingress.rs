//! Two clusters share the ingress of a region, and its traffic moves between them without an
//! outage.

use std::collections::BTreeSet;

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use terraform_driver::{Kind, Outcome, Workspace};

use crate::groups::pools::{ingress_targets, wait_for_healthy_ingress};
use crate::harness::aws;
use crate::harness::world::World;

/// Writes the clusters `blue` and `green`. Those in `live` have `ingress = true`.
fn write(world: &World, workspace: &Workspace, live: &[&str]) {
    for name in ["blue", "green"] {
        let ingress = format!("ingress = {}", live.contains(&name));
        let hcl = world
            .cluster()
            .with_cluster(|it| {
                it.control_plane = 1;
                it.workers = 1;
                it.extra = ingress;
            })
            .hcl();
        let cluster = &hcl[hcl.find("resource \"inferadb_cluster\"").unwrap()..];
        workspace
            .write(&format!("{name}.tf"), &cluster.replace("demo", name))
            .unwrap();
    }
}

async fn start(kind: Kind, live: &[&str]) -> (World, Workspace) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.region());
    write(&world, &workspace, live);
    workspace.apply().await.unwrap().succeeds();
    assert_served_by(&world, &workspace, live).await;
    (world, workspace)
}

async fn worker(workspace: &Workspace, cluster: &str) -> String {
    let cluster = workspace
        .attributes(&format!("inferadb_cluster.{cluster}"))
        .await
        .unwrap();
    cluster["nodes"]["general-0"]["instance_id"]
        .as_str()
        .unwrap()
        .to_owned()
}

async fn assert_served_by(world: &World, workspace: &Workspace, clusters: &[&str]) {
    let mut workers = BTreeSet::new();
    for cluster in clusters {
        workers.insert(worker(workspace, cluster).await);
    }
    assert_eq!(
        ingress_targets(world).await,
        workers,
        "the workers of {clusters:?}"
    );
    wait_for_healthy_ingress(world).await;
}

/// Moves the ingress to a cluster whose worker is slow to become healthy. Asserts that the other
/// keeps serving until then.
async fn swap(world: &World, workspace: &Workspace, live: &str, parallelism: &str) -> Outcome {
    let ledger = world.ledger();
    let aws = world.aws().aws();
    write(world, workspace, &[live]);
    let register = Matcher::action("RegisterTargets")
        .with("Targets.member.1.Id", worker(workspace, live).await);
    let more_calls = async |matcher: Matcher, count: usize| {
        ledger
            .wait_answered(&matcher, ledger.count(&matcher) + count, workspace.limit())
            .await
            .expect("more calls");
    };
    let newest = ledger.newest();
    aws.hold_new_targets(true);
    let mut apply = Box::pin(
        workspace
            .start(&["apply", "-json", "-auto-approve", parallelism])
            .unwrap()
            .finish(workspace.limit()),
    );
    let waits_for_health = async {
        more_calls(register, 2).await;
        more_calls(Matcher::action("DescribeTargetHealth"), 12).await;
    };
    let ended = tokio::select! {
        outcome = &mut apply => Some(outcome),
        () = waits_for_health => None,
    };
    for call in ledger.calls_after(newest) {
        assert!(
            !["DeregisterTargets", "RevokeSecurityGroupIngress"].contains(&call.action.as_str()),
            "too early: {call:?}"
        );
    }
    aws.hold_new_targets(false);
    let outcome = match ended {
        Some(outcome) => outcome,
        None => apply.await,
    };
    outcome.unwrap().succeeds()
}

#[acceptance(aws)]
async fn moves_the_ingress_in_one_apply(kind: Kind) {
    let (world, workspace) = start(kind, &["blue"]).await;
    swap(&world, &workspace, "green", "-parallelism=10").await;
    assert_served_by(&world, &workspace, &["green"]).await;
    workspace.plan().await.unwrap().is_empty_plan();
}

#[acceptance(aws, slow)]
async fn moves_the_ingress_one_cluster_at_a_time(kind: Kind) {
    let (world, mut workspace) = start(kind, &["blue"]).await;
    // The cluster that leaves may wait for the other without effect.
    workspace.allow(workspace.limit() * 3);
    // In both directions, because Terraform chooses the order.
    for live in ["green", "blue"] {
        let applied = swap(&world, &workspace, live, "-parallelism=1").await;
        if ingress_targets(&world).await.len() > 1 {
            applied.warns(&["ingress"]);
            wait_for_healthy_ingress(&world).await;
            workspace.plan().await.unwrap().has_changes();
            workspace.apply_plan().await.unwrap().succeeds();
        }
        assert_served_by(&world, &workspace, &[live]).await;
        workspace.plan().await.unwrap().is_empty_plan();
    }
}

#[acceptance(aws, slow)]
async fn each_cluster_manages_only_its_own_targets(kind: Kind) {
    let (world, workspace) = start(kind, &["blue", "green"]).await;
    workspace.plan().await.unwrap().is_empty_plan();

    let group = "[group['TargetGroupArn'] for group in \
                 elb.describe_target_groups()['TargetGroups'] if group['Port'] == 30443][0]";
    let green = worker(&workspace, "green").await;
    aws::balancers(
        &world,
        &format!("elb.deregister_targets(TargetGroupArn={group}, Targets=[{{'Id': '{green}'}}])"),
    )
    .await;
    let planned = workspace.plan().await.unwrap().has_changes().planned();
    assert_eq!(
        planned.keys().collect::<Vec<_>>(),
        ["inferadb_cluster.green"]
    );
    workspace.apply_plan().await.unwrap().succeeds();
    assert_served_by(&world, &workspace, &["blue", "green"]).await;

    workspace.write("blue.tf", "").unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    assert_served_by(&world, &workspace, &["green"]).await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
