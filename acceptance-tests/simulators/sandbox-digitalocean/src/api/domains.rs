//! Domains and their records. The team starts with one domain. The same record can exist several times.

use serde_json::{Value as Json, json};

use crate::state::{Refusal, State, id_text, merge, require, text};

const DOMAIN: &str = "inferadb.com";

fn exists(state: &State, domain: &str) -> bool {
    domain == DOMAIN || state.get("domain", domain).is_some()
}

pub(super) fn create(state: &mut State, body: &Json) -> Result<Json, Refusal> {
    let name = text(&body["name"]);
    require(!exists(state, name), "Name already exists")?;
    state.insert("domain", json!({ "id": name, "name": name }));
    Ok(json!({ "name": name, "ttl": 1800, "zone_file": null }))
}

pub(super) fn records(state: &State, domain: &str) -> Result<Vec<Json>, Refusal> {
    if !exists(state, domain) {
        return Err(Refusal::not_found());
    }
    let server = |id| json!({ "id": id, "type": "NS", "name": "@", "data": format!("ns{id}.digitalocean.com") });
    let is_in_domain = |record: &&Json| {
        let own = state.record_domains.get(&id_text(&record["id"]));
        own.map_or(DOMAIN, String::as_str) == domain
    };
    let own = state.all("domain_record").filter(is_in_domain).cloned();
    let authority = json!({ "id": 4, "type": "SOA", "name": "@", "data": "1800" });
    Ok((1..=3).map(server).chain([authority]).chain(own).collect())
}

pub(super) fn create_record(state: &mut State, domain: &str, body: &Json) -> Result<Json, Refusal> {
    let has_conflict = records(state, domain)?.iter().any(|other| {
        other["name"] == body["name"] && (other["type"] == "CNAME" || body["type"] == "CNAME")
    });
    require(
        !has_conflict,
        "CNAME records cannot share a name with other records",
    )?;
    require(
        body["ttl"].as_u64().is_none_or(|ttl| ttl >= 30),
        "Ttl must be at least 30",
    )?;
    let mut record =
        json!({ "id": state.numeric_id(), "ttl": 1800, "priority": null, "port": null });
    merge(&mut record, body);
    state
        .record_domains
        .insert(id_text(&record["id"]), domain.to_owned());
    Ok(state.insert("domain_record", record))
}

/// `type` is required (OpenAPI document).
pub(super) fn update_record(state: &mut State, id: &str, body: &Json) -> Result<Json, Refusal> {
    let record = state.get_mut("domain_record", id)?;
    require(body["type"] == record["type"], "The type is required")?;
    merge(record, body);
    Ok(record.clone())
}
