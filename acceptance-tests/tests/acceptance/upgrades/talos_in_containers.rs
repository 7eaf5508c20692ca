//! Talos upgrades on Docker, which replace the containers and keep their volumes.

use std::collections::{BTreeMap, BTreeSet};

use acceptance_macros::acceptance;
use sandbox::docker_engine;
use sandbox::ledger::{Call, Fault, Injection, Matcher};
use serde_json::Value as Json;
use terraform_driver::Kind;
use test_support::versions::{PREVIOUS_TALOS, TALOS};

use crate::harness::assertions::{self, cluster};
use crate::harness::configuration::Configuration;
use crate::harness::world::World;

fn versions(cluster: &Json) -> BTreeSet<String> {
    let nodes = cluster["nodes"].as_object().unwrap();
    nodes
        .values()
        .map(|node| node["talos_version"].as_str().unwrap().to_owned())
        .collect()
}

fn addresses(cluster: &Json) -> BTreeMap<String, String> {
    let nodes = cluster["nodes"].as_object().unwrap();
    nodes
        .iter()
        .map(|(name, node)| {
            (
                name.clone(),
                node["private_ip"].as_str().unwrap().to_owned(),
            )
        })
        .collect()
}

#[acceptance(docker)]
async fn replaces_containers_one_at_a_time_and_keeps_their_volumes(kind: Kind) {
    let (world, before, after) = World::before_a_talos_upgrade_on_docker().await;
    let workspace = world.workspace(kind, &before);
    workspace.apply().await.unwrap().succeeds();
    let old = cluster(&workspace).await;
    assert_eq!(versions(&old), [PREVIOUS_TALOS.to_owned()].into());
    let machines = world.inventory().await.machines();
    let nodes = world.node_ids().await;

    workspace.write("main.tf", &after.hcl()).unwrap();
    let plan = workspace.plan().await.unwrap().has_changes();
    plan.warns(&[&format!(
        "Replace 5 nodes to run Talos {TALOS}, one at a time, keeping disks and IP addresses"
    )]);
    let before_update = world.ledger().newest();
    workspace.apply_plan().await.unwrap().succeeds();
    let new = cluster(&workspace).await;
    assert_eq!(versions(&new), [TALOS.to_owned()].into());
    assert_eq!(
        addresses(&new),
        addresses(&old),
        "the addresses stay the same"
    );
    assert_eq!(
        new["config_contract"], PREVIOUS_TALOS,
        "the config contract never changes"
    );
    assert!(
        world.inventory().await.machines().is_disjoint(&machines),
        "all containers are new"
    );
    assert_eq!(
        world.node_ids().await,
        nodes,
        "all nodes keep their volumes"
    );
    one_at_a_time(&world.ledger().calls_after(before_update));
    assertions::one_etcd_cluster(&world).await;
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// Asserts that each container was replaced before the next one was stopped.
#[track_caller]
fn one_at_a_time(calls: &[Call]) {
    let steps: Vec<&str> = calls
        .iter()
        .filter(|call| call.service == docker_engine::SERVICE)
        .map(|call| call.action.as_str())
        .filter(|action| ["POST /containers/stop", "POST /containers/start"].contains(action))
        .collect();
    assert_eq!(steps.len(), 10, "{steps:?}");
    assert!(
        steps
            .chunks(2)
            .all(|pair| pair == ["POST /containers/stop", "POST /containers/start"]),
        "{steps:?}"
    );
}

#[acceptance(docker, slow)]
async fn resumes_an_upgrade_after_the_provider_was_killed(kind: Kind) {
    let (world, before, after) = World::before_a_talos_upgrade_on_docker().await;
    let before = before.with_cluster(|it| it.workers = 1);
    let after = after.with_cluster(|it| it.workers = 1);
    // The old container is renamed, then stopped, then its replacement starts.
    for at in [
        "POST /containers/rename",
        "POST /containers/stop",
        "POST /containers/start",
    ] {
        eprintln!("killed at {at}");
        let workspace = world.workspace(kind, &before);
        workspace.apply().await.unwrap().succeeds();
        let nodes = world.node_ids().await;
        workspace.write("main.tf", &after.hcl()).unwrap();
        world
            .kill_provider_at(&workspace, Matcher::cloud(docker_engine::SERVICE, at))
            .await;

        workspace.apply().await.unwrap().succeeds();
        assert_eq!(
            world.node_ids().await,
            nodes,
            "all nodes keep their volumes"
        );
        assert_eq!(
            versions(&cluster(&workspace).await),
            [TALOS.to_owned()].into()
        );
        assert_eq!(
            world.inventory().await.machines().len(),
            4,
            "no old container is left"
        );
        assertions::one_etcd_cluster(&world).await;
        workspace.plan().await.unwrap().is_empty_plan();
        workspace.destroy().await.unwrap().succeeds();
        world.assert_empty().await;
    }
}

/// The old and the new container of a node have the same volumes.
#[acceptance(docker, slow)]
async fn starts_no_replacement_of_a_container_that_does_not_stop(kind: Kind) {
    let (world, before, after) = World::before_a_talos_upgrade_on_docker().await;
    let workspace = world.workspace(kind, &before.with_cluster(|it| it.workers = 1));
    workspace.apply().await.unwrap().succeeds();
    workspace
        .write("main.tf", &after.with_cluster(|it| it.workers = 1).hcl())
        .unwrap();
    let stop = Matcher::cloud(docker_engine::SERVICE, "POST /containers/stop");
    let message =
        "cannot stop container: tried to kill container, but did not receive an exit event";
    let fault = Fault::Refuse {
        code: "500".to_owned(),
        message: message.to_owned(),
    };
    let injected = world.ledger().inject(stop, Injection::Fault(fault), None);
    let before_update = world.ledger().newest();
    workspace.apply().await.unwrap().fails().says(&[message]);
    let starts = Matcher::cloud(docker_engine::SERVICE, "POST /containers/start");
    assert_eq!(
        world
            .ledger()
            .calls_after(before_update)
            .iter()
            .filter(|call| starts.matches(call))
            .count(),
        0
    );

    world.ledger().withdraw(injected);
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(
        versions(&cluster(&workspace).await),
        [TALOS.to_owned()].into()
    );
    assertions::one_etcd_cluster(&world).await;
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// Talos v1.13 supports Kubernetes 1.31 to 1.36, and v1.14 supports 1.32 to 1.37. The sandbox
/// notices any other combination.
#[acceptance(docker, slow)]
async fn upgrades_talos_and_kubernetes_in_the_supported_order(kind: Kind) {
    for (old, new) in [("1.31.9", "1.32.9"), ("1.36.1", "1.37.0")] {
        let (world, before, after) = World::before_a_talos_upgrade_on_docker().await;
        let at = |configuration: Configuration, version: &str| {
            configuration.with_cluster(|it| {
                it.control_plane = 1;
                it.workers = 1;
                version.clone_into(&mut it.kubernetes_version);
            })
        };
        let workspace = world.workspace(kind, &at(before, old));
        workspace.apply().await.unwrap().succeeds();
        workspace.write("main.tf", &at(after, new).hcl()).unwrap();
        workspace.apply().await.unwrap().succeeds();
        let upgraded = cluster(&workspace).await;
        assert_eq!(versions(&upgraded), [TALOS.to_owned()].into());
        assert_eq!(upgraded["kubernetes_version"], new);
        workspace.plan().await.unwrap().is_empty_plan();
        workspace.destroy().await.unwrap().succeeds();
        world.assert_empty().await;
    }
}

#[acceptance(docker)]
async fn refuses_unsupported_upgrades(kind: Kind) {
    let (world, before, after) = World::before_a_talos_upgrade_on_docker().await;
    let one = |configuration: Configuration| {
        configuration.with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 0;
        })
    };
    let before = one(before);
    let after = one(after);
    let workspace = world.workspace(kind, &before);
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    let before_update = world.ledger().newest();
    let same_image = before.clone().with_cluster(|it| {
        it.talos_version
            .clone_from(&after.cluster.as_ref().unwrap().talos_version);
    });
    workspace.write("main.tf", &same_image.hcl()).unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&[&format!("`image` is not an image of Talos {TALOS}")]);
    workspace.write("main.tf", &after.hcl()).unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["The Kubernetes API is down during the replacement"]);
    world.assert_unchanged_since(before_update);
    workspace.write("main.tf", &before.hcl()).unwrap();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
