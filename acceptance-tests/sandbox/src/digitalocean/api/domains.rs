//! The records of the team's only domain. The same record can exist several times.

use serde_json::{Value as Json, json};

use crate::digitalocean::state::{Refusal, State, merge, require};

const DOMAIN: &str = "inferadb.com";

pub(super) fn records(state: &State, domain: &str) -> Result<Vec<Json>, Refusal> {
    let server = |id| json!({ "id": id, "type": "NS", "name": "@", "data": format!("ns{id}.digitalocean.com") });
    (domain == DOMAIN)
        .then(|| {
            (1..=3)
                .map(server)
                .chain(state.all("domain_record").cloned())
                .collect()
        })
        .ok_or_else(Refusal::not_found)
}

pub(super) fn create_record(state: &mut State, domain: &str, body: &Json) -> Result<Json, Refusal> {
    let has_alias = records(state, domain)?
        .iter()
        .any(|other| other["name"] == body["name"] && other["type"] == "CNAME");
    require(
        !has_alias,
        "CNAME records cannot share a name with other records",
    )?;
    require(
        body["ttl"].as_u64().is_none_or(|ttl| ttl >= 30),
        "Ttl must be at least 30",
    )?;
    let mut record =
        json!({ "id": state.numeric_id(), "ttl": 1800, "priority": null, "port": null });
    merge(&mut record, body);
    Ok(state.insert("domain_record", record))
}

/// `type` is required (API).
pub(super) fn update_record(state: &mut State, id: &str, body: &Json) -> Result<Json, Refusal> {
    let record = state.get_mut("domain_record", id)?;
    require(body["type"] == record["type"], "The type is required")?;
    merge(record, body);
    Ok(record.clone())
}
