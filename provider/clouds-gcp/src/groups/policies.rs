//! The settings that keep Google from replacing the nodes of a group in its own way.

use clouds::Result;
use google_cloud_compute_v1::model::{
    InstanceGroup, InstanceGroupManager, InstanceGroupManagerInstanceLifecyclePolicy,
    InstanceGroupManagerUpdatePolicy,
};

use super::state::managers;
use crate::anchors::Anchor;
use crate::balancer::{INGRESS_PORTS, has_named_ports, set_named_ports};
use crate::client::Gcp;
use crate::compute::{self, CACHED, Kind, Location, change, is_like, last_segment};

/// Returns a group with only these settings.
pub(super) fn desired() -> InstanceGroupManager {
    InstanceGroupManager::new()
        // The provider replaces outdated nodes itself, after draining them.
        .set_update_policy(InstanceGroupManagerUpdatePolicy::new().set_type("OPPORTUNISTIC"))
        // By default, a preempted instance would come back with its old template.
        .set_instance_lifecycle_policy(
            InstanceGroupManagerInstanceLifecyclePolicy::new().set_force_update_on_repair("YES"),
        )
}

/// Returns the groups with other policies or named ports.
async fn changed(cloud: &Gcp, cluster: &Anchor) -> Result<Vec<InstanceGroupManager>> {
    if cluster.data.groups.is_empty() {
        return Ok(Vec::new());
    }
    let groups = cloud.compute.list_zonal::<InstanceGroup>(CACHED).await?;
    let mut managers = managers(cloud, cluster, CACHED).await?;
    managers.retain(|manager| {
        !is_like(manager, &desired())
            || groups.iter().any(|group| {
                group.name() == manager.name() && !has_named_ports(group, INGRESS_PORTS)
            })
    });
    Ok(managers)
}

pub(crate) async fn drift(cloud: &Gcp, cluster: &Anchor) -> Result<Vec<String>> {
    let managers = changed(cloud, cluster).await?;
    Ok(managers
        .iter()
        .filter_map(|manager| compute::drift("managed group", manager.name(), Some(false)))
        .collect())
}

pub(crate) async fn restore(cloud: &Gcp, cluster: &Anchor) -> Result<()> {
    let compute = &cloud.compute;
    for manager in changed(cloud, cluster).await? {
        let name = manager.name();
        let zone = last_segment(manager.zone.as_ref());
        let body = desired().set_or_clear_fingerprint(manager.fingerprint.clone());
        change!(
            compute,
            "compute.instanceGroupManagers.update",
            name,
            InstanceGroupManagers
                .patch()
                .set_zone(zone)
                .set_instance_group_manager(name)
                .set_body(body)
        )?;
        let group = InstanceGroup::get(compute, &Location::Zone(zone.to_owned()), name).await?;
        set_named_ports(compute, &group, INGRESS_PORTS).await?;
    }
    Ok(())
}
