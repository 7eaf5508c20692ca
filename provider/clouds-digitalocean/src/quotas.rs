//! The limits of a team.

use clouds::{ConsumedQuotas, Demand, Need, Quota, QuotaApi, Result};
use clouds_macros::async_trait;
use serde_json::Value as Json;

use crate::api::CACHED;
use crate::api::types::{Droplet, LoadBalancer, Resource, Volume};
use crate::client::{DigitalOcean, read_account};

#[async_trait]
impl QuotaApi for DigitalOcean {
    async fn consumed_quotas(&self, demand: &Demand) -> Result<ConsumedQuotas> {
        let mut droplets = Need::default();
        for machines in &demand.machines {
            droplets.add_machines(machines, 1);
        }
        let volumes = Need::of(demand.volumes);
        let balancers = Need::of(demand.public_balancers + demand.internal_balancers);
        let mut quotas = Vec::new();
        if !droplets.is_zero() || !volumes.is_zero() {
            let account = read_account(&self.api).await?;
            quotas.extend([
                quota::<Droplet>(self, "Droplet limit", account.droplet_limit, droplets).await?,
                quota::<Volume>(self, "Volume limit", account.volume_limit, volumes).await?,
            ]);
        }
        if !balancers.is_zero() {
            let limit = balancer_limit(self).await;
            quotas
                .push(quota::<LoadBalancer>(self, "Load balancer limit", limit, balancers).await?);
        }
        Ok(quotas.into_iter().flatten().collect())
    }

    /// The API does not report this quota.
    async fn firewall_rule_quota(&self) -> Result<Option<usize>> {
        Ok(None)
    }
}

/// Only godo documents this path, and not the names of the limits. So any other answer means that
/// the limit is unknown. `make test-cloud` reports that.
async fn balancer_limit(cloud: &DigitalOcean) -> Option<u64> {
    let path = "/v2/account/resource_limits";
    let limits = cloud.api.pages("account:read", path, "", "resource_limits");
    let limits: Vec<Json> = limits.await.ok()?;
    let mut limits = limits.iter();
    let limit = &limits.find(|it| it["resource"] == "load_balancer_count")?["limit"];
    limit.as_u64().or_else(|| limit.as_str()?.parse().ok())
}

async fn quota<R: Resource>(
    cloud: &DigitalOcean,
    name: &str,
    limit: Option<u64>,
    need: Need,
) -> Result<Option<Quota>> {
    let Some(limit) = limit.filter(|_| !need.is_zero()) else {
        return Ok(None);
    };
    Ok(Some(Quota {
        name: name.to_owned(),
        is_global: true,
        limit,
        used: cloud.api.list::<R>(CACHED).await?.len() as u64,
        need,
    }))
}
