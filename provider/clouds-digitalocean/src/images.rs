//! Images of Talos. DigitalOcean downloads them from the Image Factory itself.
//!
//! Anyone in the team can give an image any name. So the bucket of the region decides which images
//! nodes boot and applies delete, as it does for Droplets.

use std::time::Duration;

use clouds::ResourceKind::Cluster;
use clouds::poll::Poll;
use clouds::{Bucket, ClusterRef, DiskImageApi, DiskImageSource, DiskImageSpec, Error, Result};
use clouds_macros::async_trait;
use s3_client::{S3Bucket, if_exists};
use serde_json::json;

use crate::api::types::{Droplet, Image, Resource};
use crate::api::{Api, CACHED, FRESH, LISTING_DELAY};
use crate::client::DigitalOcean;
use crate::{anchors, naming};

/// The only architecture of Droplets.
pub(crate) const ARCHITECTURE: &str = "amd64";
/// Timeout for the import of an image, as in `digitalocean/digitalocean`.
const IMPORT_TIMEOUT: Duration = Duration::from_hours(1);
const AVAILABLE: &str = "available";
/// The status after a failed import.
const FAILED: &str = "deleted";

/// The marker of an image that the provider has requested.
struct Import {
    /// Ends with a random number, which nobody knows before the request.
    name: String,
    /// `None` until an apply has seen the image.
    id: Option<u64>,
}

impl Import {
    fn has_created(&self, image: &Image) -> bool {
        self.id.map_or(image.name == self.name, |id| image.id == id)
    }

    /// IDs grow, so of several images with its name, the lowest one is the original.
    fn image_among<'i>(&self, images: &'i [Image]) -> Option<&'i Image> {
        let candidates = images.iter().filter(|image| self.has_created(image));
        candidates.min_by_key(|image| image.id)
    }
}

/// The folder with the markers of a cluster's images.
struct Imports {
    bucket: S3Bucket,
    folder: String,
}

impl Imports {
    async fn of(cloud: &DigitalOcean, cluster_id: &str) -> Result<Self> {
        let cluster = anchors::find(cloud, Cluster, cluster_id, CACHED).await?;
        let cluster = cluster.ok_or_else(|| anchors::deleted("cluster", cluster_id))?;
        Ok(Self {
            bucket: cloud.private_buckets.bucket(&cluster.vpc.id),
            folder: format!("images/{cluster_id}/"),
        })
    }

    fn key(&self, import: &Import) -> String {
        format!("{}{}", self.folder, import.name)
    }

    async fn read(&self) -> Result<Vec<Import>> {
        let mut imports = Vec::new();
        for object in self.bucket.list(&self.folder).await? {
            let content = self.bucket.get(&object.key).await?.unwrap_or_default();
            imports.push(Import {
                name: object.key.replacen(&self.folder, "", 1),
                id: String::from_utf8_lossy(&content).parse().ok(),
            });
        }
        Ok(imports)
    }

    async fn write(&self, import: &Import) -> Result<()> {
        let id = import.id.map_or_default(|id| id.to_string());
        self.bucket
            .put(&self.key(import), id.as_bytes(), None)
            .await
    }

    /// Returns the images that exist, each with its marker.
    async fn images(&self, api: &Api) -> Result<Vec<(Import, Image)>> {
        let images = api.list::<Image>(CACHED).await?;
        let with_image = |import: Import| {
            let image = import.image_among(&images)?.clone();
            Some((import, image))
        };
        Ok(self
            .read()
            .await?
            .into_iter()
            .filter_map(with_image)
            .collect())
    }
}

impl From<Image> for clouds::Image {
    fn from(image: Image) -> Self {
        Self {
            id: image.id.to_string(),
            name: image.name,
            architecture: ARCHITECTURE.to_owned(),
            needs_uefi: false,
        }
    }
}

#[async_trait]
impl DiskImageApi for DigitalOcean {
    async fn upload_image(
        &self,
        cluster: &ClusterRef,
        spec: &DiskImageSpec,
        source: &dyn DiskImageSource,
    ) -> Result<clouds::Image> {
        let prefix = format!(
            "{}-talos-{}-{}-",
            naming::object(&cluster.anchor_id),
            spec.talos_version,
            spec.schematic
        );
        let object = format!("the image of Talos {}", spec.talos_version);
        let failed = |message| Error::Failed {
            operation: Image::CREATE,
            object: object.clone(),
            message,
        };
        let imports = Imports::of(self, &cluster.anchor_id).await?;
        let importing = self.importing.lock().await;
        let mut existing = imports.images(&self.api).await?.into_iter();
        let is_usable = |(import, image): &(Import, Image)| {
            import.name.starts_with(&prefix) && image.status != FAILED
        };
        let (import, mut image) = if let Some(usable) = existing.find(is_usable) {
            usable
        } else {
            let url = source.url().await.map_err(failed)?;
            let import = Import {
                name: format!("{prefix}{:08x}", rand::random::<u32>()),
                id: None,
            };
            imports.write(&import).await?;
            let body = json!({ "name": import.name, "url": url, "region": self.region(), "distribution": "Unknown" });
            let is_same = |image: &Image| import.has_created(image);
            let image = self.api.create(&import.name, &body, is_same).await?;
            let listed = |all: &[Image]| all.iter().find(|one| one.id == image.id).cloned();
            let listed = self.api.watch(LISTING_DELAY, listed).await?;
            (import, listed.unwrap_or(image))
        };
        if import.id.is_none() {
            let id = Some(image.id);
            imports.write(&Import { id, ..import }).await?;
        }
        drop(importing);
        // Read the image by its ID, because the list may leave out a failed one.
        let mut poll = Poll::new(IMPORT_TIMEOUT, Duration::from_secs(5));
        while image.status != AVAILABLE {
            if image.status == FAILED {
                return Err(failed(format!(
                    "DigitalOcean could not import it: {}. Check that the version exists, and \
                     that the Image Factory is reachable from the internet",
                    image.error_message.trim_end_matches('.')
                )));
            }
            poll.pause_or_timeout(&object, "imported").await?;
            image = self.api.get(Image::READ, &image.path(), Image::KEY).await?;
        }
        Ok(image.into())
    }

    async fn uploaded_images(&self, cluster: &ClusterRef) -> Result<Vec<String>> {
        let imports = Imports::of(self, &cluster.anchor_id).await?;
        let images = imports.images(&self.api).await?;
        Ok(images
            .iter()
            .map(|(_, image)| image.id.to_string())
            .collect())
    }

    async fn delete_unused_images(&self, cluster: &ClusterRef) -> Result<()> {
        delete_unused(self, &cluster.anchor_id).await
    }
}

/// Deletes the images of a cluster that none of its Droplets was created from.
pub(crate) async fn delete_unused(cloud: &DigitalOcean, cluster_id: &str) -> Result<()> {
    let api = &cloud.api;
    let imports = Imports::of(cloud, cluster_id).await?;
    let tag = naming::tag(cluster_id);
    let droplets = api
        .filter(FRESH, |droplet: &Droplet| droplet.has_tag(&tag))
        .await?;
    let is_used = |image: &Image| droplets.iter().any(|droplet| droplet.image.id == image.id);
    let all = api.list::<Image>(FRESH).await?;
    for import in imports.read().await? {
        let image = import.image_among(&all);
        if image.is_some_and(is_used) {
            continue;
        }
        if let Some(image) = image {
            api.delete(image).await?;
        }
        imports.bucket.delete(&[imports.key(&import)]).await?;
    }
    Ok(())
}

/// Returns an image of the user.
pub(crate) async fn custom(cloud: &DigitalOcean, id: &str) -> Result<clouds::Image> {
    let image: Option<Image> = match id.parse::<u64>() {
        Ok(id) => if_exists(
            cloud
                .api
                .get(Image::READ, &format!("{}/{id}", Image::PATH), Image::KEY)
                .await,
        )?,
        Err(_) => None,
    };
    let is_usable = |image: &Image| {
        image.status == AVAILABLE && image.regions.iter().any(|region| region == cloud.region())
    };
    image
        .filter(is_usable)
        .map(Into::into)
        .ok_or_else(|| Error::NotFound {
            object: format!("image `{id}`"),
            message: format!(
                "use the numeric ID of a custom image that is available in `{}`",
                cloud.region()
            ),
        })
}
