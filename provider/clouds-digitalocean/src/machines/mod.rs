//! The machines of clusters.

mod create;
pub(crate) mod droplets;
pub(crate) mod launches;
pub(crate) mod ssh_key;
mod user_data;

use clouds::tags::{Tags, of_provider};
use clouds::{ClusterRef, Error, Image, Machine, MachineApi, MachineSpec, MachineType, Result};
use clouds_macros::async_trait;

use self::launches::Launch;
use crate::anchors::{self, Anchor};
use crate::api::types::Droplet;
use crate::api::{CACHED, FRESH};
use crate::client::DigitalOcean;
use crate::images::{self, ARCHITECTURE};
use crate::tags::{self, MachineTag};

#[async_trait]
impl MachineApi for DigitalOcean {
    async fn machine_type(&self, name: &str) -> Result<Option<MachineType>> {
        // The list of Droplets leaves out those with GPUs, so their nodes would look lost.
        if name.starts_with("gpu-") {
            return Err(Error::Unsupported {
                feature: format!("size `{name}`"),
                message: "choose a size without a GPU".to_owned(),
            });
        }
        let sizes = self.api.sizes().await?;
        let size = sizes.iter().find(|size| {
            size.slug == name && size.regions.iter().any(|region| region == self.region())
        });
        Ok(size.map(|size| MachineType {
            name: size.slug.clone(),
            architecture: ARCHITECTURE.to_owned(),
            vcpus: size.vcpus,
            memory_mib: size.memory,
            zones: vec![self.region().to_owned()],
            boots_uefi: false,
        }))
    }

    async fn image(&self, talos_version: &str, _: &str, image_id: Option<&str>) -> Result<Image> {
        let id = image_id.ok_or_else(|| Error::NotFound {
            object: format!("a public image of Talos {talos_version}"),
            message: "on DigitalOcean, each cluster imports its own".to_owned(),
        })?;
        images::custom(self, id).await
    }

    async fn machines(&self, cluster_anchor_id: &str) -> Result<Vec<Machine>> {
        let droplets = droplets::of_cluster(self, cluster_anchor_id, CACHED).await?;
        let mut machines: Vec<Machine> = droplets
            .iter()
            .filter_map(|droplet| droplets::machine(droplet, self.region()))
            .collect();
        machines.sort_by(|a, b| {
            (a.role, &a.pool, a.index, &a.id).cmp(&(b.role, &b.pool, b.index, &b.id))
        });
        Ok(machines)
    }

    async fn find_machine(
        &self,
        _: &str,
        machine_id: &str,
        tags: &Tags,
    ) -> Result<Option<Machine>> {
        let droplet = droplets::by_id(&self.api, machine_id).await?;
        Ok(droplet.and_then(|droplet| droplets::machine_with(&droplet, self.region(), tags)))
    }

    async fn restore_machine(&self, cluster_anchor_id: &str, machine: &Machine) -> Result<()> {
        let Some(droplet) = droplets::current(&self.api, &machine.id).await? else {
            return Ok(());
        };
        let launch = Launch {
            vpc: droplet.vpc_uuid.clone(),
            cluster_id: cluster_anchor_id.to_owned(),
            node: machine.name(),
            name: machine
                .tags
                .get(droplets::CREATED_AS)
                .unwrap_or(&droplet.name)
                .clone(),
            id: None,
        };
        launch.confirm(self, &droplet).await?;
        let (right, wrong): (Vec<_>, Vec<_>) =
            MachineTag::all(&droplet.tags).into_iter().partition(|tag| {
                tag.cluster_id == cluster_anchor_id
                    && machine.tags.get(&tag.key) == Some(&tag.value)
            });
        let droplet = [droplet];
        for (key, value) in of_provider(&machine.tags) {
            if right.iter().all(|tag| tag.key != key) {
                let tag = MachineTag {
                    cluster_id: cluster_anchor_id.to_owned(),
                    key,
                    version: 0,
                    value,
                };
                tags::add(&self.api, &tag.name(), &droplet).await?;
            }
        }
        for tag in wrong {
            tags::remove(&self.api, &tag.name(), &droplet).await?;
        }
        Ok(())
    }

    async fn create_machine(&self, cluster: &ClusterRef, spec: &MachineSpec) -> Result<Machine> {
        create::create(self, cluster, spec).await
    }

    async fn tag_machine(&self, machine_id: &str, key: &str, value: &str) -> Result<()> {
        let missing = || anchors::deleted("Droplet", machine_id);
        let droplet = droplets::current(&self.api, machine_id)
            .await?
            .ok_or_else(missing)?;
        let cluster_id = droplets::cluster_id(&droplet).ok_or_else(missing)?;
        let mut previous = MachineTag::all(&droplet.tags);
        previous.retain(|tag| tag.key == key);
        let droplet = [droplet];
        if previous.pop_if(|last| last.value == value).is_none() {
            let version = previous
                .last()
                .map_or(0, |last| last.version.saturating_add(1));
            let tag = MachineTag {
                cluster_id,
                key: key.to_owned(),
                version,
                value: value.to_owned(),
            };
            tags::add(&self.api, &tag.name(), &droplet).await?;
        }
        for tag in previous {
            tags::remove(&self.api, &tag.name(), &droplet).await?;
        }
        Ok(())
    }

    async fn terminate_machines(&self, machine_ids: &[String]) -> Result<()> {
        let is_wanted = |droplet: &Droplet| machine_ids.contains(&droplet.id.to_string());
        let droplets = self.api.filter(CACHED, is_wanted).await?;
        self.api.delete_all(is_wanted).await?;
        for droplet in &droplets {
            if let Some(launch) = launches::of_droplet(self, droplet).await? {
                launch.delete(self).await?;
            }
        }
        Ok(())
    }
}

/// Deletes the Droplets of a cluster, also those that have no tags yet, and the copies of their
/// user data.
pub(crate) async fn delete_all(cloud: &DigitalOcean, cluster: &Anchor) -> Result<()> {
    let launches = launches::of_cluster(cloud, &cluster.data.id, FRESH).await?;
    let is_own = |droplet: &Droplet| launches.iter().any(|launch| launch.has_created(droplet));
    cloud.api.delete_all(is_own).await?;
    for launch in &launches {
        launch.delete(cloud).await?;
    }
    Ok(())
}
