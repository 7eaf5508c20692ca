//! Changes to a running cluster that replace its nodes: machine types and zones.

use std::collections::BTreeMap;

use acceptance_macros::acceptance;
use sandbox::ledger::Call;
use serde_json::Value as Json;
use terraform_driver::{Kind, Workspace};

use crate::harness::assertions::{self, cluster};
use crate::harness::cloud::Cloud;
use crate::harness::configuration::Configuration;
use crate::harness::kubernetes;
use crate::harness::signals::Signal;
use crate::harness::world::{World, was_applied};

/// Returns an attribute of each node.
pub(super) fn each(cluster: &Json, attribute: &str) -> BTreeMap<String, String> {
    let nodes = cluster["nodes"].as_object().unwrap();
    nodes
        .iter()
        .map(|(name, node)| (name.clone(), node[attribute].as_str().unwrap().to_owned()))
        .collect()
}

/// Asserts that the cluster is healthy and has no other machines than its nodes.
pub(super) async fn is_complete(world: &World, workspace: &Workspace) {
    let instances = each(&cluster(workspace).await, "instance_id");
    assert_eq!(
        world.inventory().await.machines(),
        instances.values().cloned().collect()
    );
    assert_eq!(
        kubernetes::node_names(workspace).await.len(),
        instances.len()
    );
    assert_eq!(
        kubernetes::cordoned_nodes(workspace).await,
        Vec::<String>::new()
    );
    world.assert_valid_nodes();
    assertions::etcd_kept_its_quorum(world);
    workspace.plan().await.unwrap().is_empty_plan();
}

/// Returns the greatest number of instances that existed in addition to `before`.
pub(super) fn surge(calls: &[Call], before: usize) -> usize {
    let mut existing = before;
    let mut most = before;
    for call in calls.iter().filter(|call| was_applied(call)) {
        if Cloud::selected().creation().matches(call) {
            existing += 1;
        } else if Cloud::selected().termination().matches(call) {
            existing -= 1;
        }
        most = most.max(existing);
    }
    most - before
}

async fn replaces_nodes_for_another_machine_type(kind: Kind, control_plane: u32) {
    let world = World::start().await;
    let before = world
        .cluster()
        .with_cluster(|it| it.control_plane = control_plane);
    let workspace = world.workspace(kind, &before);
    workspace.apply().await.unwrap().succeeds();
    let old = cluster(&workspace).await;

    let after = before.with_cluster(|it| {
        it.control_plane_type = "large".into();
        it.worker_type = "medium".into();
    });
    workspace.write("main.tf", &after.hcl()).unwrap();
    let plan = workspace.plan().await.unwrap().has_changes();
    plan.warns(&[
        &format!(
            "Replace {} nodes (create replacement and then destroy)",
            control_plane + 2
        ),
        "control-plane-0",
        "general-1",
    ]);
    let newest = world.ledger().newest();
    workspace.apply_plan().await.unwrap().succeeds();

    let new = cluster(&workspace).await;
    assert_eq!(
        each(&new, "instance_id").keys().collect::<Vec<_>>(),
        each(&old, "instance_id").keys().collect::<Vec<_>>()
    );
    assert!(
        each(&new, "instance_id")
            .iter()
            .all(|(name, id)| each(&old, "instance_id")[name] != *id),
        "all instances are new"
    );
    assert_eq!(
        each(&new, "machine_type")["control-plane-0"],
        each(&old, "machine_type")["general-0"]
    );
    assert_eq!(
        each(&new, "machine_type")["general-1"],
        each(&old, "machine_type")["control-plane-0"]
    );
    assert_eq!(
        surge(
            &world.ledger().calls_after(newest),
            old["nodes"].as_object().unwrap().len()
        ),
        1
    );
    is_complete(&world, &workspace).await;
    assertions::valid_configs(&world);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(slow)]
async fn replaces_three_control_plane_nodes_and_the_workers(kind: Kind) {
    replaces_nodes_for_another_machine_type(kind, 3).await;
}

#[acceptance(every_cloud)]
async fn replaces_a_single_control_plane_node_and_the_workers(kind: Kind) {
    replaces_nodes_for_another_machine_type(kind, 1).await;
}

fn surging_pool(world: &World, machine_type: &str) -> Configuration {
    world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 0;
        it.extra = format!(
            "worker_pool {{\n name = \"fast\"\n count = 4\n max_surge = 2\n machine_type = \"{machine_type}\"\n taints = [\"a=b:NoSchedule\"]\n }}"
        );
    })
}

#[acceptance(slow)]
async fn a_quota_in_the_middle_of_a_surge_stops_the_replacement(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &surging_pool(&world, "small"));
    workspace.apply().await.unwrap().succeeds();
    let old = each(&cluster(&workspace).await, "instance_id");

    // One of the two new nodes is allowed.
    world.set_instance_quota(Some(old.len() + 1));
    workspace
        .write("main.tf", &surging_pool(&world, "medium").hcl())
        .unwrap();
    workspace.apply().await.unwrap().fails().says(&[
        "Cannot create node `fast-",
        "quota",
        "The next apply resumes",
    ]);
    let between = each(&cluster(&workspace).await, "instance_id");
    assert_eq!(between.len(), old.len());
    assert_eq!(
        between
            .iter()
            .filter(|(name, id)| old[*name] != **id)
            .count(),
        1,
        "one node was replaced: {old:?}, {between:?}"
    );
    assert_eq!(
        kubernetes::cordoned_nodes(&workspace).await,
        Vec::<String>::new()
    );

    world.set_instance_quota(None);
    let newest = world.ledger().newest();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(surge(&world.ledger().calls_after(newest), old.len()), 2);
    is_complete(&world, &workspace).await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(slow)]
async fn resumes_after_kills_while_nodes_are_replaced(kind: Kind) {
    const POINTS: usize = 6;
    let world = World::start().await;
    let with_type = |name: &str| {
        let configuration = world.cluster();
        configuration.with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 1;
            it.control_plane_type = name.into();
            it.worker_type = name.into();
        })
    };
    let types = ["medium", "large"];
    let workspace = world.workspace(kind, &with_type(types[0]));
    workspace.apply().await.unwrap().succeeds();
    workspace
        .write("main.tf", &with_type(types[1]).hcl())
        .unwrap();
    workspace.plan().await.unwrap().has_changes();
    let before = world.ledger().newest();
    workspace.apply_plan().await.unwrap().succeeds();
    let requests = world.ledger().calls_after(before).len();

    let mut kills = 0;
    for point in 0..POINTS {
        workspace
            .write("main.tf", &with_type(types[point % 2]).hcl())
            .unwrap();
        workspace.plan().await.unwrap().has_changes();
        let signal = if point % 2 == 0 {
            Signal::KillTerraform
        } else {
            Signal::KillProvider
        };
        kills += usize::from(
            world
                .try_kill_planned_apply_in_part(&workspace, signal, (point, POINTS), requests)
                .await,
        );
        workspace.apply().await.unwrap().succeeds();
        is_complete(&world, &workspace).await;
    }
    assert!(
        kills > POINTS / 2,
        "only {kills} of {POINTS} applies were killed"
    );

    // The interrupted replacement is undone if the configuration is.
    workspace
        .write("main.tf", &with_type(types[0]).hcl())
        .unwrap();
    workspace.plan().await.unwrap().has_changes();
    let machines = world.inventory().await.machines();
    assert!(
        world
            .try_kill_planned_apply_at(&workspace, Signal::KillProvider, world.cloud().creation())
            .await
            .is_some()
    );
    assert_eq!(world.inventory().await.machines().len(), machines.len() + 1);
    workspace
        .write("main.tf", &with_type(types[1]).hcl())
        .unwrap();
    workspace.plan().await.unwrap().has_changes();
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(world.inventory().await.machines(), machines);
    is_complete(&world, &workspace).await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(zones, slow)]
async fn replaces_the_nodes_of_a_removed_zone_and_changes_taints_in_place(kind: Kind) {
    let world = World::start().await;
    let zone = |letter| world.cloud().zone(letter);
    let pool = |zones: &str, taint: &str| {
        let extra = format!("{}\n taints = [\"{taint}\"]", world.cloud().zones(zones));
        world.cluster().with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 0;
            it.extra = format!("worker_pool {{\n name = \"edge\"\n count = 2\n machine_type = \"small\"\n {extra}\n }}");
        })
    };
    let workspace = world.workspace(kind, &pool("ab", "a=b:NoSchedule"));
    workspace.apply().await.unwrap().succeeds();
    let old = each(&cluster(&workspace).await, "instance_id");
    world
        .nodes()
        .unwrap()
        .with_kubernetes(&old["edge-0"], |kubernetes, _| {
            kubernetes.add_volume("pv-a", "data-0", &zone('a'));
            kubernetes.add_volume("pv-b", "data-1", &zone('b'));
        });
    workspace
        .write("main.tf", &pool("a", "a=b:NoSchedule").hcl())
        .unwrap();
    let plan = workspace.plan().await.unwrap().fails();
    plan.says(&["would lose their last node", "- `default/data-1`"]);
    kubernetes::delete(&workspace, "/api/v1/persistentvolumes/pv-b").await;
    workspace.plan().await.unwrap().has_changes().warns(&[
        "Replace 1 node (create replacement and then destroy)",
        "edge-1",
    ]);
    workspace.apply_plan().await.unwrap().succeeds();
    let moved = cluster(&workspace).await;
    assert_eq!(each(&moved, "zone")["edge-1"], zone('a'));
    assert_eq!(each(&moved, "instance_id")["edge-0"], old["edge-0"]);
    is_complete(&world, &workspace).await;

    workspace
        .write("main.tf", &pool("a", "c:NoSchedule").hcl())
        .unwrap();
    workspace.plan().await.unwrap().has_changes();
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(
        each(&cluster(&workspace).await, "instance_id"),
        each(&moved, "instance_id"),
        "the nodes stay the same"
    );
    let taints = kubernetes::taints(&workspace).await;
    assert_eq!(
        taints
            .iter()
            .filter(|taint| taint.as_str() == "c:NoSchedule")
            .count(),
        2,
        "{taints:?}"
    );
    assert!(
        !taints.iter().any(|taint| taint.starts_with("a=")),
        "{taints:?}"
    );
    is_complete(&world, &workspace).await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
