//! Checks that the region's ingress load balancer has room for the workers.

use std::collections::BTreeSet;

use clouds::{MachineRole, ProviderType};
use tf_provider::{Diagnostic, path};

use super::context::Context;
use super::groups::with_groups;
use crate::cluster::model::ClusterModel;

/// Warns if more workers become targets than the cloud allows by default.
pub(super) fn check_ingress_targets(context: Context<'_>) {
    let Context {
        cx, prior, plan, ..
    } = context;
    let (Some(region_id), Some(nodes)) = (context.region_id, context.nodes) else {
        return;
    };
    if plan.ingress.known() != Some(&true) {
        return;
    }
    let cloud = region_id.cloud_region.provider_type;
    let nodes = with_groups(None, plan, nodes);
    let existing: BTreeSet<&String> = prior.map_or_default(workers);
    let planned: BTreeSet<&String> = nodes
        .iter()
        .filter(|(_, node)| !node.is_control_plane())
        .map(|(name, _)| name)
        .collect();
    if prior.is_some_and(|prior| prior.ingress == plan.ingress) && planned.is_subset(&existing) {
        return;
    }
    // Old workers are targets until the new ones are ready.
    if let Some(warning) = targets_warning(cloud, planned.union(&existing).count()) {
        cx.warn(warning);
    }
}

fn workers(state: &ClusterModel) -> BTreeSet<&String> {
    let nodes = state.nodes.known().into_iter().flatten();
    let is_worker = |role: Option<&str>| role == Some(MachineRole::Worker.as_str());
    nodes
        .filter(|(_, node)| {
            node.known()
                .is_some_and(|node| is_worker(node.role.as_str()))
        })
        .map(|(name, _)| name)
        .collect()
}

/// Returns a warning if this number of workers exceeds the default quota.
fn targets_warning(cloud: ProviderType, workers: usize) -> Option<Diagnostic> {
    let limits = cloud.descriptor().ingress.as_ref()?;
    let targets = workers * limits.targets_per_worker;
    let max = limits.max_targets;
    let quota = limits.quota;
    if targets <= max {
        return None;
    }
    Some(
        Diagnostic::warning(format!(
            "The ingress load balancer needs {targets} targets, but the default quota is {max}"
        ))
        .detail(format!(
            "The cluster has up to {workers} workers during the apply. Each needs {} \
             targets, one for each port. Unless your account has a higher quota, the apply \
             fails after it has created the workers. Use at most {} workers, or increase the \
             quota \"{quota}\". Despite its name, this quota counts the targets of all zones \
             together.",
            limits.targets_per_worker,
            max / limits.targets_per_worker,
        ))
        .at(path!("ingress")),
    )
}

/// Tells the other clusters of this run that one has the ingress, or warns that it gives the
/// ingress up.
pub(super) fn note_ingress(context: Context<'_>) {
    let Context {
        cx, prior, plan, ..
    } = context;
    let Some(region_id) = context.region_id else {
        return;
    };
    match (
        prior.and_then(|prior| prior.ingress.known()),
        plan.ingress.known(),
        plan.name.as_str(),
    ) {
        (_, Some(true), _) => cx.provider_data.planned.add_ingress(region_id),
        (Some(true), Some(false), Some(name)) => cx.warn(
            Diagnostic::warning(format!(
                "Cluster `{name}` will stop receiving the ingress traffic"
            ))
            .detail(
                "If the region has another cluster, the apply first waits for its healthy \
                 targets. Otherwise, the region serves no traffic afterwards.",
            )
            .at(path!("ingress")),
        ),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn workers_count_once_for_each_port() {
        assert_eq!(targets_warning(ProviderType::Aws, 250), None);
        assert_eq!(targets_warning(ProviderType::Docker, 1000), None);
        insta::assert_snapshot!(targets_warning(ProviderType::Aws, 251).unwrap(), @r#"ingress: The ingress load balancer needs 502 targets, but the default quota is 500: The cluster has up to 251 workers during the apply. Each needs 2 targets, one for each port. Unless your account has a higher quota, the apply fails after it has created the workers. Use at most 250 workers, or increase the quota "Targets per Availability Zone per Network Load Balancer". Despite its name, this quota counts the targets of all zones together."#);
    }
}
