//! Keeps the secrets of a snapshot out of a cluster that does not have its data.
//!
//! An interrupted creation resumes with the secrets of its nodes. If `restore_from` was removed in
//! between, an empty cluster would get the identity of the original, and replace its snapshots with
//! empty ones. So the anchor records that a restore has begun.

use clouds::{AnchorResource, AnchorTag, Cloud, Machine, OwnershipId};
use tf_provider::{Diagnostic, path};

use crate::cluster::access::machines::RESTORE_TAG;
use crate::{diagnostics, ownership};

/// Records that a cluster gets the secrets of a snapshot. Call it before any machine has them.
pub(crate) async fn mark(
    cloud: &dyn Cloud,
    ownership_id: &OwnershipId,
    anchor_id: &str,
) -> Result<(), clouds::Error> {
    let anchor = ownership::owned_cluster(cloud, &ownership_id.0, Some(anchor_id)).await?;
    let anchor = anchor.ok_or_else(|| clouds::Error::NotFound {
        object: format!("cluster `{anchor_id}`"),
        message: "another Terraform run has deleted or adopted it. Plan again".to_owned(),
    })?;
    cloud.tag_anchor(&anchor, &AnchorTag::Restoring(true)).await
}

/// Deletes the machines of an interrupted restore, for a creation without `restore_from`. Refuses
/// if they may already have the restored data.
pub(crate) async fn discard(cloud: &dyn Cloud, anchor: &AnchorResource) -> Result<(), Diagnostic> {
    if !anchor.is_restoring() {
        return Ok(());
    }
    let failed = |error: clouds::Error| {
        diagnostics::apply_error("Cannot delete the nodes of the interrupted restore", &error)
    };
    let machines: Vec<Machine> = cloud.machines(&anchor.id).await.map_err(failed)?;
    if machines
        .iter()
        .any(|machine| machine.tags.contains_key(RESTORE_TAG))
    {
        return Err(Diagnostic::error(format!(
            "Cluster `{}` has an unfinished restore",
            anchor.name
        ))
        .detail(
            "An earlier apply has begun to restore an etcd snapshot, so the nodes have the \
             secrets of the original cluster and may have its data. No node was changed.\n\n\
             To finish the restore, add the `restore_from` block again and apply. To get an \
             empty cluster, run `terraform destroy -target=ADDRESS` first.",
        )
        .at(path!("restore_from")));
    }
    let ids: Vec<String> = machines.into_iter().map(|machine| machine.id).collect();
    tracing::info!(
        instances = ids.join(", "),
        "deleting the nodes of the interrupted restore"
    );
    cloud.terminate_machines(&ids).await.map_err(failed)?;
    cloud
        .tag_anchor(anchor, &AnchorTag::Restoring(false))
        .await
        .map_err(failed)
}
