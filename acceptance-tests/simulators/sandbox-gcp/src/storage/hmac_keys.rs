//! Keys of service accounts for the XML API (docs, "HMAC keys").

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sandbox_core::json::text;
use serde_json::{Value as Json, json};

use crate::iam::accounts;
use crate::state::State;
use crate::wire::{Outcome, PROJECT, Refusal, Request, now, require};

const MAX_KEYS_OF_AN_ACCOUNT: usize = 10;

fn of_account(state: &State, request: &Request) -> Vec<Json> {
    let email = request.parameter("serviceAccountEmail");
    let keys = state.all("hmacKeys").map(|(_, key)| key.clone());
    keys.filter(|key| ["", text(&key["serviceAccountEmail"])].contains(&email))
        .collect()
}

/// Only this response has the secret.
pub(crate) fn create(state: &mut State, request: &Request, _: &str) -> Outcome {
    if !state.config.allows_account_keys {
        let message =
            "Request violates constraint 'constraints/iam.disableServiceAccountKeyCreation'";
        return Err(Refusal::new(412, "conditionNotMet", message));
    }
    let email = request.parameter("serviceAccountEmail");
    if !accounts::is_known(state, email) {
        return Err(Refusal::not_found(email));
    }
    require(
        of_account(state, request).len() < MAX_KEYS_OF_AN_ACCOUNT,
        "Service account HMAC key limit reached",
    )?;
    let id = format!("GOOG1E{}", state.id());
    let metadata = json!({
        "accessId": id, "projectId": PROJECT, "serviceAccountEmail": email, "state": "ACTIVE", "timeCreated": now(),
    });
    let metadata = state.insert(&format!("hmacKeys/{id}"), metadata)?;
    Ok(json!({ "metadata": metadata, "secret": STANDARD.encode(rand::random::<[u8; 30]>()) }))
}

pub(crate) fn list(state: &State, request: &Request) -> Json {
    request.page("items", &of_account(state, request), state.config.page_size)
}

pub(crate) fn update(state: &mut State, request: &Request, key: &str) -> Outcome {
    let wanted = text(&request.body["state"]);
    let key = state.get_mut(key)?;
    require(
        ["ACTIVE", "INACTIVE"].contains(&wanted) && key["state"] != wanted,
        "Update must modify the credential.",
    )?;
    key["state"] = wanted.into();
    Ok(key.clone())
}

pub(crate) fn delete(state: &mut State, _: &Request, key: &str) -> Outcome {
    require(
        state.get(key)?["state"] == "INACTIVE",
        "Cannot delete keys in 'ACTIVE' state.",
    )?;
    state.remove(key);
    Ok(Json::Null)
}
