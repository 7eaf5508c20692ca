//! The fields and rules that all objects have.

use sandbox_core::json::{merge, text};
use serde_json::{Value as Json, json};

use super::links::{self, link};
use crate::state::{State, kind_of, scope_of};
use crate::wire::{Outcome, Refusal, check_labels, fingerprint, is_name, now, prune, require};

/// Requests cannot set these. A backend service gets its `securityPolicy` only from
/// `setSecurityPolicy` (discovery document).
pub(super) const OUTPUT_ONLY: [&str; 8] = [
    "id",
    "creationTimestamp",
    "selfLink",
    "zone",
    "region",
    "fingerprint",
    "labelFingerprint",
    "securityPolicy",
];
/// Collections whose labels "can only be added or modified by the setLabels method" (discovery
/// document).
const LABELED_LATER: [&str; 3] = ["addresses", "forwardingRules", "securityPolicies"];
const LABELED: [&str; 3] = ["disks", "images", "instances"];
const WITH_FINGERPRINT: [&str; 7] = [
    "backendServices",
    "forwardingRules",
    "instanceGroupManagers",
    "instanceGroups",
    "instances",
    "securityPolicies",
    "subnetworks",
];

/// Creates an object, which `prepare` checks and completes. It is not ready until its operation
/// ends.
pub(super) fn insert(
    state: &mut State,
    key: &str,
    mut object: Json,
    prepare: fn(&mut State, &str, &mut Json) -> Outcome<()>,
) -> Outcome<()> {
    let kind = kind_of(key);
    let scope = scope_of(key);
    let name = text(&object["name"]);
    require(
        is_name(name),
        &format!("Invalid value for field 'resource.name': '{name}'. Must comply with RFC 1035."),
    )?;
    require(
        text(&object["description"]).len() <= 2048,
        "The description must have at most 2048 characters.",
    )?;
    check_labels(&object["labels"])?;
    state.check_unused(key)?;
    let generated = json!({
        "id": state.id(), "creationTimestamp": now(), "selfLink": link(key), "securityPolicy": null,
        "zone": scope.starts_with("zones/").then(|| link(scope)),
        "region": scope.starts_with("regions/").then(|| link(scope)),
        "fingerprint": WITH_FINGERPRINT.contains(&kind).then(fingerprint),
        "labelFingerprint": (LABELED.contains(&kind) || LABELED_LATER.contains(&kind)).then(fingerprint),
        "labels": LABELED.contains(&kind).then_some(&object["labels"]),
    });
    merge(&mut object, &generated);
    prune(&mut object);
    links::resolve(state, &mut object)?;
    if state.config.failing_kind == Some(kind) {
        return Err(Refusal::late(
            503,
            "INTERNAL_ERROR",
            "Internal error. Please try again or contact Google Support.",
        ));
    }
    super::quotas::check(state, key, &object)?;
    prepare(state, key, &mut object)?;
    state.occupy(key);
    state.insert(key, object).map(drop)
}

/// Deletes an object when its operation ends.
pub(super) fn delete(state: &mut State, key: &str) {
    state.later(key, State::remove);
    state.occupy(key);
}

/// "An up-to-date fingerprint must be provided …, otherwise the request will fail with error 412"
/// (discovery document).
pub(super) fn check_fingerprint(current: &Json, given: &Json) -> Outcome<()> {
    if text(current) == text(given).replace('+', "-").replace('/', "_") {
        return Ok(());
    }
    Err(Refusal::new(
        412,
        "conditionNotMet",
        "Supplied fingerprint does not match current fingerprint.",
    ))
}
