//! Images that are uploaded for a cluster, on clouds where machines boot from images in the
//! account.

use std::collections::BTreeMap;

use bytes::Bytes;
use clouds_macros::async_trait;
use futures_util::stream::BoxStream;

use crate::{ClusterRef, Image, Result};

/// A disk image in [`crate::TalosInstaller::image_format`], in parts. An error is a message, and
/// ends it.
pub type DiskImage = BoxStream<'static, std::result::Result<Bytes, String>>;

/// Where a disk image comes from.
#[async_trait]
pub trait DiskImageSource: Send + Sync {
    /// Starts to read the image. The error is a message.
    async fn open(&self) -> std::result::Result<DiskImage, String>;

    /// Returns the URL of the image, for clouds that download it themselves. The error is a
    /// message.
    async fn url(&self) -> std::result::Result<String, String>;
}

/// What an uploaded image contains. A cluster has one image for each combination.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DiskImageSpec {
    /// ID of the list of extensions.
    pub schematic: String,
    /// Talos version, such as `v1.13.9`.
    pub talos_version: String,
    /// `amd64` or `arm64`.
    pub architecture: String,
    /// The user's tags, set on every object besides the provider's own.
    pub tags: BTreeMap<String, String>,
}

/// Manages the uploaded images of clusters.
#[async_trait]
pub trait DiskImageApi: Send + Sync {
    /// Returns the image with this content. Uploads it if it does not exist, or resumes an
    /// interrupted upload.
    async fn upload_image(
        &self,
        cluster: &ClusterRef,
        spec: &DiskImageSpec,
        source: &dyn DiskImageSource,
    ) -> Result<Image>;

    /// Returns the IDs of the images that were uploaded for a cluster.
    async fn uploaded_images(&self, cluster: &ClusterRef) -> Result<Vec<String>>;

    /// Deletes the uploaded images from which no machine of the cluster has booted, and what
    /// interrupted uploads have left.
    async fn delete_unused_images(&self, cluster: &ClusterRef) -> Result<()>;
}
