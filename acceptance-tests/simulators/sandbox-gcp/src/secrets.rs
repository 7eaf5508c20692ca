//! Secret Manager (discovery document, `Secret`).

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sandbox_core::json::{fields, merge, text};
use serde_json::{Value as Json, json};

use crate::filter;
use crate::state::{State, scope_of};
use crate::wire::{
    Outcome, PROJECT_NUMBER, Refusal, Request, check_labels, last_part, now, require, update,
};

fn has_only(text: &str, others: &str) -> bool {
    text.chars()
        .all(|it| it.is_ascii_alphanumeric() || others.contains(it))
}

/// Checks a secret, and gives it a new etag.
fn seal(state: &mut State, mut secret: Json) -> Outcome {
    check_labels(&secret["labels"])?;
    for (key, _) in fields(&secret["annotations"]) {
        let is_valid = (1..=63).contains(&key.len())
            && has_only(key, "-_.")
            && key.trim_matches(['-', '_', '.']) == key;
        require(is_valid, &format!("The annotation key '{key}' is invalid."))?;
    }
    let size: usize = fields(&secret["annotations"])
        .map(|(key, value)| key.len() + text(value).len())
        .sum();
    require(
        size < 16 << 10,
        "The total size of annotations must be less than 16KiB.",
    )?;
    secret["etag"] = format!("\"{:014x}\"", state.number()).into();
    Ok(secret)
}

/// Docs, "Use ETags for optimistic concurrency control".
fn check_etag(secret: &Json, given: &str) -> Outcome<()> {
    if given.is_empty() || secret["etag"] == given {
        return Ok(());
    }
    Err(Refusal::new(
        400,
        "failedPrecondition",
        "The etag provided in the request does not match the resource's current etag.",
    ))
}

pub(crate) fn create(state: &mut State, request: &Request, _: &str) -> Outcome {
    let id = request.parameter("secretId");
    let mut secret = request.body.clone();
    require(
        (1..=255).contains(&id.len()) && has_only(id, "-_"),
        "The secret ID does not match the expected format.",
    )?;
    require(
        fields(&secret["replication"]).count() == 1,
        "Secret.replication must be specified.",
    )?;
    // Docs, "Choose a secret replication policy".
    if secret["replication"]["automatic"].is_object() && !state.config.allows_global_secrets {
        let message = format!(
            "Constraint constraints/gcp.resourceLocations violated for \
             [orgpolicy:projects/{PROJECT_NUMBER}] attempting to create a secret in [global]."
        );
        return Err(Refusal::new(400, "failedPrecondition", message));
    }
    merge(
        &mut secret,
        &json!({ "name": format!("projects/{PROJECT_NUMBER}/secrets/{id}"), "createTime": now() }),
    );
    let secret = seal(state, secret)?;
    state.insert(&format!("secrets/{id}"), secret)
}

pub(crate) fn list(state: &mut State, request: &Request, _: &str) -> Outcome {
    let secrets = filter::apply(request.parameter("filter"), state.listed("secrets", None))?;
    Ok(request.page("secrets", &secrets, state.config.page_size))
}

pub(crate) fn patch(state: &mut State, request: &Request, key: &str) -> Outcome {
    let mut secret = state.get(key)?.clone();
    check_etag(&secret, text(&request.body["etag"]))?;
    update(
        &mut secret,
        &request.body,
        request.parameter("updateMask"),
        &["labels", "annotations"],
    )?;
    let secret = seal(state, secret)?;
    state.replace(key, secret)
}

pub(crate) fn delete(state: &mut State, request: &Request, key: &str) -> Outcome {
    check_etag(state.get(key)?, request.parameter("etag"))?;
    state.remove(key);
    Ok(json!({}))
}

pub(crate) fn add_version(state: &mut State, request: &Request, key: &str) -> Outcome {
    let name = text(&state.get(key)?["name"]).to_owned();
    let payload = &request.body["payload"];
    let fits = STANDARD
        .decode(text(&payload["data"]))
        .is_ok_and(|data| (1..=64 << 10).contains(&data.len()));
    require(
        fits,
        "The payload must be base64, not empty, and no larger than 64KiB.",
    )?;
    let versions = state.hidden.versions.entry(key.to_owned()).or_default();
    let version = json!({ "name": format!("{name}/versions/{}", versions.len() + 1), "state": "ENABLED", "createTime": now() });
    versions.push((version.clone(), payload.clone()));
    Ok(version)
}

/// `latest` is the newest version, even if that is destroyed.
fn version<'s>(state: &'s mut State, key: &str) -> Outcome<&'s mut (Json, Json)> {
    let mut versions = state
        .hidden
        .versions
        .get_mut(scope_of(key))
        .into_iter()
        .flatten();
    let found = versions.rfind(|(version, _)| {
        ["latest", last_part(text(&version["name"]))].contains(&last_part(key))
    });
    found.ok_or_else(|| Refusal::not_found(key))
}

fn enabled<'s>(state: &'s mut State, key: &str) -> Outcome<&'s mut (Json, Json)> {
    let found = version(state, key)?;
    if found.0["state"] == "ENABLED" {
        return Ok(found);
    }
    Err(Refusal::new(
        400,
        "failedPrecondition",
        format!("Secret Version [{key}] is in DESTROYED state."),
    ))
}

pub(crate) fn get_version(state: &mut State, _: &Request, key: &str) -> Outcome {
    version(state, key).map(|(version, _)| version.clone())
}

pub(crate) fn access(state: &mut State, _: &Request, key: &str) -> Outcome {
    enabled(state, key)
        .map(|(version, payload)| json!({ "name": version["name"], "payload": payload }))
}

pub(crate) fn destroy_version(state: &mut State, _: &Request, key: &str) -> Outcome {
    let (version, _) = enabled(state, key)?;
    version["state"] = "DESTROYED".into();
    Ok(version.clone())
}
