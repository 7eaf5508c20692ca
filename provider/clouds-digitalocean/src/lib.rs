//! DigitalOcean as a cloud.
//!
//! A region is a VPC, an ingress load balancer, and one of the [`private_buckets`]. A cluster is
//! a file in that bucket, a firewall, an API load balancer, imported images and Droplets. A backup
//! store is a bucket, and a private one with its anchor.
//!
//! Start reading in [`region`], [`cluster`], [`machines`] and [`backup`]. They use, from top to
//! bottom: [`anchors`], [`private_buckets`], and [`api`] and [`s3_client`].

mod anchors;
mod api;
mod backup;
mod backup_anchors;
mod client;
mod cluster;
mod home;
mod images;
mod integration;
mod limits;
mod load_balancer;
mod machines;
mod naming;
mod private_buckets;
mod quotas;
mod region;
mod secret_store;
mod states;
mod tags;

use std::sync::Arc;

use clouds::digitalocean::DigitalOceanSettings;
use clouds::{
    Cloud, CloudRegion, ContainerHostApi, DiskImageApi, DnsApi, ExistingNetworkApi, ExternalDnsApi,
    GroupApi, HomeApi, IntegrationApi, LateIntegrationApi, QuotaApi, Result, RootDiskApi,
    SecretApi, StatusCheckApi, TokenIssuerApi,
};
use clouds_macros::async_trait;

use self::client::DigitalOcean;

/// Returns a client for a region.
///
/// # Errors
///
/// If credentials are missing, or a setting is invalid.
pub async fn connect(region: &str, settings: DigitalOceanSettings) -> Result<Arc<dyn Cloud>> {
    Ok(Arc::new(DigitalOcean::new(region, settings).await?))
}

#[async_trait]
impl Cloud for DigitalOcean {
    fn cloud_region(&self) -> &CloudRegion {
        &self.cloud_region
    }

    async fn account(&self) -> Result<String> {
        client::team(&self.api).await
    }

    async fn caller(&self) -> Result<Option<String>> {
        Ok(client::read_account(&self.api).await?.email)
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
        Some(self)
    }

    fn token_issuers(&self) -> Option<&dyn TokenIssuerApi> {
        Some(self)
    }

    fn groups(&self) -> Option<&dyn GroupApi> {
        None
    }

    fn disk_images(&self) -> Option<&dyn DiskImageApi> {
        Some(self)
    }

    fn root_disks(&self) -> Option<&dyn RootDiskApi> {
        None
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
        Some(self)
    }

    fn secrets(&self) -> Option<&dyn SecretApi> {
        None
    }
}
