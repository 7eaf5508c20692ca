//! Counts what the plan of a cluster adds to the account, for the check of its quotas.

use std::collections::BTreeMap;

use clouds::{Demand, MachineDemand, Pricing, ProviderType};

use super::context::Context;
use super::replacements::kept_node;
use crate::cluster::model::{ClusterModel, firewall_rules};
use crate::cluster::spec::groups::{DesiredGroup, desired_groups};
use crate::cluster::spec::nodes::{DesiredNode, desired_nodes};
use crate::firewall::is_restricted;
use crate::quotas;

/// Makes no call unless the plan adds something.
pub(super) async fn warn_about_quota(context: Context<'_>) {
    let Context {
        cx, prior, plan, ..
    } = context;
    let (Some(cloud), Some(planned)) = (context.cloud(), context.nodes) else {
        return;
    };
    let (machines, replaced) = new_nodes(cloud.cloud_region().provider_type, prior, plan, planned);
    let added = |count: fn(&ClusterModel) -> usize| {
        count(plan).saturating_sub(prior.map_or(0, count)) as u64
    };
    let mut demand = Demand {
        machines,
        clusters: prior.is_none().into(),
        firewall_rules: added(count_rules),
        group_pools: added(count_group_pools),
        ..Demand::default()
    };
    let released = Demand {
        machines: replaced,
        has_public_machines: !context.is_private,
        ..Demand::default()
    };
    let restricted = |model: &ClusterModel| {
        [
            &model.kubernetes_api_allowed_cidrs,
            &model.talos_api_allowed_cidrs,
        ]
        .map(is_restricted)
    };
    let is_public = plan.public_endpoint.known() != Some(&false);
    match prior {
        None => {
            demand.images = plan.image.is_null().into();
            demand.add_balancer(is_public, restricted(plan));
        }
        Some(prior) if is_public => {
            let ports = restricted(prior).into_iter().zip(restricted(plan));
            demand.restricted_ports =
                ports.filter(|(before, after)| !before && *after).count() as u64;
        }
        Some(_) => {}
    }
    if demand != Demand::default() {
        demand.has_public_machines = !context.is_private;
        quotas::warn(
            cx,
            cloud,
            &format!("cluster `{}`", plan.name.display()),
            &demand,
            &released,
        )
        .await;
    }
}

fn count_rules(model: &ClusterModel) -> usize {
    let of_user = firewall_rules(&model.firewall_rules).map_or(0, |rules| rules.len());
    of_user + usize::from(model.ingress.known() == Some(&true))
}

fn count_group_pools(model: &ClusterModel) -> usize {
    desired_groups(model).map_or(0, |groups| groups.len())
}

/// Counts the nodes that the apply adds, and those of another type that they replace. Any other
/// replacement needs only room for a spare node. Assumes that groups launch their `machine_type`.
fn new_nodes(
    cloud: ProviderType,
    prior: Option<&ClusterModel>,
    plan: &ClusterModel,
    planned: &BTreeMap<String, DesiredNode>,
) -> (Vec<MachineDemand>, Vec<MachineDemand>) {
    let demand = |node: &DesiredNode, pricing: Pricing, count: u32| MachineDemand {
        machine_type: cloud
            .descriptor()
            .machine_type(&node.machine_type)
            .to_owned(),
        pricing,
        count: count.into(),
        disk_gib: node.disk_size.into(),
        disk_type: Some(node.disk_type.clone()),
    };
    let previous = prior.and_then(desired_nodes).unwrap_or_default();
    let mut replaced = Vec::new();
    let mut pools = BTreeMap::new();
    for (name, node) in planned {
        if prior.is_none_or(|prior| kept_node(cloud, prior, node).is_none()) {
            let pool = pools
                .entry(&node.pool)
                .or_insert_with(|| demand(node, Pricing::OnDemand, 0));
            if prior.is_none_or(|prior| prior.node(name).is_none()) {
                pool.count += 1;
            } else if let Some(old) = previous.get(name)
                && old.machine_type != node.machine_type
            {
                pool.count += 1;
                replaced.push(demand(old, Pricing::OnDemand, 1));
            }
        }
    }
    let mut machines = pools.into_values().collect::<Vec<_>>();
    let mut add = |node: &DesiredNode, pricing: Pricing, count: u32| {
        machines.extend((count > 0).then(|| demand(node, pricing, count)));
    };
    let before = prior.and_then(desired_groups).unwrap_or_default();
    for (name, group) in desired_groups(plan).unwrap_or_default() {
        // The state does not know how far the autoscaler has grown a pool.
        let ((old_on_demand, old_spot), (on_demand, spot)) = match before.get(&name) {
            Some(old) if old.node.machine_type != group.node.machine_type => {
                let (on_demand, spot) = by_pricing(old, old.size.min);
                replaced.push(demand(&old.node, Pricing::OnDemand, on_demand));
                replaced.push(demand(&old.node, Pricing::Spot, spot));
                ((0, 0), by_pricing(&group, group.size.min))
            }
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
    (machines, replaced)
}

/// Returns the numbers of on-demand and spot nodes of a pool with this size.
fn by_pricing(group: &DesiredGroup, size: u32) -> (u32, u32) {
    let on_demand = group
        .spot
        .as_ref()
        .map_or(size, |spot| spot.on_demand_base.min(size));
    (on_demand, size - on_demand)
}
