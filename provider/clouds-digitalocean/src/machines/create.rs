//! Creates and starts Droplets.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use clouds::tags::{self as keys, PREFIX};
use clouds::{ClusterRef, Error, Machine, MachineSpec, Result};
use http::Method;
use serde::Serialize;
use serde_json::json;

use super::droplets::{self, CREATED_AS};
use super::launches::{self, Launch};
use super::ssh_key;
use crate::api::types::{Droplet, Resource};
use crate::api::{CACHED, CHANGE_TIMEOUT, FRESH, LISTING_DELAY};
use crate::client::DigitalOcean;
use crate::tags::MachineTag;
use crate::{naming, tags};

/// A new Droplet can be missing at first (digitalocean/terraform-provider-digitalocean#1486).
const LISTING_TIMEOUT: Duration = Duration::from_mins(5);

#[derive(Serialize)]
struct NewDroplet<'a> {
    name: &'a str,
    region: &'a str,
    size: &'a str,
    image: u64,
    vpc_uuid: &'a str,
    ssh_keys: [u64; 1],
    tags: Vec<String>,
    user_data: &'a str,
    with_droplet_agent: bool,
}

pub(super) async fn create(
    cloud: &DigitalOcean,
    cluster: &ClusterRef,
    spec: &MachineSpec,
) -> Result<Machine> {
    let nodes = droplets::of_cluster(cloud, &cluster.anchor_id, FRESH).await?;
    let existing = nodes.iter().find(|droplet| {
        droplets::machine(droplet, &spec.zone).is_some_and(|machine| {
            machine.name() == spec.name() && Some(machine.id) != spec.replaces
        })
    });
    let droplet = match existing {
        Some(droplet) => droplet.clone(),
        None => match resume(cloud, cluster, spec, &nodes).await? {
            Some(droplet) => droplet,
            None => launch(cloud, cluster, spec).await?,
        },
    };
    if droplet.status == "off"
        && cloud
            .api
            .wait(&droplet, "unlocked", |droplet| !droplet.locked)
            .await?
            .status
            == "off"
    {
        let path = format!("{}/actions", droplet.path());
        cloud
            .api
            .change(
                Droplet::UPDATE,
                Method::POST,
                &path,
                Some(&json!({ "type": "power_on" })),
            )
            .await?;
    }
    wait_until_active(cloud, spec, &droplet).await
}

/// Waits until a new Droplet runs. The API accepts a creation before it tries it, and the Droplet
/// disappears if that fails.
async fn wait_until_active(
    cloud: &DigitalOcean,
    spec: &MachineSpec,
    droplet: &Droplet,
) -> Result<Machine> {
    let started = Instant::now();
    let was_listed = AtomicBool::new(false);
    let outcome = |all: &[Droplet]| {
        let Some(current) = all
            .iter()
            .find(|other| other.id == droplet.id && other.status != "archive")
        else {
            let is_lost = was_listed.load(Ordering::Relaxed) || started.elapsed() > LISTING_TIMEOUT;
            return is_lost.then(|| {
                Err(failed(
                    spec,
                    "DigitalOcean accepted the Droplet, but then deleted it. Apply again",
                ))
            });
        };
        was_listed.store(true, Ordering::Relaxed);
        let machine = droplets::machine(current, &spec.zone)
            .filter(|_| current.status == "active" && !current.locked)?;
        (machine.private_ip.is_some() && machine.public_ip.is_some()).then_some(Ok(machine))
    };
    let timeout = || Error::Timeout {
        object: format!("Droplet `{}`", droplet.name),
        awaited: "active",
        seconds: CHANGE_TIMEOUT.as_secs(),
    };
    cloud
        .api
        .watch(CHANGE_TIMEOUT, outcome)
        .await?
        .ok_or_else(timeout)?
}

fn failed(spec: &MachineSpec, message: &str) -> Error {
    Error::Failed {
        operation: Droplet::CREATE,
        object: format!("machine `{}`", spec.name()),
        message: message.to_owned(),
    }
}

/// Returns the Droplet that a killed apply has requested for this node, if no list has shown it yet
/// and it fits the spec. Deletes the node's launches that have no Droplet.
async fn resume(
    cloud: &DigitalOcean,
    cluster: &ClusterRef,
    spec: &MachineSpec,
    nodes: &[Droplet],
) -> Result<Option<Droplet>> {
    let mut launches = launches::of_cluster(cloud, &cluster.anchor_id, CACHED).await?;
    launches.retain(|launch| launch.node == spec.name());
    for launch in launches {
        let is_own = |droplet: &Droplet| droplet.status != "archive" && launch.has_created(droplet);
        // A listed Droplet may run workloads, so only a planned step deletes it.
        if let Some(listed) = nodes.iter().find(|node| is_own(node)) {
            if Some(listed.id.to_string()) == spec.replaces {
                continue;
            }
            let message = format!(
                "its Droplet `{}` exists, but has other tags. Restore them, or drain and delete it",
                listed.id
            );
            return Err(failed(spec, &message));
        }
        let find = |all: &[Droplet]| all.iter().find(|one| is_own(one)).cloned();
        if let Some(late) = cloud.api.watch(LISTING_DELAY, find).await? {
            let copy = launch.user_data(cloud).await?;
            let has_same_config = copy.is_some_and(|content| *content == spec.user_data.as_slice());
            if has_same_config && late.image.id.to_string() == spec.image_id {
                launch.confirm(cloud, &late).await?;
                return Ok(Some(late));
            }
            cloud.api.delete_all(is_own).await?;
        }
        launch.delete(cloud).await?;
    }
    Ok(None)
}

async fn launch(cloud: &DigitalOcean, cluster: &ClusterRef, spec: &MachineSpec) -> Result<Droplet> {
    let name = naming::new_droplet(&cluster.name, &spec.name());
    let body = NewDroplet {
        name: &name,
        region: cloud.region(),
        size: &spec.machine_type,
        image: spec
            .image_id
            .parse()
            .map_err(|_| failed(spec, "the ID of its image is not a number"))?,
        vpc_uuid: &spec.subnet_id,
        ssh_keys: [ssh_key::ensure(&cloud.api, &cluster.anchor_id).await?.id],
        tags: tag_names(cluster, spec, &name),
        user_data: std::str::from_utf8(&spec.user_data)
            .map_err(|_| failed(spec, "its user data is not text"))?,
        with_droplet_agent: false,
    };
    let launch = Launch {
        vpc: spec.subnet_id.clone(),
        cluster_id: cluster.anchor_id.clone(),
        node: spec.name(),
        name: name.clone(),
        id: None,
    };
    launch.announce(cloud, &spec.user_data).await?;
    let created = cloud
        .api
        .create(&name, &body, |droplet: &Droplet| droplet.name == name)
        .await;
    match &created {
        Ok(droplet) => launch.confirm(cloud, droplet).await?,
        Err(Error::Quota { .. } | Error::Capacity { .. }) => launch.delete(cloud).await?,
        Err(_) => {}
    }
    created
}

fn tag_names(cluster: &ClusterRef, spec: &MachineSpec, name: &str) -> Vec<String> {
    let index = spec.index.to_string();
    let identity = [
        (CREATED_AS, name),
        (keys::ROLE, spec.role.as_str()),
        (keys::POOL, &spec.pool),
        (keys::INDEX, &index),
        (keys::BUNDLE, &spec.bundle_fingerprint),
        (keys::REPLACES, spec.replaces.as_deref().unwrap_or_default()),
    ];
    let others = spec
        .tags
        .iter()
        .filter(|(key, _)| key.starts_with(PREFIX))
        .map(|(key, value)| (key.as_str(), value.as_str()));
    let own = identity
        .into_iter()
        .filter(|(_, value)| !value.is_empty())
        .chain(others)
        .map(|(key, value)| {
            MachineTag {
                cluster_id: cluster.anchor_id.clone(),
                key: key.to_owned(),
                version: 0,
                value: value.to_owned(),
            }
            .name()
        });
    std::iter::once(naming::tag(&cluster.anchor_id))
        .chain(own)
        .chain(tags::of_user(&spec.tags))
        .collect()
}
