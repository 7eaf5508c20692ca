//! Google Cloud as a cloud.
//!
//! Each resource has a secret in Secret Manager as its anchor. A region adds a network and an
//! ingress load balancer. A cluster adds firewall rules, an API load balancer, images, instances,
//! groups and identities. A backup store adds a bucket.
//!
//! Start reading in [`region`], [`cluster`], [`machines`] and [`backup`]. They call Compute Engine
//! through [`compute`], which uses Google's crate, and the other APIs through [`rest`]. [`failure`]
//! decides what is retried.

mod anchors;
mod backup;
mod balancer;
mod client;
mod cluster;
mod compute;
mod credentials;
mod failure;
mod groups;
mod identity;
mod images;
mod labels;
mod machines;
mod region;
mod rest;
mod secrets;
mod storage;

use std::sync::Arc;

use async_trait::async_trait;
use clouds::gcp::GcpSettings;
use clouds::{Cloud, CloudRegion, Result};

use self::client::Gcp;

/// Returns a client for a region. Its first call connects. Must be called within a Tokio runtime,
/// which refreshes tokens.
///
/// # Errors
///
/// If the project is missing, or a setting is invalid.
pub fn connect(region: &str, settings: &GcpSettings) -> Result<Arc<dyn Cloud>> {
    Ok(Arc::new(Gcp::new(region, settings)?))
}

#[async_trait]
impl Cloud for Gcp {
    fn cloud_region(&self) -> &CloudRegion {
        &self.cloud_region
    }

    /// Returns the ID of the project, if the credentials can read it.
    async fn account(&self) -> Result<String> {
        self.project_number().await?;
        Ok(self.project().to_owned())
    }
}

impl clouds::SecretApi for Gcp {}
