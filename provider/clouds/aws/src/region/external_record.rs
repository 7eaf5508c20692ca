//! The Route 53 record of a region on another cloud: an A record with the address of its ingress
//! load balancer.
//!
//! Its set identifier names its owner. Simple records have none, so without failover it is a single
//! weighted record.

use aws_sdk_route53::types::{ResourceRecord, ResourceRecordSet, RrType};
use clouds::{DnsSpec, DnsState, Error, ExternalRecord, Result};

use super::health_check;
use super::hosted_zone::hosted_zone;
use super::record_sets::{
    check_conflicts, describe, fqdn, invalid, records, remove, weight, write,
};
use crate::client::Aws;
use crate::naming;
use crate::tags::Tags;

/// The TTL of a load balancer's records. Other records with this name can be aliases of one.
const TTL_SECONDS: i64 = 60;

fn set_identifier(record: &ExternalRecord) -> String {
    format!("inferadb {}", record.owner)
}

/// Returns a hash of the record's owner, because a caller reference has at most 64 characters.
fn health_check_owner(record: &ExternalRecord) -> String {
    naming::digest(&[record.owner.as_str()], 24)
}

pub(crate) async fn apply(
    aws: &Aws,
    record: &ExternalRecord,
    spec: &DnsSpec,
    address: &str,
    tags: &Tags,
) -> Result<()> {
    let zone = hosted_zone(aws, &record.zone).await?;
    let fqdn = fqdn(&record.name, &record.zone);
    let identifier = set_identifier(record);
    let owner = health_check_owner(record);
    let existing = records(aws, &zone, &fqdn).await?;
    check_conflicts(&existing, &identifier, &fqdn, spec)?;
    let check = match &spec.health_check {
        Some(check) => {
            Some(health_check::ensure(aws, (&record.scope, tags), &owner, check, address).await?)
        }
        None => None,
    };
    let desired = ResourceRecordSet::builder()
        .name(&fqdn)
        .r#type(RrType::A)
        .ttl(TTL_SECONDS)
        .set_identifier(&identifier)
        .weight(weight(spec.failover))
        .set_health_check_id(spec.failover.and(check.clone()));
    let desired = ResourceRecord::builder()
        .value(address)
        .build()
        .and_then(|value| desired.resource_records(value).build());
    let actual = existing
        .iter()
        .find(|set| set.set_identifier() == Some(&identifier));
    write(
        aws,
        &zone,
        &fqdn,
        actual,
        desired.map_err(|error| invalid(&fqdn, &error))?,
    )
    .await?;
    health_check::delete_all(aws, &owner, check.as_deref()).await
}

/// Returns the ID of the zone, and the record.
async fn find(aws: &Aws, record: &ExternalRecord) -> Result<Option<(String, ResourceRecordSet)>> {
    let zone = match hosted_zone(aws, &record.zone).await {
        Err(Error::NotFound { .. }) => return Ok(None),
        zone => zone?,
    };
    let existing = records(aws, &zone, &fqdn(&record.name, &record.zone)).await?;
    let identifier = set_identifier(record);
    Ok(existing
        .into_iter()
        .find(|set| set.set_identifier() == Some(&identifier))
        .map(|set| (zone, set)))
}

pub(crate) async fn read(aws: &Aws, record: &ExternalRecord) -> Result<Option<(DnsState, String)>> {
    let Some((zone_id, set)) = find(aws, record).await? else {
        return Ok(None);
    };
    let addresses: Vec<&str> = set
        .resource_records()
        .iter()
        .map(ResourceRecord::value)
        .collect();
    let address = addresses.join(", ");
    let mut state = describe(
        aws,
        &health_check_owner(record),
        (zone_id, record.zone.clone()),
        &set,
        &address,
    )
    .await?;
    if set.ttl() != Some(TTL_SECONDS) {
        state
            .drift
            .push("the DNS record has another TTL".to_owned());
    }
    Ok(Some((state, address)))
}

pub(crate) async fn delete(aws: &Aws, record: &ExternalRecord) -> Result<()> {
    if let Some((zone, set)) = find(aws, record).await? {
        remove(aws, &zone, &fqdn(&record.name, &record.zone), &set).await?;
    }
    health_check::delete_all(aws, &health_check_owner(record), None).await
}
