//! The A record of a region in Cloud DNS. Records have no labels, so the anchor notes each one
//! before it is created.

use async_trait::async_trait;
use clouds::{DnsApi, DnsSpec, DnsState, DnsZone, Error, Result};
use http::Method;
use serde_json::{Value, json};

use crate::anchors::{Anchor, DnsEntry};
use crate::client::Gcp;
use crate::failure::{if_exists, poll};
use crate::rest::{items, text};

const TTL_SECONDS: u32 = 60;

#[async_trait]
impl DnsApi for Gcp {
    async fn dns_zone(&self, zone: &str) -> Result<DnsZone> {
        let request = self.dns.request(
            "dns.managedZones.list",
            Method::GET,
            &format!("projects/{}/managedZones", self.project()),
        );
        let mut zones = request
            .query("dnsName", &format!("{zone}."))
            .pages("managedZones")
            .await?;
        zones.retain(|zone| zone["visibility"] != "private");
        let object = format!("DNS zone `{zone}`");
        match &zones[..] {
            [zone] => {
                let name_servers = items(&zone["nameServers"])
                    .iter()
                    .map(|name| text(name).trim_end_matches('.').to_owned());
                Ok(DnsZone {
                    id: text(&zone["name"]),
                    name_servers: name_servers.collect(),
                })
            }
            [] => Err(Error::NotFound {
                object,
                message: "create a public zone in Cloud DNS, or choose another zone".to_owned(),
            }),
            _ => Err(Error::Conflict {
                object,
                message: "delete the public zones that the domain does not use".to_owned(),
            }),
        }
    }
}

impl DnsEntry {
    fn path(&self, cloud: &Gcp, collection: &str) -> String {
        format!(
            "projects/{}/managedZones/{}/{collection}",
            cloud.project(),
            self.zone_id
        )
    }

    fn is(&self, record: &Value) -> bool {
        record["name"] == format!("{}.", self.fqdn) && record["rrdatas"] == json!([self.address])
    }

    /// Returns the record that answers for this name, whoever created it.
    async fn current(&self, cloud: &Gcp) -> Result<Option<Value>> {
        let request = cloud.dns.request(
            "dns.resourceRecordSets.list",
            Method::GET,
            &self.path(cloud, "rrsets"),
        );
        let records = if_exists(
            request
                .query("name", &format!("{}.", self.fqdn))
                .pages("rrsets")
                .await,
        )?;
        Ok(records
            .into_iter()
            .flatten()
            .find(|record| record["type"] == "A" || record["type"] == "CNAME"))
    }

    async fn exists(&self, cloud: &Gcp) -> Result<bool> {
        Ok(self
            .current(cloud)
            .await?
            .is_some_and(|record| self.is(&record)))
    }

    /// Replaces a record in one step, and waits until the name servers have the change.
    async fn change(&self, cloud: &Gcp, old: Option<Value>, new: Option<Value>) -> Result<()> {
        let path = self.path(cloud, "changes");
        let mut poll = poll();
        let body = json!({ "deletions": old.as_slice(), "additions": new.as_slice() });
        let sent = cloud
            .dns
            .request("dns.changes.create", Method::POST, &path)
            .json(&body)
            .send()
            .await;
        // It fails if it is repeated after a lost response.
        if sent.is_err() && self.exists(cloud).await? == new.is_some() {
            return Ok(());
        }
        let mut change = sent?;
        while change["status"] != "done" {
            poll.pause_or_timeout(&format!("DNS record `{}`", self.fqdn), "published")
                .await?;
            change = cloud
                .dns
                .request("dns.changes.get", Method::GET, &path)
                .segment(&text(&change["id"]))
                .send()
                .await?;
        }
        Ok(())
    }
}

async fn create(cloud: &Gcp, region: &Anchor, spec: &DnsSpec, address: &str) -> Result<DnsEntry> {
    let fqdn = if spec.record.is_empty() {
        spec.zone.clone()
    } else {
        format!("{}.{}", spec.record, spec.zone)
    };
    let zone_id = cloud.dns_zone(&spec.zone).await?.id;
    let entry = DnsEntry {
        zone_id,
        zone: spec.zone.clone(),
        fqdn,
        address: address.to_owned(),
    };
    let mut own = region.record.dns.clone();
    own.retain(|other| *other != entry);
    own.push(entry.clone());
    let current = entry.current(cloud).await?;
    if current
        .as_ref()
        .is_some_and(|record| !own.iter().any(|entry| entry.is(record)))
    {
        let message = "delete it, or choose another `record`".to_owned();
        return Err(Error::NotOwned {
            object: format!("DNS record `{}`", entry.fqdn),
            message,
        });
    }
    region
        .update(cloud, &|anchor| anchor.record.dns.clone_from(&own))
        .await?;
    if !current
        .as_ref()
        .is_some_and(|record| entry.is(record) && record["ttl"] == TTL_SECONDS)
    {
        let new = json!({ "name": format!("{}.", entry.fqdn), "type": "A", "ttl": TTL_SECONDS, "rrdatas": [address] });
        entry.change(cloud, current, Some(new)).await?;
    }
    Ok(entry)
}

/// Makes the desired record, with its address, the only one of the region.
pub(super) async fn apply(
    cloud: &Gcp,
    region: &Anchor,
    desired: Option<(&DnsSpec, &str)>,
) -> Result<()> {
    let kept = match desired {
        Some((spec, address)) => vec![create(cloud, region, spec, address).await?],
        None => Vec::new(),
    };
    for entry in &region.record.dns {
        if !kept.contains(entry)
            && let Some(record) = entry
                .current(cloud)
                .await?
                .filter(|record| entry.is(record))
        {
            entry.change(cloud, Some(record), None).await?;
        }
    }
    region
        .update(cloud, &|anchor| anchor.record.dns.clone_from(&kept))
        .await
        .map(drop)
}

pub(super) async fn read(cloud: &Gcp, region: &Anchor) -> Result<Option<DnsState>> {
    for entry in region.record.dns.iter().rev() {
        if let Some(record) = entry
            .current(cloud)
            .await?
            .filter(|record| entry.is(record))
        {
            let drift =
                (record["ttl"] != TTL_SECONDS).then(|| "the DNS record has another TTL".to_owned());
            let DnsEntry {
                zone_id,
                zone,
                fqdn,
                ..
            } = entry.clone();
            return Ok(Some(DnsState {
                drift: Vec::from_iter(drift),
                zone_id,
                zone,
                fqdn,
                ..DnsState::default()
            }));
        }
    }
    Ok(None)
}
