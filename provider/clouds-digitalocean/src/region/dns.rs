//! The A records of a region. Records have no tags, so the region notes each one before it creates
//! it.

use std::collections::{BTreeMap, BTreeSet};

use clouds::{DnsApi, DnsSpec, DnsState, DnsZone, Error, Result};
use clouds_macros::async_trait;
use http::Method;
use s3_client::if_exists;
use serde_json::json;

use crate::api::Api;
use crate::api::types::DomainRecord;
use crate::client::DigitalOcean;
use crate::private_buckets::{DnsEntry, RegionData};

const APEX: &str = "@";
const TTL_SECONDS: u32 = 60;

#[async_trait]
impl DnsApi for DigitalOcean {
    async fn dns_zone(&self, zone: &str) -> Result<DnsZone> {
        let records = records_named(&self.api, zone, APEX)
            .await?
            .ok_or_else(|| missing(zone))?;
        let name_servers = records
            .into_iter()
            .filter(|record| record.r#type == "NS")
            .map(|record| record.data)
            .collect();
        Ok(DnsZone {
            id: zone.to_owned(),
            name_servers,
        })
    }
}

fn missing(zone: &str) -> Error {
    let message =
        "this team has no domain with this name: create it, or choose another zone".to_owned();
    Error::NotFound {
        object: format!("DNS zone `{zone}`"),
        message,
    }
}

pub(crate) fn path(zone: &str) -> String {
    format!("/v2/domains/{zone}/records")
}

/// Returns `None` if the zone does not exist.
async fn all_records(api: &Api, zone: &str) -> Result<Option<Vec<DomainRecord>>> {
    let path = path(zone);
    let records = api.pages("domain:read", &path, "", "domain_records");
    Ok(if_exists(records.await)?)
}

/// Returns `None` if the zone does not exist.
pub(crate) async fn records_named(
    api: &Api,
    zone: &str,
    name: &str,
) -> Result<Option<Vec<DomainRecord>>> {
    let mut records = all_records(api, zone).await?;
    if let Some(records) = &mut records {
        records.retain(|record| record.name == name);
    }
    Ok(records)
}

/// The records of the zones that exist, by their domains.
struct Zones(BTreeMap<String, Vec<DomainRecord>>);

impl Zones {
    /// Reads the zones of these entries, each once.
    async fn read(api: &Api, entries: &BTreeSet<DnsEntry>) -> Result<Self> {
        let domains: BTreeSet<&String> = entries.iter().map(|entry| &entry.zone).collect();
        let mut zones = BTreeMap::new();
        for domain in domains {
            if let Some(records) = all_records(api, domain).await? {
                zones.insert(domain.clone(), records);
            }
        }
        Ok(Self(zones))
    }

    /// Returns the records of all types with the name of an entry.
    fn named(&self, entry: &DnsEntry) -> Vec<&DomainRecord> {
        let records = self.0.get(&entry.zone).into_iter().flatten();
        records.filter(|it| it.name == entry.name).collect()
    }

    /// Returns the record of an entry. A repeated request can have created it twice.
    fn copies(&self, entry: &DnsEntry) -> Vec<&DomainRecord> {
        let mut records = self.named(entry);
        records.retain(|record| entry.is(record));
        records
    }

    /// Fails unless all records in the way are those of the `own` entries. A second A record would
    /// get half of the traffic.
    fn check_conflicts(&self, entry: &DnsEntry, own: &BTreeSet<DnsEntry>) -> Result<()> {
        if !self.0.contains_key(&entry.zone) {
            return Err(missing(&entry.zone));
        }
        let is_in_the_way = |record: &&DomainRecord| {
            ["A", "CNAME"].contains(&record.r#type.as_str())
                && !own.iter().any(|it| it.zone == entry.zone && it.is(record))
        };
        match self.named(entry).into_iter().find(is_in_the_way) {
            None => Ok(()),
            Some(other) => Err(Error::NotOwned {
                object: format!("DNS record `{}`", entry.fqdn()),
                message: format!(
                    "it points to `{}`. Delete it, or choose another `record`",
                    other.data
                ),
            }),
        }
    }
}

pub(super) fn entry(spec: &DnsSpec, address: &str) -> DnsEntry {
    let name = if spec.record.is_empty() {
        APEX
    } else {
        &spec.record
    };
    DnsEntry {
        zone: spec.zone.clone(),
        name: name.to_owned(),
        address: address.to_owned(),
    }
}

impl DnsEntry {
    fn fqdn(&self) -> String {
        if self.name == APEX {
            self.zone.clone()
        } else {
            format!("{}.{}", self.name, self.zone)
        }
    }

    fn is(&self, record: &DomainRecord) -> bool {
        record.r#type == "A" && record.name == self.name && record.data == self.address
    }

    /// Creates the record, or restores the TTL of the existing one.
    async fn write(&self, api: &Api, existing: Option<&DomainRecord>) -> Result<()> {
        let (operation, method, path) = match existing {
            Some(record) if record.ttl == TTL_SECONDS => return Ok(()),
            Some(record) => ("domain:update", Method::PATCH, self.path(record)),
            None => ("domain:create", Method::POST, path(&self.zone)),
        };
        let body =
            json!({ "type": "A", "name": self.name, "data": self.address, "ttl": TTL_SECONDS });
        api.change(operation, method, &path, Some(&body)).await?;
        Ok(())
    }

    fn path(&self, record: &DomainRecord) -> String {
        format!("{}/{}", path(&self.zone), record.id)
    }
}

/// Writes the desired records, and then deletes the other ones of the region.
pub(super) async fn apply(
    cloud: &DigitalOcean,
    vpc: &str,
    mut region: RegionData,
    desired: BTreeSet<DnsEntry>,
) -> Result<()> {
    let api = &cloud.api;
    let all = &region.dns | &desired;
    let zones = Zones::read(api, &desired).await?;
    for entry in &desired {
        zones.check_conflicts(entry, &all)?;
    }
    if region.dns != all {
        region.dns = all;
        cloud.private_buckets.write_region(vpc, &region).await?;
    }
    for entry in &desired {
        let existing = zones.copies(entry).first().copied();
        entry.write(api, existing).await?;
    }
    let zones = Zones::read(api, &region.dns).await?;
    for entry in &region.dns {
        let kept = usize::from(desired.contains(entry));
        for record in zones.copies(entry).into_iter().skip(kept) {
            let path = entry.path(record);
            if_exists(
                api.change("domain:delete", Method::DELETE, &path, None)
                    .await,
            )?;
        }
    }
    if region.dns == desired {
        return Ok(());
    }
    region.dns = desired;
    cloud.private_buckets.write_region(vpc, &region).await
}

/// Returns the records, and their drift. They should point to `address`.
pub(super) async fn read(
    api: &Api,
    region: &RegionData,
    address: Option<&str>,
) -> Result<(Vec<DnsState>, Vec<String>)> {
    let zones = Zones::read(api, &region.dns).await?;
    let mut records = Vec::new();
    let mut drift = Vec::new();
    for entry in &region.dns {
        let mut report = |text: &str| drift.push(format!("DNS record `{}` {text}", entry.fqdn()));
        let copies = zones.copies(entry);
        let Some(own) = copies.first() else {
            report("is missing");
            continue;
        };
        if Some(entry.address.as_str()) != address {
            report("does not point to the ingress load balancer");
        }
        if own.ttl != TTL_SECONDS {
            report("has another TTL");
        }
        for other in zones.named(entry) {
            if other.r#type == "A" && other.id != own.id {
                report(&format!("also points to `{}`", other.data));
            }
        }
        let state = DnsState {
            zone: entry.zone.clone(),
            fqdn: entry.fqdn(),
            ..DnsState::default()
        };
        if !records.contains(&state) {
            records.push(state);
        }
    }
    Ok((records, drift))
}
