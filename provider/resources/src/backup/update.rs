//! Updates a backup store in place.

use clouds::{AnchorTag, OwnershipId, ResourceKind};
use tf_provider::{ApplyContext, Diagnostics};

use super::BackupResource;
use super::kept;
use super::model::BackupModel;
use super::state::{applied, member_id, spec};
use crate::deletion_protection;
use crate::diagnostics;
use crate::ownership::{self, READY};

pub(super) async fn update(
    cx: &ApplyContext<BackupResource>,
    prior: &BackupModel,
    plan: BackupModel,
) -> Result<BackupModel, Diagnostics> {
    let id = member_id(prior)?;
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
    let spec = spec(&id, &plan)?;

    let summary = format!("Cannot update backup store `{id}`");
    let failed = |error: clouds::Error| diagnostics::apply_error(&summary, &error);
    let ownership_id = OwnershipId(prior.ownership_id.require("ownership_id")?.clone());
    let anchor = ownership::backup(cloud, &id.name).await.map_err(failed)?;
    let anchor = anchor
        .as_ref()
        .filter(|anchor| anchor.is_owned_by(&ownership_id.0))
        .ok_or_else(|| ownership::missing(ResourceKind::Backup, &id.to_string()))?;
    // If the update fails, the state stays as it was. The next refresh shows what has changed.
    let backup = cloud
        .apply_backup(
            &spec,
            &clouds::ApplyContext::new(&ownership_id, Some(anchor)),
        )
        .await
        .map_err(failed)?;
    deletion_protection::apply(cloud, anchor, &plan.deletion_protection)
        .await
        .map_err(failed)?;
    if anchor.is_kept() {
        kept::mark(cloud, anchor, false).await.map_err(failed)?;
    }
    if !anchor.finished {
        cloud
            .tag_anchor(anchor, &AnchorTag::Finished)
            .await
            .map_err(failed)?;
    }
    Ok(applied(&id, &plan, &backup, &ownership_id, READY))
}
