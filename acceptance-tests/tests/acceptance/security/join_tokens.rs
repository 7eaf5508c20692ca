//! What the provider gives the admission policy `node-certificates`, which `terraform_tree` tests
//! on a real API server.

use std::collections::BTreeSet;

use acceptance_macros::acceptance;
use serde_json::json;
use terraform_driver::{Kind, Workspace};

use crate::harness::assertions::parsed_config;
use crate::harness::kubernetes;
use crate::harness::world::World;

const MAY_REJOIN: &str = "node-restriction.kubernetes.io/may-rejoin";

async fn restricted_labels(workspace: &Workspace) -> BTreeSet<String> {
    let nodes = kubernetes::get(workspace, "/api/v1/nodes").await;
    let nodes = nodes["items"].as_array().unwrap().iter();
    let keys = nodes.flat_map(|node| node["metadata"]["labels"].as_object().unwrap().keys());
    keys.filter(|key| key.contains("node-restriction"))
        .cloned()
        .collect()
}

#[acceptance(aws)]
async fn workers_have_their_own_token_and_names_of_the_control_plane_are_reserved(kind: Kind) {
    let world = World::start().await;
    let configuration = world.two_nodes("cloud_integration = true");
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();

    let (control_plane, workers): (Vec<_>, Vec<_>) = (world.nodes().unwrap().configs())
        .into_iter()
        .partition(|config| parsed_config(config)["machine"]["type"] == "controlplane");
    let token = &parsed_config(&control_plane[0])["cluster"]["token"];
    let (_, secret) = token.as_str().unwrap().split_once('.').unwrap();
    assert!(!workers[0].contains(secret));
    assert!(control_plane[0].contains("system:bootstrappers:workers"));

    let before = kubernetes::node_names(&workspace).await;
    let left_over = json!({ "metadata": { "labels": { MAY_REJOIN: "" } } });
    for node in &before {
        kubernetes::patch(&workspace, &format!("/api/v1/nodes/{node}"), &left_over).await;
    }
    let larger = configuration.with_cluster(|it| it.control_plane = 3);
    workspace.write("main.tf", &larger.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();

    let after = kubernetes::node_names(&workspace).await;
    let reserved: BTreeSet<_> = after
        .difference(&before)
        .map(|name| format!("control-plane.node-restriction.kubernetes.io/{name}"))
        .collect();
    assert_eq!(reserved.len(), 2);
    assert_eq!(restricted_labels(&workspace).await, reserved);
}
