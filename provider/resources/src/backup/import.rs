//! Imports an existing backup store.

use clouds::{AnchorResource, ResourceKind};
use tf_provider::{Diagnostic, Diagnostics, ReadContext};

use super::model::{BackupModel, DEFAULT_ABORT_DAYS, DEFAULT_NONCURRENT_DAYS};
use super::state::{REGION_ID_TAG, refreshed};
use crate::diagnostics;
use crate::ids::MemberId;
use crate::ownership;
use crate::provider_data::{Connection, ProviderData};

pub(super) async fn import(
    cx: &ReadContext<ProviderData>,
    id: &str,
) -> Result<BackupModel, Diagnostics> {
    let id = MemberId::parse(id)
        .map_err(|error| Diagnostic::error("Invalid ID").detail(error.to_string()))?;
    cx.provider_data
        .check_environment(&id.to_string(), &id.region.environment, "The import ID")?;
    let connection = cx.provider_data.connection(&id.region.cloud_region).await?;

    let failed = |error: clouds::Error| {
        diagnostics::read_error(&format!("Cannot import backup store `{id}`"), &error)
    };
    let missing = || missing(&id, &connection);
    let (anchor, ownership_id) = ownership::import(
        &*connection.cloud,
        ResourceKind::Backup,
        &id.region.scope(),
        &id.name,
    )
    .await
    .map_err(failed)?
    .ok_or_else(missing)?;
    let state = describe(&cx.provider_data, &id, &connection, &anchor)
        .await
        .map_err(failed)?
        .ok_or_else(missing)?;
    Ok(BackupModel {
        ownership_id: ownership_id.0.into(),
        ..state
    })
}

/// Reads the attributes of a backup store from the cloud, except for `ownership_id`. Returns `None`
/// if the bucket no longer exists.
pub(super) async fn describe(
    provider: &ProviderData,
    id: &MemberId,
    connection: &Connection,
    anchor: &AnchorResource,
) -> Result<Option<BackupModel>, clouds::Error> {
    let Some(existing) = connection.cloud.read_backup(&anchor.id).await? else {
        return Ok(None);
    };
    let mut state = BackupModel {
        account_id: connection.account_id.as_str().into(),
        tags: provider.without_default_tags(&existing.tags),
        deletion_protection: anchor.is_protected().into(),
        ..new_state(id)
    };
    if let Some(region_id) = anchor.tags.get(REGION_ID_TAG) {
        state.region_id = region_id.as_str().into();
        state.cloud_region = id.region.cloud_region.to_string().into();
    }
    Ok(Some(refreshed(
        id,
        &state,
        &existing,
        ownership::status(anchor),
    )))
}

pub(super) fn missing(id: &MemberId, connection: &Connection) -> Diagnostic {
    Diagnostic::error(format!("Backup store `{id}` does not exist")).detail(format!(
        "Account `{}` has no bucket `{}` in `{}` with the tags of region `{}` in environment `{}`.",
        connection.account_id,
        id.name,
        id.region.cloud_region,
        id.region.name,
        id.region.environment,
    ))
}

/// Returns a state with only the attributes that identify the backup store, and the defaults of
/// those that the cloud does not store.
pub(super) fn new_state(id: &MemberId) -> BackupModel {
    BackupModel {
        name: id.name.as_str().into(),
        region_id: id.region.to_string().into(),
        deletion_protection: false.into(),
        force_destroy: false.into(),
        keep_backups: false.into(),
        noncurrent_days: DEFAULT_NONCURRENT_DAYS.into(),
        abort_incomplete_days: DEFAULT_ABORT_DAYS.into(),
        id: id.to_string().into(),
        environment: id.region.environment.as_str().into(),
        ..Default::default()
    }
}
