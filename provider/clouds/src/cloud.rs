//! The trait that every cloud implements, put together from one trait per kind of resource.

use async_trait::async_trait;

use crate::dns::DnsApi;
use crate::user_data::UserDataApi;
use crate::{
    AnchorApi, BackupApi, CloudRegion, ClusterApi, DiskImageApi, GroupApi, IntegrationApi,
    MachineApi, ObjectApi, RegionApi, Result, SecretApi, TokenIssuerApi,
};

/// A client for one cloud account, bound to one [`CloudRegion`].
///
/// - `apply_*` and `create_*` converge: they look for existing objects first, and may be dropped at
///   any await and called again. Throttled and transient failures are retried with backoff.
/// - Reads share cached lists, which writes invalidate. A list costs one call per page, not one per
///   object.
/// - `delete_*` acts only on a resource with the given ownership ID, retries while the cloud still
///   reports objects in use, and succeeds if nothing is left.
#[async_trait]
pub trait Cloud:
    AnchorApi
    + RegionApi
    + DnsApi
    + ClusterApi
    + IntegrationApi
    + TokenIssuerApi
    + MachineApi
    + UserDataApi
    + GroupApi
    + DiskImageApi
    + BackupApi
    + ObjectApi
    + SecretApi
{
    /// Returns the cloud region of this client.
    fn cloud_region(&self) -> &CloudRegion;

    /// Returns the ID of the account that the credentials belong to. The provider calls this first,
    /// to check them.
    async fn account(&self) -> Result<String>;
}
