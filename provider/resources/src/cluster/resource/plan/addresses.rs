//! Warns if new nodes exceed the free addresses of the subnets in an existing network.

use std::collections::BTreeMap;

use clouds::Cloud;
use tf_provider::{Diagnostic, PlanContext};

use super::context::Context;
use crate::cluster::model::ClusterModel;
use crate::cluster::spec::groups::desired_groups;
use crate::cluster::spec::nodes::DesiredNode;
use crate::ids::RegionId;
use crate::ownership;
use crate::provider_data::ProviderData;

/// Only warns, because other changes of the same apply can free addresses, and the nodes of an
/// unfinished cluster already have theirs.
pub(super) async fn warn_about_addresses(context: Context<'_>) {
    let (Some(cloud), Some(region_id), Some(planned)) =
        (context.cloud(), context.region_id, context.nodes)
    else {
        return;
    };
    let nodes = new_nodes(context.prior, context.plan, planned);
    if nodes.is_empty() {
        return;
    }
    if let Err(error) = check_zones(context.cx, cloud, region_id, &nodes).await {
        tracing::info!(%error, "cannot check the free addresses of the subnets");
    }
}

/// Returns the nodes that the apply adds, and those that it allows the autoscaler to add.
fn new_nodes(
    prior: Option<&ClusterModel>,
    plan: &ClusterModel,
    planned: &BTreeMap<String, DesiredNode>,
) -> Vec<DesiredNode> {
    let mut nodes: Vec<DesiredNode> = planned
        .values()
        .filter(|node| prior.is_none_or(|prior| prior.node(&node.name()).is_none()))
        .cloned()
        .collect();
    let before = prior.and_then(desired_groups).unwrap_or_default();
    for (name, group) in desired_groups(plan).unwrap_or_default() {
        // The state does not know how far the autoscaler has grown a pool.
        let old_max = before.get(&name).map_or(0, |old| old.size.max);
        nodes.extend((old_max..group.size.max).map(|index| DesiredNode {
            index,
            ..group.node.clone()
        }));
    }
    nodes
}

async fn check_zones(
    cx: &PlanContext<ProviderData>,
    cloud: &dyn Cloud,
    region_id: &RegionId,
    nodes: &[DesiredNode],
) -> Result<(), clouds::Error> {
    let free = if cx.provider_data.planned.zones(region_id).is_some() {
        // The same run creates the region.
        cx.provider_data.planned.free_addresses(region_id)
    } else {
        let Some(anchor) = ownership::region(cloud, &region_id.scope()).await? else {
            return Ok(());
        };
        let Some(networks) = cloud.existing_networks() else {
            return Ok(());
        };
        networks.free_subnet_addresses(&anchor).await?
    };
    if free.is_empty() {
        return Ok(());
    }
    let mut needed: BTreeMap<String, usize> = BTreeMap::new();
    for node in nodes {
        let name = region_id
            .cloud_region
            .descriptor()
            .machine_type(&node.machine_type);
        let Some(machine_type) = cloud.machine_type(name).await? else {
            continue;
        };
        // The zone that the planner chooses in a balanced pool.
        let zones: Vec<&String> = free
            .keys()
            .filter(|zone| {
                (node.zones.is_empty() || node.zones.contains(zone))
                    && machine_type.zones.contains(zone)
            })
            .collect();
        if !zones.is_empty() {
            *needed
                .entry(zones[node.index as usize % zones.len()].clone())
                .or_default() += 1;
        }
    }
    for (zone, available) in free {
        let count = needed.get(&zone).copied().unwrap_or_default();
        if count > available {
            cx.warn(
                Diagnostic::warning(format!(
                    "The new nodes exceed the free addresses in `{zone}`"
                ))
                .detail(format!(
                    "They need up to {count}, and the subnet has {available}. Autoscaling pools \
                     count with their `max`. Plan fewer nodes in this zone, or free addresses in \
                     the subnet. Otherwise, the nodes that get no address cannot be created."
                )),
            );
        }
    }
    Ok(())
}
