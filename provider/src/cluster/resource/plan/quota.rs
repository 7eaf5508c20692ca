//! Warns if new nodes exceed the account's quotas of virtual CPUs.

use std::collections::BTreeMap;
use std::time::Duration;

use clouds::{Cloud, Pricing, ProviderType, VcpuQuota};
use tf_provider::{Diagnostic, PlanContext};

use super::replacements::kept_node;
use crate::cluster::model::ClusterModel;
use crate::cluster::spec::groups::{DesiredGroup, desired_groups};
use crate::cluster::spec::nodes::DesiredNode;
use crate::provider_data::ProviderData;

/// The plan skips the check if it takes longer.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Numbers of nodes by machine type and pricing.
type NodeCounts = BTreeMap<(String, Pricing), u32>;

/// Only warns, because other changes of the same apply can free some of the quota.
pub(super) async fn warn_about_quota(
    cx: &PlanContext<ProviderData>,
    cloud: &dyn Cloud,
    prior: Option<&ClusterModel>,
    plan: &ClusterModel,
    planned: &BTreeMap<String, DesiredNode>,
) {
    let nodes = new_nodes(cloud.cloud_region().provider_type, prior, plan, planned);
    let needed = match tokio::time::timeout(TIMEOUT, needed_vcpus(cloud, nodes)).await {
        Ok(Ok(needed)) => needed,
        Ok(Err(error)) => return tracing::info!(%error, "cannot check the quota of virtual CPUs"),
        Err(_) => return tracing::info!("cannot check the quota of virtual CPUs in time"),
    };
    for ((pricing, VcpuQuota { name, limit, used }), needed) in needed
        .into_iter()
        .filter(|((_, quota), needed)| quota.used + needed > quota.limit)
    {
        // Terraform shows only one of several warnings with the same summary.
        let kind = if pricing == Pricing::Spot {
            "spot nodes"
        } else {
            "nodes"
        };
        cx.warn(
            Diagnostic::warning(format!("The new {kind} exceed the vCPU quota")).detail(format!(
                "They need {needed} vCPUs, and the account uses {used} of {limit} in `{}`. \
                 Request an increase of the quota \"{name}\", or plan fewer or smaller nodes. \
                 Otherwise, the apply stops at the first node that exceeds it.",
                cloud.cloud_region()
            )),
        );
    }
}

/// Counts the nodes that the apply adds, plus one replacement if it replaces nodes. Assumes that
/// groups launch their `machine_type`.
fn new_nodes(
    cloud: ProviderType,
    prior: Option<&ClusterModel>,
    plan: &ClusterModel,
    planned: &BTreeMap<String, DesiredNode>,
) -> NodeCounts {
    let mut counts = NodeCounts::new();
    let mut add = |node: &DesiredNode, pricing: Pricing, count: u32| {
        *counts
            .entry((
                cloud
                    .descriptor()
                    .machine_type(&node.machine_type)
                    .to_owned(),
                pricing,
            ))
            .or_default() += count;
    };
    let additional = planned
        .iter()
        .filter(|(name, _)| prior.is_none_or(|prior| prior.node(name).is_none()));
    let is_replaced = |(name, node): &(&String, &DesiredNode)| {
        prior.is_some_and(|prior| {
            prior.node(name).is_some() && kept_node(cloud, prior, node).is_none()
        })
    };
    for (_, node) in additional.chain(planned.iter().find(is_replaced)) {
        add(node, Pricing::OnDemand, 1);
    }
    let before = prior.and_then(desired_groups).unwrap_or_default();
    for (name, group) in desired_groups(plan).unwrap_or_default() {
        // The state does not know how far the autoscaler has grown a pool.
        let ((old_on_demand, old_spot), (on_demand, spot)) = match before.get(&name) {
            Some(old) => (
                by_pricing(old, old.size.min),
                by_pricing(&group, group.size.min),
            ),
            None => ((0, 0), by_pricing(&group, group.initial_size)),
        };
        add(
            &group.node,
            Pricing::OnDemand,
            on_demand.saturating_sub(old_on_demand),
        );
        add(&group.node, Pricing::Spot, spot.saturating_sub(old_spot));
    }
    counts.retain(|_, count| *count > 0);
    counts
}

/// Returns the numbers of on-demand and spot nodes of a pool with this size.
fn by_pricing(group: &DesiredGroup, size: u32) -> (u32, u32) {
    let on_demand = group
        .spot
        .as_ref()
        .map_or(size, |spot| spot.on_demand_base.min(size));
    (on_demand, size - on_demand)
}

/// Returns how much of each quota the nodes need.
async fn needed_vcpus(
    cloud: &dyn Cloud,
    nodes: NodeCounts,
) -> Result<BTreeMap<(Pricing, VcpuQuota), u32>, clouds::Error> {
    let mut needed = BTreeMap::new();
    let Some(quotas) = cloud.quotas() else {
        return Ok(needed);
    };
    for ((name, pricing), count) in nodes {
        let Some(quota) = quotas.vcpu_quota(&name, pricing).await? else {
            continue;
        };
        let vcpus = cloud
            .machine_type(&name)
            .await?
            .map_or(0, |machine_type| machine_type.vcpus);
        *needed.entry((pricing, quota)).or_default() += count * vcpus;
    }
    Ok(needed)
}
