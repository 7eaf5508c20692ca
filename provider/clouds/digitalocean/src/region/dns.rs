//! The A record of a region. Records have no tags, so the region notes each one before it creates
//! it.

use clouds::{DnsApi, DnsSpec, DnsState, DnsZone, Error, Result};
use clouds_macros::async_trait;
use http::Method;
use serde_json::json;

use crate::api::Api;
use crate::api::types::DomainRecord;
use crate::client::DigitalOcean;
use crate::records::{DnsEntry, RegionRecord};
use crate::requests::if_exists;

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
pub(crate) async fn records_named(
    api: &Api,
    zone: &str,
    name: &str,
) -> Result<Option<Vec<DomainRecord>>> {
    let records = if_exists(
        api.pages::<DomainRecord>("domain:read", &path(zone), "", "domain_records")
            .await,
    )?;
    Ok(records.map(|records| {
        records
            .into_iter()
            .filter(|record| record.name == name)
            .collect()
    }))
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

    async fn existing(&self, api: &Api) -> Result<Vec<DomainRecord>> {
        Ok(records_named(api, &self.zone, &self.name)
            .await?
            .into_iter()
            .flatten()
            .filter(|record| self.is(record))
            .collect())
    }
}

/// Makes `desired` the only DNS record of the region.
pub(super) async fn apply(
    cloud: &DigitalOcean,
    vpc: &str,
    mut region: RegionRecord,
    desired: Option<DnsEntry>,
) -> Result<()> {
    if let Some(entry) = &desired {
        let existing = records_named(&cloud.api, &entry.zone, &entry.name)
            .await?
            .ok_or_else(|| missing(&entry.zone))?;
        let is_own = |record| {
            entry.is(record)
                || region
                    .dns
                    .iter()
                    .any(|own| own.zone == entry.zone && own.is(record))
        };
        // A second A record would get half of the traffic.
        if let Some(other) = existing
            .iter()
            .find(|record| ["A", "CNAME"].contains(&record.r#type.as_str()) && !is_own(record))
        {
            let message = format!(
                "it points to `{}`. Delete it, or choose another `record`",
                other.data
            );
            return Err(Error::NotOwned {
                object: format!("DNS record `{}`", entry.fqdn()),
                message,
            });
        }
        if !region.dns.contains(entry) {
            region.dns.push(entry.clone());
            cloud.records.write_region(vpc, &region).await?;
        }
        if let Some(record) = existing.iter().find(|record| entry.is(record)) {
            if record.ttl != TTL_SECONDS {
                let path = format!("{}/{}", path(&entry.zone), record.id);
                let body = json!({ "type": "A", "ttl": TTL_SECONDS });
                cloud
                    .api
                    .change("domain:update", Method::PATCH, &path, Some(&body))
                    .await?;
            }
        } else {
            let body = json!({ "type": "A", "name": entry.name, "data": entry.address, "ttl": TTL_SECONDS });
            cloud
                .api
                .change(
                    "domain:create",
                    Method::POST,
                    &path(&entry.zone),
                    Some(&body),
                )
                .await?;
        }
    }
    for entry in &region.dns {
        // A repeated request can have created the desired record twice.
        let kept = usize::from(Some(entry) == desired.as_ref());
        for record in entry.existing(&cloud.api).await?.iter().skip(kept) {
            if_exists(
                cloud
                    .api
                    .change(
                        "domain:delete",
                        Method::DELETE,
                        &format!("{}/{}", path(&entry.zone), record.id),
                        None,
                    )
                    .await,
            )?;
        }
    }
    if region.dns == desired.as_slice() {
        return Ok(());
    }
    cloud
        .records
        .write_region(
            vpc,
            &RegionRecord {
                dns: Vec::from_iter(desired),
                ..region
            },
        )
        .await
}

pub(super) async fn read(api: &Api, region: &RegionRecord) -> Result<Option<DnsState>> {
    for entry in region.dns.iter().rev() {
        let records = records_named(api, &entry.zone, &entry.name)
            .await?
            .unwrap_or_default();
        if let Some(own) = records.iter().find(|record| entry.is(record)) {
            let others = records
                .iter()
                .filter(|record| record.r#type == "A" && !entry.is(record));
            let mut drift: Vec<String> = others
                .map(|other| format!("the DNS name also points to `{}`", other.data))
                .collect();
            if own.ttl != TTL_SECONDS {
                drift.push("the DNS record has another TTL".to_owned());
            }
            return Ok(Some(DnsState {
                drift,
                zone_id: entry.zone.clone(),
                zone: entry.zone.clone(),
                fqdn: entry.fqdn(),
                ..DnsState::default()
            }));
        }
    }
    Ok(None)
}
