//! Refreshes the state of a region from the cloud.

use tf_provider::{Diagnostics, ReadContext};

use super::external_dns::ExternalDns;
use super::model::RegionModel;
use super::state::region_id;
use crate::diagnostics;
use crate::ownership;
use crate::provider_data::ProviderData;

pub(super) async fn read(
    cx: &ReadContext<ProviderData>,
    state: RegionModel,
) -> Result<Option<RegionModel>, Diagnostics> {
    let id = region_id(&state)?;
    let connection = cx
        .provider_data
        .connection_for(
            &id.to_string(),
            &id.cloud_region,
            &state.environment,
            &state.account_id,
        )
        .await?;
    let failed = |error: clouds::Error| {
        diagnostics::read_error(&format!("Cannot read region `{id}`"), &error)
    };
    let ownership_id = state.ownership_id.require("ownership_id")?;
    let anchor = ownership::owned_region(
        &*connection.cloud,
        &id.scope(),
        ownership_id,
        state.network_id.as_str(),
    )
    .await;
    let Some(anchor) = &anchor.map_err(failed)? else {
        return Ok(None);
    };
    let Some(existing) = connection
        .cloud
        .read_region(&anchor.id)
        .await
        .map_err(failed)?
    else {
        return Ok(None);
    };
    cx.provider_data.planned.add_state(ownership_id);
    Ok(Some(
        ExternalDns {
            provider: &cx.provider_data,
            id: &id,
            anchor,
        }
        .refresh(&state, existing)
        .await?,
    ))
}
