//! Checks that the cloud has enough firewall rules for the cluster.

use std::collections::BTreeMap;

use clouds::CloudRegion;
use tf_provider::{Diagnostics, PlanContext, path};

use crate::cluster::model::ClusterModel;
use crate::cluster::spec::nodes::DesiredNode;
use crate::firewall::{self, allowed_cidrs};
use crate::provider_data::ProviderData;

/// Refuses too many nodes for a restricted Kubernetes API, unless they are in a private region. Warns if changed CIDR blocks need
/// too many rules.
pub(super) async fn check_firewall(
    cx: &PlanContext<ProviderData>,
    cloud_region: &CloudRegion,
    prior: Option<&ClusterModel>,
    plan: &ClusterModel,
    planned: &BTreeMap<String, DesiredNode>,
    is_private: bool,
    errors: &mut Diagnostics,
) {
    let cloud = cloud_region.provider_type;
    let lists = (allowed_cidrs(&plan.kubernetes_api_allowed_cidrs), allowed_cidrs(&plan.talos_api_allowed_cidrs));
    let (Some(kubernetes), Some(talos)) = lists else { return };
    errors.extend(firewall::check_same_cidrs(cloud, &kubernetes, &talos).err());
    let existing = prior.and_then(|prior| prior.nodes.known());
    let deleted = existing.map_or(0, |nodes| nodes.keys().filter(|name| !planned.contains_key(*name)).count());
    if !is_private && let Err(error) = firewall::check_nodes(cloud, &kubernetes, planned.len(), deleted) {
        errors.push(error);
    }
    let is_unchanged = prior.is_some_and(|prior| {
        prior.kubernetes_api_allowed_cidrs == plan.kubernetes_api_allowed_cidrs
            && prior.talos_api_allowed_cidrs == plan.talos_api_allowed_cidrs
    });
    let lists = [(path!("kubernetes_api_allowed_cidrs"), kubernetes), (path!("talos_api_allowed_cidrs"), talos)];
    if is_unchanged {
        return;
    }
    let firewalls = [firewall::excess_node_rules(cloud, &lists[1]), firewall::excess_rules(cloud, &lists, 1)];
    let largest = firewalls.into_iter().flatten().max_by_key(|rules| rules.count);
    if let Some(rules) = largest {
        rules.warn(cx, Some(cloud_region)).await;
    }
}
