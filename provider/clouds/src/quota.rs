//! The quotas of an account.

use async_trait::async_trait;

use crate::{Pricing, Result};

/// Reads quotas, so that a plan can report what an apply would exceed.
#[async_trait]
pub trait QuotaApi: Send + Sync {
    /// Returns the quota that machines of this type and pricing count towards, if the cloud reports
    /// it.
    async fn vcpu_quota(&self, machine_type: &str, pricing: Pricing) -> Result<Option<VcpuQuota>>;

    /// Returns the account's quota of rules for one firewall. `None` if the cloud does not report
    /// it.
    async fn firewall_rule_quota(&self) -> Result<Option<usize>>;

    /// Returns how many more addresses for NAT gateways the account can allocate. `None` if the
    /// cloud does not report it.
    async fn free_nat_addresses(&self) -> Result<Option<usize>>;
}

/// A limit on the virtual CPUs of an account in a cloud region.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct VcpuQuota {
    /// The cloud's name of the quota.
    pub name: &'static str,
    /// Maximum number of virtual CPUs.
    pub limit: u32,
    /// Number of virtual CPUs that are in use.
    pub used: u32,
}
