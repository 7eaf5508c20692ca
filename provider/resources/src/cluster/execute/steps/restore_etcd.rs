//! Starts etcd from a snapshot, and adapts its Kubernetes objects to the new cluster.

use clouds::MachineRole;
use talos::lifecycle;
use talos::lifecycle::Operation;
use talos::snapshot::{SnapshotCheck, SnapshotFormat};
use tf_provider::{Diagnostic, Diagnostics, path};

use super::controller::{INVENTORY_SINCE, apply_controller};
use crate::cluster::access::machines::{
    RESTORE_TAG, require_address, talos_address, talos_addresses,
};
use crate::cluster::execute::errors::lifecycle_error;
use crate::cluster::execute::run::Context;
use crate::cluster::snapshots::restore::Restore;
use crate::diagnostics;

impl Restore {
    /// Bootstraps etcd on `node` from the snapshot, unless a control-plane node has etcd data.
    ///
    /// A second restore would create a second etcd cluster, or discard what was written since.
    pub(crate) async fn bootstrap(&self, cx: &Context<'_>, node: &str) -> Result<(), Diagnostics> {
        let operation = &cx.operation;
        let machines = &cx.observed.machines;
        let control_plane = &talos_addresses(machines.iter(), MachineRole::ControlPlane);
        if operation
            .is_etcd_bootstrapped(control_plane)
            .await
            .map_err(lifecycle_error)?
        {
            // Only wait, and do not call `bootstrap`. If a restore has just begun, the node can
            // still have no data, and would start an empty etcd cluster.
            return operation
                .find_etcd_member(control_plane)
                .await
                .map(drop)
                .map_err(lifecycle_error);
        }
        let boot_id = operation.boot_id(node).await.map_err(lifecycle_error)?;
        let machine = machines
            .iter()
            .find(|machine| talos_address(machine).as_deref() == Some(node));
        // The tag shows that an interrupted apply may have requested the restore in this boot.
        // Another upload would damage the snapshot while Talos reads it, so wait for etcd first. If
        // it does not start, that apply ended before its request.
        if machine.is_some_and(|machine| machine.tags.get(RESTORE_TAG) == Some(&boot_id))
            && operation.find_etcd_member(control_plane).await.is_ok()
        {
            return Ok(());
        }
        tracing::info!(key = self.key, node, "restoring etcd from the snapshot");
        let hash = self.upload(operation, node).await?;
        if let Some(machine) = machine {
            let summary = format!("Cannot tag node `{}`", machine.name());
            let tagged = cx
                .run
                .cloud()
                .tag_machine(&machine.id, RESTORE_TAG, &boot_id)
                .await;
            tagged.map_err(|error| diagnostics::apply_error(&summary, &error))?;
        }
        operation
            .bootstrap_from_snapshot(node, hash)
            .await
            .map(drop)
            .map_err(|error| match error {
                lifecycle::Error::Service { reason, .. } => Diagnostic::error(format!(
                    "Cannot restore the etcd snapshot `{}`",
                    self.key
                ))
                .detail(format!(
                    "etcd cannot read it: {reason}. Choose another snapshot and apply again."
                ))
                .at(path!("restore_from", "key"))
                .into(),
                error => lifecycle_error(error),
            })
    }

    /// Uploads the snapshot to the node while it is downloaded, and checks it.
    async fn upload(
        &self,
        operation: &Operation<'_>,
        node: &str,
    ) -> Result<SnapshotFormat, Diagnostics> {
        let summary = format!("Cannot restore the etcd snapshot `{}`", self.key);
        let failed = |error: clouds::Error| diagnostics::apply_error(&summary, &error);
        let refused = |source| {
            lifecycle_error(lifecycle::Error::Node {
                step: "Uploading the etcd snapshot",
                source,
            })
        };
        let mut download = self.bucket.download(&self.key).await.map_err(failed)?;
        let mut check = SnapshotCheck::default();
        let mut upload = operation.talos.node(node).upload_etcd_snapshot();
        while let Some(part) = download.next().await.map_err(failed)? {
            check.update(&part);
            upload.write(part.to_vec()).await.map_err(refused)?;
        }
        // Before the upload is completed, so that etcd never starts from a damaged snapshot.
        let hash = check.finish().map_err(|error| {
            Diagnostic::error(summary.as_str())
                .detail(format!(
                    "The snapshot cannot be used: {error}. etcd was not changed. Choose another \
                     snapshot and apply again."
                ))
                .at(path!("restore_from", "key"))
        })?;
        upload.finish().await.map_err(refused)?;
        Ok(hash)
    }
}

/// Adapts the restored Kubernetes objects to the new cluster, while it starts.
pub(crate) async fn adapt_restored_objects(cx: &Context<'_>) -> Result<(), Diagnostics> {
    let operation = &cx.operation;
    let machines = &cx.observed.machines;
    cx.report("Adapting the restored objects");
    Box::pin(operation.wait_for_api_servers(&talos_addresses(machines, MachineRole::ControlPlane)))
        .await
        .map_err(lifecycle_error)?;
    delete_old_nodes(cx).await?;
    // The snapshot's controller can have another version and cluster ID.
    apply_controller(cx).await?;
    let Some(machine) = machines
        .iter()
        .find(|machine| machine.role == MachineRole::ControlPlane)
    else {
        return Ok(());
    };
    tracing::info!(node = machine.name(), "updating the manifests of Talos");
    let in_inventory = cx.configs().talos_version().minor() >= INVENTORY_SINCE;
    // Talos creates the objects of its manifests, but never updates them. Those in the snapshot can
    // have an older Kubernetes version, and the address of the old load balancer.
    if let Err(error) = operation
        .sync_manifests(&require_address(machine)?, None, in_inventory)
        .await
    {
        let warning = Diagnostic::warning(
            "Cannot update the manifests of Talos in the restored cluster",
        )
        .detail(format!(
            "{error}\n\nkube-proxy and CoreDNS may run older versions until the next upgrade \
             of Kubernetes."
        ));
        cx.run.recorder.warn(warning);
    }
    Ok(())
}

/// Deletes the old cluster's nodes from Kubernetes, except for those whose name a new node has.
/// Kubernetes may have no pod CIDR blocks for new nodes while they exist.
async fn delete_old_nodes(cx: &Context<'_>) -> Result<(), Diagnostics> {
    let operation = &cx.operation;
    let machines = &cx.observed.machines;
    let addresses: Vec<String> = machines
        .iter()
        .map(require_address)
        .collect::<Result<_, _>>()?;
    let names = operation
        .node_names(&addresses)
        .await
        .map_err(lifecycle_error)?;
    operation
        .wait_for_kubernetes_api()
        .await
        .map_err(lifecycle_error)?;
    let nodes = operation
        .list_kubernetes_nodes()
        .await
        .map_err(lifecycle_error)?;
    // An interrupted apply may have created groups. Their nodes belong to the new cluster, and must
    // not be deleted.
    let launched = cx.run.groups().await?.addresses;
    let is_launched = |address: &String| {
        address
            .parse()
            .is_ok_and(|address| launched.contains(&address))
    };
    let old = nodes
        .values()
        .filter(|node| !node.internal_ips.iter().any(is_launched));
    for node in old.filter(|node| !names.values().any(|name| *name == node.name)) {
        tracing::info!(
            node = node.name,
            "deleting the Kubernetes node of the old cluster"
        );
        operation
            .delete_kubernetes_node(&node.name, &node.uid)
            .await
            .map_err(lifecycle_error)?;
    }
    Ok(())
}
