//! The cloud `metal`: machines that already exist.
//!
//! It has no API, so this crate only keeps an inventory, in a directory or a bucket (`store`). It never
//! talks to a machine: the provider installs and resets them with Talos' API.

mod anchors;
mod cluster;
mod machines;
mod ownership;
mod region;
mod secrets;
mod store;

use std::sync::Arc;

use clouds::metal::{ACCOUNT, MetalSettings, REGION};
use clouds::{
    ApplyContext, BackupApi, BackupSpec, BackupState, Bucket, Cloud, CloudRegion,
    ClusterSecretsApi, ContainerHostApi, DiskImageApi, DnsApi, Error, ExistingNetworkApi,
    ExternalDnsApi, GroupApi, HomeApi, IntegrationApi, InventoryApi, LateIntegrationApi, ObjectApi,
    OwnershipId, ProviderType, QuotaApi, Result, RootDiskApi, SecretApi, StatusCheckApi,
    TokenIssuerApi,
};
use clouds_macros::async_trait;

use self::store::Store;

/// Opens the inventory.
///
/// # Errors
///
/// If their directory or bucket is not set, or does not exist.
pub async fn connect(settings: MetalSettings) -> Result<Arc<dyn Cloud>> {
    Ok(Arc::new(Metal {
        cloud_region: CloudRegion {
            provider_type: ProviderType::Metal,
            provider_region: REGION.to_owned(),
        },
        store: Store::open(&settings).await?,
        settings,
    }))
}

struct Metal {
    cloud_region: CloudRegion,
    settings: MetalSettings,
    store: Store,
}

fn unsupported(feature: &str) -> Error {
    Error::Unsupported {
        feature: format!("{feature} on `metal`"),
        message: "the provider only keeps an inventory there".to_owned(),
    }
}

#[async_trait]
impl Cloud for Metal {
    fn cloud_region(&self) -> &CloudRegion {
        &self.cloud_region
    }

    async fn account(&self) -> Result<String> {
        Ok(ACCOUNT.to_owned())
    }

    async fn caller(&self) -> Result<Option<String>> {
        Ok(None)
    }

    fn cluster_secrets(&self) -> Option<&dyn ClusterSecretsApi> {
        Some(self)
    }

    fn inventory(&self) -> Option<&dyn InventoryApi> {
        Some(self)
    }

    fn existing_networks(&self) -> Option<&dyn ExistingNetworkApi> {
        None
    }

    fn dns(&self) -> Option<&dyn DnsApi> {
        None
    }

    fn external_dns(&self) -> Option<&dyn ExternalDnsApi> {
        None
    }

    fn integration(&self) -> Option<&dyn IntegrationApi> {
        None
    }

    fn late_integration(&self) -> Option<&dyn LateIntegrationApi> {
        None
    }

    fn token_issuers(&self) -> Option<&dyn TokenIssuerApi> {
        None
    }

    fn groups(&self) -> Option<&dyn GroupApi> {
        None
    }

    fn disk_images(&self) -> Option<&dyn DiskImageApi> {
        None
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
        None
    }

    fn home(&self) -> Option<&dyn HomeApi> {
        None
    }

    fn secrets(&self) -> Option<&dyn SecretApi> {
        None
    }
}

#[async_trait]
impl ObjectApi for Metal {
    async fn bucket(&self, name: &str, _: Option<&str>) -> Result<Box<dyn Bucket>> {
        store::open_bucket(&self.settings, name).await
    }
}

/// The plan refuses backup stores, so none exists.
#[async_trait]
impl BackupApi for Metal {
    async fn apply_backup(
        &self,
        _: &BackupSpec,
        _: &ApplyContext<'_, BackupState>,
    ) -> Result<BackupState> {
        Err(unsupported("a backup store"))
    }

    async fn read_backup(&self, _: &str) -> Result<Option<BackupState>> {
        Ok(None)
    }

    async fn delete_backup(&self, _: &str, _: &OwnershipId, _: bool) -> Result<()> {
        Err(unsupported("a backup store"))
    }
}
