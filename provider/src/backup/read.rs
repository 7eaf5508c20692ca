//! Refreshes the state of a backup store from the cloud.

use clouds::ResourceKind;
use tf_provider::{Diagnostics, ReadContext, Value};

use super::model::BackupModel;
use super::state::{member_id, refreshed};
use crate::deletion_protection;
use crate::diagnostics;
use crate::ownership;
use crate::provider_data::ProviderData;

pub(super) async fn read(
    cx: &ReadContext<ProviderData>,
    state: BackupModel,
) -> Result<Option<BackupModel>, Diagnostics> {
    let id = member_id(&state)?;
    let connection = cx
        .provider_data
        .connection_for(
            &id.to_string(),
            &id.region.cloud_region,
            &state.environment,
            &state.account_id,
        )
        .await?;
    let failed = |error: clouds::Error| {
        diagnostics::read_error(&format!("Cannot read backup store `{id}`"), &error)
    };
    let ownership_id = state.ownership_id.require("ownership_id")?;
    let anchor = connection
        .cloud
        .anchor(ResourceKind::Backup, &id.name)
        .await
        .map_err(failed)?;
    let Some(anchor) = anchor
        .as_ref()
        .filter(|anchor| anchor.is_owned_by(ownership_id))
    else {
        return Ok(None);
    };
    let Some(existing) = connection
        .cloud
        .read_backup(&anchor.id)
        .await
        .map_err(failed)?
    else {
        return Ok(None);
    };
    cx.provider_data.planned.add_state(ownership_id);
    let missing_tag = deletion_protection::drift(anchor, &state.deletion_protection);
    let state = BackupModel {
        deletion_protection: deletion_protection::refresh(anchor, &state.deletion_protection),
        ..state
    };
    let mut state = refreshed(&id, &state, &existing, ownership::status(anchor));
    if let Value::Known(drift) = &mut state.drift {
        drift.extend(missing_tag.map(Value::from));
    }
    Ok(Some(state))
}
