//! The A record of a region in Cloud DNS. Records have no labels, so the anchor notes each one
//! before it is created.
//!
//! Regions with `failover` share one record set. Each changes only its own target in it, and Cloud
//! DNS refuses a change if another region's came first (ADR 0018).

use clouds::{DnsApi, DnsSpec, DnsState, DnsZone, Error, Failover, Result};
use clouds_macros::async_trait;
use http::Method;
use serde_json::{Value, json};

use super::health_check;
use super::record_set::{self, Target};
use crate::anchors::{Anchor, DnsEntry};
use crate::client::Gcp;
use crate::failure::{if_exists, poll};
use crate::rest::{items, text};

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

    fn object(&self) -> String {
        format!("DNS record `{}`", self.fqdn)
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

    /// Returns `None` for a record that no region has written.
    fn targets(&self, record: Option<&Value>) -> Option<Vec<Target>> {
        record.map_or(Some(Vec::new()), |record| {
            record_set::parse(record, &health_check::name(&self.fqdn))
        })
    }

    /// Writes the targets that `edit` returns for the current record, unless it returns `None`.
    async fn rewrite(
        &self,
        cloud: &Gcp,
        edit: impl Fn(Option<&Value>) -> Result<Option<Vec<Target>>>,
    ) -> Result<()> {
        let mut poll = poll();
        let mut current = self.current(cloud).await?;
        while let Some(targets) = edit(current.as_ref())? {
            let check = health_check::url(cloud, &self.fqdn);
            let new = record_set::build(&self.fqdn, &targets, &check);
            let Err(error) = self.change(cloud, current.as_ref(), new).await else {
                break;
            };
            // Another region was faster, or this change was repeated after a lost response.
            let before = std::mem::replace(&mut current, self.current(cloud).await?);
            if before == current || matches!(error, Error::Denied { .. }) {
                return Err(error);
            }
            poll.pause_or_timeout(&self.object(), "changed").await?;
        }
        Ok(())
    }

    /// Replaces a record in one step, and waits until the name servers have the change.
    async fn change(&self, cloud: &Gcp, old: Option<&Value>, new: Option<Value>) -> Result<()> {
        let path = self.path(cloud, "changes");
        let mut poll = poll();
        let body = json!({ "deletions": old.as_slice(), "additions": new.as_slice() });
        let mut change = cloud
            .dns
            .request("dns.changes.create", Method::POST, &path)
            .json(&body)
            .send()
            .await?;
        while change["status"] != "done" {
            poll.pause_or_timeout(&self.object(), "published").await?;
            change = cloud
                .dns
                .request("dns.changes.get", Method::GET, &path)
                .segment(&text(&change["id"]))
                .send()
                .await?;
        }
        Ok(())
    }

    /// Returns the targets of a record after `new` has replaced those of the `own` entries, or
    /// `None` if the record needs no change.
    fn with_target(
        &self,
        record: Option<&Value>,
        own: &[Self],
        new: &Target,
    ) -> Result<Option<Vec<Target>>> {
        let not_owned = || Error::NotOwned {
            object: self.object(),
            message: "delete it, or choose another `record`. To share it, set `failover` in all \
                      its regions"
                .to_owned(),
        };
        let is_own = |target: &Target| {
            own.iter()
                .any(|entry| entry.fqdn == self.fqdn && entry.address == target.address)
        };
        let targets = self.targets(record).ok_or_else(not_owned)?;
        let (old, mut others): (Vec<_>, Vec<_>) = targets.into_iter().partition(is_own);
        for other in &others {
            match (other.role, new.role) {
                (None, _) | (_, None) => return Err(not_owned()),
                (Some(Failover::Primary), Some(Failover::Primary)) => {
                    return Err(Error::Conflict {
                        object: self.object(),
                        message: format!(
                            "its primary is `{}`. First apply `failover = \"SECONDARY\"` in that \
                             region",
                            other.address
                        ),
                    });
                }
                _ => {}
            }
        }
        if old == [new.clone()] && record.is_some_and(|it| record_set::drift(it).is_empty()) {
            return Ok(None);
        }
        others.push(new.clone());
        Ok(Some(others))
    }

    async fn remove(&self, cloud: &Gcp) -> Result<()> {
        let without_own = |record: Option<&Value>| {
            let mut targets = self.targets(record).unwrap_or_default();
            let before = targets.len();
            targets.retain(|target| target.address != self.address);
            Ok((targets.len() < before).then_some(targets))
        };
        self.rewrite(cloud, without_own).await
    }

    /// The last region that leaves a record deletes its health check.
    async fn delete_unused_check(&self, cloud: &Gcp) -> Result<()> {
        let targets = self.targets(self.current(cloud).await?.as_ref());
        if targets.iter().flatten().any(|it| it.role.is_some()) {
            return Ok(());
        }
        health_check::delete(cloud, &self.fqdn).await
    }
}

async fn create(cloud: &Gcp, region: &Anchor, spec: &DnsSpec, address: &str) -> Result<DnsEntry> {
    let fqdn = if spec.record.is_empty() {
        spec.zone.clone()
    } else {
        format!("{}.{}", spec.record, spec.zone)
    };
    let entry = DnsEntry {
        zone_id: cloud.dns_zone(&spec.zone).await?.id,
        zone: spec.zone.clone(),
        fqdn,
        address: address.to_owned(),
        has_health_check: spec.health_check.is_some(),
    };
    let target = Target::new(address, spec.failover, cloud.region());
    let mut own = region.record.dns.clone();
    own.retain(|other| *other != entry);
    own.push(entry.clone());
    let edit = |record: Option<&Value>| entry.with_target(record, &own, &target);
    // Check for a conflict before the anchor names the record. Otherwise, the region would later
    // treat a foreign record as its own.
    edit(entry.current(cloud).await?.as_ref())?;
    region
        .update(cloud, &|anchor| anchor.record.dns.clone_from(&own))
        .await?;
    if let Some(check) = &spec.health_check {
        health_check::apply(cloud, &entry.fqdn, check).await?;
    }
    entry.rewrite(cloud, edit).await?;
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
    for entry in region.record.dns.iter().filter(|it| !kept.contains(it)) {
        let is_same_target = |new: &DnsEntry| {
            (&new.zone_id, &new.fqdn, &new.address) == (&entry.zone_id, &entry.fqdn, &entry.address)
        };
        if !kept.iter().any(is_same_target) {
            entry.remove(cloud).await?;
        }
        if entry.has_health_check {
            entry.delete_unused_check(cloud).await?;
        }
    }
    region
        .update(cloud, &|anchor| anchor.record.dns.clone_from(&kept))
        .await
        .map(drop)
}

pub(super) async fn read(cloud: &Gcp, region: &Anchor) -> Result<Option<DnsState>> {
    for entry in region.record.dns.iter().rev() {
        let record = entry.current(cloud).await?;
        let mut targets = entry.targets(record.as_ref()).into_iter().flatten();
        let own = targets.find(|target| target.address == entry.address);
        let Some((record, own)) = record.zip(own) else {
            continue;
        };
        let mut state = DnsState {
            drift: record_set::drift(&record),
            zone_id: entry.zone_id.clone(),
            zone: entry.zone.clone(),
            fqdn: entry.fqdn.clone(),
            failover: own.role,
            ..DnsState::default()
        };
        if own.role.is_some() {
            health_check::read(cloud, &mut state).await?;
        }
        return Ok(Some(state));
    }
    Ok(None)
}
