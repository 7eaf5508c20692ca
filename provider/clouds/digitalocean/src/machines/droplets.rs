//! Droplets as machines.

use std::time::Duration;

use clouds::tags::{self, Tags};
use clouds::{Machine, MachineRole, MachineStatus, Result};

use crate::api::Api;
use crate::api::types::Droplet;
use crate::tags::MachineTag;

/// Tag with the name that a Droplet was created with. Anyone can rename it.
pub(super) const CREATED_AS: &str = "inferadb.com/droplet";

/// Returns the ID of the cluster that has created a Droplet.
pub(super) fn cluster_id(droplet: &Droplet) -> Option<String> {
    MachineTag::all(&droplet.tags)
        .into_iter()
        .find(|tag| tag.key == CREATED_AS)
        .map(|tag| tag.cluster_id)
}

pub(crate) async fn of_cluster(api: &Api, id: &str, max_age: Duration) -> Result<Vec<Droplet>> {
    api.filter(max_age, |droplet: &Droplet| {
        droplet.status != "archive" && cluster_id(droplet).as_deref() == Some(id)
    })
    .await
}

/// Returns `None` if the Droplet does not have the tags of a machine.
pub(super) fn machine(droplet: &Droplet, zone: &str) -> Option<Machine> {
    let tags: Tags = MachineTag::all(&droplet.tags)
        .into_iter()
        .map(|tag| (tag.key, tag.value))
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
