//! Managed zones. From the start, the project has a public zone for `inferadb.com`, and a private
//! one with the same name.

use sandbox_core::json::{merge, set_defaults, text};
use serde_json::{Value as Json, json};

use crate::state::State;
use crate::wire::{Outcome, Refusal, Request, check_labels, is_name, last_part, now, require};

fn name_servers() -> Json {
    (1..=4)
        .map(|number| format!("ns-cloud-a{number}.googledomains.com."))
        .collect()
}

fn all(state: &State) -> impl Iterator<Item = Json> {
    let initial = ["private", "public"].map(|visibility| {
        json!({
            "name": format!("inferadb-com-{visibility}"), "dnsName": "inferadb.com.",
            "visibility": visibility, "nameServers": name_servers(),
        })
    });
    let created = state.all("managedZones").map(|(_, zone)| zone.clone());
    initial.into_iter().chain(created)
}

pub(crate) fn list(state: &State, request: &Request) -> Json {
    let zones: Vec<Json> = all(state)
        .filter(|zone| ["", text(&zone["dnsName"])].contains(&request.parameter("dnsName")))
        .collect();
    request.page("managedZones", &zones, state.config.page_size)
}

/// Finds a public zone. The sandbox has no records in private ones.
pub(crate) fn get(state: &State, key: &str) -> Outcome {
    all(state)
        .find(|zone| zone["name"] == last_part(key) && zone["visibility"] == "public")
        .ok_or_else(|| Refusal::not_found(key))
}

pub(super) fn contains(zone: &Json, record: &Json) -> bool {
    format!(".{}", text(&record["name"])).ends_with(&format!(".{}", text(&zone["dnsName"])))
}

pub(crate) fn create(state: &mut State, request: &Request, _: &str) -> Outcome {
    let mut zone = request.body.clone();
    let name = text(&request.body["name"]);
    require(
        is_name(name),
        "Invalid value for 'entity.managedZone.name'.",
    )?;
    require(
        text(&zone["dnsName"]).ends_with('.'),
        "Invalid value for 'entity.managedZone.dnsName'.",
    )?;
    require(
        zone["description"].is_string(),
        "The 'entity.managedZone.description' parameter is required but was missing.",
    )?;
    check_labels(&zone["labels"])?;
    set_defaults(&mut zone, &json!({ "visibility": "public" }));
    merge(
        &mut zone,
        &json!({ "id": state.id(), "creationTime": now(), "nameServers": name_servers() }),
    );
    state.insert(&format!("managedZones/{name}"), zone)
}

pub(crate) fn update(state: &mut State, request: &Request, key: &str) -> Outcome {
    let given = &request.body;
    check_labels(&given["labels"])?;
    let zone = state.get_mut(key)?;
    require(
        given["dnsName"] == zone["dnsName"],
        "'dnsName' cannot change.",
    )?;
    merge(
        zone,
        &json!({ "description": given["description"], "labels": given["labels"] }),
    );
    Ok(json!({ "id": state.number().to_string(), "status": "done" }))
}

/// Only a zone without records of the user can be deleted (docs, "Delete a managed zone").
pub(crate) fn delete(state: &mut State, _: &Request, key: &str) -> Outcome {
    let zone = state.get(key)?;
    if state
        .all("rrsets")
        .any(|(_, record)| contains(zone, record))
    {
        let message = "The resource cannot be deleted because it is not empty.";
        return Err(Refusal::new(400, "containerNotEmpty", message));
    }
    state.remove(key);
    Ok(Json::Null)
}
