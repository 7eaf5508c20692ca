//! Applies new machine configs to running nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clouds::{Machine, MachineRole};
use talos::config::MachineConfig;
use talos::kubernetes::Node;
use talos::lifecycle::{self, NodeReadiness, Operation, Reboot};
use tf_provider::{Diagnostic, Diagnostics};
use tokio::time::Instant;

use super::availability::{is_down, wait_for_capacity};
use super::change_disks::GrownDisks;
use super::cloud_controller;
use super::cluster_context::{ClusterContext, lifecycle_error, short_wait_error};
use super::machine_config::NODE_LABEL;
use super::machines::{require_address, talos_address, talos_addresses};
use super::model::ClusterModel;
use super::repair::UNHEALTHY_AFTER;
use super::running_nodes::RunningConfig;
use crate::diagnostics;

/// Timeout for a request to all nodes.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Applies the planned configs to existing nodes, one after the other, control-plane nodes first. Nodes that must reboot are
/// drained, also those whose disk has grown. Stops at the first node that is not healthy with its new config.
pub(super) async fn update_configs(
    cluster_context: &ClusterContext<'_>,
    plan: &ClusterModel,
    existing: &[Machine],
    grown_disks: &GrownDisks,
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let operation = &cluster_context.operation(deadline)?;
    let control_plane = talos_addresses(existing, MachineRole::ControlPlane);
    let running = running_configs(operation, existing).await;
    // The update may repair a worker that is down, and the others have to wait for it. The API can be down, because an update has
    // broken it.
    let nodes = operation.kubernetes.nodes().await.unwrap_or_default();
    let mut machines = in_update_order(existing);
    machines
        .sort_by_key(|machine| (machine.role, &machine.pool, machine.role == MachineRole::Worker && !is_down(machine, &nodes)));
    let mut updated_pools = BTreeSet::new();
    for machine in machines {
        let name = machine.name();
        let Some(planned) = cluster_context.planned.get(&name) else { continue };
        let config = cluster_context.config(planned, machine)?;
        let Some(node) = cluster_context.recorder.node(&name) else { continue };
        let version = cluster_context.configs.talos_version();
        let running = running.get(&talos_address(machine).unwrap_or_default());
        let current = running.and_then(|running| running.parse(version));
        // For nodes that do not respond, only the state counts.
        let is_current = running.is_none_or(|running| running.is_lasting(version))
            && current.as_ref().is_none_or(|current| current.is_equivalent(&config, version));
        let disk_requires_reboot = grown_disks.requires_reboot(operation, machine).await?;
        if is_current && node.config.as_str() == Some(&config.fingerprint()) && !disk_requires_reboot {
            continue;
        }
        let config_requires_reboot = match &current {
            Some(current) => talos::reboot::requires_reboot(current, &config, version),
            // The provider cannot read what the node runs. The plan has compared the config with that in the state.
            None => plan.node(&name).and_then(|planned| planned.reboots.known().copied()) > node.reboots.known().copied(),
        };
        let address = require_address(machine)?;
        if running.is_none() {
            let soon = operation.with_deadline(operation.deadline.min(Instant::now() + UNHEALTHY_AFTER));
            soon.wait_for_talos_api(std::slice::from_ref(&address)).await.map_err(|error| {
                short_wait_error(error, &format!("Check that node `{name}` runs and that Terraform can reach it."))
            })?;
        }
        // First, because an interrupted apply is resumed only while a machine config is outdated.
        if let (MachineRole::ControlPlane, Some(controller)) = (machine.role, cluster_context.configs.controller())
            && current.as_ref().is_some_and(|current| !controller.is_in(current))
        {
            cloud_controller::apply(cluster_context, operation).await?;
        }
        cluster_context.forget_config(&name);
        if config_requires_reboot || disk_requires_reboot {
            let reboot = async |address: &str| {
                apply_with_reboot(cluster_context, operation, machine, &config).await?;
                // If the node already uses the config, it has not rebooted.
                if disk_requires_reboot && grown_disks.requires_reboot(operation, machine).await? {
                    operation.reboot_node(address).await.map_err(lifecycle_error)?;
                }
                Ok(())
            };
            wait_for_capacity(cluster_context, operation, plan, existing, machine, &BTreeSet::new()).await?;
            while_drained(operation, machine, &config, &control_plane, reboot).await?;
            cluster_context.record_reboot(&name);
        } else {
            operation.replace_config(&address, config.to_yaml()).await.map_err(lifecycle_error)?;
            // The first worker of a pool shows whether the kubelet starts with the change.
            if updated_pools.insert(&machine.pool) || machine.role == MachineRole::ControlPlane {
                operation.wait_for_kubelet(&address).await.map_err(|error| unhealthy(&name, &error))?;
            }
        }
        if machine.role == MachineRole::ControlPlane {
            operation.wait_for_static_pods(&address).await.map_err(|error| unhealthy(&name, &error))?;
        }
        cluster_context.record_config(&name, &config);
    }
    uncordon_drained_nodes(cluster_context, operation).await
}

/// Uncordons nodes that an interrupted apply has drained, unless this apply deletes them.
async fn uncordon_drained_nodes(cluster_context: &ClusterContext<'_>, operation: &Operation<'_>) -> Result<(), Diagnostics> {
    let nodes = operation.list_kubernetes_nodes().await.map_err(lifecycle_error)?;
    let is_planned = |node: &Node| node.labels.get(NODE_LABEL).is_some_and(|name| cluster_context.planned.contains_key(name));
    for node in nodes.values().filter(|node| node.cordoned_by_drain && is_planned(node)) {
        operation.uncordon(&node.name).await.map_err(lifecycle_error)?;
    }
    Ok(())
}

/// Returns the machine configs that nodes use, by address. Omits nodes that do not respond.
pub(super) async fn running_configs(operation: &Operation<'_>, machines: &[Machine]) -> BTreeMap<String, RunningConfig> {
    let addresses = machines.iter().filter_map(talos_address);
    let responses = operation.talos.each(addresses, REQUEST_TIMEOUT, |client| async move { RunningConfig::read(&client).await });
    responses.await.into_iter().filter_map(|(address, config)| Some((address, config.ok()?))).collect()
}

fn unhealthy(node: &str, error: &lifecycle::Error) -> Diagnostics {
    Diagnostic::error(format!("Node `{node}` is not healthy with its new machine config"))
        .detail(format!(
            "{error}\n\nThe remaining nodes were not changed. Correct or remove the change in `config_patches`, and apply again. The \
             next apply updates `{node}` again."
        ))
        .into()
}

/// Applies a config that requires a reboot.
pub(super) async fn apply_with_reboot(
    cluster_context: &ClusterContext<'_>,
    operation: &Operation<'_>,
    machine: &Machine,
    config: &MachineConfig,
) -> Result<(), Diagnostics> {
    let (node, config) = (require_address(machine)?, config.to_yaml());
    if !cluster_context.rebuilds_machines() {
        operation.apply_config(&node, config, Reboot::Yes).await.map_err(lifecycle_error)?;
        return Ok(());
    }
    operation.stage_config(&node, config).await.map_err(lifecycle_error)?;
    cluster_context
        .cloud()
        .restart_machine(&machine.id)
        .await
        .map_err(|error| diagnostics::apply_error(&format!("Cannot restart instance `{}`", machine.id), &error))?;
    operation.wait_for_config(&node, config).await.map_err(lifecycle_error)
}

/// Sorts control-plane nodes first, then workers by pool.
pub(super) fn in_update_order(machines: &[Machine]) -> Vec<&Machine> {
    let mut machines: Vec<&Machine> = machines.iter().collect();
    machines.sort_by(|a, b| (a.role, &a.pool, a.index).cmp(&(b.role, &b.pool, b.index)));
    machines
}

/// How long to wait for a node after a failure, to uncordon it.
const RECOVERY_TIMEOUT: Duration = Duration::from_mins(3);

/// Runs `change`, which stops a node: waits until etcd has a quorum without it, drains the node, and uncordons it when it is
/// ready again, also after a failure. A single control-plane node is not drained, because its pods have no other place.
pub(super) async fn while_drained(
    operation: &Operation<'_>,
    machine: &Machine,
    config: &MachineConfig,
    control_plane: &[String],
    change: impl AsyncFnOnce(&str) -> Result<(), Diagnostics>,
) -> Result<(), Diagnostics> {
    let node = require_address(machine)?;
    let is_control_plane = machine.role == MachineRole::ControlPlane;
    if is_control_plane {
        operation.wait_for_quorum_without(control_plane, &node).await.map_err(lifecycle_error)?;
    }
    let names = operation.node_names(std::slice::from_ref(&node)).await.map_err(lifecycle_error)?;
    let kubernetes_name = names.get(&node).map(String::as_str).unwrap_or_default();
    let changed = async {
        if !is_control_plane || control_plane.len() > 1 {
            operation.drain(kubernetes_name).await.map_err(lifecycle_error)?;
        }
        if is_control_plane {
            operation.move_etcd_leadership(control_plane, &node).await;
        }
        change(&node).await
    };
    if let Err(error) = changed.await {
        let recovery = operation.with_deadline(operation.deadline.min(Instant::now() + RECOVERY_TIMEOUT));
        if let Err(error) = return_to_service(&recovery, machine, config, control_plane).await {
            tracing::warn!(node = machine.name(), %error, "the node stays cordoned, because it is not ready");
        }
        return Err(error);
    }
    return_to_service(operation, machine, config, control_plane).await.map_err(lifecycle_error)
}

/// Waits until a node is ready, and uncordons it if a drain has cordoned it.
pub(super) async fn return_to_service(
    operation: &Operation<'_>,
    machine: &Machine,
    config: &MachineConfig,
    control_plane: &[String],
) -> Result<(), lifecycle::Error> {
    let nodes = [talos_address(machine).unwrap_or_default()];
    let is_control_plane = machine.role == MachineRole::ControlPlane;
    if is_control_plane {
        operation.wait_for_etcd(control_plane, control_plane.len()).await?;
    }
    // The configs of workers do not always say whether there is a CNI, and Helm can install it. Without one, no node is ready.
    let has_cni = config.installs_cni() || operation.list_kubernetes_nodes().await?.values().any(|node| node.ready);
    operation.wait_for_machines(&nodes, NodeReadiness::with_cni(has_cni)).await?;
    if is_control_plane {
        operation.wait_for_api_servers(&nodes).await?;
    }
    for name in operation.node_names(&nodes).await?.values() {
        operation.uncordon(name).await?;
    }
    Ok(())
}
