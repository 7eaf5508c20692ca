//! Checks that the cloud has enough firewall rules for the cluster.

use std::collections::BTreeMap;

use ipnet::Ipv4Net;
use tf_provider::{Diagnostics, PlanContext, path};

use super::context::Context;
use crate::cluster::model::firewall_rules;
use crate::firewall::{self, allowed_cidrs};
use crate::ids::RegionId;
use crate::ownership;
use crate::provider_data::ProviderData;

/// Refuses too many nodes for a restricted Kubernetes API, unless they are in a private region.
/// Warns if changed CIDR blocks need too many rules.
pub(super) async fn check_firewall(context: Context<'_>, errors: &mut Diagnostics) {
    let Context {
        cx, prior, plan, ..
    } = context;
    let (Some(region_id), Some(planned)) = (context.region_id, context.nodes) else {
        return;
    };
    let cloud_region = &region_id.cloud_region;
    let cloud = cloud_region.provider_type;
    let lists = (
        allowed_cidrs(&plan.kubernetes_api_allowed_cidrs),
        allowed_cidrs(&plan.talos_api_allowed_cidrs),
    );
    let (Some(kubernetes), Some(talos)) = lists else {
        return;
    };
    errors.extend(firewall::check_same_cidrs(cloud, &kubernetes, &talos).err());
    let existing = prior.and_then(|prior| prior.nodes.known());
    let deleted = existing.map_or(0, |nodes| {
        nodes
            .keys()
            .filter(|name| !planned.contains_key(*name))
            .count()
    });
    if !context.is_private
        && let Err(error) = firewall::check_nodes(cloud, &kubernetes, planned.len(), deleted)
    {
        errors.push(error);
    }
    let is_unchanged = prior.is_some_and(|prior| {
        prior.kubernetes_api_allowed_cidrs == plan.kubernetes_api_allowed_cidrs
            && prior.talos_api_allowed_cidrs == plan.talos_api_allowed_cidrs
            && prior.firewall_rules == plan.firewall_rules
    });
    let lists = [
        (path!("kubernetes_api_allowed_cidrs"), kubernetes),
        (path!("talos_api_allowed_cidrs"), talos),
    ];
    if is_unchanged {
        return;
    }
    if plan.public_endpoint.known() == Some(&false)
        && !cloud
            .descriptor()
            .capabilities
            .internal_firewall
            .is_supported()
        && let Some(network) = network(cx, region_id).await
    {
        errors.extend(
            lists
                .iter()
                .filter_map(|list| firewall::check_internal(cloud, network, list).err()),
        );
    }
    let further = firewall_rules(&plan.firewall_rules);
    let further = further
        .iter()
        .flat_map(BTreeMap::values)
        .flatten()
        .map(ToString::to_string);
    let of_nodes = [
        lists[1].clone(),
        (path!("firewall_rules"), further.collect()),
    ];
    let firewalls = [
        firewall::excess_node_rules(cloud, &of_nodes),
        firewall::excess_rules(cloud, &lists, 1),
    ];
    let largest = firewalls
        .into_iter()
        .flatten()
        .max_by_key(|rules| rules.count);
    if let Some(rules) = largest {
        rules.warn(cx, Some(cloud_region)).await;
    }
}

/// Returns the CIDR block of the planned or existing region. If it is not known, the apply does the
/// check.
async fn network(cx: &PlanContext<ProviderData>, region_id: &RegionId) -> Option<Ipv4Net> {
    if let Some(planned) = cx.provider_data.planned.network(region_id) {
        return Some(planned);
    }
    let connection = cx
        .provider_data
        .connection_if_known(&region_id.cloud_region)
        .await
        .ok()??;
    ownership::region(&*connection.cloud, &region_id.scope())
        .await
        .ok()??
        .cidr
}
