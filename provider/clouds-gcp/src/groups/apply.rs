//! Creates, changes and deletes managed instance groups and their templates.

use std::collections::BTreeSet;

use clouds::gcp::naming;
use clouds::tags::{GROUP, POOL_ZONES, REVISION};
use clouds::{GroupSpec, MachineApi, NodeTemplate, Result};
use futures_util::future::try_join_all;
use google_cloud_compute_v1::model::managed_instance::InstanceStatus;
use google_cloud_compute_v1::model::{
    Duration, InstanceGroupManager, InstanceGroupManagersDeleteInstancesRequest,
    InstanceGroupManagersSetInstanceTemplateRequest, InstanceTemplate, Scheduling,
};

use super::policies;
use super::state::{as_backend, is_leaving, managers, members};
use crate::anchors::{Anchor, GroupLimits};
use crate::balancer::{INGRESS_PORTS, named_ports, targets};
use crate::client::Gcp;
use crate::compute::Location::{Global, Zone};
use crate::compute::{FRESH, Kind, change, last_segment, to_json, unsigned};
use crate::failure::{IN_USE, if_exists, unless};
use crate::machines::template::{item, properties};

/// Describes the nodes of an empty group for the autoscaler (`cloudprovider/gce/templates.go` in
/// kubernetes/autoscaler).
///
/// The autoscaler does not know Talos, and uses the distribution only to estimate reserved memory.
fn kube_env(template: &NodeTemplate, architecture: &str) -> String {
    let labels: Vec<String> = template
        .labels
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    let taints: Vec<String> = template
        .taints
        .iter()
        .map(|it| {
            if it.contains('=') {
                it.clone()
            } else {
                it.replacen(':', "=:", 1)
            }
        })
        .collect();
    let labels = labels.join(",");
    let taints = taints.join(",");
    format!(
        "AUTOSCALER_ENV_VARS: \
         node_labels={labels};node_taints={taints};os=linux;os_distribution=cos;arch={architecture}\n"
    )
}

/// Returns the template of a group. Templates cannot change, so the name ends in a hash of the
/// content.
async fn template(
    cloud: &Gcp,
    cluster: &Anchor,
    spec: &GroupSpec,
    group: &str,
) -> Result<InstanceTemplate> {
    let machine = &spec.machine;
    let zones = spec.pool_zones.join(",");
    let architecture = cloud
        .machine_type(&machine.machine_type)
        .await?
        .map_or_default(|it| it.architecture);
    let tags = [
        (GROUP, group),
        (REVISION, &spec.revision),
        (POOL_ZONES, &zones),
    ];
    let mut properties = properties(
        &cluster.data.id,
        machine,
        &machine.root_disk.volume_type,
        &tags,
    );
    let description = spec
        .node_template
        .as_ref()
        .map(|template| item("kube-env", &kube_env(template, &architecture)));
    properties
        .metadata
        .get_or_insert_default()
        .items
        .extend(description);
    // Preempted instances are stopped, because groups refuse the action `DELETE`.
    let spot = Scheduling::new()
        .set_provisioning_model("SPOT")
        .set_preemptible(true)
        // Without this duration, the shutdown begins with the notice, and leaves no time for a
        // drain.
        .set_preemption_notice_duration(Duration::new().set_seconds(120))
        .set_instance_termination_action("STOP");
    properties.scheduling = spec.spot.as_ref().map(|_| {
        spot.set_automatic_restart(false)
            .set_on_host_maintenance("TERMINATE")
    });
    let mut content = to_json(&properties);
    content.sort_all_objects();
    let name = format!("{group:.54}-{}", naming::hash(&content.to_string()));
    Ok(InstanceTemplate::new()
        .set_name(name)
        .set_description(cluster.owner())
        .set_properties(properties))
}

pub(super) async fn resize(cloud: &Gcp, zone: &str, name: &str, size: u32) -> Result<()> {
    let call = "compute.instanceGroupManagers.update";
    let size = size.cast_signed();
    change!(
        cloud.compute,
        call,
        name,
        InstanceGroupManagers
            .resize()
            .set_zone(zone)
            .set_instance_group_manager(name)
            .set_size(size)
    )
}

pub(super) async fn apply(cloud: &Gcp, cluster: &Anchor, spec: &GroupSpec) -> Result<()> {
    let compute = &cloud.compute;
    let pool = &spec.machine.pool;
    let zone = &spec.machine.zone;
    let name = &naming::group(&cluster.data.id, pool, zone);
    let limits = GroupLimits {
        pool: pool.clone(),
        min: spec.size.min,
        max: spec.size.max,
        autoscaled: spec.node_template.is_some(),
    };
    // Record the group in the anchor first, because reads and deletions look for groups only if the
    // anchor has any.
    cluster
        .update(cloud, &|anchor| {
            drop(anchor.data.groups.insert(name.clone(), limits.clone()));
        })
        .await?;
    let template = compute
        .ensure(&Global, &template(cloud, cluster, spec, name).await?)
        .await?
        .name
        .unwrap_or_default();
    let path = compute.path::<InstanceTemplate>(&Global, &template);
    let desired = policies::desired()
        .set_name(name)
        .set_description(cluster.owner())
        .set_base_instance_name(name)
        .set_instance_template(&path)
        .set_target_size(spec.initial_size.cast_signed())
        .set_named_ports(named_ports(INGRESS_PORTS));
    let InstanceGroupManager {
        instance_template,
        target_size,
        ..
    } = compute.ensure(&Zone(zone.clone()), &desired).await?;
    if last_segment(instance_template.as_ref()) != template {
        let body =
            InstanceGroupManagersSetInstanceTemplateRequest::new().set_instance_template(path);
        change!(
            compute,
            "compute.instanceGroupManagers.update",
            name,
            InstanceGroupManagers
                .set_instance_template()
                .set_zone(zone)
                .set_instance_group_manager(name)
                .set_body(body)
        )?;
    }
    if unsigned(target_size) < spec.size.min {
        resize(cloud, zone, name, spec.size.min).await?;
    } else if unsigned(target_size) > spec.size.max {
        cancel_launches(cloud, zone, name, unsigned(target_size) - spec.size.max).await?;
    }
    let (owner, backend) = as_backend(cloud, cluster, zone, name);
    targets::set_services(cloud, &owner, &backend, &spec.target_group_ids).await
}

/// Shrinks a group by up to `limit` instances that do not run. A resize could delete nodes that are
/// not drained.
async fn cancel_launches(cloud: &Gcp, zone: &str, name: &str, limit: u32) -> Result<()> {
    let mut waiting = members(cloud, zone, name).await?;
    waiting.retain(|member| {
        !is_leaving(member) && member.instance_status != Some(InstanceStatus::Running)
    });
    waiting.truncate(limit as usize);
    if waiting.is_empty() {
        return Ok(());
    }
    let body = InstanceGroupManagersDeleteInstancesRequest::new()
        .set_instances(waiting.into_iter().filter_map(|it| it.instance));
    change!(
        cloud.compute,
        "compute.instanceGroupManagers.update",
        name,
        InstanceGroupManagers
            .delete_instances()
            .set_zone(zone)
            .set_instance_group_manager(name)
            .set_body(body)
    )
}

async fn delete(cloud: &Gcp, cluster: &Anchor, manager: &InstanceGroupManager) -> Result<()> {
    let zone = last_segment(manager.zone.as_ref());
    let (owner, backend) = as_backend(cloud, cluster, zone, manager.name());
    targets::set_services(cloud, &owner, &backend, &[]).await?;
    cloud
        .compute
        .delete::<InstanceGroupManager>(&Zone(zone.to_owned()), manager.name())
        .await
}

/// Deletes the groups other than those with these pools and zones, and the templates that no group
/// has.
pub(crate) async fn delete_except(
    cloud: &Gcp,
    cluster: &Anchor,
    kept: &BTreeSet<(String, String)>,
) -> Result<()> {
    if cluster.data.groups.is_empty() {
        return Ok(());
    }
    let names: BTreeSet<String> = kept
        .iter()
        .map(|(pool, zone)| naming::group(&cluster.data.id, pool, zone))
        .collect();
    let (kept, others): (Vec<_>, Vec<_>) = managers(cloud, cluster, FRESH)
        .await?
        .into_iter()
        .partition(|it| names.contains(it.name()));
    try_join_all(others.iter().map(|manager| delete(cloud, cluster, manager))).await?;
    let mut unused = cloud
        .compute
        .list::<InstanceTemplate>(&Global, FRESH)
        .await?;
    unused.retain(|it| {
        it.owner() == cluster.owner()
            && kept
                .iter()
                .all(|group| last_segment(group.instance_template.as_ref()) != it.name())
    });
    for template in &unused {
        if kept.is_empty() {
            cloud
                .compute
                .delete::<InstanceTemplate>(&Global, template.name())
                .await?;
        } else {
            // Instances of a group can still use the template, which then stays.
            unless(
                IN_USE,
                if_exists(InstanceTemplate::delete(&cloud.compute, &Global, template.name()).await),
            )?;
        }
    }
    cluster
        .update(cloud, &|anchor| {
            anchor.data.groups.retain(|name, _| names.contains(name));
        })
        .await
        .map(drop)
}
