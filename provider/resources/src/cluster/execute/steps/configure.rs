//! Changes the machine configs, CAs and labels of running nodes.

use std::collections::BTreeMap;

use planner::{ConfigChange, Trust};
use talos::config::{Edit, MachineConfig};
use tf_provider::{Diagnostic, Diagnostics};

use super::controller::apply_controller;
use super::disruption::while_drained;
use super::listed::check_disks;
use super::network::try_network;
use super::node_names::while_rejoining;
use super::volumes::check_volumes;
use crate::cluster::execute::errors::{short_wait_error, unhealthy_with_config};
use crate::cluster::execute::refusals::bullets;
use crate::cluster::execute::run::{BOOT_TIMEOUT, Context, Mode, ObservedNode, RESPONSE_TIMEOUT};
use crate::cluster::observe::compare::label_changes;
use crate::cluster::observe::configs::{at_running_versions, comparable};
use crate::cluster::snapshots::store::store_secrets;
use crate::cluster::spec::patches::visible_changes;
use crate::diagnostics;

/// Applies the specified config.
///
/// The first worker of a step shows whether the kubelet starts with the config. Without that check,
/// a bad patch would break the whole pool.
pub(crate) async fn configure_node(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    change: ConfigChange,
    trust: Trust,
    is_first: bool,
) -> Result<(), Diagnostics> {
    cx.report("Applying the machine config");
    let specified = cx.specified(node)?;
    let running = node.facts.config().filter(|_| !cx.run.is_creating());
    // The components keep their versions. Otherwise, this node's kubelet could become newer than
    // the other API servers.
    let config = running.as_ref().map_or_else(
        || specified.clone(),
        |running| at_running_versions(cx.run.spec, running, &specified),
    );
    if let Some(running) = &running {
        check_removals(cx, node, running, &specified)?;
    }
    Box::pin(check_disks(cx, node, &config)).await?;
    let is_final = config.to_yaml() == specified.to_yaml();
    let config = &cx.keyring.with_trust(config, trust);
    let is_booting = cx.run.journal().unverified.contains(&node.machine.id);
    let apply = async {
        // The controller and the taints come before the config. After a kill, only an outdated
        // config makes the next apply repeat this step, so anything after it could be lost.
        let has_old_controller = running
            .as_ref()
            .zip(cx.configs().controller())
            .is_some_and(|(running, controller)| !controller.is_in(running));
        if node.is_control_plane()
            && has_old_controller
            && is_final
            && (node.state.is_verified || cx.observed.facts.api_responds)
        {
            apply_controller(cx).await?;
        }
        // After the drain, because a `NoExecute` taint deletes pods despite their budgets.
        let update = Box::pin(async {
            if let Some(running) = running.as_ref().filter(|_| !node.is_control_plane()) {
                replace_taints(cx, node, running, config).await?;
            }
            try_network(cx, node, config).await?;
            if change.may_reboot() {
                return apply_with_reboot(cx, node, config).await;
            }
            cx.replace_config(node, config).await
        });
        if change.may_drain() {
            while_drained(cx, node, update).await?;
        } else {
            update.await?;
            // On every node, because disks differ.
            check_volumes(cx, node).await?;
        }
        if change.may_reboot() {
            cx.run.recorder.count_reboot(node.machine);
        }
        // Only a node that can be healthy now is checked, and the planner verifies the others
        // later. For example, a member without a quorum would never pass, and would block the
        // repair of the next one.
        let can_be_healthy = node.state.is_healthy_voter() || node.state.is_verified;
        let is_checked = if node.is_control_plane() {
            can_be_healthy
        } else {
            is_first && !change.may_reboot()
        };
        if is_checked && !is_booting {
            check_health(cx, node).await
        } else {
            Ok(())
        }
    };
    cx.change_config(node, config, Box::pin(apply)).await
}

/// Stops the apply if a node would lose a setting that the plan has not named, such as one that
/// somebody has added since.
fn check_removals(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    running: &MachineConfig,
    specified: &MachineConfig,
) -> Result<(), Diagnostic> {
    let spec = cx.run.spec;
    // The plan cannot know the settings that earlier steps of this apply add for a while.
    let is_own = cx.run.journal().configs.contains_key(&node.machine.id);
    let (Mode::Update { approval, .. }, false) = (&cx.run.mode, is_own) else {
        return Ok(());
    };
    let [running, next] = &comparable(spec, cx.keyring, running, specified);
    let mut changes = visible_changes(
        running,
        next,
        &spec.installation_of(&node.machine.pool).version,
    );
    changes.retain(|it| it.edit == Edit::Remove && !approval.removed_paths.contains(&it.path));
    if changes.is_empty() {
        return Ok(());
    }
    Err(Diagnostic::error(format!(
        "Node `{}` has settings that the plan did not see",
        node.name()
    ))
    .detail(format!(
        "The apply stopped, because it would remove them:\n{}\n\n\
         Plan again, with a refresh and with credentials that can read the cluster's secrets.",
        bullets(changes.iter().map(|change| &change.path))
    )))
}

/// Waits until the kubelet and the static pods run with the node's config.
pub(crate) async fn check_health(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
) -> Result<(), Diagnostics> {
    let address = &node.address()?;
    let failed = |error| unhealthy_with_config(&node.name(), &error);
    Box::pin(cx.operation.wait_for_kubelet(address))
        .await
        .map_err(failed)?;
    if node.is_control_plane() {
        Box::pin(cx.operation.wait_for_static_pods(address))
            .await
            .map_err(failed)?;
    }
    Ok(())
}

/// Applies a config without a reboot, and checks the node.
pub(crate) async fn apply_in_place(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    config: &MachineConfig,
) -> Result<(), Diagnostics> {
    let apply = async {
        cx.replace_config(node, config).await?;
        check_health(cx, node).await
    };
    cx.change_config(node, config, Box::pin(apply)).await
}

/// Updates the taints of the Node object. A kubelet sets taints only when it registers, so the new
/// config alone would not change them.
async fn replace_taints(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    before: &MachineConfig,
    after: &MachineConfig,
) -> Result<(), Diagnostics> {
    let before = before.detect_inputs().taints;
    let after = after.detect_inputs().taints;
    if before == after {
        return Ok(());
    }
    let name = cx.kubernetes_name(node).await?;
    cx.within(RESPONSE_TIMEOUT)
        .replace_taints(&name, &before, &after)
        .await
        .map_err(|error| cx.wait_error(error))
}

async fn apply_with_reboot(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    config: &MachineConfig,
) -> Result<(), Diagnostics> {
    let operation = cx.within(BOOT_TIMEOUT);
    let address = &node.address()?;
    let config = config.to_yaml();
    let failed = |error| cx.wait_error(error);
    let warnings = operation.stage_config(address, config).await;
    cx.show_warnings(node, warnings.map_err(failed)?);
    if let Some(host) = cx.run.cloud().container_host() {
        let restarted = host.restart_machine(&node.machine.id).await;
        restarted.map_err(|error| {
            diagnostics::apply_error(&format!("Cannot restart node `{}`", node.name()), &error)
        })?;
    } else {
        operation.reboot_node(address).await.map_err(failed)?;
    }
    operation
        .wait_for_config(address, config)
        .await
        .map_err(failed)
}

pub(crate) async fn set_trust(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    trust: Trust,
) -> Result<(), Diagnostics> {
    cx.report("Changing the CAs");
    let config = cx.keyring.with_trust(node.config()?, trust);
    let apply = Box::pin(apply_in_place(cx, node, &config));
    // Talos deletes the kubelet's certificate when the node no longer accepts its CA, so the
    // kubelet has to request a new one.
    if trust == Trust::New {
        while_rejoining(cx, node, apply).await
    } else {
        apply.await
    }
}

const CHECK_PODS: &str = "Check these pods and their PodDisruptionBudgets.";

pub(crate) async fn restart_system_pods(cx: &Context<'_>) -> Result<(), Diagnostics> {
    cx.report("Restarting the system pods that know only the old CA");
    // The folder of the snapshots depends on the CAs, and other programs can take a snapshot at any
    // time. Without the new secrets in that folder, it could not be restored.
    store_secrets(cx.run.provider, cx.run.spec, cx.keyring).await?;
    let restarted = cx
        .within(BOOT_TIMEOUT)
        .restart_system_pods_with_previous_ca(cx.keyring.bundle.kubernetes_ca())
        .await;
    restarted.map_err(|error| short_wait_error(error, CHECK_PODS))
}

pub(crate) async fn restart_pods(cx: &Context<'_>) -> Result<(), Diagnostics> {
    cx.report("Restarting the pods that know only the old CA");
    let restarted = cx
        .within(BOOT_TIMEOUT)
        .restart_pods_with_previous_ca(cx.keyring.bundle.kubernetes_ca())
        .await;
    restarted.map_err(|error| short_wait_error(error, CHECK_PODS))
}

pub(crate) async fn label_node(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
) -> Result<(), Diagnostics> {
    let Some(object) = &node.facts.kubernetes else {
        return Ok(());
    };
    set_labels(cx, node, &object.name, &object.labels).await
}

/// Sets the labels that Kubernetes reserves, such as `node-role.kubernetes.io/worker`. Kubelets may
/// not set them.
pub(crate) async fn set_labels(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    name: &str,
    existing: &BTreeMap<String, String>,
) -> Result<(), Diagnostics> {
    let labels = label_changes(cx.run.spec, cx.run.prior(), &node.state.node, existing);
    if labels.is_empty() {
        return Ok(());
    }
    cx.within(RESPONSE_TIMEOUT)
        .set_labels(name, &labels)
        .await
        .map_err(|error| cx.wait_error(error))
}
