//! Assertions about clusters. They do not use the code of the provider.

use std::collections::BTreeSet;

use sandbox::cli_config;
use sandbox::ledger::Matcher;
use serde_json::{Value as Json, json};
use terraform_driver::Workspace;

use super::world::{World, was_applied};
use test_support::machinery::Machinery;

/// Returns the attributes of the cluster in the state.
pub(crate) async fn cluster(workspace: &Workspace) -> Json {
    workspace.attributes("inferadb_cluster.demo").await.unwrap()
}

/// Asserts that etcd was bootstrapped on exactly one of the existing nodes.
pub(crate) async fn one_etcd_cluster(world: &World) {
    world.assert_valid_nodes();
    let machines = world.node_ids().await;
    if machines.is_empty() {
        return;
    }
    let bootstrapped: BTreeSet<String> = world
        .ledger()
        .calls()
        .into_iter()
        .filter(|call| {
            Matcher::talos("Bootstrap").matches(call)
                && was_applied(call)
                && machines.contains(&call.service)
        })
        .map(|call| call.service)
        .collect();
    assert_eq!(
        bootstrapped.len(),
        1,
        "etcd must be bootstrapped on one node: {bootstrapped:?}"
    );
}

/// Asserts that etcd never lost its quorum. Call it before the cluster is destroyed.
#[track_caller]
pub(crate) fn etcd_kept_its_quorum(world: &World) {
    if let Some(nodes) = world.nodes() {
        assert_eq!(nodes.quorum_losses(), Vec::<String>::new());
    }
}

/// Returns a short-lived `kubeconfig` or `talosconfig`, which the provider's program issues.
pub(crate) async fn credentials(workspace: &Workspace, command: &str) -> String {
    credentials_with(workspace, command, &[]).await
}

/// Like [`credentials`], with options for the command.
pub(crate) async fn credentials_with(
    workspace: &Workspace,
    command: &str,
    options: &[&str],
) -> String {
    let cluster = cluster(workspace).await;
    let program = cli_config::provider().unwrap();
    let arguments = [&[command, cluster["id"].as_str().unwrap()], options].concat();
    let run = workspace.start_program(&program, &arguments).unwrap();
    run.finish(workspace.limit())
        .await
        .unwrap()
        .succeeds()
        .stdout
}

/// Asserts that Talos' own library accepts the configs of all nodes without warnings. Real nodes
/// check that themselves. `make test` has no library, and leaves this to CI.
pub(crate) fn valid_configs(world: &World) {
    let Some(nodes) = world.nodes() else { return };
    if test_support::is_withheld("machinery") {
        return;
    }
    let mut library = Machinery::newest();
    let configs = nodes.configs();
    assert_ne!(configs, [] as [String; 0]);
    for (number, config) in configs.iter().enumerate() {
        let answer = library.request(&json!({"op": "load", "config": config}));
        let answer =
            answer.unwrap_or_else(|error| panic!("config {number} of {}: {error}", configs.len()));
        assert!(
            answer["warnings"].as_array().is_none_or(Vec::is_empty),
            "config {number}: {}",
            answer["warnings"]
        );
    }
}

/// Parses a machine config: the main document, with the other documents by kind.
pub(crate) fn parsed_config(config: &str) -> Json {
    let mut documents = config
        .split("\n---\n")
        .map(|text| serde_saphyr::from_str::<Json>(text).unwrap());
    let mut main = documents.next().unwrap();
    for document in documents {
        main[document["kind"].as_str().unwrap()] = document.clone();
    }
    main
}
