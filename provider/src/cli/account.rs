//! `account`: what `flux inferadb` must know about a cloud account before it creates an
//! environment, and after it deleted one.

use std::collections::BTreeSet;

use clap::{Args, ValueEnum};
use clouds::{Cloud, CloudRegion, Demand, Error, MachineDemand, Pricing, ResourceKind};
use serde_json::{Value as Json, json};

/// Print the ID of a cloud account and what it contains as JSON, for `flux inferadb`. Changes
/// nothing.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Do three nodes of the type `medium` fit into the quota?
  terraform-provider-inferadb account aws/us-east-1 --environment staging --nodes medium=3")]
pub(super) struct AccountArgs {
    /// Cloud and region, such as `aws/us-east-1`
    #[arg(value_name = "CLOUD/REGION", value_parser = super::cloud_region)]
    pub(super) cloud_region: CloudRegion,
    /// List the regions, clusters and backup stores of this environment
    #[arg(long)]
    environment: Option<String>,
    /// Report whether this bucket exists
    #[arg(long)]
    bucket: Option<String>,
    /// Report the ID and the name servers of this DNS zone, if it exists
    #[arg(long)]
    zone: Option<String>,
    /// Report who can see the user data of nodes with a role for viewing the account
    #[arg(long)]
    viewers: bool,
    /// Report the quotas that a region and a cluster with these nodes need; can be repeated
    #[arg(long, value_name = "TYPE=COUNT[:DISK_GIB]", value_parser = nodes)]
    nodes: Vec<MachineDemand>,
    /// The same for spot nodes
    #[arg(long, value_name = "TYPE=COUNT[:DISK_GIB]", value_parser = nodes)]
    spot_nodes: Vec<MachineDemand>,
    /// Name of the region. If the environment has it, it needs no more quota
    #[arg(long)]
    region: Option<String>,
    /// Number of zones with a NAT gateway. With 0, the nodes have public addresses
    #[arg(long, value_name = "COUNT", default_value_t)]
    nat_zones: u32,
    /// Who can reach the cluster's APIs
    #[arg(long, value_enum, default_value = "public")]
    api: ApiAccess,
    /// Number of the cluster's volumes
    #[arg(long, value_name = "COUNT", default_value_t)]
    volumes: u32,
    /// Size of all its volumes
    #[arg(long, value_name = "GIB", default_value_t)]
    volume_gib: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum ApiAccess {
    Public,
    Restricted,
    Internal,
}

fn nodes(text: &str) -> Result<MachineDemand, String> {
    let parsed = text.split_once('=').and_then(|(name, numbers)| {
        let (count, disk) = numbers.split_once(':').unwrap_or((numbers, "50"));
        Some(MachineDemand {
            machine_type: name.to_owned(),
            pricing: Pricing::OnDemand,
            count: count.parse::<u16>().ok()?.into(),
            disk_gib: disk.parse::<u16>().ok()?.into(),
            disk_type: None,
        })
    });
    parsed.ok_or_else(|| "expected a machine type and a number, such as `medium=3`".to_owned())
}

pub(super) async fn describe(cloud: &dyn Cloud, args: &AccountArgs) -> clouds::Result<Json> {
    let id = cloud.account().await?;
    let has_bucket = match &args.bucket {
        Some(bucket) => if_exists(cloud.bucket(bucket, None).await)?.is_some(),
        None => false,
    };
    let zone = match &args.zone {
        Some(zone) => {
            let dns = cloud.dns().ok_or_else(|| Error::Unsupported {
                feature: format!("DNS zone `{zone}`"),
                message: "this cloud has no DNS service".to_owned(),
            })?;
            if_exists(dns.dns_zone(zone).await)?
                .map(|zone| json!({ "id": zone.id, "name_servers": zone.name_servers }))
        }
        None => None,
    };
    let mut resources = Vec::new();
    if let Some(environment) = &args.environment {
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
            resources.extend(anchors.map(|anchor| {
                json!({
                    "kind": clouds::tags::kind_name(kind),
                    "name": anchor.name,
                    "id": anchor.id,
                    "region": anchor.scope.region,
                    "is_kept": anchor.is_kept(),
                })
            }));
        }
    }
    let has_region = resources
        .iter()
        .any(|it| it["kind"] == "region" && it["name"].as_str() == args.region.as_deref());
    let demand = demand(args, has_region);
    let mut missing = BTreeSet::new();
    for machines in &demand.machines {
        if cloud.machine_type(&machines.machine_type).await?.is_none() {
            missing.insert(&machines.machine_type);
        }
    }
    let quotas = match cloud.quotas().filter(|_| !demand.machines.is_empty()) {
        Some(api) => api.consumed_quotas(&demand).await?,
        None => Vec::new(),
    };
    let viewers = match cloud.cluster_secrets().filter(|_| args.viewers) {
        Some(api) => api.viewers_of_user_data().await?,
        None => None,
    };
    Ok(json!({
        "id": id,
        "viewers": viewers,
        "has_bucket": has_bucket,
        "zone": zone,
        "quotas": quotas,
        "missing_machine_types": missing,
        "resources": resources,
    }))
}

fn if_exists<T>(result: clouds::Result<T>) -> clouds::Result<Option<T>> {
    match result {
        Err(Error::NotFound { .. }) => Ok(None),
        other => other.map(Some),
    }
}

fn demand(args: &AccountArgs, has_region: bool) -> Demand {
    let mut demand = Demand {
        has_public_machines: args.nat_zones == 0,
        volumes: args.volumes.into(),
        volume_gib: args.volume_gib.into(),
        images: 1,
        clusters: 1,
        // The rule for the ingress.
        firewall_rules: 1,
        group_pools: args.spot_nodes.len() as u64,
        ..Demand::default()
    };
    let descriptor = args.cloud_region.descriptor();
    for (pricing, pools) in [
        (Pricing::OnDemand, &args.nodes),
        (Pricing::Spot, &args.spot_nodes),
    ] {
        demand
            .machines
            .extend(pools.iter().map(|pool| MachineDemand {
                machine_type: descriptor.machine_type(&pool.machine_type).to_owned(),
                pricing,
                ..pool.clone()
            }));
    }
    demand.add_balancer(
        args.api != ApiAccess::Internal,
        [args.api == ApiAccess::Restricted; 2],
    );
    if !has_region {
        demand.networks = 1;
        demand.nat_zones = args.nat_zones.into();
        demand.add_balancer(true, [false; 2]);
    }
    demand
}
