//! The A records of a region in Cloud DNS. Records have no labels, so the anchor notes each one
//! before it is created.
//!
//! Regions with `failover` share one record set. Each changes only its own target in it, and Cloud
//! DNS refuses a change if another region's came first (docs/architecture-decisions/clouds.md).

use std::collections::{BTreeMap, BTreeSet};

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

    fn has_name_of(&self, other: &Self) -> bool {
        (&self.zone_id, &self.fqdn) == (&other.zone_id, &other.fqdn)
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

    /// Writes the targets that `edit` returns for the current record, unless it returns `None`.
    /// Without a `check`, the record keeps its health check.
    async fn rewrite(
        &self,
        cloud: &Gcp,
        check: Option<&str>,
        edit: impl Fn(Option<&Value>) -> Result<Option<Vec<Target>>>,
    ) -> Result<()> {
        let mut poll = poll();
        let mut current = self.current(cloud).await?;
        while let Some(targets) = edit(current.as_ref())? {
            let kept = current.as_ref().and_then(record_set::check_name);
            let check = health_check::url(cloud, check.or(kept.as_deref()).unwrap_or_default());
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
        own: &BTreeSet<Self>,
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
                .any(|entry| entry.has_name_of(self) && entry.address == target.address)
        };
        let targets = targets(record).ok_or_else(not_owned)?;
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
        // The regions of a record share one health check. If each could change it, the last apply
        // would decide when the other regions count as down.
        let shared = record.and_then(record_set::check_name);
        if new.role == Some(Failover::Secondary)
            && !others.is_empty()
            && shared != self.health_check
        {
            return Err(Error::NotOwned {
                object: format!("The health check of {}", self.object()),
                message: "use the same `health_check` in all its regions. To change it, first \
                          apply the region with `failover = \"PRIMARY\"`"
                    .to_owned(),
            });
        }
        let is_intact = |record: &Value| {
            record_set::drift(record).is_empty()
                && (self.health_check.is_none()
                    || self.health_check == record_set::check_name(record))
        };
        if old == [new.clone()] && record.is_some_and(is_intact) {
            return Ok(None);
        }
        others.push(new.clone());
        Ok(Some(others))
    }

    async fn remove(&self, cloud: &Gcp) -> Result<()> {
        let without_own = |record: Option<&Value>| {
            let mut targets = targets(record).unwrap_or_default();
            let before = targets.len();
            targets.retain(|target| target.address != self.address);
            Ok((targets.len() < before).then_some(targets))
        };
        self.rewrite(cloud, None, without_own).await
    }

    /// Deletes the health check, unless a record of any region uses it.
    async fn delete_unused_check(&self, cloud: &Gcp, check: &str) -> Result<()> {
        let path = self.path(cloud, "rrsets");
        let request = cloud
            .dns
            .request("dns.resourceRecordSets.list", Method::GET, &path);
        let records = if_exists(request.pages("rrsets").await)?;
        let mut used = records.iter().flatten().filter_map(record_set::check_name);
        if used.any(|name| name == check) {
            return Ok(());
        }
        health_check::delete(cloud, &self.zone, check).await
    }
}

/// Returns `None` for a record that no region has written.
fn targets(record: Option<&Value>) -> Option<Vec<Target>> {
    record.map_or(Some(Vec::new()), record_set::parse)
}

/// Returns the entry and the target of each record.
async fn desired(
    cloud: &Gcp,
    specs: &[DnsSpec],
    address: &str,
) -> Result<BTreeMap<DnsEntry, Target>> {
    let mut desired = BTreeMap::new();
    let zones: BTreeSet<&String> = specs.iter().map(|spec| &spec.zone).collect();
    for zone in zones {
        let zone_id = cloud.dns_zone(zone).await?.id;
        for spec in specs.iter().filter(|spec| spec.zone == *zone) {
            let check = spec.health_check.as_ref();
            let entry = DnsEntry {
                zone_id: zone_id.clone(),
                zone: zone.clone(),
                fqdn: spec.fqdn(),
                address: address.to_owned(),
                health_check: check.map(|check| health_check::name(zone, check)),
            };
            desired.insert(entry, Target::new(address, spec.failover, cloud.region()));
        }
    }
    Ok(desired)
}

/// Writes the records with this address, and then deletes the other ones of the region.
pub(super) async fn apply(
    cloud: &Gcp,
    region: &Anchor,
    specs: &[DnsSpec],
    address: &str,
) -> Result<()> {
    let desired = desired(cloud, specs, address).await?;
    let kept: BTreeSet<DnsEntry> = desired.keys().cloned().collect();
    let own = &region.data.dns | &kept;
    let mut noted = own.clone();
    for entry in &own {
        let record = entry.current(cloud).await?;
        // Check for a conflict before the anchor names the record. Otherwise, the region would
        // later treat a foreign record as its own.
        if let Some(target) = desired.get(entry) {
            entry.with_target(record.as_ref(), &own, target)?;
        }
        // Another region can have chosen the current health check, which may become unused now.
        if let Some(check) = record.as_ref().and_then(record_set::check_name) {
            noted.insert(DnsEntry {
                health_check: Some(check),
                ..entry.clone()
            });
        }
    }
    note(cloud, region, &noted).await?;

    let checks = specs
        .iter()
        .filter_map(|spec| Some((&spec.zone, spec.health_check.as_ref()?)));
    for (zone, check) in checks.collect::<BTreeSet<_>>() {
        health_check::apply(cloud, zone, check).await?;
    }
    for (entry, target) in &desired {
        let edit = |record: Option<&Value>| entry.with_target(record, &own, target);
        entry
            .rewrite(cloud, entry.health_check.as_deref(), edit)
            .await?;
    }
    for entry in own.difference(&kept) {
        if !kept
            .iter()
            .any(|new| new.has_name_of(entry) && new.address == entry.address)
        {
            entry.remove(cloud).await?;
        }
    }
    for entry in noted.difference(&kept) {
        if let Some(check) = &entry.health_check {
            entry.delete_unused_check(cloud, check).await?;
        }
    }
    note(cloud, region, &kept).await
}

pub(super) async fn delete(cloud: &Gcp, region: &Anchor) -> Result<()> {
    apply(cloud, region, &[], "").await
}

async fn note(cloud: &Gcp, region: &Anchor, entries: &BTreeSet<DnsEntry>) -> Result<()> {
    region
        .update(cloud, &|anchor| anchor.data.dns.clone_from(entries))
        .await
        .map(drop)
}

/// Returns the records, and their drift.
pub(super) async fn read(cloud: &Gcp, region: &Anchor) -> Result<(Vec<DnsState>, Vec<String>)> {
    let mut records = Vec::new();
    let mut drift = Vec::new();
    let entries = &region.data.dns;
    for entry in entries {
        if entries
            .iter()
            .any(|it| it != entry && it.has_name_of(entry))
        {
            drift.push(format!("a change of {} is unfinished", entry.object()));
        }
        let record = entry.current(cloud).await?;
        let mut targets = targets(record.as_ref()).into_iter().flatten();
        let own = targets.find(|target| target.address == entry.address);
        let Some((record, own)) = record.zip(own) else {
            drift.push(format!("{} is missing", entry.object()));
            continue;
        };
        let mut state = DnsState {
            zone: entry.zone.clone(),
            fqdn: entry.fqdn.clone(),
            failover: own.role,
            ..DnsState::default()
        };
        drift.extend(record_set::drift(&record));
        if let Some(check) = record_set::check_name(&record) {
            drift.extend(health_check::read(cloud, &check, &mut state).await?);
        }
        if !records.contains(&state) {
            records.push(state);
        }
    }
    // Records share health checks.
    drift.sort();
    drift.dedup();
    Ok((records, drift))
}
