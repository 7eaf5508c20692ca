//! Instances as targets. The ID of a target group is the path of a backend service.
//!
//! An instance can be in only one load-balanced group. So the ports of a load balancer share its
//! instance groups, and the groups of pools are backends themselves.

use std::collections::{BTreeMap, BTreeSet};

use clouds::{Result, TargetHealth};
use futures_util::future::try_join_all;
use google_cloud_compute_v1::model::health_status::HealthState;
use google_cloud_compute_v1::model::{
    BackendService, Instance, InstanceGroupsAddInstancesRequest,
    InstanceGroupsListInstancesRequest, InstanceGroupsRemoveInstancesRequest, InstanceReference,
    ResourceGroupReference,
};

use super::parts::{groups_of, update_service, with_groups};
use crate::client::Gcp;
use crate::compute::{CACHED, Compute, Kind, Location, change, last_segment, pages, path_of, read};
use crate::failure::{if_exists, poll, while_stale};

fn locate(service: &str) -> (Location, &str) {
    let at = if service.contains("/global/") {
        Location::Global
    } else {
        Location::Region
    };
    (at, service.rsplit('/').next().unwrap_or_default())
}

async fn members(compute: &Compute, zone: &str, group: &str) -> Result<Vec<String>> {
    let all = InstanceGroupsListInstancesRequest::new().set_instance_state("ALL");
    let members = pages!(
        compute, "compute.instanceGroups.list", group,
        items of InstanceGroups.list_instances().set_zone(zone).set_instance_group(group).set_body(all.clone())
    );
    Ok(if_exists(members)?
        .iter()
        .flatten()
        .map(|member| last_segment(member.instance.as_ref()).to_owned())
        .collect())
}

async fn healthy(compute: &Compute, service: &str, group: &str) -> Result<BTreeSet<String>> {
    let (at, name) = locate(service);
    let body = ResourceGroupReference::new().set_group(group);
    let health = if at == Location::Global {
        read!(
            compute,
            "compute.backendServices.get",
            name,
            BackendServices
                .get_health()
                .set_backend_service(name)
                .set_body(body)
        )
    } else {
        let call = "compute.regionBackendServices.get";
        let region = &compute.region;
        read!(
            compute,
            call,
            name,
            RegionBackendServices
                .get_health()
                .set_region(region)
                .set_backend_service(name)
                .set_body(body)
        )
    };
    let mut statuses = if_exists(health)?.unwrap_or_default().health_status;
    statuses.retain(|status| status.health_state == Some(HealthState::Healthy));
    Ok(statuses
        .iter()
        .map(|status| last_segment(status.instance.as_ref()).to_owned())
        .collect())
}

async fn health_of_group(
    compute: &Compute,
    services: &[String],
    group: &str,
) -> Result<Vec<(String, TargetHealth)>> {
    let [.., zone, "instanceGroups", name] = group.split('/').collect::<Vec<_>>()[..] else {
        return Ok(Vec::new());
    };
    let members = members(compute, zone, name).await?;
    if members.is_empty() {
        return Ok(Vec::new());
    }
    let healthy = try_join_all(
        services
            .iter()
            .map(|service| healthy(compute, service, group)),
    )
    .await?;
    let health = |id| {
        if healthy.iter().all(|ids| ids.contains(id)) {
            TargetHealth::Healthy
        } else {
            TargetHealth::Unhealthy
        }
    };
    Ok(members.iter().map(|id| (id.clone(), health(id))).collect())
}

pub(crate) async fn registered(
    compute: &Compute,
    services: &[String],
) -> Result<BTreeMap<String, TargetHealth>> {
    let mut common: Option<Vec<String>> = None;
    for service in services {
        let (at, name) = locate(service);
        let groups = groups_of(
            &if_exists(BackendService::get(compute, &at, name).await)?.unwrap_or_default(),
        );
        common
            .get_or_insert_with(|| groups.clone())
            .retain(|group| groups.contains(group));
    }
    let groups = common.unwrap_or_default();
    Ok(try_join_all(
        groups
            .iter()
            .map(|group| health_of_group(compute, services, group)),
    )
    .await?
    .into_iter()
    .flatten()
    .collect())
}

/// Registers `targets`, and then deregisters the others of `own`. Without `own`, it deregisters all
/// others.
pub(crate) async fn set(
    compute: &Compute,
    services: &[String],
    own: Option<&[String]>,
    targets: &[String],
) -> Result<()> {
    let Some((group, _port)) = services
        .first()
        .and_then(|service| locate(service).1.rsplit_once('-'))
    else {
        return Ok(());
    };
    let zones = compute.zones().await?;
    let mut leaving =
        try_join_all(zones.iter().map(|zone| add(compute, zone, group, targets))).await?;
    for members in &mut leaving {
        members.retain(|id| !targets.contains(id) && own.is_none_or(|own| own.contains(id)));
    }
    try_join_all(
        zones
            .iter()
            .zip(&leaving)
            .map(|(zone, ids)| remove(compute, zone, group, ids)),
    )
    .await
    .map(drop)
}

fn references(compute: &Compute, zone: &str, ids: &[String]) -> Vec<InstanceReference> {
    let at = Location::Zone(zone.to_owned());
    ids.iter()
        .map(|id| InstanceReference::new().set_instance(compute.path::<Instance>(&at, id)))
        .collect()
}

/// Adds those of the targets that are in this zone. Returns the previous members.
async fn add(
    compute: &Compute,
    zone: &str,
    group: &str,
    targets: &[String],
) -> Result<Vec<String>> {
    let members = members(compute, zone, group).await?;
    let instances = compute
        .list::<Instance>(&Location::Zone(zone.to_owned()), CACHED)
        .await?;
    let mut new = targets.to_vec();
    new.retain(|id| {
        !members.contains(id) && instances.iter().any(|instance| instance.name() == id)
    });
    if !new.is_empty() {
        let body =
            InstanceGroupsAddInstancesRequest::new().set_instances(references(compute, zone, &new));
        let call = "compute.instanceGroups.update";
        change!(
            compute,
            call,
            group,
            InstanceGroups
                .add_instances()
                .set_zone(zone)
                .set_instance_group(group)
                .set_body(body)
        )?;
    }
    Ok(members)
}

/// Returns when the instances are drained.
async fn remove(compute: &Compute, zone: &str, group: &str, ids: &[String]) -> Result<()> {
    if ids.is_empty() {
        return Ok(());
    }
    let body =
        InstanceGroupsRemoveInstancesRequest::new().set_instances(references(compute, zone, ids));
    let call = "compute.instanceGroups.update";
    let mut poll = poll();
    change!(
        compute,
        call,
        group,
        InstanceGroups
            .remove_instances()
            .set_zone(zone)
            .set_instance_group(group)
            .set_body(body)
    )?;
    while members(compute, zone, group)
        .await?
        .iter()
        .any(|id| ids.contains(id))
    {
        poll.pause_or_timeout(&format!("the former targets of `{group}`"), "drained")
            .await?;
    }
    Ok(())
}

/// Returns the backend services of an owner that have an instance group as a backend.
pub(crate) async fn services_of(
    compute: &Compute,
    owner: &str,
    group: &str,
) -> Result<Vec<String>> {
    let mut paths = Vec::new();
    for at in [Location::Global, Location::Region] {
        let mut services = compute.list::<BackendService>(&at, CACHED).await?;
        services.retain(|service| {
            service.owner() == owner && groups_of(service).iter().any(|other| other == group)
        });
        paths.extend(
            services
                .iter()
                .map(|service| compute.path::<BackendService>(&at, service.name())),
        );
    }
    // This sorts the paths by port, because the lower port has fewer digits.
    paths.sort_by_key(String::len);
    Ok(paths)
}

/// Makes an instance group a backend of exactly these services of an owner.
pub(crate) async fn set_services(
    cloud: &Gcp,
    owner: &str,
    group: &str,
    desired: &[String],
) -> Result<()> {
    let compute = &cloud.compute;
    let _changing = cloud.changing_backends.lock().await;
    let current: BTreeSet<String> = services_of(compute, owner, group)
        .await?
        .into_iter()
        .collect();
    let changed: Vec<String> = current
        .symmetric_difference(&desired.iter().cloned().collect())
        .cloned()
        .collect();
    try_join_all(
        changed
            .iter()
            .map(|path| set_backend(compute, path, group, desired.contains(path))),
    )
    .await
    .map(drop)
}

async fn set_backend(
    compute: &Compute,
    service: &str,
    group: &str,
    is_backend: bool,
) -> Result<()> {
    let (at, name) = locate(service);
    while_stale(|| async {
        let mut service = with_groups(
            BackendService::get(compute, &at, name).await?,
            &[group.to_owned()],
        );
        service
            .backends
            .retain(|backend| is_backend || backend.group.as_deref().map(path_of) != Some(group));
        update_service(compute, &at, &service).await
    })
    .await
}
