//! Lookup of Route 53 hosted zones.

use clouds::{DnsZone, Error, Result};

use crate::call::Api;
use crate::client::Aws;
use crate::naming::normalize_domain;

/// Returns the ID of the public hosted zone with this name.
pub(crate) async fn hosted_zone(aws: &Aws, zone: &str) -> Result<String> {
    let client = &aws.clients().route53;
    let zone = normalize_domain(zone);
    let answer = aws
        .call(
            Api::Route53,
            "route53:ListHostedZonesByName",
            format!("zone `{zone}`"),
        )
        .send(|| {
            client
                .list_hosted_zones_by_name()
                .dns_name(&zone)
                .max_items(100)
                .send()
        })
        .await?;
    let public: Vec<&str> = answer
        .hosted_zones()
        .iter()
        .filter(|hosted_zone| {
            normalize_domain(hosted_zone.name()) == zone
                && !hosted_zone
                    .config()
                    .is_some_and(aws_sdk_route53::types::HostedZoneConfig::private_zone)
        })
        .map(|hosted_zone| id_of(hosted_zone.id()))
        .collect();
    match public.as_slice() {
        [id] => Ok((*id).to_owned()),
        [] => Err(Error::NotFound {
            object: format!("DNS zone `{zone}`"),
            message:
                "this account has no public Route 53 hosted zone with this name: create it, or \
                 choose another zone"
                    .to_owned(),
        }),
        several => Err(Error::Conflict {
            object: format!("DNS zone `{zone}`"),
            message: format!(
                "this account has {} public hosted zones with this name (`{}`): keep the one \
                 whose name servers the parent domain or registrar points to, and delete the \
                 others",
                several.len(),
                several.join("`, `")
            ),
        }),
    }
}

/// Returns the ID without its path: `Z123` for `/hostedzone/Z123`.
pub(crate) fn id_of(id: &str) -> &str {
    id.rsplit('/').next().unwrap_or(id)
}

/// Returns the public hosted zone with this name.
pub(crate) async fn dns_zone(aws: &Aws, zone: &str) -> Result<DnsZone> {
    let client = &aws.clients().route53;
    let id = hosted_zone(aws, zone).await?;
    let answer = aws
        .call(
            Api::Route53,
            "route53:GetHostedZone",
            format!("zone `{zone}`"),
        )
        .send(|| client.get_hosted_zone().id(&id).send())
        .await?;
    Ok(DnsZone {
        id,
        name_servers: answer
            .delegation_set
            .map(|set| set.name_servers)
            .unwrap_or_default(),
    })
}
