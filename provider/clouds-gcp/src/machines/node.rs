//! Existing instances that have the provider's tags. The ID of a machine is the name of its
//! instance.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Duration;

use clouds::tags::{self, Tags};
use clouds::{Machine, MachineRole, MachineStatus, Result};
use google_cloud_compute_v1::model::instance::Status;
use google_cloud_compute_v1::model::{
    Disk, Instance, InstancesSetLabelsRequest, Metadata, ZoneSetLabelsRequest,
};
use serde_json::json;

use super::template::{
    SECRET_CLUSTER, SECRET_PREFIX, TAGS, USER_DATA, item, role_tag, tags_in, value,
};
use crate::client::Gcp;
use crate::compute::{CACHED, Kind, Location, change, last_segment};
use crate::failure::{if_exists, while_stale};
use crate::labels::LabelChange;

pub(crate) struct Node {
    pub(crate) instance: Box<Instance>,
    tags: Tags,
    /// Whether Secret Manager has the marker of its creation.
    is_recorded: bool,
}

/// Lists the nodes of all clusters, and their copies.
pub(crate) async fn all(cloud: &Gcp, max_age: Duration) -> Result<Vec<Node>> {
    // List the instances before the secrets. A secret is created before its instance, so every
    // listed node then has its marker.
    let instances = cloud.compute.list_zonal(max_age).await?;
    let secrets = cloud.secrets.list(max_age).await?;
    let recorded: BTreeSet<(&str, &str)> = secrets
        .iter()
        .filter_map(|secret| {
            Some((
                secret.id().strip_prefix(SECRET_PREFIX)?,
                secret.annotation(SECRET_CLUSTER),
            ))
        })
        .collect();
    let nodes = instances.into_iter().filter_map(Node::new);
    Ok(nodes
        .map(|node| Node {
            is_recorded: recorded.contains(&(node.id(), node.cluster_id())),
            ..node
        })
        .collect())
}

/// Returns an instance as if it also had these tags.
pub(super) async fn with_tags(cloud: &Gcp, id: &str, more: &Tags) -> Result<Option<Node>> {
    let instances = cloud.compute.list_zonal::<Instance>(CACHED).await?;
    Ok(instances
        .into_iter()
        .find(|instance| instance.name() == id)
        .map(|instance| Node {
            tags: tags_in(instance.metadata.as_ref())
                .into_iter()
                .flatten()
                .chain(more.clone())
                .collect(),
            instance: Box::new(instance),
            is_recorded: false,
        }))
}

/// Lists the nodes of a cluster, including those of groups.
pub(crate) async fn of_cluster(
    cloud: &Gcp,
    cluster_id: &str,
    max_age: Duration,
) -> Result<Vec<Node>> {
    Ok(all(cloud, max_age)
        .await?
        .into_iter()
        .filter(|node| node.cluster_id() == cluster_id && !node.is_copy())
        .collect())
}

pub(crate) async fn find(cloud: &Gcp, id: &str) -> Result<Option<Node>> {
    Ok(all(cloud, CACHED)
        .await?
        .into_iter()
        .find(|node| node.id() == id))
}

impl Node {
    pub(super) fn new(instance: Instance) -> Option<Self> {
        Some(Self {
            tags: tags_in(instance.metadata.as_ref())?,
            instance: Box::new(instance),
            is_recorded: false,
        })
    }

    pub(crate) fn id(&self) -> &str {
        self.instance.name()
    }

    pub(crate) fn tag(&self, key: &str) -> &str {
        self.tags.get(key).map_or("", String::as_str)
    }

    pub(crate) fn cluster_id(&self) -> &str {
        self.tag(tags::CLUSTER)
    }

    pub(super) fn zone(&self) -> &str {
        last_segment(self.instance.zone.as_ref())
    }

    pub(crate) fn location(&self) -> Location {
        Location::Zone(self.zone().to_owned())
    }

    /// Returns whether the instance is a copy of a node. Its name decides, because whoever can set
    /// its metadata can give it any tags, and an apply would then delete it.
    pub(crate) fn is_copy(&self) -> bool {
        if self.tags.contains_key(tags::INDEX) {
            return !self.is_recorded;
        }
        // The group `CLUSTER-POOL--ZONE` names its instances `GROUP-XXXX`.
        let group = self.tag(tags::GROUP);
        !group.starts_with(&format!("{}-", self.cluster_id()))
            || !group.contains("--")
            || self
                .id()
                .rsplit_once('-')
                .is_none_or(|(start, _)| start != group)
    }

    pub(super) fn user_data(&self) -> Option<&[u8]> {
        value(self.instance.metadata.as_ref(), USER_DATA).map(str::as_bytes)
    }

    pub(crate) fn private_ip(&self) -> Option<Ipv4Addr> {
        self.instance
            .network_interfaces
            .first()?
            .network_ip
            .as_ref()?
            .parse()
            .ok()
    }

    pub(super) fn disk_name(&self) -> &str {
        last_segment(
            self.instance
                .disks
                .first()
                .and_then(|disk| disk.source.as_ref()),
        )
    }

    pub(crate) fn status(&self) -> MachineStatus {
        match self.instance.status {
            Some(Status::Running) => MachineStatus::Running,
            Some(Status::Pending | Status::Provisioning | Status::Staging) => {
                MachineStatus::Pending
            }
            // Also `TERMINATED`: such an instance keeps its disk, and can start again.
            _ => MachineStatus::Stopped,
        }
    }

    /// Returns `None` for the nodes of groups, which have no index.
    pub(crate) fn machine(&self) -> Option<Machine> {
        let access = self
            .instance
            .network_interfaces
            .first()
            .and_then(|interface| interface.access_configs.first());
        Some(Machine {
            id: self.id().to_owned(),
            role: MachineRole::from_name(self.tag(tags::ROLE))?,
            pool: self.tag(tags::POOL).to_owned(),
            index: self.tag(tags::INDEX).parse().ok()?,
            machine_type: last_segment(self.instance.machine_type.as_ref()).to_owned(),
            zone: self.zone().to_owned(),
            status: self.status(),
            private_ip: self.private_ip(),
            public_ip: access.and_then(|access| access.nat_ip.as_ref()?.parse().ok()),
            talos_address: None,
            image_id: self.tag(tags::IMAGE).to_owned(),
            bundle_fingerprint: self.tag(tags::BUNDLE).to_owned(),
            tags: self
                .instance
                .labels
                .clone()
                .into_iter()
                .chain(self.tags.clone())
                .collect(),
        })
    }

    async fn current(&self, cloud: &Gcp) -> Result<Instance> {
        Instance::get(&cloud.compute, &self.location(), self.id()).await
    }

    /// Sets or removes a key of the metadata, depending on the current one. The API replaces all
    /// keys at once.
    pub(super) async fn set_metadata(
        &self,
        cloud: &Gcp,
        key: &str,
        new: &(dyn Fn(&Metadata) -> Option<String> + Sync),
    ) -> Result<()> {
        let call = "compute.instances.setMetadata";
        let zone = self.zone();
        let id = self.id();
        while_stale(|| async {
            let mut metadata = self.current(cloud).await?.metadata.unwrap_or_default();
            let new = new(&metadata);
            if value(Some(&metadata), key) == new.as_deref() {
                return Ok(());
            }
            metadata
                .items
                .retain(|item| item.key.as_deref() != Some(key));
            metadata.items.extend(new.map(|value| item(key, &value)));
            change!(
                cloud.compute,
                call,
                id,
                Instances
                    .set_metadata()
                    .set_zone(zone)
                    .set_instance(id)
                    .set_body(metadata)
            )
        })
        .await
    }

    pub(crate) async fn set_tag(&self, cloud: &Gcp, key: &str, value: &str) -> Result<()> {
        let with_tag = |metadata: &Metadata| {
            let mut tags = tags_in(Some(metadata)).unwrap_or_else(|| self.tags.clone());
            tags.insert(key.to_owned(), value.to_owned());
            Some(json!(tags).to_string())
        };
        self.set_metadata(cloud, TAGS, &with_tag).await
    }

    /// Returns the network tags that the node should have, unless it has exactly these. Another one
    /// would make the firewall rules of others apply to it.
    pub(crate) fn corrected_network_tags(&self) -> Option<BTreeSet<String>> {
        let role = MachineRole::from_name(self.tag(tags::ROLE))?;
        let desired = BTreeSet::from([
            self.cluster_id().to_owned(),
            role_tag(self.cluster_id(), role),
        ]);
        let actual: BTreeSet<String> = self
            .instance
            .tags
            .iter()
            .flat_map(|tags| tags.items.clone())
            .collect();
        (actual != desired).then_some(desired)
    }

    /// Restores the network tags, and changes the labels of the instance and its root disk.
    pub(crate) async fn retag(&self, cloud: &Gcp, labels: LabelChange<'_>) -> Result<()> {
        let compute = &cloud.compute;
        let zone = self.zone();
        let id = self.id();
        let name = self.disk_name();
        let attempt = || async {
            if let Some(desired) = self.corrected_network_tags() {
                let body = self
                    .current(cloud)
                    .await?
                    .tags
                    .unwrap_or_default()
                    .set_items(desired);
                change!(
                    compute,
                    "compute.instances.setTags",
                    id,
                    Instances
                        .set_tags()
                        .set_zone(zone)
                        .set_instance(id)
                        .set_body(body)
                )?;
            }
            if labels.of(&self.instance.labels).is_none() {
                return Ok(());
            }
            // The disk first, because the instance tells the next apply whether anything is left to
            // do.
            let Disk {
                labels: old,
                label_fingerprint,
                ..
            } = Disk::get(compute, &self.location(), name).await?;
            if let Some(new) = labels.of(&old) {
                let body = ZoneSetLabelsRequest::new()
                    .set_labels(new)
                    .set_or_clear_label_fingerprint(label_fingerprint);
                change!(
                    compute,
                    "compute.disks.setLabels",
                    name,
                    Disks
                        .set_labels()
                        .set_zone(zone)
                        .set_resource(name)
                        .set_body(body)
                )?;
            }
            let Instance {
                labels: old,
                label_fingerprint,
                ..
            } = self.current(cloud).await?;
            let Some(new) = labels.of(&old) else {
                return Ok(());
            };
            let body = InstancesSetLabelsRequest::new()
                .set_labels(new)
                .set_or_clear_label_fingerprint(label_fingerprint);
            change!(
                compute,
                "compute.instances.setLabels",
                id,
                Instances
                    .set_labels()
                    .set_zone(zone)
                    .set_instance(id)
                    .set_body(body)
            )
        };
        // A group can delete its instances at any time.
        if_exists(Box::pin(while_stale(attempt)).await).map(drop)
    }
}
