//! Droplets as machines.

use std::time::Duration;

use clouds::tags::{self, Tags};
use clouds::{Machine, MachineRole, MachineStatus, Result};
use s3_client::if_exists;

use super::launches;
use crate::api::types::{Droplet, Resource};
use crate::api::{Api, CACHED};
use crate::client::DigitalOcean;
use crate::tags::MachineTag;

/// Tag with the name that a Droplet was created with. Anyone can rename it.
pub(super) const CREATED_AS: &str = "inferadb.com/droplet";

/// Returns the ID of the cluster in the tags of a Droplet.
pub(crate) fn cluster_id(droplet: &Droplet) -> Option<String> {
    MachineTag::all(&droplet.tags)
        .into_iter()
        .find(|tag| tag.key == CREATED_AS)
        .map(|tag| tag.cluster_id)
}

/// Lists the Droplets that were created for a cluster, whatever their tags are.
pub(crate) async fn of_cluster(
    cloud: &DigitalOcean,
    id: &str,
    max_age: Duration,
) -> Result<Vec<Droplet>> {
    // List the Droplets before the launches. A launch is recorded before its Droplet exists, so
    // every listed Droplet then has its launch.
    let all = cloud.api.list::<Droplet>(max_age).await?;
    let launches = launches::of_cluster(cloud, id, max_age).await?;
    let is_own = |droplet: &&Droplet| {
        droplet.status != "archive" && launches.iter().any(|launch| launch.has_created(droplet))
    };
    Ok(all.iter().filter(is_own).cloned().collect())
}

/// Reads a Droplet before a change.
pub(super) async fn current(api: &Api, id: &str) -> Result<Option<Droplet>> {
    let path = format!("{}/{id}", Droplet::PATH);
    let droplet = if_exists(api.get::<Droplet>(Droplet::READ, &path, Droplet::KEY).await)?;
    Ok(droplet.filter(|droplet| droplet.status != "archive"))
}

/// Finds a Droplet in the list that all reads share.
pub(super) async fn by_id(api: &Api, id: &str) -> Result<Option<Droplet>> {
    api.find(CACHED, |droplet: &Droplet| {
        droplet.status != "archive" && droplet.id.to_string() == id
    })
    .await
}

/// Returns `None` if the Droplet does not have the tags of a machine.
pub(crate) fn machine(droplet: &Droplet, zone: &str) -> Option<Machine> {
    machine_with(droplet, zone, &Tags::new())
}

/// Describes a Droplet as if it also had these tags.
pub(super) fn machine_with(droplet: &Droplet, zone: &str, more: &Tags) -> Option<Machine> {
    let tags: Tags = MachineTag::all(&droplet.tags)
        .into_iter()
        .map(|tag| (tag.key, tag.value))
        .chain(more.clone())
        .collect();
    Some(Machine {
        id: droplet.id.to_string(),
        role: MachineRole::from_name(tags.get(tags::ROLE)?)?,
        pool: tags.get(tags::POOL).cloned().unwrap_or_default(),
        index: tags.get(tags::INDEX)?.parse().ok()?,
        machine_type: droplet.size_slug.clone(),
        zone: zone.to_owned(),
        status: match droplet.status.as_str() {
            "active" => MachineStatus::Running,
            "off" => MachineStatus::Stopped,
            "archive" => MachineStatus::Terminated,
            _ => MachineStatus::Pending,
        },
        private_ip: droplet.address("private"),
        public_ip: droplet.address("public"),
        talos_address: None,
        image_id: droplet.image.id.to_string(),
        bundle_fingerprint: tags.get(tags::BUNDLE).cloned().unwrap_or_default(),
        tags,
    })
}
