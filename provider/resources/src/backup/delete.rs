//! Deletes a backup store. Deletes objects only with `force_destroy = true` in the state.

use clouds::OwnershipId;
use tf_provider::{ApplyContext, Diagnostic, Diagnostics, path};

use super::BackupResource;
use super::kept;
use super::keys;
use super::model::BackupModel;
use super::plan::check_protection;
use super::state::{member_id, replacement_key};
use crate::deletion_protection;
use crate::diagnostics;
use crate::ownership::{self, ReplacementKey};

pub(super) async fn delete(
    cx: &ApplyContext<BackupResource>,
    planned: &ReplacementKey,
    prior: &BackupModel,
) -> Result<(), Diagnostics> {
    let id = member_id(prior)?;
    if planned.keeps(&replacement_key(&id), prior.status.as_str()) {
        tracing::info!(backup = %id, "keeping the unfinished backup store for the create that follows");
        return Ok(());
    }
    check_protection(prior)?;
    let connection = cx
        .provider_data
        .connection_for(
            &id.to_string(),
            &id.region.cloud_region,
            &prior.environment,
            &prior.account_id,
        )
        .await?;
    let cloud = &*connection.cloud;
    let summary = format!("Cannot delete backup store `{id}`");
    let keeps = prior.keep_backups.known() == Some(&true);
    let force = prior.force_destroy.known() == Some(&true) && !keeps;
    let failed = |error: clouds::Error| delete_error(&summary, &error, force);

    let ownership_id = OwnershipId(prior.ownership_id.require("ownership_id")?.clone());
    let anchor = ownership::backup(cloud, &id.name).await.map_err(failed)?;
    let Some(anchor) = anchor
        .as_ref()
        .filter(|anchor| anchor.is_owned_by(&ownership_id.0))
    else {
        tracing::info!(backup = %id, "the backup store is already deleted, or another state has adopted it");
        if anchor.is_none() {
            keys::revoke(cloud, &id.name).await.map_err(failed)?;
        }
        return Ok(());
    };
    deletion_protection::check_tag(anchor)?;
    let result = match cloud.delete_backup(&anchor.id, &ownership_id, force).await {
        Err(clouds::Error::NotEmpty { .. }) if keeps => kept::mark(cloud, anchor, true).await,
        result => result,
    };
    result.map_err(failed)?;
    // Not earlier: after a refusal, the cluster must still be able to write its backups.
    Ok(keys::revoke(cloud, &id.name).await.map_err(failed)?)
}

fn delete_error(summary: &str, error: &clouds::Error, force: bool) -> Diagnostic {
    match error {
        clouds::Error::NotEmpty { message, .. } if force => {
            Diagnostic::error(summary).detail(format!(
                "Objects were written while the backup store was being deleted: {message}.\n\n\
                 Stop all backups to this store, then destroy again. The next run deletes what is \
                 left."
            ))
        }
        clouds::Error::NotEmpty { message, .. } => Diagnostic::error(summary)
            .detail(format!(
                "`force_destroy` is `false` in the state, but {message}. No object was \
                 deleted.\n\nDelete all objects and their versions yourself, or set \
                 `force_destroy = true`, apply that, and destroy again. All backups will be lost."
            ))
            .at(path!("force_destroy")),
        other => diagnostics::delete_error(summary, other),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_for_a_bucket_with_objects_mentions_force_destroy() {
        let message = "there are objects in bucket `b`".into();
        let error = clouds::Error::NotEmpty {
            object: "backup store `b`".into(),
            message,
        };
        insta::assert_snapshot!(delete_error("Cannot delete backup store `b`", &error, false), @r"
        force_destroy: Cannot delete backup store `b`: `force_destroy` is `false` in the state, but there are objects in bucket `b`. No object was deleted.

        Delete all objects and their versions yourself, or set `force_destroy = true`, apply that, and destroy again. All backups will be lost.
        ");
    }
}
