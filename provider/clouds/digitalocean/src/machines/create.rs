//! Creates and starts Droplets.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use clouds::tags::{self as keys, PREFIX};
use clouds::{Bucket, ClusterRef, Error, Machine, MachineSpec, Result};
use http::Method;
use serde::Serialize;
use serde_json::json;

use super::droplets::{self, CREATED_AS};
use super::{ssh_key, user_data};
use crate::api::types::{Droplet, Resource};
use crate::api::{CHANGE_TIMEOUT, FRESH, LISTING_DELAY};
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
    let mut existing = droplets::of_cluster(&cloud.api, &cluster.anchor_id, FRESH).await?;
    existing.retain(|droplet| {
        droplets::machine(droplet, &spec.zone).is_some_and(|machine| machine.name() == spec.name())
    });
    let droplet = match existing
        .iter()
        .find(|droplet| Some(droplet.id.to_string()) != spec.replaces)
    {
        Some(droplet) => droplet.clone(),
        None => launch(cloud, cluster, spec, &existing).await?,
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

/// The API accepts a creation before it tries it. If it fails, the Droplet disappears.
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

/// `known` are the Droplets that the node already has.
async fn launch(
    cloud: &DigitalOcean,
    cluster: &ClusterRef,
    spec: &MachineSpec,
    known: &[Droplet],
) -> Result<Droplet> {
    let bucket = cloud.records.bucket(&spec.subnet_id);
    let folder = format!("{}{}/", user_data::folder(&cluster.anchor_id), spec.name());
    // A copy without a Droplet can be from a request of a killed apply that no list shows yet.
    for copy in bucket.list(&folder).await? {
        if known
            .iter()
            .any(|droplet| user_data::key(droplet).as_ref() == Some(&copy.key))
        {
            continue;
        }
        let is_late = |droplet: &Droplet| droplet.name == user_data::droplet_name(&copy.key);
        if let Some(late) = cloud
            .api
            .watch(LISTING_DELAY, |all: &[Droplet]| {
                all.iter().find(|one| is_late(one)).cloned()
            })
            .await?
        {
            let has_same_config = bucket
                .get(&copy.key)
                .await?
                .is_some_and(|content| content == spec.user_data.as_slice());
            if has_same_config && late.image.id.to_string() == spec.image_id {
                return Ok(late);
            }
            cloud.api.delete_all(is_late).await?;
        }
        bucket.delete(std::slice::from_ref(&copy.key)).await?;
    }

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
    let key = format!("{folder}{name}");
    bucket.put(&key, &spec.user_data, None).await?;
    let created = cloud
        .api
        .create(&name, &body, |droplet: &Droplet| droplet.name == name)
        .await;
    if matches!(created, Err(Error::Quota { .. } | Error::Capacity { .. })) {
        bucket.delete(&[key]).await?;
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
