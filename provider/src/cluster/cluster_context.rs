//! The cluster that an apply creates or updates, and clients for its nodes.

use std::collections::BTreeMap;
use std::future::Future;

use clouds::{Cloud, ClusterRef, ClusterState, Machine};
use talos::client::Clients;
use talos::config::MachineConfig;
use talos::lifecycle::{self, Operation};
use tf_provider::{Diagnostic, Diagnostics, Value};
use tokio::time::Instant;

use super::credentials;
use super::desired::DesiredNode;
use super::endpoints::endpoint;
use super::machine_config::{ConfigGenerator, PLACEHOLDER_ZONE};
use super::machines::Machines;
use super::model::Node;
use super::region_context::RegionContext;
use super::state::StateRecorder;
use crate::diagnostics;

/// What all steps of a create or update need.
pub(super) struct ClusterContext<'a> {
    pub(super) region_context: &'a RegionContext,
    pub(super) cluster: &'a ClusterState,
    pub(super) configs: &'a ConfigGenerator<'a>,
    pub(super) recorder: &'a StateRecorder<'a>,
    /// The nodes of the plan.
    pub(super) planned: &'a BTreeMap<String, DesiredNode>,
}

impl ClusterContext<'_> {
    pub(super) fn name(&self) -> String {
        self.recorder.current().0.name.as_str().unwrap_or_default().to_owned()
    }

    /// Returns the cluster that machines belong to.
    pub(super) fn cluster_ref(&self) -> ClusterRef {
        ClusterRef { scope: self.region_context.scope(), name: self.name(), anchor_id: self.cluster.anchor_id.clone() }
    }

    pub(super) fn cloud(&self) -> &dyn Cloud {
        self.region_context.cloud.as_ref()
    }

    /// Returns whether the cloud replaces machines to upgrade Talos, and restarts them to reboot.
    pub(super) fn rebuilds_machines(&self) -> bool {
        self.region_context.region_id.cloud_region.descriptor().capabilities.rebuilds_machines
    }

    /// Returns clients for the nodes' Talos API, and for the Kubernetes API at the cluster's endpoint.
    pub(super) fn operation(&self, deadline: std::time::Instant) -> Result<Operation<'static>, Diagnostics> {
        let secrets = self.configs.secrets();
        let talos = Clients::new(&credentials::talos_identity(secrets)?);
        let talos = talos.map_err(|error| credentials::invalid(&error.to_string()))?;
        let kubernetes = credentials::kubernetes_client(&endpoint(&self.cluster.api_address), secrets)?;
        let drain_timeout = self.recorder.current().0.drain_timeout();
        Ok(Operation { talos, kubernetes, deadline: Instant::from_std(deadline), drain_timeout, progress: &progress })
    }

    /// Waits for nodes. Fails early if the cloud reports that one of their machines has crashed.
    pub(super) async fn wait_for<T>(
        &self,
        machines: &Machines,
        wait: impl Future<Output = Result<T, Diagnostics>>,
    ) -> Result<T, Diagnostics> {
        let ids: Vec<String> = machines.values().map(|machine| machine.id.clone()).collect();
        tokio::select! {
            result = wait => result,
            error = self.cloud().watch_machines(&ids) => {
                Err(diagnostics::apply_error(&format!("A node of cluster `{}` crashed", self.name()), &error).into())
            }
        }
    }

    /// Returns whether a machine can stay as it is, or is not planned. Some clouds change machines instead of replacing them.
    pub(super) fn fits(&self, machine: &Machine) -> bool {
        let cloud = self.region_context.region_id.cloud_region.provider_type;
        let node = self.planned.get(&machine.name());
        self.rebuilds_machines() || node.is_none_or(|node| node.fits(cloud, &machine.machine_type, &machine.zone))
    }

    /// Returns whether the machine configs install a CNI. Without one, nodes never become ready.
    pub(super) fn installs_cni(&self) -> Result<bool, Diagnostics> {
        let Some(node) = self.planned.values().find(|node| node.is_control_plane()) else { return Ok(false) };
        Ok(self.configs.node_config(node, PLACEHOLDER_ZONE, &node.machine_type)?.installs_cni())
    }

    /// Returns the planned machine config of an existing node.
    pub(super) fn config(&self, node: &DesiredNode, machine: &Machine) -> Result<MachineConfig, Diagnostics> {
        self.configs.node_config(node, &machine.zone, &machine.machine_type)
    }

    /// Records in the state that the machine config of a node is unknown, because it is about to change.
    pub(super) fn forget_config(&self, name: &str) {
        if let Some(node) = self.recorder.node(name) {
            self.recorder.set_node(name, Node { config: Value::Null, ..node });
        }
    }

    /// Records in the state that a node has a new machine config.
    pub(super) fn record_config(&self, name: &str, config: &MachineConfig) {
        if let Some(node) = self.recorder.node(name) {
            self.recorder.set_node(name, Node { config: config.fingerprint().into(), ..node });
        }
    }

    /// Counts a reboot of a node in the state.
    pub(super) fn record_reboot(&self, name: &str) {
        if let Some(node) = self.recorder.node(name) {
            let reboots = node.reboots.known().copied().unwrap_or(0) + 1;
            self.recorder.set_node(name, Node { reboots: reboots.into(), ..node });
        }
    }
}

/// Converts errors of lifecycle steps, for `map_err`.
#[allow(clippy::needless_pass_by_value, reason = "map_err passes errors by value")]
pub(super) fn lifecycle_error(error: lifecycle::Error) -> Diagnostics {
    let next_step = match &error {
        lifecycle::Error::Timeout { status, .. } if status.contains("unreachable") => {
            " Check that the nodes run and that Terraform can reach them. If they only need more time, set `timeouts`."
        }
        lifecycle::Error::Timeout { .. } => " To allow more time, set `timeouts`.",
        lifecycle::Error::Drain { .. } => {
            " Allow the eviction of these pods, for example with more replicas, or by relaxing their PodDisruptionBudget. To allow more time, \
             set `drain_timeout`."
        }
        lifecycle::Error::SeveralBudgets { .. } => " Delete all but one of them, then apply again.",
        _ => "",
    };
    incomplete(&error, next_step)
}

/// Converts the error of a wait that ends before the timeout of the apply, so that a longer `timeouts` does not help. `next_step`
/// is the advice after such a timeout.
pub(super) fn short_wait_error(error: lifecycle::Error, next_step: &str) -> Diagnostics {
    if matches!(error, lifecycle::Error::Timeout { .. }) {
        incomplete(&error, &format!(" {next_step}"))
    } else {
        lifecycle_error(error)
    }
}

fn incomplete(error: &lifecycle::Error, next_step: &str) -> Diagnostics {
    Diagnostic::error("The changes to the cluster did not complete")
        .detail(format!("{error}\n\nThe next apply resumes where this one stopped.{next_step}"))
        .into()
}

/// Logs the progress of lifecycle steps. `make quickstart` shows these lines, and finds them by their target.
fn progress(line: &str) {
    tracing::info!(target: "terraform_provider_inferadb::progress", "{line}");
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn timeouts_say_what_to_check() {
        let detail = |status: &str| {
            let step = "Waiting for the Talos API";
            let errors =
                lifecycle_error(lifecycle::Error::Timeout { step, elapsed: Duration::from_mins(30), status: status.to_owned() });
            errors.iter().next().unwrap().detail_text().to_owned()
        };
        let unreachable = detail("`Version` on node `10.0.0.3`: the node is unreachable: connection refused");
        assert!(unreachable.contains("Check that the nodes run and that Terraform can reach them."), "{unreachable}");
        let joining = detail("2 of 3 members have joined");
        assert!(joining.ends_with("stopped. To allow more time, set `timeouts`."), "{joining}");
    }
}
