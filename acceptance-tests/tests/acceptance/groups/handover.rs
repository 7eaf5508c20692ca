//! New groups start with as many nodes as those that they take over from.

use acceptance_macros::acceptance;
use terraform_driver::{Kind, Workspace};

use super::pools::{
    ONE_ZONE, TWO_ZONES, apply, assert_healthy, autoscaling, cluster, instances, pool, scaling,
};
use crate::harness::cloud::Cloud;
use crate::harness::configuration::Configuration;
use crate::harness::world::World;

fn only_pool(world: &World, name: &str, lines: &[&str]) -> Configuration {
    let start_of_zones = if world.cloud() == Cloud::Gcp {
        "us-east4-"
    } else {
        "us-east-1"
    };
    cluster(
        world,
        &[&pool(name, lines).replace("us-east-1", start_of_zones)],
    )
    .with_cluster(|it| it.workers = 0)
}

/// Returns a cluster whose pool `w` the cluster autoscaler has grown from no node to one in each of
/// two zones.
async fn autoscaled(world: &World, kind: Kind) -> Workspace {
    let workspace = world.workspace(
        kind,
        &only_pool(world, "w", &[TWO_ZONES, &autoscaling(0, 6)]),
    );
    workspace.apply().await.unwrap().succeeds();
    if world.cloud() == Cloud::Gcp {
        for group in world.inventory().await.of("instance-group-manager") {
            let path = format!(
                "{}/instanceGroupManagers/{}/resize?size=1",
                group.region, group.name
            );
            world
                .gcp()
                .call("POST", &path, &serde_json::Value::Null)
                .unwrap();
        }
    } else {
        let grow = "scaling.set_desired_capacity(AutoScalingGroupName=group['AutoScalingGroupName'], \
                    DesiredCapacity=1)";
        scaling(world, &format!("for group in groups('w'): {grow}")).await;
    }
    let ready = async {
        while instances(world, "w")
            .await
            .iter()
            .filter(|id| world.nodes().unwrap().is_ready(id))
            .count()
            < 2
        {
            tokio::time::sleep(std::time::Duration::from_millis(500)).await;
        }
    };
    tokio::time::timeout(workspace.limit(), ready)
        .await
        .expect("two ready workers");
    workspace
}

/// Applies an autoscaling pool that may be empty, and asserts that the cluster keeps its two
/// workers.
async fn keeps_two_workers(world: &World, workspace: &Workspace, name: &str, zones: &str) {
    let nodes = world.nodes().unwrap();
    nodes.take_availability();
    apply(
        workspace,
        &only_pool(world, name, &[zones, &autoscaling(0, 6)]),
    )
    .await;
    for moment in nodes.take_availability() {
        let workers: usize = moment
            .available
            .iter()
            .filter(|(pool, _)| *pool != "control-plane")
            .map(|(_, count)| count)
            .sum();
        assert!(
            workers >= 1,
            "more than `max_unavailable` workers are missing: {moment:?}"
        );
    }
    assert_eq!(instances(world, name).await.len(), 2);
    assert_healthy(world, workspace, 3).await;
}

#[acceptance(every_cloud, groups, slow)]
async fn a_renamed_pool_keeps_its_size(kind: Kind) {
    let world = World::start().await;
    keeps_two_workers(&world, &autoscaled(&world, kind).await, "x", TWO_ZONES).await;
}

#[acceptance(every_cloud, groups, slow)]
async fn a_pool_keeps_its_size_in_other_zones(kind: Kind) {
    let world = World::start().await;
    keeps_two_workers(
        &world,
        &autoscaled(&world, kind).await,
        "w",
        r#"zones = ["us-east-1b", "us-east-1c"]"#,
    )
    .await;
}

#[acceptance(every_cloud, groups)]
async fn a_pool_that_gets_autoscaling_keeps_its_size(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &only_pool(&world, "w", &[ONE_ZONE, "count = 2"]));
    workspace.apply().await.unwrap().succeeds();
    keeps_two_workers(&world, &workspace, "w", ONE_ZONE).await;
}
