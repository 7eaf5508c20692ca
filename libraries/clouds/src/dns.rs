//! Public DNS zones, and the records of regions.

use std::collections::BTreeSet;

use clouds_macros::async_trait;

use crate::anchor::Scope;
use crate::error::Result;
use crate::tags::Tags;

/// Finds DNS zones. [`crate::RegionApi::apply_region`] writes the records of the cloud's own
/// regions.
#[async_trait]
pub trait DnsApi: Send + Sync {
    /// Fails with [`crate::Error::NotFound`] if the account has no such DNS zone.
    async fn check_dns_zone(&self, zone: &str) -> Result<()> {
        self.dns_zone(zone).await.map(drop)
    }

    /// Returns a DNS zone. Fails with [`crate::Error::NotFound`] if the account has no such zone.
    async fn dns_zone(&self, zone: &str) -> Result<DnsZone>;
}

/// Manages the records of regions on other clouds.
#[async_trait]
pub trait ExternalDnsApi: Send + Sync {
    /// Creates or updates A records and their health checks, and then deletes the other ones of
    /// the region. Fails if a record of another owner is in the way.
    async fn apply_external_records(
        &self,
        records: &ExternalRecords,
        specs: &[DnsSpec],
        address: &str,
        tags: &Tags,
    ) -> Result<()>;

    /// Returns the records, and their drift. They should point to `address`.
    async fn read_external_records(
        &self,
        records: &ExternalRecords,
        address: Option<&str>,
    ) -> Result<(Vec<DnsState>, Vec<String>)>;

    /// Deletes the records and their health checks. Leaves the records of others.
    async fn delete_external_records(&self, records: &ExternalRecords) -> Result<()>;
}

/// Identifies the records of a region on another cloud. See
/// [`crate::Descriptor::serves_other_clouds`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExternalRecords {
    /// ID of the region, which is unique among all clouds.
    pub owner: String,
    /// Environment and name of the region.
    pub scope: Scope,
    /// Domains of all zones in which the region may have records.
    pub zones: BTreeSet<String>,
}

/// A public DNS zone of the account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DnsZone {
    /// The cloud's ID.
    pub id: String,
    /// The servers to which the parent zone must delegate it.
    pub name_servers: Vec<String>,
}

/// Role of a record among those that share a name. Only one is the primary.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failover {
    /// Returned while it is healthy.
    Primary,
    /// Returned while the primary is unhealthy.
    Secondary,
}

impl Failover {
    /// Returns `PRIMARY` or `SECONDARY`, as users and clouds write it.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Primary => "PRIMARY",
            Self::Secondary => "SECONDARY",
        }
    }
}

/// DNS record that points to the ingress load balancer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DnsSpec {
    /// Domain of the zone without a trailing dot, for example `inferadb.com`.
    pub zone: String,
    /// Name within the zone, for example `api` or `*.shop`. Empty for the zone itself.
    pub record: String,
    /// Failover routing. `None` for a record of only one region.
    pub failover: Option<Failover>,
    /// HTTPS health check of the target.
    pub health_check: Option<HealthCheckSpec>,
}

impl DnsSpec {
    /// Returns the fully qualified name without a trailing dot.
    pub fn fqdn(&self) -> String {
        if self.record.is_empty() {
            self.zone.clone()
        } else {
            format!("{}.{}", self.record, self.zone)
        }
    }
}

/// HTTPS health check. Records with the same settings share one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct HealthCheckSpec {
    /// Requested path, for example `/healthz`.
    pub path: String,
    /// Consecutive failures until the target is unhealthy, 1 to 10.
    pub failure_threshold: u8,
    /// Seconds between checks: 10 or 30.
    pub request_interval: u8,
}

/// An existing DNS record.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DnsState {
    /// Fully qualified name of the record without a trailing dot.
    pub fqdn: String,
    /// Domain of the zone without a trailing dot.
    pub zone: String,
    /// Failover routing.
    pub failover: Option<Failover>,
    /// Settings of the health check.
    pub health_check: Option<HealthCheckSpec>,
    /// ID of the health check.
    pub health_check_id: Option<String>,
}
