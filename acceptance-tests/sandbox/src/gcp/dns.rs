//! Cloud DNS. The project has a public zone for `inferadb.com`, and a private one with the same
//! name.

use std::net::Ipv4Addr;

use serde_json::{Value as Json, json};

use super::state::State;
use super::wire::{Outcome, Refusal, Request, require};
use crate::json::{items, text};

const DOMAIN: &str = "inferadb.com.";
const PUBLIC_ZONE: &str = "managedZones/inferadb-com-public";

pub(super) fn zones(state: &State, request: &Request) -> Json {
    let zones = ["private", "public"].map(
        |it| json!({ "name": format!("inferadb-com-{it}"), "dnsName": DOMAIN, "visibility": it }),
    );
    let is_wanted = ["", DOMAIN].contains(&request.parameter("dnsName"));
    request.page(
        "managedZones",
        if is_wanted { &zones } else { &[] },
        state.config.page_size,
    )
}

fn check_zone(key: &str) -> Outcome<()> {
    if key
        .rsplit_once('/')
        .is_some_and(|(zone, _)| zone == PUBLIC_ZONE)
    {
        Ok(())
    } else {
        Err(Refusal::not_found(key))
    }
}

pub(super) fn records(state: &mut State, request: &Request, key: &str) -> Outcome {
    check_zone(key)?;
    let is_wanted = |record: &Json| {
        ["name", "type"]
            .iter()
            .all(|it| ["", text(&record[it])].contains(&request.parameter(it)))
    };
    let records: Vec<Json> = state
        .all("rrsets")
        .map(|(_, record)| record.clone())
        .filter(is_wanted)
        .collect();
    Ok(request.page("rrsets", &records, state.config.page_size))
}

/// A change is atomic, and deletions "must match existing data exactly" (Disc).
pub(super) fn change(state: &mut State, request: &Request, key: &str) -> Outcome {
    check_zone(key)?;
    let key_of =
        |record: &Json| format!("rrsets/{} {}", text(&record["name"]), text(&record["type"]));
    let deletions = items(&request.body["deletions"]);
    let additions = items(&request.body["additions"]);
    require(
        deletions.len() + additions.len() > 0,
        "The 'entity.change' parameter is required but was missing.",
    )?;
    let mut objects = state.objects.clone();
    for record in deletions {
        let existing = objects
            .remove(&key_of(record))
            .ok_or_else(|| Refusal::not_found(&key_of(record)))?;
        if ["ttl", "rrdatas"]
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
        require(
            format!(".{}", text(&record["name"])).ends_with(&format!(".{DOMAIN}")),
            "The name is not in the zone.",
        )?;
        let values = items(&record["rrdatas"]);
        let is_address = |value: &Json| text(value).parse::<Ipv4Addr>().is_ok();
        require(
            !values.is_empty() && (record["type"] != "A" || values.iter().all(is_address)),
            "Invalid value for 'rrdata'.",
        )?;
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
