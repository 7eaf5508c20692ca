//! The health check of a whole cluster.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use prost::Message;
use proto::talos::cluster::{HealthCheckProgress, HealthCheckRequest};
use tokio::sync::mpsc;
use tonic::Status;

use super::Call;
use super::grpc::Reply;
use crate::nodes::runtime::Runtime;
use crate::nodes::state::{Node, Service, Stage, State};

/// Returns why a check fails for the cluster with this key.
type Check = fn(&State, &str) -> Option<String>;

/// All checks in order, with Talos' descriptions.
const CHECKS: &[(&str, Check)] = &[
    ("etcd to be healthy", etcd),
    ("etcd members to be consistent across nodes", pass),
    ("etcd members to be control plane nodes", pass),
    ("apid to be ready", pass),
    ("all nodes memory sizes", pass),
    ("all nodes disk sizes", pass),
    ("no diagnostics", pass),
    ("kubelet to be healthy", kubelets),
    ("all nodes to finish boot sequence", booted),
    ("all k8s nodes to report", nodes_ready),
    ("all control plane static pods to be running", pass),
    ("all control plane components to be ready", pass),
    ("all k8s nodes to report ready", nodes_ready),
    ("kube-proxy to report ready", pass),
    ("coredns to report ready", pass),
    ("all k8s nodes to report schedulable", pass),
];

fn pass(_: &State, _: &str) -> Option<String> {
    None
}

/// Returns the problem with the addresses of the nodes that have it.
fn problem(
    state: &State,
    cluster_key: &str,
    text: &str,
    has_problem: impl Fn(&Node) -> bool,
) -> Option<String> {
    let nodes = state
        .cluster_nodes(cluster_key)
        .filter(|node| has_problem(node));
    let addresses: Vec<String> = nodes.map(|node| node.address().to_string()).collect();
    (!addresses.is_empty()).then(|| format!("{text} on {}", addresses.join(", ")))
}

fn etcd(state: &State, cluster_key: &str) -> Option<String> {
    problem(state, cluster_key, "etcd is not healthy", |node| {
        node.is_control_plane() && !node.service("etcd").is_some_and(Service::is_up)
    })
}

fn kubelets(state: &State, cluster_key: &str) -> Option<String> {
    problem(state, cluster_key, "kubelet is not healthy", |node| {
        !node.service("kubelet").is_some_and(Service::is_up)
    })
}

fn booted(state: &State, cluster_key: &str) -> Option<String> {
    problem(state, cluster_key, "boot is not finished", |node| {
        node.stage != Stage::Running
    })
}

fn nodes_ready(state: &State, cluster_key: &str) -> Option<String> {
    problem(state, cluster_key, "the node is not ready", |node| {
        node.ready != Some(true)
    })
}

/// Streams the progress of the checks until they pass or the timeout ends.
pub(super) fn health_check(call: &Call) -> Result<Reply, Status> {
    let request: HealthCheckRequest = call.decode()?;
    let (cluster_key, can_forward, mut nodes) = {
        let state = call.runtime.state.read();
        let Some(node) = state.nodes.get(&call.id) else {
            return Err(Status::unavailable("the instance is terminated"));
        };
        let cluster_key = node.cluster_key().unwrap_or_default();
        let mut nodes: Vec<(bool, IpAddr)> = state
            .cluster_nodes(&cluster_key)
            .map(|node| (!node.is_control_plane(), node.address()))
            .collect();
        nodes.sort();
        let nodes: Vec<String> = nodes
            .into_iter()
            .map(|(_, address)| address.to_string())
            .collect();
        (cluster_key, node.is_control_plane(), nodes)
    };
    let info = request.cluster_info.unwrap_or_default();
    let requested: Vec<String> = info
        .control_plane_nodes
        .into_iter()
        .chain(info.worker_nodes)
        .collect();
    if !requested.is_empty() {
        nodes = requested;
    }
    let timeout = request
        .wait_timeout
        .map_or(Duration::from_mins(5), |timeout| {
            Duration::try_from(timeout).unwrap_or_default()
        });
    let (progress, receiver) = mpsc::channel(64);
    let runtime = Arc::clone(&call.runtime);
    call.runtime.spawn(&call.id, async move {
        let checks = run_checks(&runtime, &cluster_key, can_forward, &nodes, &progress);
        if tokio::time::timeout(timeout, checks).await.is_err() {
            let _ = progress
                .send(Err(Status::deadline_exceeded("context deadline exceeded")))
                .await;
        }
    });
    let messages = stream::unfold(receiver, |mut receiver| async move {
        Some((receiver.recv().await?, receiver))
    });
    Ok(Reply::Many(messages.boxed()))
}

async fn send(progress: &mpsc::Sender<Result<Bytes, Status>>, message: String) {
    let message = HealthCheckProgress {
        metadata: None,
        message,
    };
    let _ = progress.send(Ok(message.encode_to_vec().into())).await;
}

/// Runs the checks. Waits forever for those that cannot pass.
async fn run_checks(
    runtime: &Runtime,
    cluster_key: &str,
    can_forward: bool,
    nodes: &[String],
    progress: &mpsc::Sender<Result<Bytes, Status>>,
) {
    let quoted: Vec<String> = nodes.iter().map(|address| format!("{address:?}")).collect();
    send(
        progress,
        format!("discovered nodes: [{}]", quoted.join(" ")),
    )
    .await;
    for (condition, check) in CHECKS {
        send(progress, format!("waiting for {condition}: ...")).await;
        if !can_forward {
            send(
                progress,
                format!(
                    "waiting for {condition}: rpc error: code = PermissionDenied desc = no \
                     request forwarding"
                ),
            )
            .await;
            return std::future::pending().await;
        }
        let unreachable = nodes.iter().find(|address| {
            let state = runtime.state.read();
            let node = address
                .parse()
                .ok()
                .and_then(|address| state.node_at(address));
            node.is_none_or(|node| node.powered_off)
        });
        if let Some(address) = unreachable {
            let message = format!(
                "waiting for {condition}: 1 error occurred:\n\t* {address}: rpc error: code = \
                 Unavailable desc = connection error: desc = \"transport: Error while dialing: \
                 dial tcp {address}:50000: connect: no route to host\""
            );
            send(progress, message).await;
            return std::future::pending().await;
        }
        let problem = check(&runtime.state.read(), cluster_key);
        if let Some(problem) = problem {
            send(progress, format!("waiting for {condition}: {problem}")).await;
            runtime
                .state
                .wait_for(|state| check(state, cluster_key).is_none().then_some(()))
                .await;
        }
        send(progress, format!("waiting for {condition}: OK")).await;
    }
}
