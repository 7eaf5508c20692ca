//! Deletes what machines and groups have left behind.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clouds::Machine;
use planner::Task;
use talos::kubernetes::Node;
use talos::lifecycle::Operation;
use tf_provider::{Diagnostic, Diagnostics, path};
use tokio::time::{Instant, sleep};

use super::groups::apply::delete_groups;
use crate::cluster::access::machines::talos_address;
use crate::cluster::execute::errors::lifecycle_error;
use crate::cluster::execute::run::{Context, Mode};
use crate::cluster::snapshots::store::delete_old_snapshots;
use crate::cluster::spec::groups::GROUP_LABEL;
use crate::cluster::spec::machine_config::NODE_LABEL;

/// How long Kubernetes may take to mark the node of a lost machine as not ready. By default, it
/// takes 50 seconds.
const UNREACHABLE_AFTER: Duration = Duration::from_secs(90);

const POLL_INTERVAL: Duration = Duration::from_secs(3);

pub(crate) async fn clean_up(cx: &Context<'_>) -> Result<(), Diagnostics> {
    let run = cx.run;
    if matches!(
        run.mode,
        Mode::Create {
            is_resumed: false,
            ..
        }
    ) {
        return Ok(());
    }
    cx.report("Cleaning up");
    // An interrupted apply can leave a launch template without a group.
    delete_groups(cx, |pool, _| !run.spec.groups.contains_key(pool)).await?;
    Box::pin(delete_kubernetes_nodes(cx)).await?;
    Box::pin(delete_launched_nodes(cx)).await?;
    if let Some(images) = run.cloud().disk_images()
        && let Err(error) = images.delete_unused_images(&run.cluster_ref()).await
    {
        tracing::warn!(%error, "cannot delete images that no node uses, the next apply tries it again");
    }
    // Old snapshots are deleted only after all other steps have succeeded. Otherwise, the retries
    // of a failed upgrade would push out the snapshots from before the upgrade.
    if cx.observed.observation.completed.contains(&Task::Snapshot)
        && let Err(error) = delete_old_snapshots(run.provider, run.spec, &cx.keyring.bundle).await
    {
        let error = error.detail_text();
        let detail = format!(
            "{error}\n\nThe cluster is up to date. The next apply that takes a snapshot tries \
             again."
        );
        run.recorder.warn(
            Diagnostic::warning("Cannot delete old etcd snapshots")
                .detail(detail)
                .at(path!("etcd_snapshots")),
        );
    }
    Ok(())
}

/// Deletes the Kubernetes nodes of lost machines. There may be no cloud controller that does it,
/// and the pods of a StatefulSet would wait for these nodes forever.
async fn delete_kubernetes_nodes(cx: &Context<'_>) -> Result<(), Diagnostics> {
    let operation = &cx.operation;
    let machines = &cx.observed.machines;
    let addresses: BTreeSet<String> = machines
        .iter()
        .filter_map(|machine| machine.private_ip)
        .map(|address| address.to_string())
        .collect();
    let give_up_at = Instant::now() + UNREACHABLE_AFTER;
    loop {
        let nodes = cx.kubernetes_nodes().await?;
        let predecessors = predecessors(operation, machines, &nodes).await?;
        let is_lost = |node: &&Node| {
            let has_machine = node
                .internal_ips
                .iter()
                .any(|address| addresses.contains(address));
            // Only nodes with the provider's label. Others may have been joined by the user.
            node.labels.contains_key(NODE_LABEL)
                && (!has_machine || predecessors.contains(&node.name))
        };
        // A ready node has a running kubelet. Deleting it would take the pods from a live machine.
        let (running, lost): (Vec<&Node>, Vec<&Node>) =
            nodes.values().filter(is_lost).partition(|node| node.ready);
        for node in lost {
            tracing::info!(
                node = node.name,
                "deleting the Kubernetes node of a machine that no longer exists"
            );
            operation
                .delete_kubernetes_node(&node.name, &node.uid)
                .await
                .map_err(lifecycle_error)?;
        }
        // A node that stays ready belongs to a copy of a machine, and is left alone.
        if running.is_empty() || Instant::now() >= give_up_at {
            return Ok(());
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Returns the Kubernetes nodes that have the address of a machine, but another name. A new machine
/// can get the address of a lost one.
async fn predecessors(
    operation: &Operation<'_>,
    machines: &[Machine],
    nodes: &BTreeMap<String, Node>,
) -> Result<BTreeSet<String>, Diagnostics> {
    let mut candidates = BTreeMap::new();
    for machine in machines {
        let (Some(ip), Some(address)) = (machine.private_ip, talos_address(machine)) else {
            continue;
        };
        let ip = ip.to_string();
        let with_ip: Vec<&Node> = nodes
            .values()
            .filter(|node| node.internal_ips.contains(&ip))
            .collect();
        if with_ip.len() > 1 {
            candidates.insert(address, with_ip);
        }
    }
    let addresses: Vec<String> = candidates.keys().cloned().collect();
    let mut predecessors = BTreeSet::new();
    for (address, name) in operation
        .node_names(&addresses)
        .await
        .map_err(lifecycle_error)?
    {
        let others = candidates
            .get(&address)
            .into_iter()
            .flatten()
            .filter(|node| node.name != name);
        predecessors.extend(others.map(|node| node.name.clone()));
    }
    Ok(predecessors)
}

/// Deletes the Kubernetes nodes of instances that no longer exist, in case no cloud controller does
/// it.
async fn delete_launched_nodes(cx: &Context<'_>) -> Result<(), Diagnostics> {
    // List the nodes before the instances. Otherwise, a node that has just joined would look lost.
    let nodes = cx
        .operation
        .list_kubernetes_nodes()
        .await
        .map_err(lifecycle_error)?;
    let addresses: BTreeSet<String> = cx
        .run
        .groups()
        .await?
        .addresses
        .iter()
        .map(ToString::to_string)
        .collect();
    let is_lost = |node: &&Node| {
        // Until the cloud controller has initialized a node, it can lack its address. Such a node
        // is new, and must not be deleted as lost.
        let has_other_address = !node.internal_ips.is_empty()
            && !node.internal_ips.iter().any(|it| addresses.contains(it));
        node.labels.contains_key(GROUP_LABEL) && has_other_address
    };
    for node in nodes.values().filter(is_lost) {
        tracing::info!(
            node = node.name,
            "deleting the Kubernetes node of an instance that no longer exists"
        );
        cx.operation
            .delete_kubernetes_node(&node.name, &node.uid)
            .await
            .map_err(lifecycle_error)?;
    }
    Ok(())
}
