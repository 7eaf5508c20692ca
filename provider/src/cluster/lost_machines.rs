//! Replaces lost machines, and cleans up after machines that no longer exist.

use std::collections::{BTreeMap, BTreeSet};

use clouds::{Machine, MachineRole};
use talos::kubernetes::Node;
use talos::lifecycle::Operation;
use tf_provider::Diagnostics;
use tokio::time::{Duration, Instant, sleep};

use super::cluster_context::{ClusterContext, lifecycle_error};
use super::desired::{DesiredNode, desired_nodes};
use super::join::join;
use super::machine_config::NODE_LABEL;
use super::machines::{Machines, talos_address, talos_addresses};
use super::model::ClusterModel;
use super::plan::control_plane_names;
use super::provision::Keep;
use super::scale::uncordon;

/// When Kubernetes marks the node of a lost machine as not ready. By default, that takes 50 seconds.
const UNREACHABLE_AFTER: Duration = Duration::from_secs(90);

const POLL_INTERVAL: Duration = Duration::from_secs(3);

/// Deletes the Kubernetes nodes of lost machines. There is no cloud controller that does it, and the pods of a StatefulSet would
/// wait for these nodes forever.
pub(super) async fn delete_kubernetes_nodes(
    cluster_context: &ClusterContext<'_>,
    machines: &Machines,
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let operation = cluster_context.operation(deadline)?;
    let addresses: BTreeSet<String> =
        machines.values().filter_map(|machine| machine.private_ip).map(|address| address.to_string()).collect();
    let give_up_at = Instant::now() + UNREACHABLE_AFTER;
    loop {
        let nodes = operation.list_kubernetes_nodes().await.map_err(lifecycle_error)?;
        let predecessors = predecessors(&operation, machines, &nodes).await?;
        let is_lost = |node: &&Node| {
            let has_machine = node.internal_ips.iter().any(|address| addresses.contains(address));
            node.labels.contains_key(NODE_LABEL) && (!has_machine || predecessors.contains(&node.name))
        };
        let (running, lost): (Vec<&Node>, Vec<&Node>) = nodes.values().filter(is_lost).partition(|node| node.ready);
        for node in lost {
            tracing::info!(node = node.name, "deleting the Kubernetes node of a machine that no longer exists");
            operation.delete_kubernetes_node(&node.name, &node.uid).await.map_err(lifecycle_error)?;
        }
        // Nodes that stay ready are copies of machines.
        if running.is_empty() || Instant::now() >= give_up_at {
            return Ok(());
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Returns the Kubernetes nodes that have the address of a machine, but another name. A new machine can get the address of a lost
/// one.
async fn predecessors(
    operation: &Operation<'_>,
    machines: &Machines,
    nodes: &BTreeMap<String, Node>,
) -> Result<BTreeSet<String>, Diagnostics> {
    let mut candidates = BTreeMap::new();
    for machine in machines.values() {
        let (Some(ip), Some(address)) = (machine.private_ip, talos_address(machine)) else { continue };
        let ip = ip.to_string();
        let with_ip: Vec<&Node> = nodes.values().filter(|node| node.internal_ips.contains(&ip)).collect();
        if with_ip.len() > 1 {
            candidates.insert(address, with_ip);
        }
    }
    let addresses: Vec<String> = candidates.keys().cloned().collect();
    let mut predecessors = BTreeSet::new();
    for (address, name) in operation.node_names(&addresses).await.map_err(lifecycle_error)? {
        let others = candidates.get(&address).into_iter().flatten().filter(|node| node.name != name);
        predecessors.extend(others.map(|node| node.name.clone()));
    }
    Ok(predecessors)
}

/// Creates the missing control-plane nodes, waits until they have joined etcd, and adds them to `existing`. Without them, etcd
/// may lose its quorum when another node reboots.
pub(super) async fn replace_control_plane(
    cluster_context: &ClusterContext<'_>,
    prior: &ClusterModel,
    plan: &ClusterModel,
    existing: &mut Vec<Machine>,
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let names: BTreeSet<String> = existing.iter().map(Machine::name).collect();
    let planned = cluster_context.planned.iter().filter(|(_, node)| node.is_control_plane());
    let planned: BTreeMap<String, DesiredNode> = planned.map(|(name, node)| (name.clone(), node.clone())).collect();
    if control_plane_names(prior).iter().chain(planned.keys()).all(|name| names.contains(name)) {
        return Ok(());
    }
    let operation = cluster_context.operation(deadline)?;
    remove_etcd_members(&operation, existing).await?;
    create_missing(cluster_context, plan, &planned, existing, deadline).await
}

/// Creates the workers that the cluster had and that are missing, and adds them to `existing`. Otherwise, more than
/// `max_unavailable` would be unavailable when an update takes down another one.
pub(super) async fn replace_workers(
    cluster_context: &ClusterContext<'_>,
    prior: &ClusterModel,
    plan: &ClusterModel,
    existing: &mut Vec<Machine>,
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let before = desired_nodes(prior).unwrap_or_default();
    let planned = cluster_context.planned.iter().filter(|(name, node)| node.is_control_plane() || before.contains_key(*name));
    let planned: BTreeMap<String, DesiredNode> = planned.map(|(name, node)| (name.clone(), node.clone())).collect();
    let names: BTreeSet<String> = existing.iter().map(Machine::name).collect();
    // If the Kubernetes API is down, no node can join. The updates may repair it, and the missing workers follow after them.
    if planned.keys().all(|name| names.contains(name)) || cluster_context.operation(deadline)?.kubernetes.nodes().await.is_err() {
        return Ok(());
    }
    create_missing(cluster_context, plan, &planned, existing, deadline).await
}

/// Creates the nodes of `planned` that are missing, waits until they have joined the cluster, and adds them to `existing`.
async fn create_missing(
    cluster_context: &ClusterContext<'_>,
    plan: &ClusterModel,
    planned: &BTreeMap<String, DesiredNode>,
    existing: &mut Vec<Machine>,
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let names: BTreeSet<String> = existing.iter().map(Machine::name).collect();
    if planned.keys().all(|name| names.contains(name)) {
        return Ok(());
    }
    let context = &ClusterContext { planned, ..*cluster_context };
    let kept = existing.iter().filter(|machine| planned.contains_key(&machine.name())).cloned().collect();
    let mut new = context.provision_machines(plan, kept, Keep::All).await?;
    new.retain(|name, _| !names.contains(name));
    let new: Vec<Machine> = new.into_values().collect();
    existing.extend(new.iter().cloned());
    Box::pin(join(context, plan, existing, &new, deadline)).await?;
    uncordon(context, &new.iter().collect::<Vec<_>>(), deadline).await
}

/// Removes the etcd members of lost control-plane machines, so that their replacements can join.
async fn remove_etcd_members(operation: &Operation<'_>, existing: &[Machine]) -> Result<(), Diagnostics> {
    let control_plane = talos_addresses(existing, MachineRole::ControlPlane);
    for member in operation.stale_etcd_members(&control_plane).await.map_err(lifecycle_error)? {
        tracing::info!(member = member.name, "removing the etcd member of a machine that no longer exists");
        operation.remove_etcd_member(&control_plane, member.id).await.map_err(lifecycle_error)?;
    }
    Ok(())
}
