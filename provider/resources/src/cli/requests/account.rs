//! What an account contains, and which quotas a new cluster needs.

use std::collections::BTreeSet;

use clouds::{Cloud, Demand, Descriptor, Error, MachineDemand, Pricing, ResourceKind};
use provider_requests::account::{
    Account, DescribeAccount, Footprint, Resource, StoreObject, Zone,
};

pub(super) async fn describe(
    cloud: &dyn Cloud,
    descriptor: &Descriptor,
    request: &DescribeAccount,
) -> clouds::Result<Account> {
    let id = cloud.account().await?;
    let has_bucket = match &request.bucket {
        Some(bucket) => if_exists(cloud.bucket(bucket, None).await)?.is_some(),
        None => false,
    };
    let zone = match &request.zone {
        Some(zone) => {
            let dns = cloud.dns().ok_or_else(|| Error::Unsupported {
                feature: format!("DNS zone `{zone}`"),
                message: "this cloud has no DNS service".to_owned(),
            })?;
            if_exists(dns.dns_zone(zone).await)?.map(|zone| Zone {
                id: zone.id,
                name_servers: zone.name_servers,
            })
        }
        None => None,
    };
    let mut resources = Vec::new();
    if let Some(environment) = &request.environment {
        for kind in [
            ResourceKind::Region,
            ResourceKind::Cluster,
            ResourceKind::Backup,
        ] {
            let anchors = cloud
                .anchors(kind)
                .await?
                .into_iter()
                .filter(|anchor| anchor.scope.environment == *environment);
            resources.extend(anchors.map(|anchor| Resource {
                kind,
                is_kept: anchor.is_kept(),
                name: anchor.name,
                id: anchor.id,
                region: anchor.scope.region,
            }));
        }
    }
    let has_region = resources.iter().any(|it| {
        it.kind == ResourceKind::Region && Some(&it.name) == request.footprint.region.as_ref()
    });
    let demand = demand(descriptor, &request.footprint, has_region);
    let mut missing = BTreeSet::new();
    for machines in &demand.machines {
        if cloud.machine_type(&machines.machine_type).await?.is_none() {
            missing.insert(&machines.machine_type);
        }
    }
    let consumed = match cloud.quotas().filter(|_| !demand.machines.is_empty()) {
        Some(api) => api.consumed_quotas(&demand).await?,
        None => clouds::ConsumedQuotas::default(),
    };
    let viewers = match cloud.cluster_secrets().filter(|_| request.viewers) {
        Some(api) => api.viewers_of_user_data().await?,
        None => None,
    };
    Ok(Account {
        id,
        has_bucket,
        zone,
        quotas: consumed.quotas,
        unchecked_quotas: consumed.unchecked,
        missing_machine_types: missing.into_iter().cloned().collect(),
        viewers,
        resources,
    })
}

pub(super) async fn store_object(cloud: &dyn Cloud, request: &StoreObject) -> clouds::Result<()> {
    let bucket = cloud.bucket(&request.bucket, None).await?;
    let content = request.text.as_bytes();
    // Whoever may only read the object can still confirm it.
    if let Some(mut download) = if_exists(bucket.download(&request.key).await)? {
        let mut stored = Vec::new();
        while stored.len() <= content.len()
            && let Some(part) = download.next().await?
        {
            stored.extend(part);
        }
        if stored == content {
            return Ok(());
        }
    }
    bucket
        .put(&request.key, content, bucket.encryption_key())
        .await
}

fn if_exists<T>(result: clouds::Result<T>) -> clouds::Result<Option<T>> {
    match result {
        Err(Error::NotFound { .. }) => Ok(None),
        other => other.map(Some),
    }
}

fn demand(descriptor: &Descriptor, footprint: &Footprint, has_region: bool) -> Demand {
    let mut demand = Demand {
        has_public_machines: footprint.nat_zones == 0,
        volumes: footprint.volumes.into(),
        volume_gib: footprint.volume_gib.into(),
        images: 1,
        clusters: 1,
        // The rule for the ingress.
        firewall_rules: 1,
        group_pools: footprint.spot_nodes.len() as u64,
        ..Demand::default()
    };
    for (pricing, pools) in [
        (Pricing::OnDemand, &footprint.nodes),
        (Pricing::Spot, &footprint.spot_nodes),
    ] {
        demand
            .machines
            .extend(pools.iter().map(|pool| MachineDemand {
                machine_type: descriptor.machine_type(&pool.machine_type).to_owned(),
                pricing,
                count: pool.count.into(),
                disk_gib: pool.disk_gib.into(),
                disk_type: None,
            }));
    }
    let is_public = !footprint.has_internal_api;
    demand.add_balancer(is_public, [is_public; 2]);
    if !has_region {
        demand.networks = 1;
        demand.nat_zones = footprint.nat_zones.into();
        demand.add_balancer(true, [false; 2]);
    }
    demand
}
