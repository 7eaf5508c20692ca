//! Bootstraps etcd, once for each cluster.

use clouds::{Machine, MachineRole};
use tf_provider::{Diagnostic, Diagnostics};

use crate::cluster::access::machines::{BOOTSTRAP_TAG, require_address, talos_addresses};
use crate::cluster::execute::errors::lifecycle_error;
use crate::cluster::execute::run::{Context, Mode};
use crate::diagnostics;

pub(crate) async fn bootstrap_etcd(cx: &Context<'_>) -> Result<(), Diagnostics> {
    cx.report("Bootstrapping etcd");
    let bootstrap = async {
        let node = bootstrap_node(cx).await?;
        match cx.run.mode {
            Mode::Create {
                restore: Some(restore),
                ..
            } => Box::pin(restore.bootstrap(cx, &node)).await,
            _ => cx
                .operation
                .bootstrap(&node)
                .await
                .map(drop)
                .map_err(lifecycle_error),
        }
    };
    let ids: Vec<String> = cx
        .observed
        .machines
        .iter()
        .map(|machine| machine.id.clone())
        .collect();
    cx.run.unless_crashed(&ids, Box::pin(bootstrap)).await
}

/// Returns the address of the node that bootstraps etcd. It is tagged before the bootstrap, so that
/// a later create chooses it again: a bootstrap of another node would create a second etcd cluster.
async fn bootstrap_node(cx: &Context<'_>) -> Result<String, Diagnostics> {
    let operation = &cx.operation;
    let machines = &cx.observed.machines;
    let control_plane: Vec<&Machine> = machines
        .iter()
        .filter(|machine| machine.role == MachineRole::ControlPlane)
        .collect();
    if let Some(tagged) = control_plane
        .iter()
        .find(|machine| machine.tags.contains_key(BOOTSTRAP_TAG))
    {
        return require_address(tagged);
    }
    // The tagged node can be lost after others have joined its etcd cluster. In that case, use an
    // existing member.
    let addresses = talos_addresses(control_plane.iter().copied(), MachineRole::ControlPlane);
    let are_new = control_plane
        .iter()
        .all(|machine| cx.run.journal().created.contains_key(&machine.id));
    if !are_new
        && operation
            .is_etcd_bootstrapped(&addresses)
            .await
            .map_err(lifecycle_error)?
    {
        return operation
            .find_etcd_member(&addresses)
            .await
            .map_err(|error| {
                Diagnostic::error("The node that bootstrapped etcd no longer exists")
                    .detail(format!(
                        "{error}\n\nOther nodes have etcd data, but none of them is a healthy \
                         member. etcd was not bootstrapped again, because that would create a \
                         second etcd cluster. Start any control-plane nodes that are stopped, and \
                         apply again. If the error remains, destroy the cluster and create it \
                         again."
                    ))
                    .into()
            });
    }
    let first = control_plane
        .iter()
        .min_by_key(|machine| machine.index)
        .ok_or_else(|| Diagnostic::error("The cluster has no control-plane node"))?;
    let summary = format!("Cannot tag node `{}` for the bootstrap", first.name());
    cx.run
        .cloud()
        .tag_machine(&first.id, BOOTSTRAP_TAG, "true")
        .await
        .map_err(|error| diagnostics::apply_error(&summary, &error))?;
    require_address(first)
}
