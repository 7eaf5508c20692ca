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
mod caller;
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
mod project;
mod quotas;
mod region;
mod rest;
mod secret_store;
mod secrets;
mod storage;

use std::sync::Arc;

use clouds::gcp::GcpSettings;
use clouds::{
    Cloud, CloudRegion, ContainerHostApi, DiskImageApi, DnsApi, ExistingNetworkApi, ExternalDnsApi,
    GroupApi, HomeApi, IntegrationApi, LateIntegrationApi, ProjectApi, QuotaApi, Result,
    RootDiskApi, SecretApi, StatusCheckApi, TokenIssuerApi,
};
use clouds_macros::async_trait;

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

    async fn caller(&self) -> Result<Option<String>> {
        self.caller.email().await
    }

    fn cluster_secrets(&self) -> Option<&dyn clouds::ClusterSecretsApi> {
        Some(self)
    }

    fn existing_networks(&self) -> Option<&dyn ExistingNetworkApi> {
        None
    }

    fn dns(&self) -> Option<&dyn DnsApi> {
        Some(self)
    }

    fn external_dns(&self) -> Option<&dyn ExternalDnsApi> {
        None
    }

    fn integration(&self) -> Option<&dyn IntegrationApi> {
        Some(self)
    }

    fn late_integration(&self) -> Option<&dyn LateIntegrationApi> {
        None
    }

    fn token_issuers(&self) -> Option<&dyn TokenIssuerApi> {
        Some(self)
    }

    fn groups(&self) -> Option<&dyn GroupApi> {
        Some(self)
    }

    fn disk_images(&self) -> Option<&dyn DiskImageApi> {
        Some(self)
    }

    fn root_disks(&self) -> Option<&dyn RootDiskApi> {
        Some(self)
    }

    fn container_host(&self) -> Option<&dyn ContainerHostApi> {
        None
    }

    fn status_checks(&self) -> Option<&dyn StatusCheckApi> {
        None
    }

    fn quotas(&self) -> Option<&dyn QuotaApi> {
        Some(self)
    }

    fn home(&self) -> Option<&dyn HomeApi> {
        None
    }

    fn project_api(&self) -> Option<&dyn ProjectApi> {
        Some(self)
    }

    fn secrets(&self) -> Option<&dyn SecretApi> {
        Some(self)
    }
}
