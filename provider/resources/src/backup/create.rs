//! Creates a backup store, or resumes an interrupted creation.

use clouds::{AnchorResource, AnchorTag, BackupState, Cloud, OwnershipId, ResourceKind};
use tf_provider::{ApplyContext, Diagnostic, Diagnostics, path};

use super::BackupResource;
use super::kept;
use super::model::BackupModel;
use super::plan::check_bucket_name;
use super::state::{REGION_ID_TAG, applied, member_id, region_id, spec};
use crate::deletion_protection;
use crate::diagnostics;
use crate::ids::MemberId;
use crate::ownership::{self, Decision, READY, UNFINISHED};

pub(super) async fn create(
    cx: &ApplyContext<BackupResource>,
    plan: BackupModel,
) -> Result<BackupModel, Diagnostics> {
    let id = member_id(&plan)?;
    let connection = cx
        .provider_data
        .connection_for(
            &id.to_string(),
            &id.region.cloud_region,
            &plan.environment,
            &plan.account_id,
        )
        .await?;
    let cloud = &*connection.cloud;
    let spec = spec(&id, &plan)?;
    let ownership_id = OwnershipId::random();
    let anchor = adopt_existing(cx, cloud, &id, &plan, &ownership_id).await?;
    let observer = |existing: &BackupState| {
        cx.checkpoint(
            &applied(&id, &plan, existing, &ownership_id, UNFINISHED),
            &(),
        );
    };
    let apply = clouds::ApplyContext::new(&ownership_id, anchor.as_ref()).observed_by(&observer);
    let summary = format!("Cannot create backup store `{id}`");
    let failed = |error: clouds::Error| diagnostics::apply_error(&summary, &error);
    let backup = cloud.apply_backup(&spec, &apply).await.map_err(failed)?;
    let noted = anchor
        .as_ref()
        .and_then(|anchor| anchor.tags.get(REGION_ID_TAG));
    let was_kept = anchor.as_ref().is_some_and(AnchorResource::is_kept);
    let anchor = backup_anchor(&id, &ownership_id, &backup);
    let region = plan
        .region_id
        .known()
        .filter(|_| plan.cloud_region.is_known());
    if region != noted {
        cloud
            .tag_anchor(
                &anchor,
                &AnchorTag::Note {
                    key: REGION_ID_TAG,
                    value: region.cloned(),
                },
            )
            .await
            .map_err(failed)?;
    }
    deletion_protection::apply(cloud, &anchor, &plan.deletion_protection)
        .await
        .map_err(failed)?;
    cloud
        .tag_anchor(&anchor, &AnchorTag::Finished)
        .await
        .map_err(failed)?;
    // The mark `kept` is removed last, so that the next apply can adopt the backup store again
    // after an interruption.
    if was_kept {
        kept::mark(cloud, &anchor, false).await.map_err(failed)?;
    }
    Ok(applied(&id, &plan, &backup, &ownership_id, READY))
}

/// Refuses a `region_id` without a region, before the apply creates anything.
async fn check_region(
    cx: &ApplyContext<BackupResource>,
    plan: &BackupModel,
) -> Result<(), Diagnostic> {
    let region = region_id(plan)?;
    let cloud = cx
        .provider_data
        .connection(&region.cloud_region)
        .await?
        .cloud;
    let failed =
        |error: clouds::Error| diagnostics::read_error("Cannot list the existing regions", &error);
    let anchors = cloud.anchors(ResourceKind::Region).await.map_err(failed)?;
    if anchors.iter().any(|anchor| anchor.scope == region.scope()) {
        return Ok(());
    }
    Err(
        Diagnostic::error(format!("Region `{region}` does not exist"))
            .detail("Nothing was created. Set `region_id` to the `id` of an `inferadb_region`.")
            .at(path!("region_id")),
    )
}

/// Adopts the existing bucket with a new ownership ID, if there is an unfinished or kept one.
///
/// If this create is part of a replacement, Terraform has already removed the backup store from the
/// state. The checkpoints add it again before anything can fail.
async fn adopt_existing(
    cx: &ApplyContext<BackupResource>,
    cloud: &dyn Cloud,
    id: &MemberId,
    plan: &BackupModel,
    ownership_id: &OwnershipId,
) -> Result<Option<AnchorResource>, Diagnostics> {
    let summary = format!("Cannot create backup store `{id}`");
    let failed = |error: clouds::Error| diagnostics::apply_error(&summary, &error);
    let anchor = ownership::backup(cloud, &id.name).await.map_err(failed)?;
    check_bucket_name(id, anchor.as_slice())?;
    let (anchor, duplicates) =
        match ownership::decide(anchor.as_slice(), &id.region.scope(), &id.name) {
            Decision::New => {
                check_region(cx, plan).await?;
                return Ok(None);
            }
            Decision::Finished(anchor) => {
                return Err(ownership::already_exists(anchor, &id.to_string()).into());
            }
            Decision::Adopt { anchor, duplicates } => (anchor, duplicates),
        };
    let Some(backup) = cloud.read_backup(&anchor.id).await.map_err(failed)? else {
        return Ok(None);
    };
    let checkpoint = |ownership_id: &OwnershipId| {
        cx.checkpoint(&applied(id, plan, &backup, ownership_id, UNFINISHED), &());
    };
    if let Some(previous) = &anchor.ownership_id {
        checkpoint(previous);
    }
    ownership::adopt(cloud, anchor, &duplicates, ownership_id).await?;
    checkpoint(ownership_id);
    check_region(cx, plan).await?;
    Ok(Some(AnchorResource {
        ownership_id: Some(ownership_id.clone()),
        ..anchor.clone()
    }))
}

/// Returns the anchor of a backup store that was just created.
fn backup_anchor(
    id: &MemberId,
    ownership_id: &OwnershipId,
    backup: &BackupState,
) -> AnchorResource {
    AnchorResource {
        kind: ResourceKind::Backup,
        id: backup.bucket.clone(),
        scope: id.region.scope(),
        name: id.name.clone(),
        ownership_id: Some(ownership_id.clone()),
        finished: false,
        network_id: None,
        cidr: None,
        tags: backup.tags.clone(),
    }
}
