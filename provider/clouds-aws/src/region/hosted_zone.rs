//! Lookup of Route 53 hosted zones.

use std::collections::BTreeMap;

use clouds::{DnsSpec, DnsZone, Error, Result};

use crate::call::Api;
use crate::client::Aws;
use crate::naming::normalize_domain;

/// Records by the ID of their hosted zone.
pub(super) type SpecsByZone<'a> = BTreeMap<String, Vec<&'a DnsSpec>>;

/// Looks up the zone of each record. Fails if one does not exist.
pub(super) async fn group<'a>(aws: &Aws, specs: &'a [DnsSpec]) -> Result<SpecsByZone<'a>> {
    let mut by_domain = BTreeMap::<&str, Vec<&DnsSpec>>::new();
    for spec in specs {
        by_domain.entry(&spec.zone).or_default().push(spec);
    }
    let mut by_id = SpecsByZone::new();
    for (domain, specs) in by_domain {
        by_id.insert(hosted_zone(aws, domain).await?, specs);
    }
    Ok(by_id)
}

/// Returns the domain of the hosted zone with this ID, or `None` if it does not exist.
pub(super) async fn domain(aws: &Aws, id: &str) -> Result<Option<String>> {
    let client = &aws.clients().route53;
    let answer = aws
        .call(
            Api::Route53,
            "route53:GetHostedZone",
            format!("zone `{id}`"),
        )
        .send(|| client.get_hosted_zone().id(id).send())
        .await;
    match answer {
        Err(failure) if failure.is_not_found() => Ok(None),
        answer => Ok(answer?.hosted_zone().map(|it| normalize_domain(it.name()))),
    }
}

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
        name_servers: answer.delegation_set.map_or_default(|set| set.name_servers),
    })
}
