//! Imports an existing region.

use clouds::{AnchorResource, ResourceKind};
use tf_provider::{Diagnostic, Diagnostics, ReadContext, Value};

use super::external_dns::ExternalDns;
use super::model::RegionModel;
use crate::diagnostics;
use crate::ids::RegionId;
use crate::ownership;
use crate::provider_data::{Connection, ProviderData};

pub(super) async fn import(
    cx: &ReadContext<ProviderData>,
    id: &str,
) -> Result<RegionModel, Diagnostics> {
    let id = id
        .parse::<RegionId>()
        .map_err(|error| Diagnostic::error("Invalid ID").detail(error.to_string()))?;
    cx.provider_data
        .check_environment(&id.to_string(), &id.environment, "The import ID")?;
    let connection = cx.provider_data.connection(&id.cloud_region).await?;

    let failed = |error: clouds::Error| {
        diagnostics::read_error(&format!("Cannot import region `{id}`"), &error)
    };
    let missing = || missing(&id, &connection);
    let (anchor, ownership_id) = ownership::import(
        &*connection.cloud,
        ResourceKind::Region,
        &id.scope(),
        &id.name,
    )
    .await
    .map_err(failed)?
    .ok_or_else(missing)?;
    let state = describe(&cx.provider_data, &id, &connection, &anchor)
        .await?
        .ok_or_else(missing)?;
    Ok(RegionModel {
        ownership_id: ownership_id.0.into(),
        ..state
    })
}

/// Reads the attributes of a region from the cloud, except for `ownership_id`. Returns `None` if
/// the network no longer exists.
pub(super) async fn describe(
    provider: &ProviderData,
    id: &RegionId,
    connection: &Connection,
    anchor: &AnchorResource,
) -> Result<Option<RegionModel>, Diagnostic> {
    provider
        .safeguards
        .require_global_services("read a region")?;
    let failed = |error: clouds::Error| {
        diagnostics::read_error(&format!("Cannot read region `{id}`"), &error)
    };
    let Some(existing) = connection
        .cloud
        .read_region(&anchor.id)
        .await
        .map_err(failed)?
    else {
        return Ok(None);
    };
    let state = RegionModel {
        zones: Value::Known(
            existing
                .subnets
                .iter()
                .map(|subnet| subnet.zone.as_str().into())
                .collect(),
        ),
        account_id: connection.account_id.as_str().into(),
        tags: provider.without_default_tags(&existing.tags),
        ..new_state(id, id.cloud_region.provider_region.as_str().into())
    };
    ExternalDns {
        provider,
        id,
        anchor,
    }
    .refresh(&state, existing)
    .await
    .map(Some)
}

pub(super) fn missing(id: &RegionId, connection: &Connection) -> Diagnostic {
    Diagnostic::error(format!("Region `{id}` does not exist")).detail(format!(
        "Account `{}` has no network in `{}` with the tags of region `{}` in environment `{}`.",
        connection.account_id, id.cloud_region, id.name, id.environment,
    ))
}

/// Returns a state with only the attributes that identify the region.
pub(super) fn new_state(id: &RegionId, provider_region: Value<String>) -> RegionModel {
    RegionModel {
        name: id.name.as_str().into(),
        provider_type: id.cloud_region.provider_type.as_str().into(),
        provider_region,
        id: id.to_string().into(),
        environment: id.environment.as_str().into(),
        ..Default::default()
    }
}
