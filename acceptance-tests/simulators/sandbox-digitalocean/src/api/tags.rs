//! Tags: objects of their own, which keep the case of their first use (OpenAPI document).

use serde_json::{Value as Json, json};

use crate::state::{Refusal, State, items, require, text};

pub(super) fn ensure(state: &mut State, name: &Json) -> Result<Json, Refusal> {
    let name = text(name);
    require(
        (1..=255).contains(&name.len())
            && name
                .bytes()
                .all(|c| c.is_ascii_alphanumeric() || b"_:-".contains(&c)),
        "invalid tag",
    )?;
    let existing = state
        .all("tag")
        .find(|tag| text(&tag["name"]).eq_ignore_ascii_case(name))
        .cloned();
    Ok(existing.unwrap_or_else(|| {
        state
            .objects
            .entry(("tag", name.to_owned()))
            .or_insert(json!({ "name": name }))
            .clone()
    }))
}

pub(super) fn require_existing(state: &State, name: &Json) -> Result<(), Refusal> {
    require(
        state.get("tag", text(name)).is_some(),
        &format!("tag {name} does not exist"),
    )
}

pub(super) fn assign(
    state: &mut State,
    name: &str,
    body: &Json,
    is_added: bool,
) -> Result<Json, Refusal> {
    state.get_mut("tag", name)?;
    for resource in items(&body["resources"]) {
        require(
            resource["resource_type"] == "droplet",
            "The sandbox tags only Droplets",
        )?;
        set(
            state.get_mut("droplet", text(&resource["resource_id"]))?,
            name,
            is_added,
        );
    }
    Ok(Json::Null)
}

pub(super) fn delete(state: &mut State, name: &str, _: &Json) -> Result<Json, Refusal> {
    state
        .objects
        .values_mut()
        .for_each(|object| set(object, name, false));
    state.remove("tag", name)
}

fn set(object: &mut Json, name: &str, is_added: bool) {
    if let Some(tags) = object.get_mut("tags").and_then(Json::as_array_mut) {
        tags.retain(|tag| tag != name);
        // The API promises no order, so a new tag goes first, where clients do not expect it.
        tags.splice(..0, is_added.then(|| name.into()));
    }
}
