//! Turns running machines into a healthy cluster: applies configs, bootstraps etcd once, and waits for all nodes.

use clouds::{Machine, MachineRole};
use talos::client::ErrorKind;
use talos::lifecycle::{self, NodeReadiness, Operation, Reboot};
use tf_provider::{Diagnostic, Diagnostics};

use super::cluster_context::{ClusterContext, lifecycle_error};
use super::machines::{BOOTSTRAP_TAG, Machines, require_address, talos_addresses};
use super::restore::{self, Restore};
use super::{cloud_controller, reachability, rolling_update};
use crate::diagnostics;

/// Whether a previous create may have bootstrapped etcd.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Creation {
    /// All machines are new.
    New,
    /// Some machines existed before.
    Resumed,
}

/// Bootstraps the cluster, or resumes an interrupted bootstrap, and waits until it is healthy.
pub(super) async fn bootstrap(
    cluster_context: &ClusterContext<'_>,
    machines: &Machines,
    creation: Creation,
    restore: Option<&Restore>,
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let operation = &cluster_context.operation(deadline)?;
    let control_plane = talos_addresses(machines.values(), MachineRole::ControlPlane);
    tokio::select! {
        result = operation.wait_for_talos_api(&control_plane) => result.map(drop).map_err(lifecycle_error)?,
        error = reachability::watch(cluster_context, operation, machines) => return Err(error),
    }
    apply_configs(cluster_context, operation, machines, MachineRole::ControlPlane).await?;
    let node = bootstrap_node(cluster_context, operation, machines, creation).await?;
    match restore {
        Some(restore) => restore.bootstrap(cluster_context, operation, machines, &node).await?,
        None => operation.bootstrap(&node).await.map(drop).map_err(lifecycle_error)?,
    }
    if creation == Creation::Resumed {
        rejoin_learners(cluster_context, machines.values(), deadline).await?;
    }
    // Workers get their API certificates from the control plane, so they follow after the bootstrap.
    apply_configs(cluster_context, operation, machines, MachineRole::Worker).await?;
    let healthy = Box::pin(wait_healthy(cluster_context, machines, deadline));
    if restore.is_none() {
        return healthy.await;
    }
    // At the same time, because new nodes can depend on it.
    tokio::try_join!(healthy, Box::pin(restore::update_objects(cluster_context, operation, machines)))?;
    Ok(())
}

/// Returns the address of the node that bootstraps etcd. It is tagged before the bootstrap, so that a later create chooses it
/// again: a bootstrap of another node would create a second etcd cluster.
async fn bootstrap_node(
    cluster_context: &ClusterContext<'_>,
    operation: &Operation<'_>,
    machines: &Machines,
    creation: Creation,
) -> Result<String, Diagnostics> {
    let control_plane: Vec<&Machine> = machines.values().filter(|machine| machine.role == MachineRole::ControlPlane).collect();
    if let Some(tagged) = control_plane.iter().find(|machine| machine.tags.contains_key(BOOTSTRAP_TAG)) {
        return require_address(tagged);
    }
    // The tagged node can be lost after others have joined its etcd cluster. In that case, use an existing member.
    let addresses = talos_addresses(control_plane.iter().copied(), MachineRole::ControlPlane);
    if creation == Creation::Resumed && operation.is_etcd_bootstrapped(&addresses).await.map_err(lifecycle_error)? {
        return operation.find_etcd_member(&addresses).await.map_err(|error| {
            Diagnostic::error("The node that bootstrapped etcd no longer exists")
                .detail(format!(
                    "{error}\n\nOther nodes have etcd data, but none of them is a healthy member. etcd was not bootstrapped again, because that \
                     would create a second etcd cluster. Start any control-plane nodes that are stopped, and apply again. If the error \
                     remains, destroy the cluster and create it again."
                ))
                .into()
        });
    }
    let first = control_plane
        .iter()
        .min_by_key(|machine| machine.index)
        .ok_or_else(|| Diagnostic::error("The cluster has no control-plane node"))?;
    let summary = format!("Cannot tag node `{}` for the bootstrap", first.name());
    cluster_context
        .cloud()
        .tag_machine(&first.id, BOOTSTRAP_TAG, "true")
        .await
        .map_err(|error| diagnostics::apply_error(&summary, &error))?;
    require_address(first)
}

/// Lets control-plane nodes join etcd again that have rebooted before they could vote. Returns whether there were any. They must
/// not reboot again before [`wait_for_voters`].
pub(super) async fn rejoin_learners<'m>(
    cluster_context: &ClusterContext<'_>,
    machines: impl IntoIterator<Item = &'m Machine>,
    deadline: std::time::Instant,
) -> Result<bool, Diagnostics> {
    // Talos cannot delete the volumes of a container.
    if cluster_context.rebuilds_machines() {
        return Ok(false);
    }
    let operation = cluster_context.operation(deadline)?;
    let control_plane = talos_addresses(machines, MachineRole::ControlPlane);
    let learners = operation.stranded_learners(&control_plane).await.map_err(lifecycle_error)?;
    for node in &learners {
        tracing::info!(node, "the node has rebooted before it could vote in etcd, so it joins again");
        operation.rejoin_etcd(node).await.map_err(lifecycle_error)?;
    }
    Ok(!learners.is_empty())
}

/// Waits until all control-plane nodes vote in etcd. `existing` must have all of them, and none may be lost.
pub(super) async fn wait_for_voters(
    cluster_context: &ClusterContext<'_>,
    existing: &[Machine],
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let control_plane = talos_addresses(existing, MachineRole::ControlPlane);
    let operation = cluster_context.operation(deadline)?;
    operation.wait_for_etcd(&control_plane, control_plane.len()).await.map(drop).map_err(lifecycle_error)
}

/// Applies the planned configs to nodes that have joined a running cluster.
pub(super) async fn configure_new_nodes(
    cluster_context: &ClusterContext<'_>,
    machines: &Machines,
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let operation = cluster_context.operation(deadline)?;
    for role in [MachineRole::ControlPlane, MachineRole::Worker] {
        apply_configs(cluster_context, &operation, machines, role).await?;
    }
    Ok(())
}

/// Applies the planned configs to all nodes of a role that booted with another one: without inline manifests, or with the patches
/// of an interrupted create.
async fn apply_configs(
    cluster_context: &ClusterContext<'_>,
    operation: &Operation<'_>,
    machines: &Machines,
    role: MachineRole,
) -> Result<(), Diagnostics> {
    for (name, machine) in machines.iter().filter(|(_, machine)| machine.role == role) {
        let config = cluster_context.config(&cluster_context.planned[name], machine)?;
        if cluster_context.recorder.node(name).is_some_and(|node| node.config.as_str() == Some(&config.fingerprint())) {
            continue;
        }
        match operation.apply_config(&require_address(machine)?, config.to_yaml(), Reboot::No).await {
            Ok(_) => {}
            // Talos returns this error if the change requires a reboot. The node runs no pods yet, so it can reboot at any time.
            Err(lifecycle::Error::Node { source, .. }) if matches!(source.kind, ErrorKind::InvalidArgument(_)) => {
                rolling_update::apply_with_reboot(cluster_context, operation, machine, &config).await?;
            }
            Err(error) => return Err(lifecycle_error(error)),
        }
        cluster_context.record_config(name, &config);
    }
    Ok(())
}

/// Waits until all nodes run, all etcd members vote, the Kubernetes API responds and all nodes are registered and initialized.
/// Also waits until they are `Ready` if the config installs a CNI.
pub(super) async fn wait_healthy(
    cluster_context: &ClusterContext<'_>,
    machines: &Machines,
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let operation = cluster_context.operation(deadline)?;
    let control_plane = talos_addresses(machines.values(), MachineRole::ControlPlane);
    let workers = talos_addresses(machines.values(), MachineRole::Worker);
    operation
        .wait_for_healthy_cluster(&control_plane, &workers, NodeReadiness::with_cni(cluster_context.installs_cni()?))
        .await
        .map_err(lifecycle_error)?;
    cloud_controller::wait_for_nodes(cluster_context, &operation, machines.values()).await
}
