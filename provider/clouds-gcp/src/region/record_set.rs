//! The forms of a region's record set in Cloud DNS.
//!
//! A failover policy needs both a primary and a backup. Regions are created and deleted in any
//! order, so the form of the record says which role the others have:
//!
//! | targets | form |
//! | --- | --- |
//! | one without a role | a simple record |
//! | a primary | weighted round robin with one item |
//! | secondaries | geolocation |
//! | both | failover, whose backup is that geolocation policy |

use std::collections::BTreeMap;

use clouds::Failover;
use serde_json::{Value, json};

use super::health_check;
use crate::rest::{items, text};

const TTL_SECONDS: u32 = 60;

/// The ingress of one region.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Target {
    pub(super) address: String,
    pub(super) role: Option<Failover>,
    /// The cloud region of a secondary. Empty for other targets.
    location: String,
}

impl Target {
    pub(super) fn new(address: &str, role: Option<Failover>, location: &str) -> Self {
        let is_secondary = role == Some(Failover::Secondary);
        Self {
            address: address.to_owned(),
            role,
            location: if is_secondary { location } else { "" }.to_owned(),
        }
    }
}

/// Returns the name of a record's health check, if a region has created that.
pub(super) fn check_name(record: &Value) -> Option<String> {
    let url = record["routingPolicy"]["healthCheck"].as_str()?;
    let name = url.rsplit('/').next()?;
    name.starts_with(health_check::PREFIX)
        .then(|| name.to_owned())
}

/// Returns `None` for a record with another form, or with a health check of someone else.
pub(super) fn parse(record: &Value) -> Option<Vec<Target>> {
    let Some(policy) = record.get("routingPolicy") else {
        let [address] = items(&record["rrdatas"]) else {
            return None;
        };
        return (record["type"] == "A").then(|| vec![Target::new(&text(address), None, "")]);
    };
    check_name(record)?;
    let mut targets = Vec::new();
    let mut add = |checked: &Value, role, location: &Value| {
        let addresses = items(&checked["externalEndpoints"]).iter();
        targets.extend(addresses.map(|it| Target::new(&text(it), Some(role), &text(location))));
    };
    let failover = &policy["primaryBackup"];
    add(&failover["primaryTargets"], Failover::Primary, &Value::Null);
    for (list, role) in [
        (&policy["wrr"], Failover::Primary),
        (&policy["geo"], Failover::Secondary),
        (&failover["backupGeoTargets"], Failover::Secondary),
    ] {
        for item in items(&list["items"]) {
            add(&item["healthCheckedTargets"], role, &item["location"]);
        }
    }
    Some(targets)
}

/// Returns the record with these targets, or `None` without any.
pub(super) fn build(fqdn: &str, targets: &[Target], check_url: &str) -> Option<Value> {
    let mut record = json!({ "name": format!("{fqdn}."), "type": "A", "ttl": TTL_SECONDS });
    let mut primary = Vec::new();
    let mut secondaries = BTreeMap::<&str, Vec<&str>>::new();
    for target in targets {
        match target.role {
            None => record["rrdatas"] = json!([target.address]),
            Some(Failover::Primary) => primary.push(&target.address),
            Some(Failover::Secondary) => secondaries
                .entry(&target.location)
                .or_default()
                .push(&target.address),
        }
    }
    let locations: Vec<Value> = secondaries
        .iter()
        .map(|(location, addresses)| {
            let checked = json!({ "externalEndpoints": addresses });
            json!({ "location": location, "healthCheckedTargets": checked })
        })
        .collect();
    let checked = json!({ "externalEndpoints": primary });
    let mut policy = match (primary.is_empty(), locations.is_empty()) {
        (true, true) => return (!targets.is_empty()).then_some(record),
        (false, true) => {
            json!({ "wrr": { "items": [{ "weight": 1, "healthCheckedTargets": checked }] } })
        }
        (true, false) => json!({ "geo": { "items": locations } }),
        (false, false) => {
            let backup = json!({ "items": locations });
            json!({ "primaryBackup": { "primaryTargets": checked, "backupGeoTargets": backup } })
        }
    };
    policy["healthCheck"] = check_url.into();
    record["routingPolicy"] = policy;
    Some(record)
}

/// Describes the settings that [`build`] would revert.
pub(super) fn drift(record: &Value) -> Vec<String> {
    let name = text(&record["name"]);
    let policy = &record["routingPolicy"];
    let failover = &policy["primaryBackup"];
    let lists = [
        &policy["wrr"],
        &policy["geo"],
        &failover["backupGeoTargets"],
    ];
    let has_unchecked = |list: &&Value| {
        items(&list["items"])
            .iter()
            .any(|item| !items(&item["rrdatas"]).is_empty())
    };
    [
        (record["ttl"] != TTL_SECONDS, "has another TTL"),
        (
            failover["trickleTraffic"].as_f64() > Some(0.0),
            "sends some traffic to its secondaries",
        ),
        (
            lists.iter().any(|list| list["enableFencing"] == true),
            "does not fail over between its secondaries",
        ),
        (
            lists.iter().any(has_unchecked),
            "has addresses without a health check",
        ),
    ]
    .into_iter()
    .filter(|(applies, _)| *applies)
    .map(|(_, difference)| format!("DNS record `{}` {difference}", name.trim_end_matches('.')))
    .collect()
}
