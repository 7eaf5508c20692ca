//! Volumes, as the CSI driver creates them. An attached one cannot be deleted.

use sandbox_core::random::uuid;
use serde_json::{Value as Json, json};

use super::{catalog, tags};
use crate::state::{Refusal, State, id_text, items, require};

pub(super) fn create(state: &mut State, body: &Json) -> Result<Json, Refusal> {
    let region = catalog::region(&body["region"])?;
    for tag in items(&body["tags"]) {
        tags::ensure(state, tag)?;
    }
    let volume = json!({
        "id": uuid(),
        "name": body["name"],
        "region": region,
        "size_gigabytes": body["size_gigabytes"],
        "tags": body["tags"],
        "droplet_ids": null,
    });
    Ok(state.insert("volume", volume))
}

pub(super) fn attach(state: &mut State, id: &str, body: &Json) -> Result<Json, Refusal> {
    require(
        body["type"] == "attach",
        "The sandbox only attaches volumes",
    )?;
    state.get_mut("droplet", &id_text(&body["droplet_id"]))?;
    state.get_mut("volume", id)?["droplet_ids"] = json!([body["droplet_id"]]);
    Ok(json!({ "id": state.numeric_id(), "status": "completed", "type": "attach_volume" }))
}

pub(super) fn delete(state: &mut State, id: &str, _: &Json) -> Result<Json, Refusal> {
    if !items(&state.get_mut("volume", id)?["droplet_ids"]).is_empty() {
        return Err(Refusal::new(
            409,
            "conflict",
            "A volume that's attached to a Droplet cannot be deleted.",
        ));
    }
    state.remove("volume", id)
}
