//! Access keys for Spaces. Only the response to the creation has the secret (OpenAPI document).

use serde_json::{Value as Json, json};

use crate::state::{Refusal, State, items, require, text};

pub(super) fn list(state: &State) -> Vec<Json> {
    state.all("key").map(without_id).collect()
}

pub(super) fn create(state: &mut State, body: &Json) -> Result<Json, Refusal> {
    for grant in items(&body["grants"]) {
        // doctl, `commands/spaces_keys.go`.
        if *grant == json!({ "bucket": "", "permission": "fullaccess" }) {
            continue;
        }
        let is_own = state
            .buckets
            .get(text(&grant["bucket"]))
            .is_some_and(|bucket| !bucket.is_foreign);
        require(is_own, "invalid grant: the bucket does not exist")?;
        let is_known = ["read", "readwrite"].contains(&text(&grant["permission"]));
        require(is_known, "invalid grant: unknown permission")?;
    }
    let id = format!("DO00KEY{}", state.number());
    let key = json!({ "id": id, "access_key": id, "name": body["name"], "grants": body["grants"] });
    let mut key = without_id(&state.insert("key", key));
    let secret = format!("{:032x}", rand::random::<u128>());
    key["secret_key"] = json!(secret);
    state.key_secrets.insert(id, secret);
    Ok(key)
}

/// Only the sandbox calls the access key `id`.
fn without_id(key: &Json) -> Json {
    let fields = key.as_object().into_iter().flatten();
    fields
        .filter(|(name, _)| *name != "id")
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect()
}
