//! The trait that every cloud implements: a required core, and accessors for the optional parts.

use clouds_macros::async_trait;

use crate::{
    AnchorApi, BackupApi, CloudRegion, ClusterApi, ClusterSecretsApi, ContainerHostApi,
    DiskImageApi, DnsApi, ExistingNetworkApi, ExternalDnsApi, GroupApi, HomeApi, IntegrationApi,
    LateIntegrationApi, MachineApi, ObjectApi, QuotaApi, RegionApi, Result, RootDiskApi, SecretApi,
    StatusCheckApi, TokenIssuerApi, UserDataApi,
};

/// A client for one cloud account, bound to one [`CloudRegion`].
///
/// - `apply_*` and `create_*` converge: they look for existing objects first, and may be dropped at
///   any await and called again. Throttled and transient failures are retried with backoff.
/// - Reads share cached lists, which writes invalidate. A list costs one call per page, not one per
///   object.
/// - `delete_*` acts only on a resource with the given ownership ID, retries while the cloud still
///   reports objects in use, and succeeds if nothing is left.
///
/// The supertraits are the core. An accessor returns `None` if the cloud does not have that part,
/// and the caller decides what that means. No method may have a default that does or finds
/// nothing: a cloud that forgot it would report success.
#[async_trait]
pub trait Cloud:
    AnchorApi + RegionApi + ClusterApi + MachineApi + UserDataApi + BackupApi + ObjectApi
{
    /// Returns the cloud region of this client.
    fn cloud_region(&self) -> &CloudRegion;

    /// Returns the ID of the account that the credentials belong to. The provider calls this first,
    /// to check them.
    async fn account(&self) -> Result<String>;

    /// Returns the person or role that the credentials belong to, as the cloud's audit log names
    /// them. Returns `None` if the cloud does not say.
    async fn caller(&self) -> Result<Option<String>>;

    /// Returns the API for the secrets of clusters that keep them out of the state.
    fn cluster_secrets(&self) -> Option<&dyn ClusterSecretsApi>;

    /// Returns the API for networks that the provider has not created.
    fn existing_networks(&self) -> Option<&dyn ExistingNetworkApi>;

    /// Returns the API for public DNS zones.
    fn dns(&self) -> Option<&dyn DnsApi>;

    /// Returns the API for the DNS records of regions on other clouds.
    fn external_dns(&self) -> Option<&dyn ExternalDnsApi>;

    /// Returns the API for clusters whose controllers use the cloud.
    fn integration(&self) -> Option<&dyn IntegrationApi>;

    /// Returns the API for enabling the integration on a running cluster.
    fn late_integration(&self) -> Option<&dyn LateIntegrationApi>;

    /// Returns the API for issuers of service-account tokens.
    fn token_issuers(&self) -> Option<&dyn TokenIssuerApi>;

    /// Returns the API for spot and autoscaling pools.
    fn groups(&self) -> Option<&dyn GroupApi>;

    /// Returns the API for images in the account.
    fn disk_images(&self) -> Option<&dyn DiskImageApi>;

    /// Returns the API for root disks with a size and a type.
    fn root_disks(&self) -> Option<&dyn RootDiskApi>;

    /// Returns the API for machines that are containers.
    fn container_host(&self) -> Option<&dyn ContainerHostApi>;

    /// Returns the API for the cloud's own checks of machines.
    fn status_checks(&self) -> Option<&dyn StatusCheckApi>;

    /// Returns the API for the account's quotas.
    fn quotas(&self) -> Option<&dyn QuotaApi>;

    /// Returns the API for an environment's buckets and DNS zone, where Terraform does not manage
    /// them.
    fn home(&self) -> Option<&dyn HomeApi>;

    /// Returns the API that only Google Cloud has.
    fn project_api(&self) -> Option<&dyn crate::ProjectApi> {
        None
    }

    /// Returns the API that only a cloud of listed machines has.
    fn inventory(&self) -> Option<&dyn crate::InventoryApi> {
        None
    }

    /// Returns the API for the secrets of workloads.
    fn secrets(&self) -> Option<&dyn SecretApi>;
}

/// Returns the accessors of a cloud that contradict its [`crate::Descriptor`]. Each cloud has a
/// test that there are none.
pub fn capability_mismatches(cloud: &dyn Cloud) -> Vec<&'static str> {
    let descriptor = cloud.cloud_region().descriptor();
    let capabilities = &descriptor.capabilities;
    let parts = [
        (
            "cluster_secrets",
            cloud.cluster_secrets().is_some(),
            capabilities.cluster_secrets.is_supported(),
        ),
        (
            "existing_networks",
            cloud.existing_networks().is_some(),
            capabilities.existing_networks.is_supported(),
        ),
        (
            "dns",
            cloud.dns().is_some(),
            capabilities.dns.is_supported(),
        ),
        (
            "external_dns",
            cloud.external_dns().is_some(),
            descriptor.dns_region.is_some(),
        ),
        (
            "integration",
            cloud.integration().is_some(),
            capabilities.cloud_integration.is_supported(),
        ),
        (
            "late_integration",
            cloud.late_integration().is_some(),
            capabilities.late_integration.is_supported(),
        ),
        (
            "token_issuers",
            cloud.token_issuers().is_some(),
            capabilities.cloud_integration.is_supported(),
        ),
        (
            "groups",
            cloud.groups().is_some(),
            capabilities.groups.is_supported(),
        ),
        (
            "disk_images",
            cloud.disk_images().is_some(),
            capabilities.extensions.is_supported() && capabilities.new_machines.is_supported(),
        ),
        (
            "root_disks",
            cloud.root_disks().is_some(),
            capabilities.root_disks.is_supported(),
        ),
        (
            "container_host",
            cloud.container_host().is_some(),
            capabilities.rebuilds_machines,
        ),
        (
            "inventory",
            cloud.inventory().is_some(),
            !capabilities.new_machines.is_supported(),
        ),
    ];
    parts
        .into_iter()
        .filter_map(|(name, exists, is_declared)| (exists != is_declared).then_some(name))
        .collect()
}
