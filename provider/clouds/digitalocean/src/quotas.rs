//! The limits of a team. The API does not report that of load balancers.

use clouds::{Demand, Need, Quota, QuotaApi, Result};
use clouds_macros::async_trait;

use crate::api::CACHED;
use crate::api::types::{Droplet, Resource, Volume};
use crate::client::DigitalOcean;

#[async_trait]
impl QuotaApi for DigitalOcean {
    async fn consumed_quotas(&self, demand: &Demand) -> Result<Vec<Quota>> {
        let mut droplets = Need::default();
        for machines in &demand.machines {
            droplets.add_machines(machines, 1);
        }
        let volumes = Need::of(demand.volumes);
        if droplets.is_zero() && volumes.is_zero() {
            return Ok(Vec::new());
        }
        let account = self.read_account().await?;
        let quotas = [
            quota::<Droplet>(self, "Droplet limit", account.droplet_limit, droplets).await?,
            quota::<Volume>(self, "Volume limit", account.volume_limit, volumes).await?,
        ];
        Ok(quotas.into_iter().flatten().collect())
    }

    /// The API does not report this quota.
    async fn firewall_rule_quota(&self) -> Result<Option<usize>> {
        Ok(None)
    }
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
