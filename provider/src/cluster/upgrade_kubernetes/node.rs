//! The nodes of an upgrade: what they run, and what they will run.

use std::time::Duration;

use clouds::{Machine, MachineRole};
use talos::config::{Component, MachineConfig};
use talos::lifecycle::Operation;
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics};
use tokio::time::Instant;

use crate::cluster::cluster_context::{ClusterContext, short_wait_error};
use crate::cluster::machines::require_address;
use crate::cluster::rolling_update::{in_update_order, running_configs};

/// How long to wait for nodes that do not respond.
const UNRESPONSIVE_AFTER: Duration = Duration::from_mins(2);

/// A node that runs another version, or that has to wait for one.
pub(super) struct UpgradedNode {
    pub(super) name: String,
    /// The address of its Talos API.
    pub(super) address: String,
    pub(super) kubernetes_name: String,
    pub(super) is_control_plane: bool,
    /// Whether it must be ready after the upgrade. Without a CNI, nodes never are.
    pub(super) becomes_ready: bool,
    pub(super) talos_version: TalosVersion,
    /// The machine config that it uses.
    pub(super) running: MachineConfig,
    pub(super) planned: MachineConfig,
}

impl UpgradedNode {
    /// Returns whether a component runs another version than the planned one.
    pub(super) fn is_outdated(&self, component: Component) -> bool {
        is_outdated(&self.running, &self.planned, component)
    }
}

fn is_outdated(running: &MachineConfig, planned: &MachineConfig, component: Component) -> bool {
    running.component_version(component) != planned.component_version(component)
}

/// Returns all planned nodes, control-plane nodes first, or `None` if all of them run the planned Kubernetes version. Fails if a
/// node does not respond during an upgrade, because its version would be unknown.
pub(super) async fn read_outdated(
    cluster_context: &ClusterContext<'_>,
    operation: &Operation<'_>,
    existing: &[Machine],
) -> Result<Option<Vec<UpgradedNode>>, Diagnostics> {
    let mut planned = Vec::new();
    for machine in in_update_order(existing) {
        let name = machine.name();
        if let Some(node) = cluster_context.planned.get(&name) {
            planned.push((name, machine, cluster_context.config(node, machine)?));
        }
    }
    let recorded = |name: &str| cluster_context.recorder.node(name).and_then(|node| node.config.as_str().map(str::to_owned));
    if planned.iter().all(|(name, _, config)| recorded(name) == Some(config.fingerprint())) {
        return Ok(None);
    }
    let version = cluster_context.configs.talos_version();
    let running = running_configs(operation, existing).await;
    let needs_upgrade = |machine: &Machine, config: &MachineConfig| {
        let running = require_address(machine).ok().and_then(|address| running.get(&address)?.parse(version));
        running.is_some_and(|running| Component::ALL.iter().any(|component| is_outdated(&running, config, *component)))
    };
    if !planned.iter().any(|(_, machine, config)| needs_upgrade(machine, config)) {
        return Ok(None);
    }
    read_all(operation, planned).await.map(Some)
}

async fn read_all(
    operation: &Operation<'_>,
    planned: Vec<(String, &Machine, MachineConfig)>,
) -> Result<Vec<UpgradedNode>, Diagnostics> {
    let addresses = planned.iter().map(|(_, machine, _)| require_address(machine)).collect::<Result<Vec<String>, _>>()?;
    let soon = operation.with_deadline(operation.deadline.min(Instant::now() + UNRESPONSIVE_AFTER));
    let failed = |error| short_wait_error(error, "Check that the nodes run and that Terraform can reach them.");
    let versions = soon.wait_for_talos_api(&addresses).await.map_err(failed)?;
    let names = soon.node_names(&addresses).await.map_err(failed)?;
    let machines: Vec<Machine> = planned.iter().map(|(_, machine, _)| (*machine).clone()).collect();
    let running = running_configs(&soon, &machines).await;
    let installs_cni =
        planned.iter().any(|(_, machine, config)| machine.role == MachineRole::ControlPlane && config.installs_cni());
    // Without the API, the readiness is unknown. It can be down because a previous apply has stopped at its only server.
    let ready = operation.kubernetes.nodes().await.unwrap_or_default();
    let mut nodes = Vec::new();
    for ((name, machine, planned), address) in planned.into_iter().zip(addresses) {
        let talos_version = versions.get(&address).and_then(|text| TalosVersion::parse(text).ok());
        let config = running.get(&address).zip(talos_version.as_ref()).and_then(|(config, version)| config.parse(version));
        let (Some(talos_version), Some(running)) = (talos_version, config) else { return Err(unknown_config(&name)) };
        let kubernetes_name = names.get(&address).cloned().unwrap_or_default();
        nodes.push(UpgradedNode {
            name,
            address,
            is_control_plane: machine.role == MachineRole::ControlPlane,
            becomes_ready: installs_cni || ready.get(&kubernetes_name).is_some_and(|node| node.ready),
            kubernetes_name,
            talos_version,
            running,
            planned,
        });
    }
    Ok(nodes)
}

fn unknown_config(node: &str) -> Diagnostics {
    Diagnostic::error(format!("Cannot upgrade Kubernetes on node `{node}`"))
        .detail(
            "The node does not say which machine config it uses, or the provider cannot read that config. This apply did not upgrade Kubernetes on any node. Check the node \
             with `talosctl get machineconfig`, and apply again.",
        )
        .into()
}
