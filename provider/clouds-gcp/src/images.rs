//! Images of Talos. Google imports only from Cloud Storage, so a cluster has a bucket while it
//! imports one.

use std::sync::Arc;

use clouds::ResourceKind::Cluster;
use clouds::gcp::naming;
use clouds::tags::IMAGE;
use clouds::{Bucket, ClusterRef, DiskImageApi, DiskImageSource, DiskImageSpec, Error, Result};
use clouds_macros::async_trait;
use futures_util::StreamExt;
use google_cloud_compute_v1::model::image::{RawDisk, Status};
use google_cloud_compute_v1::model::{GuestOsFeature, Image, InstanceTemplate};
use serde_json::json;

use crate::anchors::{self, Anchor};
use crate::client::Gcp;
use crate::compute::Location::Global;
use crate::compute::{CACHED, FRESH, Kind};
use crate::failure::{if_exists, poll};
use crate::machines::template::tags_in;
use crate::machines::{node, user_data};
use crate::storage::StorageBucket;

/// Machine series since the third generation, and all with Arm, need gVNIC.
const FEATURES: [&str; 3] = ["UEFI_COMPATIBLE", "VIRTIO_SCSI_MULTIQUEUE", "GVNIC"];

fn bucket(cloud: &Gcp, cluster: &Anchor) -> StorageBucket {
    StorageBucket::new(cloud, &format!("inferadb-images-{}", cluster.data.nonce))
}

async fn delete_bucket(cloud: &Gcp, cluster: &Anchor) -> Result<()> {
    let bucket = bucket(cloud, cluster);
    if bucket.find(cloud).await?.is_some() {
        bucket.destroy(true).await
    } else {
        Ok(())
    }
}

fn failed(name: &str, message: String) -> Error {
    Error::Failed {
        operation: "compute.images.create",
        object: format!("`{name}`"),
        message,
    }
}

async fn import(
    cloud: &Gcp,
    cluster: &Anchor,
    name: &str,
    spec: &DiskImageSpec,
    source: &dyn DiskImageSource,
) -> Result<()> {
    let bucket = bucket(cloud, cluster);
    let key = format!("{name}.tar.gz");
    let mut parts = source
        .open()
        .await
        .map_err(|message| failed(name, message))?;
    // By default, deleted objects cost money for another week.
    bucket
        .create(
            cloud,
            json!({ "labels": spec.tags, "softDeletePolicy": { "retentionDurationSeconds": "0" } }),
        )
        .await?;
    let mut upload = bucket.upload(&key, None).await?;
    while let Some(part) = parts.next().await {
        upload
            .write(&part.map_err(|message| failed(name, message))?)
            .await?;
    }
    upload.complete().await?;
    let image = Image::new()
        .set_name(name)
        .set_description(cluster.owner())
        .set_architecture(if spec.architecture == "arm64" {
            "ARM64"
        } else {
            "X86_64"
        })
        .set_raw_disk(RawDisk::new().set_container_type("TAR").set_source(format!(
            "https://storage.googleapis.com/{}/{key}",
            bucket.name
        )))
        .set_guest_os_features(FEATURES.map(|feature| GuestOsFeature::new().set_type(feature)))
        .set_storage_locations([cloud.region()])
        .set_labels(&spec.tags);
    cloud.compute.ensure(&Global, &image).await.map(drop)
}

/// Waits for an import that still runs, and deletes a failed one. Returns whether the image exists.
async fn is_ready(cloud: &Gcp, cluster: &Anchor, name: &str) -> Result<bool> {
    let mut poll = poll();
    loop {
        let image = if_exists(Image::get(&cloud.compute, &Global, name).await)?;
        match image
            .filter(|image| image.owner() == cluster.owner())
            .and_then(|image| image.status)
        {
            None => return Ok(false),
            Some(Status::Ready) => return Ok(true),
            Some(Status::Failed) => {
                return cloud
                    .compute
                    .delete::<Image>(&Global, name)
                    .await
                    .map(|()| false);
            }
            Some(_) => {
                poll.pause_or_timeout(&format!("image `{name}`"), "imported")
                    .await?;
            }
        }
    }
}

async fn own_images(cloud: &Gcp, cluster_id: &str) -> Result<Vec<Image>> {
    let owner = anchors::owner(Cluster, cluster_id);
    Ok(cloud
        .compute
        .list::<Image>(&Global, CACHED)
        .await?
        .into_iter()
        .filter(|image| image.owner() == owner)
        .collect())
}

#[async_trait]
impl DiskImageApi for Gcp {
    async fn upload_image(
        &self,
        cluster: &ClusterRef,
        spec: &DiskImageSpec,
        source: &dyn DiskImageSource,
    ) -> Result<clouds::Image> {
        let DiskImageSpec {
            schematic,
            talos_version,
            architecture,
            ..
        } = spec;
        let name = naming::shorten(
            &format!(
                "{}-{}-{architecture}-{schematic}",
                cluster.anchor_id,
                talos_version.replace('.', "-")
            ),
            63,
        );
        let lock = Arc::clone(
            self.importing
                .lock()
                .await
                .entry(cluster.anchor_id.clone())
                .or_default(),
        );
        let _importing = lock.lock().await;
        let cluster = &anchors::require(self, Cluster, &cluster.anchor_id).await?;
        if !is_ready(self, cluster, &name).await? {
            import(self, cluster, &name, spec, source).await?;
            if !is_ready(self, cluster, &name).await? {
                return Err(failed(
                    &name,
                    "Google could not import it. Apply again".to_owned(),
                ));
            }
        }
        delete_bucket(self, cluster).await?;
        let id = self.compute.path::<Image>(&Global, &name);
        Ok(clouds::Image {
            id,
            name,
            architecture: architecture.clone(),
            needs_uefi: true,
        })
    }

    async fn uploaded_images(&self, cluster: &ClusterRef) -> Result<Vec<String>> {
        Ok(own_images(self, &cluster.anchor_id)
            .await?
            .iter()
            .map(|it| self.compute.path::<Image>(&Global, it.name()))
            .collect())
    }

    /// Also deletes the user data of instances that were lost.
    async fn delete_unused_images(&self, cluster: &ClusterRef) -> Result<()> {
        user_data::delete_unused(self, &cluster.anchor_id).await?;
        delete_unused(
            self,
            &anchors::require(self, Cluster, &cluster.anchor_id).await?,
        )
        .await
    }
}

/// Deletes the images that no instance or template of a cluster has.
pub(crate) async fn delete_unused(cloud: &Gcp, cluster: &Anchor) -> Result<()> {
    let nodes = node::of_cluster(cloud, &cluster.data.id, CACHED).await?;
    let mut templates = cloud
        .compute
        .list::<InstanceTemplate>(&Global, FRESH)
        .await?;
    templates.retain(|template| template.owner() == cluster.owner());
    let of_templates = templates
        .into_iter()
        .filter_map(|it| tags_in(it.properties?.metadata.as_ref())?.remove(IMAGE));
    let used: Vec<String> = nodes
        .iter()
        .map(|node| node.tag(IMAGE).to_owned())
        .chain(of_templates)
        .collect();
    for image in own_images(cloud, &cluster.data.id).await? {
        if !used.contains(&cloud.compute.path::<Image>(&Global, image.name())) {
            cloud.compute.delete::<Image>(&Global, image.name()).await?;
        }
    }
    delete_bucket(cloud, cluster).await
}
