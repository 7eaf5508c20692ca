//! Refreshes the state of a backup store from the cloud.

use clouds::Error;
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
    let unrecognized =
        || ownership::unrecognized(&id.to_string(), &format!("Bucket `{}`", id.name));
    let ownership_id = state.ownership_id.require("ownership_id")?;
    let anchor = ownership::backup(&*connection.cloud, &id.name)
        .await
        .map_err(failed)?;
    let Some(anchor) = anchor
        .as_ref()
        .filter(|anchor| anchor.is_owned_by(ownership_id))
    else {
        let has_other_owner = anchor.is_some_and(|anchor| anchor.ownership_id.is_some());
        if has_other_owner || state.status.as_str() != Some(ownership::READY) {
            return Ok(None);
        }
        // Otherwise, the state would forget a bucket that still has backups.
        return match connection.cloud.bucket(&id.name, None).await {
            Ok(_) => Err(unrecognized().into()),
            // S3 denies the request if another account has taken the bucket's name.
            Err(Error::NotFound { .. } | Error::Denied { .. } | Error::Unsupported { .. }) => {
                Ok(None)
            }
            Err(error) => Err(failed(error).into()),
        };
    };
    // The bucket's tag names another environment. If the state were lost, no import would find the
    // bucket, so that is an error.
    if anchor.scope.environment != id.region.scope().environment {
        return Err(unrecognized().into());
    }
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
    // A kept backup store stays unfinished if a failed create has only begun to adopt it.
    let status = match state.status.as_str() {
        Some(ownership::UNFINISHED) if anchor.is_kept() => ownership::UNFINISHED,
        _ => ownership::status(anchor),
    };
    let mut state = refreshed(&id, &state, &existing, status);
    if let Value::Known(drift) = &mut state.drift {
        drift.extend(missing_tag.map(Value::from));
        if anchor.is_kept() {
            drift.push("it is marked as kept, so another state can adopt it".into());
        }
    }
    Ok(Some(state))
}
