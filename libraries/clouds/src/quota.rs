//! The quotas of an account, and what new resources need of them.

use std::collections::BTreeMap;
use std::fmt;

use clouds_macros::async_trait;
use serde::{Deserialize, Serialize};

use crate::{CloudRegion, Pricing, ProviderType, Result};

/// Reads quotas, so that a plan can report what an apply would exceed.
#[async_trait]
pub trait QuotaApi: Send + Sync {
    /// Returns each quota that the demand counts towards, if the cloud reports it.
    async fn consumed_quotas(&self, demand: &Demand) -> Result<ConsumedQuotas>;

    /// Returns the account's quota of rules for one firewall. `None` if the cloud does not report
    /// it.
    async fn firewall_rule_quota(&self) -> Result<Option<usize>>;
}

/// The quotas that a demand counts towards.
#[derive(Debug, Default)]
pub struct ConsumedQuotas {
    /// Those that the cloud has reported.
    pub quotas: Vec<Quota>,
    /// For each quota that the cloud has but could not report, its name and the reason.
    pub unchecked: Vec<String>,
}

impl FromIterator<Quota> for ConsumedQuotas {
    fn from_iter<I: IntoIterator<Item = Quota>>(quotas: I) -> Self {
        Self {
            quotas: quotas.into_iter().collect(),
            unchecked: Vec::new(),
        }
    }
}

/// What a configuration adds to a cloud region.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Demand {
    /// The machines of each pool.
    pub machines: Vec<MachineDemand>,
    /// Whether they have public addresses.
    pub has_public_machines: bool,
    /// Number of volumes for pods.
    pub volumes: u64,
    /// Their total size.
    pub volume_gib: u64,
    /// Number of Talos images, on clouds that import them.
    pub images: u64,
    /// Number of clusters.
    pub clusters: u64,
    /// Number of firewall rules besides those that each cluster has: for the ingress, and the user's.
    pub firewall_rules: u64,
    /// Number of spot and autoscaling pools.
    pub group_pools: u64,
    /// Number of networks.
    pub networks: u64,
    /// Number of zones with a NAT gateway.
    pub nat_zones: u64,
    /// Number of public load balancers. Each has two ports.
    pub public_balancers: u64,
    /// Number of their ports that are not open to everyone.
    pub restricted_ports: u64,
    /// Number of internal load balancers.
    pub internal_balancers: u64,
}

/// Machines with the same settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MachineDemand {
    /// The cloud's name.
    pub machine_type: String,
    /// How they are paid for.
    pub pricing: Pricing,
    /// Number of additional machines. 0 if they only replace others.
    pub count: u64,
    /// Size of each root disk.
    pub disk_gib: u64,
    /// `None` for the cloud's default.
    pub disk_type: Option<String>,
}

impl Demand {
    /// Adds a load balancer, and says which of its ports are restricted.
    pub fn add_balancer(&mut self, is_public: bool, restricted: [bool; 2]) {
        if is_public {
            self.public_balancers += 1;
            self.restricted_ports += restricted.into_iter().map(u64::from).sum::<u64>();
        } else {
            self.internal_balancers += 1;
        }
    }
}

/// How much of one quota is needed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Need {
    /// For the resources themselves.
    pub needed: u64,
    /// For one more of the largest node, because a replacement exists before the old node goes.
    pub spare: u64,
}

impl Need {
    /// Returns the need of objects other than machines.
    pub const fn of(needed: u64) -> Self {
        Self { needed, spare: 0 }
    }

    /// Adds machines that each use this amount.
    pub fn add_machines(&mut self, machines: &MachineDemand, each: u64) {
        self.needed += machines.count * each;
        self.spare = self.spare.max(each);
    }

    /// Returns whether nothing is needed.
    pub fn is_zero(self) -> bool {
        self == Self::default()
    }
}

/// A limit of an account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quota {
    /// The cloud's name.
    pub name: String,
    /// Whether all cloud regions share it.
    pub is_global: bool,
    /// The maximum.
    pub limit: u64,
    /// What is in use.
    pub used: u64,
    /// What a demand adds.
    #[serde(flatten)]
    pub need: Need,
}

impl Quota {
    fn required(&self) -> u64 {
        self.used
            .saturating_add(self.need.needed)
            .saturating_add(self.need.spare)
    }

    /// Returns whether it has no room for the demand and a spare node.
    pub fn is_too_low(&self) -> bool {
        self.required() > self.limit
    }
}

impl fmt::Display for Quota {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "\"{}\" is {}, but must be {}: {} in use, {} new",
            self.name,
            self.limit,
            self.required(),
            self.used,
            self.need.needed
        )?;
        if self.need.spare > 0 {
            write!(f, ", {} for a spare node", self.need.spare)?;
        }
        Ok(())
    }
}

/// Adds up what several resources need of the same quotas.
#[derive(Debug, Default)]
pub struct QuotaTotals(BTreeMap<(ProviderType, Option<String>, String), Quota>);

impl QuotaTotals {
    /// Returns the quota with the need of all resources so far. They share one spare node.
    pub fn add(&mut self, region: &CloudRegion, quota: Quota) -> Quota {
        let scope = (!quota.is_global).then(|| region.provider_region.clone());
        self.0
            .entry((region.provider_type, scope, quota.name.clone()))
            .and_modify(|total| {
                total.need.needed += quota.need.needed;
                total.need.spare = total.need.spare.max(quota.need.spare);
            })
            .or_insert(quota)
            .clone()
    }

    /// Returns those that are too low, with their cloud and, unless they are global, their region.
    pub fn shortfalls(&self) -> impl Iterator<Item = (ProviderType, Option<&str>, &Quota)> {
        self.0
            .iter()
            .filter(|(_, quota)| quota.is_too_low())
            .map(|((cloud, region, _), quota)| (*cloud, region.as_deref(), quota))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn regions_share_only_global_quotas() {
        let mut totals = QuotaTotals::default();
        for name in ["us-east4", "us-west1"] {
            let region = CloudRegion {
                provider_type: ProviderType::Gcp,
                provider_region: name.to_owned(),
            };
            for is_global in [false, true] {
                let quota = Quota {
                    name: "CPUS".to_owned(),
                    is_global,
                    limit: 13,
                    used: 1,
                    need: Need {
                        needed: 8,
                        spare: 4,
                    },
                };
                totals.add(&region, quota);
            }
        }
        let lines: Vec<_> = totals
            .shortfalls()
            .map(|(.., quota)| quota.to_string())
            .collect();
        assert_eq!(
            lines,
            ["\"CPUS\" is 13, but must be 21: 1 in use, 16 new, 4 for a spare node"]
        );
    }
}
