//! Waits for nodes that are new, or were left in the middle of a change.

use std::collections::BTreeMap;
use std::time::Duration;

use clouds::Machine;
use futures_util::future::try_join_all;
use planner::Etcd;
use tf_provider::Diagnostics;

use super::configure::{check_health, set_labels};
use super::controller::not_initialized;
use super::disruption::while_drained;
use super::listed::check_address;
use super::volumes::check_volumes;
use super::{reachability, temporary_config};
use crate::cluster::access::inspection::with_facts;
use crate::cluster::execute::controller_token::apply_token;
use crate::cluster::execute::errors::lifecycle_error;
use crate::cluster::execute::run::{BOOT_TIMEOUT, Context, ObservedNode, RESPONSE_TIMEOUT};
use crate::diagnostics;

/// How long a node that has been running may take to become healthy. After that, the next apply
/// replaces the node.
const RECOVERY_TIMEOUT: Duration = Duration::from_mins(10);

fn ids(nodes: &[ObservedNode<'_>]) -> Vec<String> {
    nodes.iter().map(|node| node.machine.id.clone()).collect()
}

fn addresses(
    nodes: &[ObservedNode<'_>],
    condition: impl Fn(&ObservedNode<'_>) -> bool,
) -> Result<Vec<String>, Diagnostics> {
    nodes
        .iter()
        .filter(|node| condition(node))
        .map(ObservedNode::address)
        .collect()
}

/// Returns whether this apply has booted a machine.
fn has_booted(cx: &Context<'_>, node: &ObservedNode<'_>) -> bool {
    cx.run.journal().unverified.contains(&node.machine.id)
}

/// Waits for the Talos API.
pub(crate) async fn contact_nodes(
    cx: &Context<'_>,
    nodes: Vec<ObservedNode<'_>>,
) -> Result<(), Diagnostics> {
    let operation = cx.within(if nodes.iter().any(|node| has_booted(cx, node)) {
        BOOT_TIMEOUT + reachability::balancer_delay(cx.run)
    } else {
        RESPONSE_TIMEOUT
    });
    let ids = ids(&nodes);
    let addresses = addresses(&nodes, |_| true)?;
    let machines: Vec<&Machine> = nodes.iter().map(|node| node.machine).collect();
    let contact = async {
        Box::pin(temporary_config::replace(cx, &operation, &nodes)).await?;
        let answers = operation.wait_for_talos_api(&addresses).await;
        answers.map_err(|error| cx.wait_error(error))
    };
    let wait = async {
        tokio::select! {
            result = contact => result,
            error = reachability::watch(cx.run, &operation, &machines), if cx.run.is_creating() => Err(error),
        }
    };
    cx.run.unless_crashed(&ids, Box::pin(wait)).await?;
    cx.run.journal().booting.retain(|id| !ids.contains(id));
    Ok(())
}

/// Waits until nodes are healthy, labels and uncordons them, and records them.
pub(crate) async fn verify_nodes(
    cx: &Context<'_>,
    nodes: Vec<ObservedNode<'_>>,
) -> Result<(), Diagnostics> {
    // The wait below would time out for a stranded learner. The next plan makes it rejoin.
    if Box::pin(finds_stranded_learners(cx, &nodes)).await? {
        return Ok(());
    }
    let (ids, wait) = (ids(&nodes), Box::pin(wait_until_healthy(cx, &nodes)));
    let names = match cx.run.unless_crashed(&ids, wait).await {
        Ok(names) => names,
        Err(errors) => {
            let machines = nodes.iter().map(|node| node.machine).collect();
            return Err(Box::pin(with_facts(errors, &cx.operation.talos, machines)).await);
        }
    };
    // User data has secrets, which some clouds show to every viewer. Only a healthy node is known
    // to have its config on its disk, and can do without it.
    let hidden: Vec<_> = nodes
        .iter()
        .map(|node| cx.run.cloud().hide_user_data(&node.machine.id))
        .collect();
    try_join_all(hidden).await.map_err(|error| {
        diagnostics::apply_error("Cannot remove the user data from a node", &error)
    })?;
    let objects = cx.kubernetes_nodes().await?;
    for node in nodes {
        if let Some(object) = names
            .get(&node.address()?)
            .and_then(|name| objects.get(name))
        {
            check_address(node, object)?;
            set_labels(cx, node, &object.name, &object.labels).await?;
            // A new machine with the hostname of a lost one takes over its Node object, and would
            // inherit its cordon. Other nodes lose only the cordon of a drain, never a user's.
            let is_new =
                cx.run.is_creating() || cx.run.journal().created.contains_key(&node.machine.id);
            if is_new && object.unschedulable {
                cx.operation
                    .uncordon_new_machine(&object.name)
                    .await
                    .map_err(lifecycle_error)?;
            } else if object.cordoned_by_drain {
                cx.operation
                    .uncordon(&object.name)
                    .await
                    .map_err(lifecycle_error)?;
            }
        }
        if let Some(talos) = &node.facts.talos {
            cx.run.recorder.set_machine(
                cx.run.spec,
                node.machine,
                &talos.version,
                talos.schematic.as_deref(),
            );
        }
        // Last, because the planner takes a verified node as proof that its config works.
        cx.run.recorder.set_config(
            node.machine,
            Some(&node.config().or_else(|_| cx.specified(node))?),
        );
        cx.run.journal().unverified.remove(&node.machine.id);
    }
    cx.report("Healthy");
    Ok(())
}

/// Returns whether one of these nodes is a stranded learner, and notes those in the journal.
///
/// A learner that an earlier apply has left may have rebooted since, and then never votes.
async fn finds_stranded_learners(
    cx: &Context<'_>,
    nodes: &[ObservedNode<'_>],
) -> Result<bool, Diagnostics> {
    let is_old = |node: &ObservedNode<'_>| {
        node.state.etcd == Some(Etcd::Joining)
            && !cx.run.journal().created.contains_key(&node.machine.id)
    };
    let stranded = cx
        .operation
        .stranded_learners(&addresses(nodes, is_old)?)
        .await
        .map_err(lifecycle_error)?;
    let machines = nodes.iter().filter(|node| {
        node.address()
            .is_ok_and(|address| stranded.contains(&address))
    });
    cx.run
        .journal()
        .stranded
        .extend(machines.map(|node| node.machine.id.clone()));
    Ok(!stranded.is_empty())
}

/// Returns the names of the nodes in Kubernetes, by address.
async fn wait_until_healthy(
    cx: &Context<'_>,
    nodes: &[ObservedNode<'_>],
) -> Result<BTreeMap<String, String>, Diagnostics> {
    // An earlier apply may have changed the config of these nodes without seeing the result. A node
    // can still look ready while its kubelet or a static pod fails with that config.
    let changed: Vec<_> = nodes
        .iter()
        .filter(|node| !node.state.is_verified && !has_booted(cx, node))
        .map(|node| check_health(cx, *node))
        .collect();
    let operation = &cx.within(if nodes.iter().any(|node| has_booted(cx, node)) {
        BOOT_TIMEOUT
    } else {
        RECOVERY_TIMEOUT
    });
    let all = addresses(nodes, |_| true)?;
    let control_plane = addresses(nodes, |node| node.state.etcd.is_some())?;
    // The other members must list the new voters too. Otherwise, the next step could rely on a
    // member that the rest of etcd does not count.
    let witnesses = cx.observed.addresses(planner::Machine::is_healthy_voter);
    let readiness = cx.readiness()?;
    let etcd = || async { operation.wait_for_voters(&control_plane, &witnesses).await };
    if !changed.is_empty() {
        Box::pin(etcd())
            .await
            .map_err(|error| cx.wait_error(error))?;
        try_join_all(changed).await?;
    }
    let healthy = async {
        if cx.run.is_creating() {
            let workers: Vec<String> = all
                .iter()
                .filter(|address| !control_plane.contains(address))
                .cloned()
                .collect();
            let control_plane = cx
                .observed
                .addresses(|machine| machine.node.is_control_plane());
            Box::pin(operation.wait_for_healthy_cluster(&control_plane, &workers, readiness))
                .await?;
        } else {
            Box::pin(etcd()).await?;
            Box::pin(operation.wait_for_api_servers(&control_plane)).await?;
            Box::pin(operation.wait_for_machines(&all, readiness)).await?;
            Box::pin(operation.wait_for_kubernetes_api()).await?;
        }
        let names = operation.node_names(&all).await?;
        if !cx.run.is_creating() {
            let nodes: Vec<String> = names.values().cloned().collect();
            Box::pin(operation.wait_for_kubernetes_nodes(&nodes, readiness)).await?;
        }
        Ok(names)
    };
    let names = Box::pin(healthy)
        .await
        .map_err(|error| cx.wait_error(error))?;
    try_join_all(nodes.iter().map(|node| check_volumes(cx, *node))).await?;
    // A new node runs no workloads until the controller has initialized it. But if the cluster is
    // just getting the controller, it may not run yet, and the wait would time out.
    if let Some(controller) = cx.run.spec.input.controller().filter(|_| {
        cx.run.is_creating() || !nodes.iter().any(|node| node.state.needs_initialization)
    }) {
        Box::pin(apply_token(cx.run, &cx.operation)).await?;
        let names: Vec<String> = names.values().cloned().collect();
        cx.operation
            .wait_for_initialization(&names)
            .await
            .map_err(|error| not_initialized(controller, error))?;
    }
    Ok(names)
}

pub(crate) async fn rejoin_etcd(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
) -> Result<(), Diagnostics> {
    let reboot = async {
        cx.within(BOOT_TIMEOUT)
            .rejoin_etcd(&node.address()?)
            .await
            .map_err(|error| cx.wait_error(error))
    };
    // The rules of every reboot apply. A drain of its own would fail while etcd is full.
    while_drained(cx, node, Box::pin(reboot)).await?;
    cx.run.recorder.count_reboot(node.machine);
    // The node is no member for a moment. If it still counted as verified, the next observation
    // would conclude that it has left etcd, and the planner would replace it.
    cx.run.recorder.set_config(node.machine, None);
    let mut journal = cx.run.journal();
    journal.stranded.remove(&node.machine.id);
    journal.unverified.insert(node.machine.id.clone());
    Ok(())
}
