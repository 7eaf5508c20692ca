//! The machines of clusters.

mod create;
pub(crate) mod node;
pub(crate) mod template;
mod types;
pub(crate) mod user_data;

use std::collections::BTreeMap;

use clouds::tags::{self, Tags};
use clouds::{
    ClusterRef, Error, Image, Machine, MachineApi, MachineSpec, MachineType, ResourceKind, Result,
    RootDisk, RootDiskApi,
};
use clouds_macros::async_trait;
use futures_util::future::try_join_all;
use google_cloud_compute_v1::model::image::Architecture;
use google_cloud_compute_v1::model::{Disk, DisksResizeRequest, Instance};
use serde_json::json;

use self::node::Node;
use crate::anchors;
use crate::balancer::Balancer;
use crate::client::Gcp;
use crate::compute::{CACHED, FRESH, Kind, change, read};
use crate::failure::deleted;

#[async_trait]
impl MachineApi for Gcp {
    async fn machine_type(&self, name: &str) -> Result<Option<MachineType>> {
        types::find(self, name).await
    }

    /// There are no official images: each cluster imports its own.
    async fn image(
        &self,
        talos_version: &str,
        architecture: &str,
        image_id: Option<&str>,
    ) -> Result<Image> {
        let id = image_id.unwrap_or(talos_version);
        let ["projects", project, "global", "images", name] = id.split('/').collect::<Vec<_>>()[..]
        else {
            let message = "use the form `projects/PROJECT/global/images/NAME`".to_owned();
            return Err(Error::NotFound {
                object: format!("image `{id}`"),
                message,
            });
        };
        let image = read!(
            self.compute,
            "compute.images.get",
            id,
            Images.get().set_project(project).set_image(name)
        )?;
        let architecture = match image.architecture {
            Some(Architecture::Arm64) => "arm64",
            Some(Architecture::X8664) => "amd64",
            _ => architecture,
        };
        Ok(Image {
            id: id.to_owned(),
            name: name.to_owned(),
            architecture: architecture.to_owned(),
            needs_uefi: false,
        })
    }

    async fn machines(&self, cluster_anchor_id: &str) -> Result<Vec<Machine>> {
        let mut machines: Vec<_> = node::of_cluster(self, cluster_anchor_id, CACHED)
            .await?
            .iter()
            .filter_map(Node::machine)
            .collect();
        machines.sort_by(|a, b| {
            (a.role, &a.pool, a.index, &a.id).cmp(&(b.role, &b.pool, b.index, &b.id))
        });
        set_talos_addresses(self, cluster_anchor_id, &mut machines).await?;
        Ok(machines)
    }

    async fn find_machine(
        &self,
        cluster_anchor_id: &str,
        machine_id: &str,
        tags: &Tags,
    ) -> Result<Option<Machine>> {
        let mut machine = node::with_tags(self, machine_id, tags)
            .await?
            .and_then(|node| node.machine());
        set_talos_addresses(self, cluster_anchor_id, machine.as_mut_slice()).await?;
        Ok(machine)
    }

    async fn restore_machine(&self, cluster_anchor_id: &str, machine: &Machine) -> Result<()> {
        let tags = tags::of_provider(&machine.tags);
        let Some(node) = node::with_tags(self, &machine.id, &tags).await? else {
            return Ok(());
        };
        user_data::confirm_name(self, cluster_anchor_id, &machine.id).await?;
        node.set_metadata(self, template::TAGS, &|_| Some(json!(tags).to_string()))
            .await
    }

    async fn create_machine(&self, cluster: &ClusterRef, spec: &MachineSpec) -> Result<Machine> {
        let mut machine = create::create(self, &cluster.anchor_id, spec).await?;
        set_talos_addresses(self, &cluster.anchor_id, std::slice::from_mut(&mut machine)).await?;
        Ok(machine)
    }

    async fn tag_machine(&self, machine_id: &str, key: &str, value: &str) -> Result<()> {
        node::find(self, machine_id)
            .await?
            .ok_or_else(|| deleted(machine_id))?
            .set_tag(self, key, value)
            .await
    }

    async fn terminate_machines(&self, machine_ids: &[String]) -> Result<()> {
        let mut nodes = node::all(self, FRESH).await?;
        nodes.retain(|node| !node.is_copy() && machine_ids.iter().any(|id| id == node.id()));
        try_join_all(nodes.iter().map(|node| delete(self, node)))
            .await
            .map(drop)
    }
}

#[async_trait]
impl RootDiskApi for Gcp {
    async fn change_disk(&self, machine_id: &str, disk: &RootDisk) -> Result<bool> {
        let node = node::find(self, machine_id)
            .await?
            .ok_or_else(|| deleted(machine_id))?;
        let zone = node.zone();
        let name = node.disk_name();
        let current = root_disk(&Disk::get(&self.compute, &node.location(), name).await?);
        if current.volume_type != disk.volume_type {
            let message = format!("restore `{}`, or replace the node", current.volume_type);
            return Err(Error::Unsupported {
                feature: format!("changing the type of disk `{name}`"),
                message,
            });
        }
        let grows = current.size_gib < disk.size_gib;
        let body = DisksResizeRequest::new().set_size_gb(disk.size_gib);
        if grows {
            change!(
                self.compute,
                "compute.disks.resize",
                name,
                Disks.resize().set_zone(zone).set_disk(name).set_body(body)
            )?;
        }
        Ok(grows)
    }
}

/// In a private region with a public endpoint, a control-plane node behind the load balancer
/// forwards calls to the others.
async fn set_talos_addresses(
    cloud: &Gcp,
    cluster_id: &str,
    machines: &mut [Machine],
) -> Result<()> {
    let cluster = anchors::cached(cloud, ResourceKind::Cluster, cluster_id).await?;
    let Some(cluster) =
        cluster.filter(|cluster| cluster.data.network.private && cluster.data.public)
    else {
        return Ok(());
    };
    let Some(host) = Balancer::api(cloud, &cluster).read_address().await? else {
        return Ok(());
    };
    for machine in machines {
        machine.talos_address = machine
            .private_ip
            .map(|address| format!("{host}/{address}"));
    }
    Ok(())
}

fn root_disk(disk: &Disk) -> RootDisk {
    template::root_disk(
        disk.size_gb,
        disk.r#type.as_ref(),
        disk.disk_encryption_key.as_ref(),
    )
}

/// Returns the root disks of a cluster by machine ID.
pub(crate) async fn root_disks(
    cloud: &Gcp,
    cluster_id: &str,
) -> Result<BTreeMap<String, RootDisk>> {
    let nodes = node::of_cluster(cloud, cluster_id, CACHED).await?;
    let disks = cloud.compute.list_zonal::<Disk>(CACHED).await?;
    let entry = |node: &Node| {
        Some((
            node.id().to_owned(),
            root_disk(disks.iter().find(|it| it.name() == node.disk_name())?),
        ))
    };
    Ok(nodes.iter().filter_map(entry).collect())
}

async fn delete(cloud: &Gcp, node: &Node) -> Result<()> {
    cloud
        .compute
        .delete::<Instance>(&node.location(), node.id())
        .await?;
    user_data::delete(cloud, node.id()).await
}

pub(crate) async fn delete_all(cloud: &Gcp, cluster_id: &str) -> Result<()> {
    try_join_all(
        node::of_cluster(cloud, cluster_id, FRESH)
            .await?
            .iter()
            .map(|node| delete(cloud, node)),
    )
    .await?;
    user_data::delete_unused(cloud, cluster_id).await
}
