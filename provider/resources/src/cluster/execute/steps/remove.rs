//! Takes machines out of service and deletes them.

use std::collections::BTreeMap;

use planner::{Etcd, Power};
use tf_provider::Diagnostics;

use super::load_balancers::Membership;
use crate::cluster::access::machines::{OUTDATED_TAINT, kubernetes_node, talos_address};
use crate::cluster::execute::errors::lifecycle_error;
use crate::cluster::execute::reset::Resetter;
use crate::cluster::execute::run::{Context, ObservedNode, RESPONSE_TIMEOUT};
use crate::diagnostics;

/// Drains a node, takes it out of its load balancer and of etcd, terminates its machine, and
/// deletes its Node object.
///
/// In any other order, something would still depend on the machine when it stops. Above all, a
/// member that is terminated without leaving still counts for etcd's quorum.
pub(crate) async fn remove_node(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
) -> Result<(), Diagnostics> {
    cx.report("Removing");
    let member = Box::pin(etcd_member(cx, node)).await;
    let objects = if cx.observed.observation.drains_for_removal(node.state) {
        cx.kubernetes_nodes().await?
    } else {
        BTreeMap::new()
    };
    let object = kubernetes_node(node.machine, &objects);
    if let Some(object) = object {
        cx.operation
            .drain(&object.name)
            .await
            .map_err(lifecycle_error)?;
    }
    if let Some(membership) = Membership::of(cx, node).await? {
        let is_successor = |other: &ObservedNode<'_>| {
            other.state.node == node.state.node && other.state.id != node.state.id
        };
        let successor = cx.observed.nodes().into_iter().find(is_successor);
        if let Some(successor) = successor.filter(|it| it.state.serves()) {
            membership.wait_until_healthy(cx, successor).await?;
        }
        membership.leave(cx).await?;
    }
    if let Some(id) = member {
        let remaining = cx
            .observed
            .addresses(|machine| machine.is_healthy_voter() && machine.id != node.state.id);
        let address = talos_address(node.machine).filter(|_| node.state.power == Power::Responding);
        Box::pin(
            cx.within(RESPONSE_TIMEOUT)
                .leave_etcd(address.as_deref(), id, &remaining),
        )
        .await
        .map_err(|error| cx.wait_error(error))?;
    }
    // Only after the machine has stopped. Otherwise, the kubelet could register the node again.
    let delete_object = || async {
        let Some(object) = object else {
            return Ok(());
        };
        cx.operation
            .delete_kubernetes_node(&object.name, &object.uid)
            .await
            .map_err(lifecycle_error)
    };
    let summary = format!("Cannot delete node `{}`", node.name());
    if cx.run.spec.lists_machines() {
        // The entry goes last, so that the next apply resumes an interrupted removal.
        reset(cx, &[node]).await?;
        delete_object().await?;
        terminate(cx, &[node], &summary).await
    } else {
        terminate(cx, &[node], &summary).await?;
        delete_object().await
    }
}

/// Adds or removes the taint with which pods avoid a node that is about to go.
pub(crate) async fn repel_pods(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    repels: bool,
) -> Result<(), Diagnostics> {
    let Some(object) = &node.facts.kubernetes else {
        return Ok(());
    };
    let taint = [OUTDATED_TAINT.to_owned()];
    cx.within(RESPONSE_TIMEOUT)
        .replace_taints(&object.name, &taint, if repels { &taint } else { &[] })
        .await
        .map_err(|error| cx.wait_error(error))
}

/// Returns the ID of a node's etcd member.
///
/// A node that is joining can begin to vote at any moment. If it were terminated just then, etcd
/// could lose its quorum for good. In that case, it first gets the time to join, so that it can
/// leave properly.
async fn etcd_member(cx: &Context<'_>, node: ObservedNode<'_>) -> Option<u64> {
    let observation = &cx.observed.observation;
    let is_joining = node.state.etcd == Some(Etcd::Joining)
        && node.state.power != Power::Stopped
        && !node.state.is_unhealthy;
    let is_needed = observation.healthy_voters() <= observation.voters().div_ceil(2);
    let Some(address) = talos_address(node.machine).filter(|_| is_joining && is_needed) else {
        return node.facts.member;
    };
    if let Err(error) = cx
        .within(RESPONSE_TIMEOUT)
        .wait_for_voters(std::slice::from_ref(&address), &[])
        .await
    {
        tracing::info!(node = node.name(), %error, "the node does not join etcd");
        return node.facts.member;
    }
    cx.operation
        .talos
        .node(&address)
        .etcd_status()
        .await
        .ok()
        .map(|status| status.member)
        .or(node.facts.member)
}

pub(crate) async fn discard_machines(
    cx: &Context<'_>,
    nodes: Vec<ObservedNode<'_>>,
) -> Result<(), Diagnostics> {
    // The next control-plane nodes need a bootstrap of their own, which the planner would skip if
    // the task still counted as completed.
    if nodes.iter().any(ObservedNode::is_control_plane) {
        cx.run.journal().completed.clear();
    }
    if cx.run.spec.lists_machines() {
        reset(cx, &nodes).await?;
    }
    terminate(cx, &nodes, "Cannot delete nodes that do not match the plan").await
}

async fn reset(cx: &Context<'_>, nodes: &[ObservedNode<'_>]) -> Result<(), Diagnostics> {
    cx.report("Resetting");
    let resetter = Resetter {
        cloud: cx.run.cloud(),
        talos: &cx.operation.talos,
        erasures: cx.run.erasures,
        given_up_nodes: &cx.run.spec.given_up_nodes,
        after: cx.run.spec.after_reset,
        deadline: cx.run.deadline,
        deletes_entries: false,
    };
    let machines: Vec<_> = nodes.iter().map(|node| node.machine).collect();
    for warning in Box::pin(resetter.reset(&machines)).await? {
        cx.run.recorder.warn(warning);
    }
    Ok(())
}

/// For listed machines, it only deletes the entries.
async fn terminate(
    cx: &Context<'_>,
    nodes: &[ObservedNode<'_>],
    summary: &str,
) -> Result<(), Diagnostics> {
    cx.report("Terminating");
    let ids: Vec<String> = nodes.iter().map(|node| node.machine.id.clone()).collect();
    cx.run
        .cloud()
        .terminate_machines(&ids)
        .await
        .map_err(|error| diagnostics::apply_error(summary, &error))?;
    cx.run.journal().deleted.extend(ids);
    for node in nodes {
        cx.run.recorder.remove_machine(node.machine);
    }
    Ok(())
}

pub(crate) async fn remove_lost_members(cx: &Context<'_>) -> Result<(), Diagnostics> {
    let voters = cx.observed.addresses(planner::Machine::is_healthy_voter);
    for member in cx
        .observed
        .facts
        .lost_members
        .as_deref()
        .unwrap_or_default()
    {
        cx.within(RESPONSE_TIMEOUT)
            .remove_etcd_member(&voters, member.id)
            .await
            .map_err(|error| cx.wait_error(error))?;
    }
    Ok(())
}
