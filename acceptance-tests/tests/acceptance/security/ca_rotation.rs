//! `ca_generation` rotates the CAs of Talos and Kubernetes.

use std::fs;

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use serde_json::Value as Json;
use terraform_driver::{Kind, Workspace};

use super::short_lived_credentials::{CONSUMER, talos_client};
use crate::harness::assertions::{self, cluster};
use crate::harness::cloud::Cloud;
use crate::harness::kubernetes;
use crate::harness::world::World;

fn parse(cluster: &Json, attribute: &str) -> Json {
    serde_saphyr::from_str(cluster[attribute].as_str().unwrap()).unwrap()
}

/// Asserts that the servers refuse the old client certificates. The clients trust the new CAs, as
/// an attacker's would.
async fn assert_refused(old: &Json, new: &Json, cloud: Cloud) {
    let mut kubeconfig = parse(new, "kubeconfig");
    kubeconfig["users"] = parse(old, "kubeconfig")["users"].take();
    let refusal = kubernetes::refusal(&kubeconfig.to_string()).await;
    assert!(refusal.is_some(), "Kubernetes accepts the old certificate");

    let mut current = parse(new, "talosconfig");
    let previous = parse(old, "talosconfig");
    let context = current["context"].as_str().unwrap().to_owned();
    let mut endpoints = vec![current["contexts"][&context]["endpoints"][0].clone()];
    if cloud != Cloud::Docker {
        // Each node checks certificates itself.
        let nodes = new["nodes"].as_object().unwrap().values();
        endpoints.extend(nodes.map(|node| node["private_ip"].clone()));
    }
    for endpoint in endpoints {
        current["contexts"][&context]["endpoints"][0] = endpoint.clone();
        talos_client(&current.to_string()).version().await.unwrap();
        let mut stolen = current.clone();
        for part in ["crt", "key"] {
            stolen["contexts"][&context][part] = previous["contexts"][&context][part].clone();
        }
        assert!(
            talos_client(&stolen.to_string()).version().await.is_err(),
            "{endpoint} accepts the old certificate"
        );
    }
}

/// Asserts that the credentials in the state and those of ephemeral resources work.
async fn assert_accepted(workspace: &Workspace, state: &Json, nodes: usize) {
    workspace.write("consumer.tf", CONSUMER).unwrap();
    workspace.apply().await.unwrap().succeeds();
    let both = |name: &str| {
        [
            state[name].as_str().unwrap().to_owned(),
            fs::read_to_string(workspace.path().join(name)).unwrap(),
        ]
    };
    for kubeconfig in both("kubeconfig") {
        assert_eq!(kubernetes::node_names_with(&kubeconfig).await.len(), nodes);
    }
    for talosconfig in both("talosconfig") {
        talos_client(&talosconfig).version().await.unwrap();
    }
}

/// Rotates the CAs, and kills one apply at each of these requests.
async fn rotates(kind: Kind, control_plane: u32, kills: &[Matcher]) {
    let world = World::start().await;
    let before = world.cluster().with_cluster(|it| {
        it.control_plane = control_plane;
        it.workers = 1;
        it.extra = "credentials_in_state = true".to_owned();
    });
    let workspace = world.workspace(kind, &before);
    workspace.apply().await.unwrap().succeeds();
    let old = cluster(&workspace).await;
    let old_machines = world.inventory().await.machines();

    let set_generation = |generation: u32| {
        let configuration = before
            .clone()
            .with_cluster(|it| it.extra = format!("{}\nca_generation = {generation}", it.extra));
        workspace.write("main.tf", &configuration.hcl()).unwrap();
    };
    set_generation(1);
    let plan = workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["control-plane-0", "general-0"]);
    assert_eq!(plan.planned()["inferadb_cluster.demo"], "update");
    for request in kills {
        world.kill_provider_at(&workspace, request.clone()).await;
    }
    workspace.apply().await.unwrap().succeeds();
    set_generation(0);
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["`ca_generation` cannot decrease"]);
    set_generation(1);
    workspace.plan().await.unwrap().is_empty_plan();

    let new = cluster(&workspace).await;
    let machines = world.inventory().await.machines();
    assert!(
        machines.is_disjoint(&old_machines),
        "the user data of old machines has the old CAs"
    );
    assert_eq!(machines.len(), old_machines.len());
    if world.cloud() != Cloud::Docker {
        assert_eq!(
            world.created_instances(),
            2 * machines.len(),
            "each node is replaced once"
        );
    }
    assertions::etcd_kept_its_quorum(&world);
    assertions::valid_configs(&world);
    assert_accepted(&workspace, &new, machines.len()).await;
    assert_refused(&old, &new, world.cloud()).await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(every_cloud)]
async fn rotates_the_cas(kind: Kind) {
    rotates(kind, 1, &[]).await;
}

#[acceptance(slow)]
async fn resumes_a_killed_rotation(kind: Kind) {
    let config = Matcher::talos("ApplyConfiguration");
    let run = Cloud::selected().creation();
    // While the new CAs are added, the control plane is replaced, the worker is replaced, and the
    // old CAs are removed.
    rotates(kind, 1, &[config.clone(), run.clone(), run, config]).await;
}

#[acceptance(docker, slow)]
async fn rotates_the_cas_of_containers(kind: Kind) {
    rotates(kind, 3, &[]).await;
}

#[acceptance(docker, slow)]
async fn resumes_a_killed_rotation_of_containers(kind: Kind) {
    rotates(
        kind,
        3,
        &[Matcher::action("POST /containers/create").after(1)],
    )
    .await;
}
