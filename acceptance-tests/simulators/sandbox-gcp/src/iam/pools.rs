//! Workload identity pools and their providers. A deleted one keeps its ID for 30 days, and can be
//! restored (discovery document).

use sandbox_core::json::{fields, items, merge, text};
use serde_json::{Value as Json, json};

use crate::state::{State, kind_of, scope_of};
use crate::wire::{
    Outcome, PROJECT_NUMBER, Refusal, Request, is_lower_case, prune, require, update,
};

const MUTABLE: [&str; 9] = [
    "displayName",
    "description",
    "disabled",
    "attributeMapping",
    "attributeCondition",
    "oidc",
    "oidc.issuerUri",
    "oidc.jwksJson",
    "oidc.allowedAudiences",
];

fn in_state(state: &State, key: &str, expected: &str) -> Outcome {
    let object = Some(state.get(key)?)
        .filter(|object| object["state"] == expected)
        .cloned();
    object.ok_or_else(|| {
        Refusal::new(
            400,
            "failedPrecondition",
            format!("The state of '{key}' is not {expected}."),
        )
    })
}

fn check_provider(provider: &Json) -> Outcome<()> {
    require(
        provider["attributeMapping"]["google.subject"].is_string(),
        "The mapping must include 'google.subject'.",
    )?;
    require(
        text(&provider["oidc"]["issuerUri"]).starts_with("https://"),
        "The issuer must be an HTTPS endpoint.",
    )?;
    let Some(keys) = provider["oidc"]["jwksJson"].as_str() else {
        return Ok(());
    };
    let keys = keys.parse::<Json>().unwrap_or_default();
    let is_supported =
        |name: &str| ["kty", "alg", "use", "kid", "n", "e", "x", "y", "crv"].contains(&name);
    let keys = items(&keys["keys"]);
    require(
        !keys.is_empty()
            && keys
                .iter()
                .flat_map(fields)
                .all(|(name, _)| is_supported(name)),
        "Invalid 'jwksJson'.",
    )
}

/// Starts an operation. The change is visible when it is done.
fn store(state: &mut State, key: &str, mut object: Json, new_state: &str) -> Outcome {
    require(
        text(&object["displayName"]).len() <= 32 && text(&object["description"]).len() <= 256,
        "A text is too long.",
    )?;
    if kind_of(key) == "providers" {
        in_state(state, scope_of(key), "ACTIVE")?;
        check_provider(&object)?;
    }
    merge(
        &mut object,
        &json!({ "name": format!("projects/{PROJECT_NUMBER}/{key}"), "state": new_state }),
    );
    prune(&mut object);
    let name = format!("{key}/operations/{}", state.id());
    let operation = json!({ "name": format!("projects/{PROJECT_NUMBER}/{name}") });
    let done = json!({ "name": operation["name"], "done": true, "response": object });
    state
        .hidden
        .operations
        .insert(name.clone(), operation.clone());
    state.later(key, move |state, key| {
        state.objects.insert(key.to_owned(), object);
        state.hidden.operations.insert(name, done);
    });
    Ok(operation)
}

pub(crate) fn create(state: &mut State, request: &Request, parent: &str) -> Outcome {
    let id = request.parameter(if parent.ends_with("/providers") {
        "workloadIdentityPoolProviderId"
    } else {
        "workloadIdentityPoolId"
    });
    let is_valid =
        (4..=32).contains(&id.len()) && is_lower_case(id, "-") && !id.starts_with("gcp-");
    require(
        is_valid,
        "The ID must have 4 to 32 characters [a-z0-9-], and not start with 'gcp-'.",
    )?;
    let key = format!("{parent}/{id}");
    state.check_unused(&key)?;
    store(state, &key, request.body.clone(), "ACTIVE")
}

pub(crate) fn patch(state: &mut State, request: &Request, key: &str) -> Outcome {
    let mut object = in_state(state, key, "ACTIVE")?;
    update(
        &mut object,
        &request.body,
        request.parameter("updateMask"),
        &MUTABLE,
    )?;
    store(state, key, object, "ACTIVE")
}

pub(crate) fn delete(state: &mut State, _: &Request, key: &str) -> Outcome {
    store(state, key, in_state(state, key, "ACTIVE")?, "DELETED")
}

pub(crate) fn undelete(state: &mut State, _: &Request, key: &str) -> Outcome {
    store(state, key, in_state(state, key, "DELETED")?, "ACTIVE")
}

/// Leaves out deleted objects (discovery document).
pub(crate) fn list(state: &mut State, request: &Request, collection: &str) -> Outcome {
    let (scope, kind) = collection.rsplit_once('/').unwrap_or_default();
    let field = if kind == "providers" {
        state.get(scope)?;
        "workloadIdentityPoolProviders"
    } else {
        kind
    };
    let mut objects = state.listed(kind, Some(scope));
    objects.retain(|object| object["state"] == "ACTIVE");
    Ok(request.page(field, &objects, state.config.page_size))
}
