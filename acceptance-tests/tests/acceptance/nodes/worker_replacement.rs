//! Replacing a worker pool by another one.

use acceptance_macros::acceptance;
use sandbox::ledger::{Call, Matcher};
use serde_json::Value as Json;
use terraform_driver::Kind;

use crate::harness::configuration::Configuration;
use crate::harness::kubernetes;
use crate::harness::world::{World, was_applied};

fn configuration(world: &World) -> Configuration {
    world.cluster().with_cluster(|it| it.control_plane = 1)
}

fn renamed(configuration: &Configuration) -> String {
    configuration.hcl().replace("\"general\"", "\"fast\"")
}

/// The names of the workers in the state.
fn workers(cluster: &Json) -> Vec<&str> {
    let nodes = cluster["nodes"].as_object().unwrap();
    nodes
        .iter()
        .filter(|(_, node)| node["role"] == "worker")
        .map(|(name, _)| name.as_str())
        .collect()
}

#[acceptance]
async fn old_workers_stay_until_new_ones_are_ready(kind: Kind) {
    let world = World::start().await;
    let configuration = configuration(&world);
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let existing = world.inventory().await.machines();

    // If no new worker can be created, none is deleted.
    workspace
        .write("main.tf", &renamed(&configuration))
        .unwrap();
    world.set_instance_quota(Some(existing.len()));
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["quota", "`fast-"]);
    assert_eq!(world.inventory().await.machines(), existing);
    assert_eq!(
        workers(&workspace.attributes("inferadb_cluster.demo").await.unwrap()),
        ["general-0", "general-1"]
    );

    world.set_instance_quota(None);
    let before = world.ledger().newest();
    workspace.apply().await.unwrap().succeeds();
    let calls: Vec<Call> = world
        .ledger()
        .calls_after(before)
        .into_iter()
        .filter(was_applied)
        .collect();
    let numbers = |matcher: Matcher| {
        calls
            .iter()
            .filter(|call| matcher.matches(call))
            .map(|call| call.number)
            .collect::<Vec<_>>()
    };
    let created = numbers(world.cloud().creation());
    let terminated = numbers(world.cloud().termination());
    assert_eq!((created.len(), terminated.len()), (2, 2));
    assert!(
        created.last() < terminated.first(),
        "created by {created:?}, terminated by {terminated:?}"
    );
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    assert_eq!(workers(&cluster), ["fast-0", "fast-1"]);
    assert_eq!(kubernetes::node_names(&workspace).await.len(), 3);
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// Load balancers refuse stopped instances.
#[acceptance(aws, slow)]
async fn replaces_stopped_workers_while_it_enables_ingress(kind: Kind) {
    let world = World::start().await;
    let configuration = configuration(&world);
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    let instance = cluster["nodes"]["general-0"]["instance_id"]
        .as_str()
        .unwrap();
    world.stop_instance(instance).await;

    workspace
        .write(
            "main.tf",
            &renamed(&configuration.with_cluster(|it| it.extra = "ingress = true".to_owned())),
        )
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(
        workers(&workspace.attributes("inferadb_cluster.demo").await.unwrap()),
        ["fast-0", "fast-1"]
    );
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
