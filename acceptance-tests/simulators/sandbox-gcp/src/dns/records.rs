//! Record sets, with their routing policies (docs, "DNS routing policies and health checks").

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use sandbox_core::json::{items, text};
use serde_json::{Value as Json, json};

use super::zones;
use crate::state::State;
use crate::wire::{Outcome, PROJECT, Refusal, Request, prune, require};

fn zone_of(state: &State, key: &str) -> Outcome {
    zones::get(state, key.rsplit_once('/').unwrap_or_default().0)
}

pub(crate) fn list(state: &mut State, request: &Request, key: &str) -> Outcome {
    let zone = zone_of(state, key)?;
    let is_wanted = |record: &Json| {
        ["name", "type"]
            .iter()
            .all(|it| ["", text(&record[it])].contains(&request.parameter(it)))
    };
    let records: Vec<Json> = state
        .all("rrsets")
        .map(|(_, record)| record.clone())
        .filter(|record| zones::contains(&zone, record) && is_wanted(record))
        .collect();
    Ok(request.page("rrsets", &records, state.config.page_size))
}

/// Returns the health check that a routing policy names with its URL.
pub(super) fn health_check<'s>(state: &'s State, policy: &Json) -> Outcome<&'s Json> {
    let prefix = format!("https://www.googleapis.com/compute/v1/projects/{PROJECT}/");
    let key = text(&policy["healthCheck"]).strip_prefix(&prefix);
    key.and_then(|key| state.objects.get(key))
        .filter(|check| check["sourceRegions"].is_array())
        .ok_or_else(|| {
            Refusal::invalid("External endpoints need a health check with source regions.")
        })
}

fn check_addresses(values: &Json) -> Outcome<()> {
    let is_address = |value: &Json| text(value).parse::<Ipv4Addr>().is_ok();
    require(
        !items(values).is_empty() && items(values).iter().all(is_address),
        "Invalid value for 'rrdata'.",
    )
}

fn check_policy(state: &State, policy: &Json) -> Outcome<()> {
    let kinds = ["wrr", "geo", "primaryBackup"];
    require(
        kinds.iter().filter(|kind| policy[kind].is_object()).count() == 1,
        "A routing policy must have exactly one type.",
    )?;
    health_check(state, policy)?;
    let list = if let Some(failover) = policy.get("primaryBackup") {
        check_addresses(&failover["primaryTargets"]["externalEndpoints"])?;
        &failover["backupGeoTargets"]
    } else {
        policy.get("geo").unwrap_or(&policy["wrr"])
    };
    let list = items(&list["items"]);
    let locations: BTreeSet<&str> = list
        .iter()
        .filter_map(|it| it["location"].as_str())
        .collect();
    require(
        !list.is_empty() && (policy["wrr"].is_object() || locations.len() == list.len()),
        "A routing policy needs items, each with its own location.",
    )?;
    list.iter()
        .try_for_each(|item| check_addresses(&item["healthCheckedTargets"]["externalEndpoints"]))
}

fn check(state: &State, zone: &Json, record: &Json) -> Outcome<()> {
    require(
        zones::contains(zone, record),
        "The name is not in the zone.",
    )?;
    let has_values = !items(&record["rrdatas"]).is_empty();
    require(
        has_values != record["routingPolicy"].is_object(),
        "Exactly one of 'rrdatas' and 'routingPolicy' must be set.",
    )?;
    match record.get("routingPolicy") {
        Some(policy) => check_policy(state, policy),
        None if record["type"] == "A" => check_addresses(&record["rrdatas"]),
        None => Ok(()),
    }
}

/// A change is atomic, and deletions "must match existing data exactly" (discovery document).
pub(crate) fn change(state: &mut State, request: &Request, key: &str) -> Outcome {
    let zone = zone_of(state, key)?;
    let key_of =
        |record: &Json| format!("rrsets/{} {}", text(&record["name"]), text(&record["type"]));
    let mut body = request.body.clone();
    prune(&mut body);
    let deletions = items(&body["deletions"]);
    let additions = items(&body["additions"]);
    require(
        deletions.len() + additions.len() > 0,
        "The 'entity.change' parameter is required but was missing.",
    )?;
    let mut objects = state.objects.clone();
    for record in deletions {
        let existing = objects
            .remove(&key_of(record))
            .ok_or_else(|| Refusal::not_found(&key_of(record)))?;
        if ["ttl", "rrdatas", "routingPolicy"]
            .iter()
            .any(|field| existing[field] != record[field])
        {
            return Err(Refusal::new(
                412,
                "conditionNotMet",
                "Precondition not met for 'entity.change.deletions'",
            ));
        }
    }
    for record in additions {
        check(state, &zone, record)?;
        if objects.insert(key_of(record), record.clone()).is_some() {
            return Err(Refusal::exists(&key_of(record)));
        }
    }
    state.objects = objects;
    let id = state.number().to_string();
    state
        .hidden
        .operations
        .insert(format!("{key}/{id}"), json!({ "id": id, "status": "done" }));
    Ok(json!({ "id": id, "status": "pending", "additions": additions, "deletions": deletions }))
}
