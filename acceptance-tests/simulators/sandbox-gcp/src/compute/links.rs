//! References between objects. Requests can have partial URLs, and responses have full ones.

use std::sync::LazyLock;

use sandbox_core::json::{fields, text};
use serde_json::{Value as Json, json};

use crate::state::{State, full_name, kind_of, scope_of};
use crate::wire::{Outcome, PROJECT, Refusal, require};

const BASE: &str = "https://www.googleapis.com/compute/v1/";

/// Returns the one public image, which the subnet routers use. A family stands for its newest image
/// (discovery document, `sourceImage`).
fn public_image(link: &Json) -> Option<&'static Json> {
    const IMAGES: &str = "projects/debian-cloud/global/images/";
    const NAME: &str = "debian-13-trixie-v20260101";
    static DEBIAN: LazyLock<Json> = LazyLock::new(
        || json!({ "selfLink": format!("{BASE}{IMAGES}{NAME}"), "diskSizeGb": "10", "guestOsFeatures": [{ "type": "UEFI_COMPATIBLE" }] }),
    );
    matches!(
        key_of(link).strip_prefix(IMAGES),
        Some(NAME | "family/debian-13")
    )
    .then(|| &*DEBIAN)
}

/// Returns the collection that a field refers to.
fn referenced_kind(field: &str) -> Option<&'static str> {
    Some(match field {
        "network" => "networks",
        "subnetwork" => "subnetworks",
        "natIps" => "addresses",
        "sourceImage" => "images",
        "source" => "disks",
        "group" | "instanceGroup" => "instanceGroups",
        "instanceTemplate" => "instanceTemplates",
        "healthChecks" => "healthChecks",
        "service" | "backendService" => "backendServices",
        "target" => "targetTcpProxies",
        "securityPolicy" => "securityPolicies",
        _ => return None,
    })
}

pub(super) fn link(key: &str) -> String {
    format!("{BASE}{}", full_name(key))
}

pub(super) fn key_of(link: &Json) -> &str {
    let path = text(link)
        .trim_start_matches(BASE)
        .trim_start_matches("https://compute.googleapis.com/compute/v1/");
    path.strip_prefix("projects/")
        .and_then(|rest| rest.strip_prefix(PROJECT)?.strip_prefix('/'))
        .unwrap_or(path)
}

/// Returns the object that a link refers to, or null.
pub(super) fn follow<'s>(state: &'s State, link: &Json) -> &'s Json {
    state
        .objects
        .get(key_of(link))
        .or(public_image(link))
        .unwrap_or(&Json::Null)
}

/// Returns an object unless an operation is changing it (Terraform provider,
/// `error_retry_predicates.go`).
pub(super) fn ready<'s>(state: &'s State, key: &str) -> Outcome<&'s Json> {
    let object = state.get(key)?;
    if state.hidden.busy.contains(key) {
        return Err(Refusal::new(
            400,
            "resourceNotReady",
            format!("The resource '{}' is not ready", full_name(key)),
        ));
    }
    Ok(object)
}

/// Checks that all references are ready, and replaces them with full URLs.
pub(super) fn resolve(state: &State, json: &mut Json) -> Outcome<()> {
    for (field, value) in json
        .as_object_mut()
        .into_iter()
        .flatten()
        .filter(|(it, _)| *it != "labels" && *it != "rawDisk")
    {
        let values = match value {
            Json::Array(list) => list.as_mut_slice(),
            one => std::slice::from_mut(one),
        };
        for value in values {
            match referenced_kind(field).filter(|_| !text(value).is_empty()) {
                Some("images") if public_image(value).is_some() => {
                    *value = follow(state, value)["selfLink"].clone();
                }
                Some(kind) => {
                    require(
                        kind_of(key_of(value)) == kind,
                        &format!("Invalid value for field '{field}': The URL is malformed."),
                    )?;
                    *value = ready(state, key_of(value))?["selfLink"].clone();
                }
                None => resolve(state, value)?,
            }
        }
    }
    Ok(())
}

fn mentions(json: &Json, wanted: &Json) -> bool {
    match json {
        Json::Array(list) => list.iter().any(|item| mentions(item, wanted)),
        // A disk does not block the deletion of its image, and a template blocks no deletion.
        Json::Object(_) => fields(json).any(|(name, it)| {
            name != "sourceImage" && name != "properties" && mentions(it, wanted)
        }),
        _ => json.is_string() && json == wanted,
    }
}

/// Returns the objects that keep this one from being deleted.
pub(super) fn users<'s>(state: &'s State, key: &'s str) -> impl Iterator<Item = &'s String> {
    let object = state.objects.get(key).unwrap_or(&Json::Null);
    let uses = move |other: &str, user: &Json| {
        let needs_proxies = object["purpose"] == "REGIONAL_MANAGED_PROXY"
            && (kind_of(other), scope_of(other), &user["network"])
                == ("forwardingRules", scope_of(key), &object["network"]);
        let has_address = ["IPAddress", "networkInterfaces"]
            .iter()
            .any(|field| mentions(&user[field], &object["address"]));
        needs_proxies || has_address || mentions(user, &object["selfLink"])
    };
    state
        .objects
        .iter()
        .filter(move |(other, user)| *other != key && uses(other, user))
        .map(|(other, _)| other)
}

/// Checks that no object but the owner uses this one.
pub(super) fn check_unused(state: &State, key: &str, owner: &str) -> Outcome<()> {
    let Some(user) = users(state, key).find(|user| *user != owner) else {
        return Ok(());
    };
    let message = format!(
        "The resource '{}' is already being used by '{}'",
        full_name(key),
        full_name(user)
    );
    // Google reports this either at once or in the operation, and clients must handle both.
    Err(match kind_of(key) {
        "networks" => Refusal::late(400, "RESOURCE_IN_USE_BY_ANOTHER_RESOURCE", message),
        _ => Refusal::new(400, "resourceInUseByAnotherResource", message),
    })
}
