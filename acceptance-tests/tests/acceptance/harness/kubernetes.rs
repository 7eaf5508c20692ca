//! Reads and changes objects in the Kubernetes API of a test's cluster.

use std::collections::BTreeSet;
use std::time::Duration;

use kube::config::{KubeConfigOptions, Kubeconfig};
use serde_json::{Value as Json, json};
use terraform_driver::Workspace;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::assertions::credentials;

const NODES: &str = "/api/v1/nodes";
const APPLY: &str = "?fieldManager=test";

async fn send(
    kubeconfig: &str,
    method: &str,
    path: &str,
    patch: Option<&Json>,
) -> kube::Result<Json> {
    let kubeconfig = Kubeconfig::from_yaml(kubeconfig).unwrap();
    let mut config =
        kube::Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default())
            .await
            .unwrap();
    config.proxy_url = None;
    config.read_timeout = Some(Duration::from_secs(30));
    let request = http::Request::builder().method(method).uri(path);
    let content_type = if path.ends_with(APPLY) {
        "application/apply-patch+yaml"
    } else {
        "application/merge-patch+json"
    };
    let request = match patch {
        Some(patch) => request
            .header("content-type", content_type)
            .body(patch.to_string().into_bytes()),
        None => request.body(Vec::new()),
    };
    let client = kube::Client::try_from(config).unwrap();
    client.request(request.unwrap()).await
}

async fn send_as_admin(
    workspace: &Workspace,
    method: &str,
    path: &str,
    patch: Option<&Json>,
) -> Json {
    let kubeconfig = credentials(workspace, "kubeconfig").await;
    Box::pin(send(&kubeconfig, method, path, patch))
        .await
        .unwrap()
}

/// Returns an object or a list.
pub(crate) async fn get(workspace: &Workspace, path: &str) -> Json {
    send_as_admin(workspace, "GET", path, None).await
}

/// Applies an object on the server, which creates it if it is missing.
pub(crate) async fn apply(workspace: &Workspace, path: &str, object: &Json) {
    send_as_admin(workspace, "PATCH", &format!("{path}{APPLY}"), Some(object)).await;
}

/// Changes an object with a merge patch.
pub(crate) async fn patch(workspace: &Workspace, path: &str, patch: &Json) {
    send_as_admin(workspace, "PATCH", path, Some(patch)).await;
}

pub(crate) async fn delete(workspace: &Workspace, path: &str) {
    send_as_admin(workspace, "DELETE", path, None).await;
}

fn items(list: &Json) -> impl Iterator<Item = &Json> {
    list["items"].as_array().unwrap().iter()
}

fn name(object: &Json) -> String {
    object["metadata"]["name"].as_str().unwrap().to_owned()
}

pub(crate) async fn node_names(workspace: &Workspace) -> BTreeSet<String> {
    items(&get(workspace, NODES).await).map(name).collect()
}

/// Returns the names of the nodes, which it reads with this kubeconfig.
pub(crate) async fn node_names_with(kubeconfig: &str) -> BTreeSet<String> {
    let nodes = Box::pin(send(kubeconfig, "GET", NODES, None))
        .await
        .unwrap();
    items(&nodes).map(name).collect()
}

/// Returns the error with which the API refuses a kubeconfig.
pub(crate) async fn refusal(kubeconfig: &str) -> Option<kube::Error> {
    Box::pin(send(kubeconfig, "GET", NODES, None)).await.err()
}

pub(crate) async fn cordoned_nodes(workspace: &Workspace) -> Vec<String> {
    items(&get(workspace, NODES).await)
        .filter(|node| node["spec"]["unschedulable"] == true)
        .map(name)
        .collect()
}

/// Returns the taints of all nodes as `KEY=VALUE:EFFECT` or `KEY:EFFECT`.
pub(crate) async fn taints(workspace: &Workspace) -> Vec<String> {
    let describe = |taint: &Json| {
        let key = taint["key"].as_str().unwrap();
        let effect = taint["effect"].as_str().unwrap();
        match taint["value"].as_str() {
            None | Some("") => format!("{key}:{effect}"),
            Some(value) => format!("{key}={value}:{effect}"),
        }
    };
    items(&get(workspace, NODES).await)
        .filter_map(|node| node["spec"]["taints"].as_array())
        .flatten()
        .map(describe)
        .collect()
}

pub(crate) async fn cordon(workspace: &Workspace, node: &str) {
    let change = json!({ "spec": { "unschedulable": true } });
    patch(workspace, &format!("{NODES}/{node}"), &change).await;
}

/// Makes Kubernetes report that a node has not responded for some minutes.
pub(crate) async fn report_unresponsive(workspace: &Workspace, node: &str, minutes: u64) {
    let since = OffsetDateTime::now_utc() - Duration::from_mins(minutes);
    let ready = json!({
        "type": "Ready",
        "status": "Unknown",
        "reason": "NodeStatusUnknown",
        "lastTransitionTime": since.replace_nanosecond(0).unwrap().format(&Rfc3339).unwrap(),
    });
    let change = json!({ "status": { "conditions": [ready] } });
    let path = format!("{NODES}/{node}/status");
    let kubeconfig = credentials(workspace, "kubeconfig").await;
    // The load balancer can still lead to that node.
    for attempt in 1.. {
        match Box::pin(send(&kubeconfig, "PATCH", &path, Some(&change))).await {
            Ok(_) => return,
            Err(error) => assert!(attempt < 10, "{error}"),
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
}
