//! `account`: what `flux inferadb` must know about a cloud account before it creates an
//! environment, and after it deleted one.

use std::collections::BTreeMap;

use clap::Args;
use clouds::{Cloud, CloudRegion, Error, Pricing, ResourceKind, VcpuQuota};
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
    /// Report the quota that these nodes need; can be repeated
    #[arg(long, value_name = "TYPE=COUNT", value_parser = nodes)]
    nodes: Vec<(String, u32)>,
    /// The same for spot nodes
    #[arg(long, value_name = "TYPE=COUNT", value_parser = nodes)]
    spot_nodes: Vec<(String, u32)>,
}

fn nodes(text: &str) -> Result<(String, u32), String> {
    let parsed = text
        .split_once('=')
        .and_then(|(name, count)| Some((name.to_owned(), count.parse().ok()?)));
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
    let quotas = quotas(cloud, args).await?;
    Ok(
        json!({ "id": id, "has_bucket": has_bucket, "zone": zone, "quotas": quotas, "resources": resources }),
    )
}

fn if_exists<T>(result: clouds::Result<T>) -> clouds::Result<Option<T>> {
    match result {
        Err(Error::NotFound { .. }) => Ok(None),
        other => other.map(Some),
    }
}

/// Returns each quota of virtual CPUs that the nodes count against, and how many they need of it.
async fn quotas(cloud: &dyn Cloud, args: &AccountArgs) -> clouds::Result<Vec<Json>> {
    let mut needed = BTreeMap::<VcpuQuota, u32>::new();
    for (pricing, nodes) in [
        (Pricing::OnDemand, &args.nodes),
        (Pricing::Spot, &args.spot_nodes),
    ] {
        for (name, count) in nodes {
            let name = args.cloud_region.descriptor().machine_type(name);
            let machine_type = cloud
                .machine_type(name)
                .await?
                .ok_or_else(|| Error::NotFound {
                    object: format!("machine type `{name}`"),
                    message: format!(
                        "`{}` does not offer it: choose another one",
                        args.cloud_region
                    ),
                })?;
            if let Some(quotas) = cloud.quotas()
                && let Some(quota) = quotas.vcpu_quota(name, pricing).await?
            {
                let total = needed.entry(quota).or_default();
                *total = total.saturating_add(machine_type.vcpus.saturating_mul(*count));
            }
        }
    }
    let report = |(quota, needed): (VcpuQuota, u32)| json!({ "name": quota.name, "limit": quota.limit, "used": quota.used, "needed": needed });
    Ok(needed.into_iter().map(report).collect())
}
