//! Takes a node out of service and deletes it.

use std::collections::BTreeMap;
use std::time::Duration;

use clouds::{Machine, MachineRole};
use talos::lifecycle::{Drained, Operation};
use tf_provider::Diagnostics;
use tokio::time::Instant;

use super::cluster_context::{ClusterContext, lifecycle_error};
use super::machines::{Machines, kubernetes_node, talos_address, talos_addresses};
use super::model::ClusterModel;
use crate::diagnostics;

/// How long to wait for a response from a node before its deletion.
const UNRESPONSIVE_AFTER: Duration = Duration::from_secs(30);

/// Name and UID of a drained Kubernetes node.
struct KubernetesNode {
    name: String,
    uid: String,
}

/// Drains a node, takes it out of etcd and the load balancers, terminates its machine, and deletes its Kubernetes node, in this
/// order. `remaining` are the machines that stay. If it is interrupted, it can be repeated.
pub(super) async fn remove_node(
    cluster_context: &ClusterContext<'_>,
    plan: &ClusterModel,
    machine: &Machine,
    remaining: &Machines,
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let name = machine.name();
    let operation = cluster_context.operation(deadline)?;
    tracing::info!(node = name, instance = machine.id, "draining the node to delete it");
    let kubernetes_node = drain(&operation, machine).await?;
    if machine.role == MachineRole::ControlPlane {
        let others = talos_addresses(remaining.values(), MachineRole::ControlPlane);
        operation.leave_etcd(talos_address(machine).as_deref(), &others).await.map_err(lifecycle_error)?;
        cluster_context.register_control_plane(remaining).await?;
    } else {
        // Stops the traffic to this node. Without `ingress`, no worker gets any.
        cluster_context.register_workers(plan, remaining, false).await?;
    }
    cluster_context
        .cloud()
        .terminate_machines(std::slice::from_ref(&machine.id))
        .await
        .map_err(|error| diagnostics::apply_error(&format!("Cannot delete node `{name}`"), &error))?;
    tracing::info!(node = name, instance = machine.id, "deleted the node");
    // Its replacement can have the same name.
    if cluster_context.recorder.node(&name).is_some_and(|node| node.instance_id.as_str() == Some(&machine.id)) {
        cluster_context.recorder.remove_node(&name);
    }
    match kubernetes_node {
        Some(node) => operation.delete_kubernetes_node(&node.name, &node.uid).await.map_err(lifecycle_error),
        None => Ok(()),
    }
}

/// Drains a node. Returns its Kubernetes node if it has one.
async fn drain(operation: &Operation<'_>, machine: &Machine) -> Result<Option<KubernetesNode>, Diagnostics> {
    let from_talos = match talos_address(machine) {
        Some(address) => {
            let deadline = operation.deadline.min(Instant::now() + UNRESPONSIVE_AFTER);
            let names = operation.with_deadline(deadline).node_names(std::slice::from_ref(&address)).await;
            names.ok().and_then(|mut names| names.remove(&address))
        }
        None => None,
    };
    let nodes = if from_talos.is_none() { operation.kubernetes.nodes().await.unwrap_or_default() } else { BTreeMap::new() };
    let name = from_talos.or_else(|| kubernetes_node(machine, &nodes).map(|node| node.name.clone()));
    let Some(name) = name else { return Ok(None) };
    Ok(match operation.drain(&name).await.map_err(lifecycle_error)? {
        Drained::Empty { uid } | Drained::Dead { uid, .. } => Some(KubernetesNode { name, uid }),
        Drained::NotRegistered => None,
    })
}
