//! Reads managed instance groups.

use std::time::Duration;

use clouds::ResourceKind::{Cluster, Region};
use clouds::tags::{DETACHED, GROUP, IMAGE, POOL_ZONES, REVISION};
use clouds::{
    Group, GroupMachine, GroupSize, Groups, LaunchFailure, MachineStatus, Result, Spot, tags,
};
use futures_util::future::try_join_all;
use google_cloud_compute_v1::model::managed_instance::CurrentAction;
use google_cloud_compute_v1::model::scheduling::ProvisioningModel;
use google_cloud_compute_v1::model::{
    InstanceGroup, InstanceGroupManager, InstanceProperties, InstanceTemplate, ManagedInstance,
};

use crate::anchors::{self, Anchor};
use crate::balancer::targets;
use crate::client::Gcp;
use crate::compute::{CACHED, Kind, Location, last_segment, pages, unsigned};
use crate::failure::{Failure, if_exists};
use crate::machines::node::{self, Node};
use crate::machines::template::tags_in;

pub(super) async fn managers(
    cloud: &Gcp,
    cluster: &Anchor,
    max_age: Duration,
) -> Result<Vec<InstanceGroupManager>> {
    let managers = cloud
        .compute
        .list_zonal::<InstanceGroupManager>(max_age)
        .await?;
    Ok(managers
        .into_iter()
        .filter(|manager| manager.owner() == cluster.owner())
        .collect())
}

/// Lists the members of a group, including instances that it has yet to create.
pub(super) async fn members(cloud: &Gcp, zone: &str, name: &str) -> Result<Vec<ManagedInstance>> {
    let members = pages!(
        cloud.compute, "compute.instanceGroupManagers.list", name,
        managed_instances of InstanceGroupManagers.list_managed_instances().set_zone(zone).set_instance_group_manager(name)
    );
    Ok(if_exists(members)?.unwrap_or_default())
}

pub(super) fn is_leaving(member: &ManagedInstance) -> bool {
    matches!(
        member.current_action,
        Some(CurrentAction::Abandoning | CurrentAction::Deleting)
    )
}

pub(super) async fn template(
    cloud: &Gcp,
    manager: &InstanceGroupManager,
) -> Result<InstanceProperties> {
    let name = last_segment(manager.instance_template.as_ref());
    let listed = cloud
        .compute
        .list::<InstanceTemplate>(&Location::Global, CACHED)
        .await?
        .into_iter()
        .find(|it| it.name() == name);
    Ok(listed
        .and_then(|template| template.properties)
        .unwrap_or_default())
}

/// Returns the owner of the ingress load balancer, and the path by which it knows a group.
pub(super) fn as_backend(
    cloud: &Gcp,
    cluster: &Anchor,
    zone: &str,
    name: &str,
) -> (String, String) {
    let path = cloud
        .compute
        .path::<InstanceGroup>(&Location::Zone(zone.to_owned()), name);
    (anchors::owner(Region, &cluster.data.network.name), path)
}

fn machine(node: &Node, is_settled: bool) -> GroupMachine {
    GroupMachine {
        id: node.id().to_owned(),
        pool: node.tag(tags::POOL).to_owned(),
        machine_type: last_segment(node.instance.machine_type.as_ref()).to_owned(),
        revision: node.tag(REVISION).to_owned(),
        private_ip: node.private_ip(),
        is_in_service: is_settled && node.status() == MachineStatus::Running,
    }
}

/// Returns the state of a group, and the IDs of all its members, including those that are leaving.
async fn describe(
    cloud: &Gcp,
    cluster: &Anchor,
    manager: &InstanceGroupManager,
    nodes: &[Node],
) -> Result<(Group, Vec<String>)> {
    let name = manager.name();
    let zone = last_segment(manager.zone.as_ref());
    let (owner, path) = as_backend(cloud, cluster, zone, name);
    let target_group_ids = targets::services_of(&cloud.compute, &owner, &path).await?;
    let members = members(cloud, zone, name).await?;
    let template = template(cloud, manager).await?;
    let tags = tags_in(template.metadata.as_ref()).unwrap_or_default();
    let tag = |key: &str| tags.get(key).cloned().unwrap_or_default();
    let limits = cluster.data.groups.get(name).cloned().unwrap_or_default();
    let launched = |member: &ManagedInstance| {
        let node = nodes
            .iter()
            .find(|node| node.id() == last_segment(member.instance.as_ref()))?;
        // A preempted instance is stopped until there is capacity again.
        let counts = !is_leaving(member) && node.status() != MachineStatus::Stopped;
        counts.then(|| machine(node, member.current_action == Some(CurrentAction::None)))
    };
    let mut machines: Vec<GroupMachine> = members.iter().filter_map(launched).collect();
    machines.sort_by(|a, b| a.id.cmp(&b.id));
    let is_spot = template
        .scheduling
        .is_some_and(|it| it.provisioning_model == Some(ProvisioningModel::Spot));
    let group = Group {
        id: name.to_owned(),
        pool: limits.pool,
        zone: zone.to_owned(),
        pool_zones: tag(POOL_ZONES)
            .split_terminator(',')
            .map(str::to_owned)
            .collect(),
        revision: tag(REVISION),
        image_id: tag(IMAGE),
        machine_types: Vec::from_iter(template.machine_type),
        size: GroupSize {
            min: limits.min,
            max: limits.max,
        },
        desired: unsigned(manager.target_size),
        spot: is_spot.then_some(Spot {
            on_demand_base: 0,
            max_price: None,
        }),
        is_autoscaled: limits.autoscaled,
        target_group_ids,
        role: None,
        machines,
        detaching: members
            .iter()
            .filter(|member| member.current_action == Some(CurrentAction::Abandoning))
            .count(),
    };
    Ok((
        group,
        members
            .iter()
            .map(|member| last_segment(member.instance.as_ref()).to_owned())
            .collect(),
    ))
}

pub(super) async fn list(cloud: &Gcp, cluster_id: &str, max_age: Duration) -> Result<Groups> {
    let cluster = anchors::cached(cloud, Cluster, cluster_id)
        .await?
        .filter(|cluster| !cluster.data.groups.is_empty());
    let mut nodes = node::all(cloud, if cluster.is_some() { max_age } else { CACHED }).await?;
    nodes.retain(|node| node.cluster_id() == cluster_id && !node.tag(GROUP).is_empty());
    let mut described = Vec::new();
    if let Some(cluster) = &cluster {
        let managers = managers(cloud, cluster, max_age).await?;
        described = try_join_all(
            managers
                .iter()
                .map(|manager| describe(cloud, cluster, manager, &nodes)),
        )
        .await?;
    }
    let (mut groups, members): (Vec<Group>, Vec<Vec<String>>) = described.into_iter().unzip();
    groups.sort_by(|a, b| (&a.pool, &a.zone).cmp(&(&b.pool, &b.zone)));
    let is_detached = |node: &&Node| {
        !node.is_copy()
            && node.tag(DETACHED) == node.id()
            && members.iter().flatten().all(|id| id != node.id())
    };
    Ok(Groups {
        groups,
        detached: nodes
            .iter()
            .filter(is_detached)
            .map(|node| machine(node, true))
            .collect(),
        addresses: nodes.iter().filter_map(Node::private_ip).collect(),
    })
}

pub(super) async fn launch_failure(
    cloud: &Gcp,
    Group { id, zone, .. }: &Group,
) -> Result<Option<LaunchFailure>> {
    // The members show whether a launch is failing now. The list of errors also has past failures,
    // but only that list distinguishes attempts.
    if members(cloud, zone, id).await?.iter().all(|member| {
        member
            .last_attempt
            .as_ref()
            .is_none_or(|it| it.errors.is_none())
    }) {
        return Ok(None);
    }
    let errors = pages!(
        cloud.compute, "compute.instanceGroupManagers.list", id,
        items of InstanceGroupManagers.list_errors().set_zone(zone).set_instance_group_manager(id)
    )?;
    let last = errors
        .into_iter()
        .filter_map(|entry| entry.timestamp.zip(entry.error))
        .max_by(|a, b| a.0.cmp(&b.0));
    Ok(last.map(|(time, error)| {
        let cause = error.message.unwrap_or_default();
        let failure = Failure::Refused {
            status: 400,
            reasons: Vec::from_iter(error.code),
            message: cause.clone(),
        };
        LaunchFailure {
            id: time,
            cause,
            is_temporary: failure.is_busy(),
            error: failure.into_error("compute.instances.create", id),
        }
    }))
}
