//! Refreshes the state of a region from the cloud.

use clouds::{Cloud, ResourceKind};
use tf_provider::{Diagnostics, ReadContext};

use super::external_dns::ExternalDns;
use super::model::RegionModel;
use super::state::region_id;
use crate::diagnostics;
use crate::ids::RegionId;
use crate::ownership;
use crate::provider_data::ProviderData;
use crate::values::list_value;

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
        if let Some(network) = unrecognized_network(&*connection.cloud, &state)
            .await
            .map_err(failed)?
        {
            return Err(
                ownership::unrecognized(&id.to_string(), &format!("Network `{network}`")).into(),
            );
        }
        if !is_missing_in_inventory(&*connection.cloud, &id, &state)
            .await
            .map_err(failed)?
        {
            return Ok(None);
        }
        cx.provider_data.planned.add_state(ownership_id);
        let drift = list_value(&["the inventory is missing"]);
        return Ok(Some(RegionModel { drift, ..state }));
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

/// Returns whether an inventory has no entry for a finished region. The region then stays in the
/// state: a new one would get another ownership ID, which the right inventory would refuse.
pub(super) async fn is_missing_in_inventory(
    cloud: &dyn Cloud,
    id: &RegionId,
    state: &RegionModel,
) -> clouds::Result<bool> {
    let is_finished = state.status.as_str() == Some(ownership::READY);
    Ok(cloud.inventory().is_some()
        && is_finished
        && ownership::region(cloud, &id.scope()).await?.is_none())
}

/// Returns the network that the region has created, if it exists and no other state owns it. If
/// that went unnoticed, a plan would create a second network, and replace the clusters.
async fn unrecognized_network<'s>(
    cloud: &dyn Cloud,
    state: &'s RegionModel,
) -> clouds::Result<Option<&'s String>> {
    let is_own = state.network.is_null() && state.status.as_str() == Some(ownership::READY);
    let Some(network) = state.network_id.known().filter(|_| is_own) else {
        return Ok(None);
    };
    let has_other_owner = cloud
        .anchors(ResourceKind::Region)
        .await?
        .iter()
        .any(|anchor| {
            anchor.network_id.as_ref() == Some(network)
                && anchor
                    .ownership_id
                    .as_ref()
                    .is_some_and(|owner| Some(&owner.0) != state.ownership_id.known())
        });
    let exists = cloud.networks().await?.iter().any(|(id, _)| id == network);
    Ok((exists && !has_other_owner).then_some(network))
}
