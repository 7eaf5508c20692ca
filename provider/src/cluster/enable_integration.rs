//! Enables `cloud_integration` on a running cluster, without reboots.
//!
//! 1. Every API server accepts tokens of the new issuer. Until here, the change can be reverted.
//! 2. Every API server issues such tokens, and still accepts the previous ones. In one step, an API server would refuse the
//!    tokens of another, and cut off the CNI (kubernetes/kops#13818).
//! 3. Nodes get their provider IDs, and then the cloud controller manager starts. It deletes nodes that are not ready if it
//!    cannot find them.
//! 4. The controller initializes the nodes, one at a time.
//!
//! What else changes in the machine configs follows in `rolling_update`. Each step looks at what the nodes run, so an interrupted
//! apply resumes.

use std::collections::BTreeSet;
use std::time::Duration;

use clouds::{Machine, MachineRole};
use talos::config::MachineConfig;
use talos::lifecycle::Operation;
use tf_provider::{Diagnostic, Diagnostics};

use super::cloud_controller::{self, not_initialized};
use super::cluster_context::{ClusterContext, lifecycle_error, short_wait_error};
use super::machines::{kubernetes_node, require_address, talos_address, talos_addresses};
use super::model::ClusterModel;
use super::rolling_update::{in_update_order, running_configs};
use super::token_issuer;
use crate::diagnostics;

/// How long to wait for control-plane nodes that do not respond.
const UNRESPONSIVE_AFTER: Duration = Duration::from_mins(2);

/// Does nothing if all nodes have the integration. On any cluster, initializes nodes that have no provider ID, such as those with
/// an earlier name whose Node object was deleted.
pub(super) async fn enable_integration(
    cluster_context: &ClusterContext<'_>,
    plan: &ClusterModel,
    existing: &[Machine],
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let configs = cluster_context.configs;
    let Some(controller) = configs.controller() else { return Ok(()) };
    let operation = &cluster_context.operation(deadline)?;
    let mut without_controller = BTreeSet::new();
    if let (Some(issuer), Some(previous)) = (plan.oidc_issuer_url.as_str(), plan.previous_issuer_url.as_str()) {
        let running = running_configs(operation, existing).await;
        let mut issues_old_tokens = !cluster_context.recorder.current().0.has_integration();
        for machine in existing {
            let config = talos_address(machine).and_then(|address| running.get(&address)?.parse(configs.talos_version()));
            let Some(config) = config else { continue };
            issues_old_tokens |= machine.role == MachineRole::ControlPlane && !issues_with(&config, issuer);
            without_controller.extend((!config.has_external_cloud_provider()).then_some(&machine.id));
        }
        if issues_old_tokens {
            switch_issuer(cluster_context, operation, plan, existing, (issuer, previous)).await?;
        }
    }
    let nodes = if without_controller.is_empty() {
        // The API can be down, because a change that this apply reverts has broken it.
        operation.kubernetes.nodes().await.unwrap_or_default()
    } else {
        operation.list_kubernetes_nodes().await.map_err(lifecycle_error)?
    };
    let pending = in_update_order(existing).into_iter().filter_map(|machine| Some((machine, kubernetes_node(machine, &nodes)?)));
    let pending: Vec<_> =
        pending.filter(|(machine, node)| node.provider_id.is_none() || without_controller.contains(&machine.id)).collect();
    if pending.is_empty() {
        return Ok(());
    }
    for (machine, node) in pending.iter().filter(|(_, node)| node.provider_id.is_none()) {
        let provider_id = (controller.cloud.provider_id)(&machine.zone, &machine.id);
        operation.set_provider_id(&node.name, &provider_id).await.map_err(lifecycle_error)?;
    }
    cloud_controller::apply(cluster_context, operation).await?;
    for (machine, node) in pending {
        tracing::info!(node = machine.name(), "letting the cloud controller manager initialize the node");
        operation.initialize_node(&node.name).await.map_err(|error| not_initialized(controller, error))?;
    }
    Ok(())
}

fn issues_with(config: &MachineConfig, issuer: &str) -> bool {
    config.service_account_issuers().first() == Some(&issuer)
}

/// Steps 1 and 2.
async fn switch_issuer(
    cluster_context: &ClusterContext<'_>,
    operation: &Operation<'_>,
    plan: &ClusterModel,
    existing: &[Machine],
    (issuer, previous): (&str, &str),
) -> Result<(), Diagnostics> {
    let control_plane: Vec<Machine> =
        existing.iter().filter(|machine| machine.role == MachineRole::ControlPlane).cloned().collect();
    let accepts = |config: &MachineConfig| config.service_account_issuers().contains(&issuer);
    set_issuers(cluster_context, operation, &control_plane, (previous, issuer), accepts).await?;
    let recorded = cluster_context.cloud().record_previous_issuer(&cluster_context.cluster_ref(), previous).await;
    recorded.map_err(|error| diagnostics::apply_error("Cannot record the previous issuer of service-account tokens", &error))?;
    cluster_context.recorder.update(|model, _| token_issuer::copy_attributes(plan, model));
    set_issuers(cluster_context, operation, &control_plane, (issuer, previous), |config| issues_with(config, issuer)).await
}

/// Restarts the API servers one at a time with an issuer and another accepted one, unless `is_done`. Waits for all of them,
/// because an interrupted apply may have left one starting.
async fn set_issuers(
    cluster_context: &ClusterContext<'_>,
    operation: &Operation<'_>,
    control_plane: &[Machine],
    (issuer, accepted): (&str, &str),
    is_done: impl Fn(&MachineConfig) -> bool,
) -> Result<(), Diagnostics> {
    let soon = operation.with_deadline(operation.deadline.min(tokio::time::Instant::now() + UNRESPONSIVE_AFTER));
    let responds = soon.wait_for_talos_api(&talos_addresses(control_plane, MachineRole::ControlPlane)).await;
    responds
        .map_err(|error| short_wait_error(error, "Check that all control-plane nodes run and that Terraform can reach them."))?;
    let running = running_configs(operation, control_plane).await;
    for machine in in_update_order(control_plane) {
        let (name, address) = (machine.name(), require_address(machine)?);
        let config = running.get(&address).and_then(|config| config.parse(cluster_context.configs.talos_version()));
        let config = config.ok_or_else(|| {
            Diagnostic::error(format!("Cannot read the machine config of node `{name}`"))
                .detail("Its API server has to accept the new issuer of tokens. Check the node with `talosctl get machineconfig`, and apply again.")
        })?;
        if !is_done(&config) {
            tracing::info!(node = name, issuer, accepted, "changing the issuers of service-account tokens");
            cluster_context.forget_config(&name);
            let config = config.with_service_account_issuers(issuer, accepted);
            operation.replace_config(&address, config.to_yaml()).await.map_err(lifecycle_error)?;
        }
        operation.wait_for_kubelet(&address).await.map_err(lifecycle_error)?;
        operation.wait_for_static_pods(&address).await.map_err(lifecycle_error)?;
    }
    Ok(())
}
