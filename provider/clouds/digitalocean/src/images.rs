//! Images of Talos. DigitalOcean downloads them from the Image Factory itself.

use std::time::Duration;

use clouds::poll::Poll;
use clouds::{ClusterRef, DiskImageApi, DiskImageSource, DiskImageSpec, Error, Result};
use clouds_macros::async_trait;
use serde_json::json;

use crate::api::types::{Droplet, Image, Resource};
use crate::api::{Api, CACHED, FRESH, LISTING_DELAY};
use crate::client::DigitalOcean;
use crate::naming;
use crate::requests::if_exists;

/// The only architecture of Droplets.
pub(crate) const ARCHITECTURE: &str = "amd64";
/// Timeout for the import of an image, as in `digitalocean/digitalocean`.
const IMPORT_TIMEOUT: Duration = Duration::from_hours(1);
const AVAILABLE: &str = "available";
/// The status after a failed import.
const FAILED: &str = "deleted";

fn prefix(cluster_id: &str) -> String {
    format!("{}-talos-", naming::object(cluster_id))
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
        let name = format!(
            "{}{}-{}",
            prefix(&cluster.anchor_id),
            spec.talos_version,
            spec.schematic
        );
        let object = format!("the image of Talos {}", spec.talos_version);
        let failed = |message| Error::Failed {
            operation: Image::CREATE,
            object: object.clone(),
            message,
        };
        let is_same = |image: &Image| image.name == name && image.status != FAILED;
        let importing = self.importing.lock().await;
        let mut image = if let Some(image) = self.api.find(CACHED, is_same).await? {
            image
        } else {
            let url = source.url().await.map_err(failed)?;
            let body = json!({ "name": name, "url": url, "region": self.region(), "distribution": "Unknown" });
            let image = self.api.create(&name, &body, is_same).await?;
            self.api
                .watch(LISTING_DELAY, |all: &[Image]| {
                    all.iter().find(|one| one.id == image.id).cloned()
                })
                .await?
                .unwrap_or(image)
        };
        drop(importing);
        // Read the image by its ID, because the list may leave out a failed one.
        let mut poll = Poll::new(IMPORT_TIMEOUT, Duration::from_secs(15));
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
        let prefix = prefix(&cluster.anchor_id);
        let images = self
            .api
            .filter(CACHED, |image: &Image| image.name.starts_with(&prefix))
            .await?;
        Ok(images.iter().map(|image| image.id.to_string()).collect())
    }

    async fn delete_unused_images(&self, cluster: &ClusterRef) -> Result<()> {
        delete_unused(&self.api, &cluster.anchor_id).await
    }
}

/// Deletes the images of a cluster that none of its Droplets was created from.
pub(crate) async fn delete_unused(api: &Api, cluster_id: &str) -> Result<()> {
    let prefix = prefix(cluster_id);
    let tag = naming::tag(cluster_id);
    let droplets = api
        .filter(FRESH, |droplet: &Droplet| droplet.has_tag(&tag))
        .await?;
    let is_unused = |image: &Image| {
        image.name.starts_with(&prefix)
            && droplets.iter().all(|droplet| droplet.image.id != image.id)
    };
    for image in api.filter(FRESH, is_unused).await? {
        api.delete(&image).await?;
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
