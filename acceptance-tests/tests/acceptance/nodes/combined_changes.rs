//! A replacement together with something else: its revert, dead nodes or an upgrade.

use std::collections::BTreeSet;

use acceptance_macros::acceptance;
use sandbox::ledger::{Fault, Injection, Matcher};
use terraform_driver::{Kind, Workspace};
use test_support::versions::{PREVIOUS_KUBERNETES, PREVIOUS_TALOS, TALOS};

use super::repair::hang;
use super::replacement::{each, is_complete};
use crate::harness::assertions::cluster;
use crate::harness::configuration::Configuration;
use crate::harness::world::{World, was_applied};

/// Reverts a change after `interrupt` has stopped it between a node's removal from etcd and its
/// termination.
async fn reverts_after_a_node_left_etcd(
    kind: Kind,
    interrupt: impl AsyncFnOnce(&World, &Workspace),
) {
    let world = World::start().await;
    let original = world.cluster().with_cluster(|it| it.workers = 0);
    let workspace = world.workspace(kind, &original);
    workspace.apply().await.unwrap().succeeds();
    let before = cluster(&workspace).await;
    let machines = world.inventory().await.machines();

    workspace
        .write(
            "main.tf",
            &original
                .clone()
                .with_cluster(|it| it.control_plane_type = "large".to_owned())
                .hcl(),
        )
        .unwrap();
    interrupt(&world, &workspace).await;
    let calls = world
        .ledger()
        .calls()
        .into_iter()
        .filter(|call| call.action == "EtcdLeaveCluster" && was_applied(call));
    let left: BTreeSet<String> = calls.map(|call| call.service).collect();
    assert_eq!(
        (left.len(), world.inventory().await.machines().len()),
        (1, 4)
    );

    workspace.write("main.tf", &original.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(
        &machines - &world.inventory().await.machines(),
        left,
        "only the machine that has left etcd goes"
    );
    let after = cluster(&workspace).await;
    for attribute in ["machine_type", "zone"] {
        assert_eq!(each(&after, attribute), each(&before, attribute));
    }
    is_complete(&world, &workspace).await;
}

#[acceptance(zones, slow)]
async fn reverts_a_replacement_that_was_killed_after_a_node_left_etcd(kind: Kind) {
    let kill = async |world: &World, workspace: &Workspace| {
        world
            .kill_provider_at(workspace, Matcher::talos("EtcdLeaveCluster"))
            .await;
    };
    reverts_after_a_node_left_etcd(kind, kill).await;
}

#[acceptance(zones, slow)]
async fn reverts_a_replacement_that_failed_after_a_node_left_etcd(kind: Kind) {
    let fail = async |world: &World, workspace: &Workspace| {
        let fault = Fault::Refuse {
            code: "forbidden".to_owned(),
            message: "Instances must stay".to_owned(),
        };
        let denied =
            world
                .ledger()
                .inject(world.cloud().termination(), Injection::Fault(fault), None);
        workspace
            .apply()
            .await
            .unwrap()
            .fails()
            .says(&["compute.instances.delete", "Instances must stay"]);
        world.ledger().withdraw(denied);
    };
    reverts_after_a_node_left_etcd(kind, fail).await;
}

fn two_workers(world: &World, [zone, machine_type, team]: [&str; 3]) -> Configuration {
    world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 0;
        it.control_plane_extra = world.cloud().zones("b");
        let zones = world.cloud().zones(zone);
        it.extra = format!(
            "tags = {{ team = \"{team}\" }}\ntimeouts {{\nupdate = \"100s\"\n}}\nworker_pool {{\n\
             name = \"w\"\ncount = 2\nmachine_type = \"{machine_type}\"\n\
             {zones}\n}}"
        );
    })
}

/// Applies a change while both workers hang. Also returns their instance IDs.
async fn change_with_dead_workers(
    kind: Kind,
    change: [&str; 3],
) -> (World, Workspace, BTreeSet<String>) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &two_workers(&world, ["a", "small", "one"]));
    workspace.apply().await.unwrap().succeeds();
    let dead = hang(&world, &workspace, &["w-0", "w-1"], 11).await;
    workspace
        .write("main.tf", &two_workers(&world, change).hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    (world, workspace, dead)
}

#[acceptance(zones, slow)]
async fn moves_dead_workers_to_another_zone(kind: Kind) {
    let (world, workspace, dead) = change_with_dead_workers(kind, ["b", "small", "one"]).await;
    assert!(world.inventory().await.machines().is_disjoint(&dead));
    assert_eq!(
        each(&cluster(&workspace).await, "zone")
            .into_values()
            .collect::<Vec<_>>(),
        vec![world.cloud().zone('b'); 3]
    );
    is_complete(&world, &workspace).await;
}

#[acceptance(zones, slow)]
async fn gives_dead_workers_another_machine_type(kind: Kind) {
    let (world, workspace, dead) = change_with_dead_workers(kind, ["a", "large", "one"]).await;
    assert!(world.inventory().await.machines().is_disjoint(&dead));
    is_complete(&world, &workspace).await;
}

#[acceptance(zones, slow)]
async fn dead_workers_do_not_hold_up_a_change_of_tags(kind: Kind) {
    let (world, workspace, dead) = change_with_dead_workers(kind, ["a", "small", "two"]).await;
    let inventory = world.inventory().await;
    assert!(inventory.machines().is_superset(&dead));
    assert!(
        inventory
            .of("instance")
            .iter()
            .all(|instance| instance.tags["team"] == "two")
    );
    workspace
        .plan()
        .await
        .unwrap()
        .is_empty_plan()
        .warns(&["w-0", "w-1"]);
}

#[acceptance(slow)]
async fn does_not_upgrade_nodes_that_it_replaces(kind: Kind) {
    let world = World::start().await;
    let configuration = |talos: &str, machine_type: &str| {
        world.cluster().with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 1;
            it.talos_version = talos.into();
            it.kubernetes_version = PREVIOUS_KUBERNETES.into();
            it.control_plane_type = machine_type.into();
            it.worker_type = machine_type.into();
        })
    };
    let workspace = world.workspace(kind, &configuration(PREVIOUS_TALOS, "small"));
    workspace.apply().await.unwrap().succeeds();
    let old = world.inventory().await.machines();

    workspace
        .write("main.tf", &configuration(TALOS, "medium").hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    for action in [Matcher::node("install"), Matcher::node("boot")] {
        assert_eq!(
            world.ledger().count(&action),
            0,
            "no node is upgraded or rebooted"
        );
    }
    for id in world.inventory().await.machines() {
        assert!(!old.contains(&id));
        assert_eq!(
            world.nodes().unwrap().talos_version(&id).as_deref(),
            Some(TALOS)
        );
    }
    is_complete(&world, &workspace).await;
}
