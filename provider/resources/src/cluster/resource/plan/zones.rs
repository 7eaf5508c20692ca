//! The zones that new nodes can be created in.

use std::collections::BTreeSet;

use tf_provider::{Diagnostic, Diagnostics, PlanContext};

use crate::cluster::access::region_context::usable_zones;
use crate::cluster::observe::facts::Facts;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::nodes::DesiredNode;
use crate::cluster::spec::planning::Zones;
use crate::ids::RegionId;
use crate::provider_data::{Connection, ProviderData};
use crate::{diagnostics, ownership};

/// Returns the zones of a region, or `None` if they are not known yet.
pub(super) async fn region_zones(
    cx: &PlanContext<ProviderData>,
    connection: &Connection,
    region_id: &RegionId,
) -> Result<Option<Vec<String>>, Diagnostic> {
    if let Some(zones) = cx.provider_data.planned.zones(region_id) {
        return Ok(Some(zones));
    }
    let failed =
        |error: clouds::Error| diagnostics::read_error("Cannot read the region's zones", &error);
    let anchor = ownership::region(&*connection.cloud, &region_id.scope())
        .await
        .map_err(failed)?;
    let Some(anchor) = anchor.filter(|anchor| anchor.finished) else {
        return Ok(None);
    };
    let region = connection
        .cloud
        .read_region(&anchor.id)
        .await
        .map_err(failed)?;
    Ok(region.map(|region| {
        region
            .subnets
            .into_iter()
            .map(|subnet| subnet.zone)
            .collect()
    }))
}

/// Returns the zones that each pool lists or else uses.
pub(super) fn current_zones(spec: &Spec, facts: &Facts) -> Zones {
    let used: BTreeSet<&String> = facts.machines.iter().map(|machine| &machine.zone).collect();
    let zones = |node: &DesiredNode| match facts.groups.iter().find(|group| group.pool == node.pool)
    {
        _ if !node.zones.is_empty() && !node.in_group => node.zones.clone(),
        Some(group) => group.pool_zones.clone(),
        None => used.iter().copied().cloned().collect(),
    };
    spec.first_nodes()
        .map(|node| (node.pool_name(), zones(node)))
        .collect()
}

/// Returns `None` while the provider's configuration or the region is unknown.
pub(super) async fn read_zones(
    cx: &PlanContext<ProviderData>,
    spec: &Spec,
) -> Result<Option<Zones>, Diagnostics> {
    let Some(connection) = cx
        .provider_data
        .connection_if_known(&spec.id.region.cloud_region)
        .await?
    else {
        return Ok(None);
    };
    let Some(of_region) = region_zones(cx, &connection, &spec.id.region).await? else {
        return Ok(None);
    };
    Ok(Some(
        usable_zones(connection.cloud.as_ref(), spec, &of_region).await?,
    ))
}
