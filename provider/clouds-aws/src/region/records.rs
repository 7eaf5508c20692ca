//! All records of a region in Route 53, with their health checks.
//!
//! Their set identifier has the region's ID, so listing a zone finds them. Simple records have no
//! set identifier, so a record without failover is a single weighted one.

use std::collections::{BTreeMap, BTreeSet};

use aws_sdk_route53::types::{HealthCheck, ResourceRecordSet, RrType};
use clouds::{DnsSpec, DnsState, HealthCheckSpec, Result, Scope};

use super::hosted_zone::{self, SpecsByZone};
use super::record_sets::{self, Target, name};
use super::{health_check, record_changes};
use crate::client::Aws;
use crate::naming::normalize_domain;
use crate::tags::Tags;

/// The records and health checks of a region, as they were read.
pub(super) struct Records {
    identifier: String,
    check_owner: String,
    zones: Vec<Zone>,
    checks: Vec<HealthCheck>,
}

struct Zone {
    id: String,
    domain: String,
    /// The region's records.
    own: Vec<ResourceRecordSet>,
    others: Vec<ResourceRecordSet>,
}

impl Zone {
    fn record(&self, spec: &DnsSpec) -> Option<&ResourceRecordSet> {
        self.own.iter().find(|set| name(set) == spec.fqdn())
    }
}

impl Records {
    /// Reads the zones with these IDs. Leaves out those that no longer exist.
    pub(super) async fn read(
        aws: &Aws,
        region_id: &str,
        check_owner: &str,
        zone_ids: &BTreeSet<String>,
    ) -> Result<Self> {
        let identifier = format!("inferadb {region_id}");
        let mut zones = Vec::new();
        for id in zone_ids {
            let Some(domain) = hosted_zone::domain(aws, id).await? else {
                continue;
            };
            let is_own = |set: &ResourceRecordSet| {
                set.r#type() == &RrType::A && set.set_identifier() == Some(&identifier)
            };
            let sets = record_sets::list(aws, id).await?;
            let (own, others) = sets.into_iter().partition(is_own);
            zones.push(Zone {
                id: id.clone(),
                domain,
                own,
                others,
            });
        }
        Ok(Self {
            identifier,
            check_owner: check_owner.to_owned(),
            zones,
            checks: health_check::list(aws, check_owner).await?,
        })
    }

    /// Writes the desired records, and then deletes the others. Their zones must have been read.
    pub(super) async fn apply(
        &self,
        aws: &Aws,
        desired: &SpecsByZone<'_>,
        target: Target<'_>,
        tags: (&Scope, &Tags),
    ) -> Result<()> {
        let specs = |zone: &Zone| desired.get(&zone.id).cloned().unwrap_or_default();
        let mut uses = Vec::new();
        for zone in &self.zones {
            for spec in specs(zone) {
                record_sets::check_conflicts(&zone.others, spec)?;
                let current = zone.record(spec).and_then(|set| set.health_check_id());
                uses.extend(spec.health_check.as_ref().map(|check| (check, current)));
            }
        }
        let mut check_ids = BTreeMap::new();
        for (spec, existing) in self.assign_checks(&uses) {
            let owner = &self.check_owner;
            let id = health_check::ensure(aws, tags, owner, existing, spec, target.address());
            check_ids.insert(spec, id.await?);
        }
        for zone in &self.zones {
            let mut sets = Vec::new();
            for spec in specs(zone) {
                let check = spec.health_check.as_ref().and_then(|it| check_ids.get(it));
                let set = record_sets::build(spec, &self.identifier, target, check.cloned())?;
                sets.push((zone.record(spec), set));
            }
            record_changes::write(aws, &zone.id, sets).await?;
        }
        self.delete_except(aws, desired, &check_ids.into_values().collect())
            .await
    }

    /// Returns the existing health check to use for each of the settings. `uses` has the settings
    /// that each record wants, and the ID of the health check that it has.
    ///
    /// A new health check counts as healthy at first. So if all remaining records of a health check
    /// change alike, it is updated.
    fn assign_checks<'s>(
        &self,
        uses: &[(&'s HealthCheckSpec, Option<&str>)],
    ) -> BTreeMap<&'s HealthCheckSpec, Option<&HealthCheck>> {
        let wanted_from = |check: &HealthCheck| -> BTreeSet<&HealthCheckSpec> {
            let users = uses.iter().filter(|(_, id)| *id == Some(check.id()));
            users.map(|(spec, _)| *spec).collect()
        };
        let mut assigned = BTreeMap::new();
        for (spec, _) in uses {
            let same = self.checks.iter();
            let same = same.filter(|check| health_check::settings(check) == **spec);
            let most_used = same.max_by_key(|check| wanted_from(check).contains(spec));
            assigned.insert(*spec, most_used);
        }
        for check in &self.checks {
            let is_taken = assigned.values().flatten().any(|it| it.id() == check.id());
            if let [spec] = Vec::from_iter(wanted_from(check))[..]
                && !is_taken
                // The interval cannot be changed.
                && health_check::settings(check).request_interval == spec.request_interval
                && let Some(slot @ None) = assigned.get_mut(spec)
            {
                *slot = Some(check);
            }
        }
        assigned
    }

    pub(super) async fn delete(&self, aws: &Aws) -> Result<()> {
        self.delete_except(aws, &SpecsByZone::new(), &BTreeSet::new())
            .await
    }

    async fn delete_except(
        &self,
        aws: &Aws,
        desired: &SpecsByZone<'_>,
        check_ids: &BTreeSet<String>,
    ) -> Result<()> {
        for zone in &self.zones {
            let kept = desired.get(&zone.id).into_iter().flatten();
            let kept: Vec<String> = kept.map(|spec| spec.fqdn()).collect();
            let sets = zone.own.iter().filter(|set| !kept.contains(&name(set)));
            record_changes::remove(aws, &zone.id, sets.cloned().collect()).await?;
        }
        for check in self.checks.iter().filter(|it| !check_ids.contains(it.id())) {
            health_check::delete(aws, check.id()).await?;
        }
        Ok(())
    }

    /// Returns the records, and their drift. They should point to `address`.
    pub(super) fn describe(&self, address: Option<&str>) -> (Vec<DnsState>, Vec<String>) {
        let address = address.map(normalize_domain);
        let mut records = Vec::new();
        let mut drift = Vec::new();
        for zone in &self.zones {
            if zone.own.is_empty() {
                drift.push(format!("the DNS records in `{}` are missing", zone.domain));
            }
            for set in &zone.own {
                let id = set.health_check_id();
                let check = self.checks.iter().find(|check| Some(check.id()) == id);
                drift.extend(record_sets::drift(set, address.as_deref()));
                let is_intact = check
                    .and_then(HealthCheck::health_check_config)
                    .is_some_and(|it| health_check::checks(it, &record_sets::address(set)));
                if id.is_some() && !is_intact {
                    drift.push(format!(
                        "the health check of DNS record `{}` is missing or has other settings",
                        name(set)
                    ));
                }
                records.push(DnsState {
                    fqdn: name(set),
                    zone: zone.domain.clone(),
                    failover: record_sets::role(set),
                    health_check: check.map(health_check::settings),
                    health_check_id: check.map(|check| check.id().to_owned()),
                });
            }
        }
        for id in self.checks.iter().map(HealthCheck::id) {
            let is_user = |record: &DnsState| record.health_check_id.as_deref() == Some(id);
            if !records.iter().any(is_user) {
                drift.push(format!("no DNS record uses the health check `{id}`"));
            }
        }
        (records, drift)
    }
}
