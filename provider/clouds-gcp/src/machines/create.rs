//! Creates and starts single instances.

use clouds::{Error, Machine, MachineSpec, ResourceKind, Result, tags};
use google_cloud_compute_v1::model::Instance;
use google_cloud_compute_v1::model::instance::Status;

use super::node::{self, Node};
use super::template::properties;
use super::user_data;
use crate::anchors;
use crate::client::Gcp;
use crate::compute::{FRESH, Kind, Location, change};
use crate::failure::{if_exists, poll};

pub(super) async fn create(cloud: &Gcp, cluster_id: &str, spec: &MachineSpec) -> Result<Machine> {
    let is_same = |machine: &Machine| {
        machine.name() == spec.name() && Some(&machine.id) != spec.replaces.as_ref()
    };
    let existing = node::of_cluster(cloud, cluster_id, FRESH)
        .await?
        .iter()
        .filter_map(Node::machine)
        .find(is_same);
    let (id, zone) = match existing {
        Some(machine) => (machine.id, machine.zone),
        None => (
            Box::pin(launch(cloud, cluster_id, spec)).await?,
            spec.zone.clone(),
        ),
    };
    user_data::confirm_name(cloud, cluster_id, &id).await?;
    start(cloud, &zone, &id).await
}

fn instance(cluster_id: &str, spec: &MachineSpec, name: &str) -> Instance {
    let index = spec.index.to_string();
    let tags = [
        (tags::INDEX, index.as_str()),
        (tags::REPLACES, spec.replaces.as_deref().unwrap_or_default()),
    ];
    let common = properties(
        cluster_id,
        spec,
        &format!(
            "zones/{}/diskTypes/{}",
            spec.zone, spec.root_disk.volume_type
        ),
        &tags,
    );
    Instance::new()
        .set_name(name)
        .set_description(anchors::owner(ResourceKind::Cluster, cluster_id))
        .set_machine_type(format!(
            "zones/{}/machineTypes/{}",
            spec.zone, spec.machine_type
        ))
        .set_disks(common.disks)
        .set_network_interfaces(common.network_interfaces)
        .set_service_accounts(common.service_accounts)
        .set_labels(common.labels)
        .set_or_clear_tags(common.tags)
        .set_or_clear_metadata(common.metadata)
}

/// Returns the name of the new instance.
async fn launch(cloud: &Gcp, cluster_id: &str, spec: &MachineSpec) -> Result<String> {
    let at = Location::Zone(spec.zone.clone());
    let mut poll = poll();
    loop {
        let name = user_data::reserve_name(cloud, cluster_id, spec).await?;
        user_data::store_if_withheld(cloud, &name, spec).await?;
        let desired = instance(cluster_id, spec, &name);
        let actual = cloud
            .compute
            .ensure(&at, &desired)
            .await?
            .metadata
            .unwrap_or_default();
        if desired
            .metadata
            .unwrap_or_default()
            .items
            .iter()
            .all(|item| actual.items.contains(item))
        {
            return Ok(name);
        }
        // It comes from the request of a killed apply, which had other secrets or settings.
        cloud.compute.delete::<Instance>(&at, &name).await?;
        user_data::delete(cloud, &name).await?;
        poll.pause_or_timeout(&format!("machine `{}`", spec.name()), "created")
            .await?;
    }
}

/// Starts an instance if it is stopped, and waits until it runs.
async fn start(cloud: &Gcp, zone: &str, id: &str) -> Result<Machine> {
    let compute = &cloud.compute;
    let object = format!("instance `{id}`");
    let mut poll = poll();
    let at = Location::Zone(zone.to_owned());
    loop {
        // Read the instance from the list, so that later reads of the list have it too.
        let node = compute
            .list(&at, FRESH)
            .await?
            .into_iter()
            .filter_map(Node::new)
            .find(|node| node.id() == id);
        match node.and_then(|node| node.machine().zip(node.instance.status)) {
            Some((machine, Status::Running)) => return Ok(machine),
            Some((_, Status::Terminated | Status::Stopped)) => {
                change!(
                    compute,
                    "compute.instances.start",
                    id,
                    Instances.start().set_zone(zone).set_instance(id)
                )?;
            }
            Some((_, Status::Suspended)) => {
                change!(
                    compute,
                    "compute.instances.resume",
                    id,
                    Instances.resume().set_zone(zone).set_instance(id)
                )?;
            }
            None if if_exists(Instance::get(compute, &at, id).await)?.is_none() => {
                let message = "Google accepted it, but then deleted it. Apply again".to_owned();
                return Err(Error::Failed {
                    operation: "compute.instances.create",
                    object,
                    message,
                });
            }
            _ => {}
        }
        poll.pause_or_timeout(&object, "running").await?;
    }
}
