//! Policies of service accounts, and of the project, whose key is empty (discovery document,
//! `Policy`).

use sandbox_core::json::{items, text};
use serde_json::{Value as Json, json};

use super::accounts;
use crate::state::State;
use crate::wire::{Outcome, PROJECT, PROJECT_NUMBER, Refusal, Request, fingerprint, require};

/// The bindings that the project has from the start.
fn bindings_of_others() -> [Json; 2] {
    let condition = json!({ "title": "temporary", "expression": "request.time < timestamp('2030-01-01T00:00:00Z')" });
    [
        json!({ "role": "roles/compute.viewer", "members": ["user:guest@example.com"], "condition": condition }),
        json!({ "role": "roles/owner", "members": ["user:owner@example.com"] }),
    ]
}

pub(crate) fn project() -> Json {
    json!({ "projectId": PROJECT, "projectNumber": PROJECT_NUMBER, "lifecycleState": "ACTIVE" })
}

/// Returns the roles and members that were added to the project.
pub(crate) fn grants(state: &State) -> Vec<(&str, &str)> {
    let bindings = state
        .hidden
        .policies
        .get("")
        .into_iter()
        .flat_map(|policy| items(&policy["bindings"]));
    let added = bindings.filter(|binding| !bindings_of_others().contains(binding));
    added
        .flat_map(|binding| {
            items(&binding["members"])
                .iter()
                .map(|member| (text(&binding["role"]), text(member)))
        })
        .collect()
}

fn current(state: &mut State, request: &Request, key: &str) -> Outcome {
    let initial = if key.is_empty() {
        json!({ "version": 3, "etag": "BwYAAAAAAAA=", "bindings": bindings_of_others() })
    } else {
        accounts::get(state, request, key).map(|_| json!({ "etag": "ACAB" }))?
    };
    Ok(state.hidden.policies.get(key).cloned().unwrap_or(initial))
}

/// Only version 3 has conditions (docs, "Understanding allow policies").
pub(crate) fn get(state: &mut State, request: &Request, key: &str) -> Outcome {
    let mut policy = current(state, request, key)?;
    if request.body["options"]["requestedPolicyVersion"] != 3
        && request.parameter("options.requestedPolicyVersion") != "3"
    {
        policy["version"] = 1.into();
        for binding in policy["bindings"]
            .as_array_mut()
            .into_iter()
            .flatten()
            .filter(|it| it["condition"].is_object())
        {
            *binding = json!({ "role": format!("{}_withcond_0123", text(&binding["role"])), "members": binding["members"] });
        }
    }
    Ok(policy)
}

pub(crate) fn set(state: &mut State, request: &Request, key: &str) -> Outcome {
    let old = current(state, request, key)?;
    let given = &request.body["policy"];
    if given.get("etag").is_some_and(|etag| *etag != old["etag"]) {
        return Err(Refusal::new(
            409,
            "aborted",
            "There were concurrent policy changes. Please retry the whole read-modify-write.",
        ));
    }
    let bindings: Vec<&Json> = items(&given["bindings"])
        .iter()
        .filter(|it| !items(&it["members"]).is_empty())
        .collect();
    for binding in &bindings {
        let role = text(&binding["role"]);
        let is_custom = state
            .listed("roles", None)
            .iter()
            .any(|custom| custom["name"] == role);
        let exists = is_custom || (role.starts_with("roles/") && !role.contains("_withcond_"));
        require(
            exists,
            &format!("Role ({role}) does not exist in the resource's hierarchy."),
        )?;
        require(
            binding["condition"].is_null() || given["version"] == 3,
            "Conditions need policy version 3.",
        )?;
        accounts::check_members(state, binding)?;
    }
    if key.is_empty()
        && !bindings_of_others()
            .iter()
            .all(|binding| bindings.contains(&binding))
    {
        state
            .violations
            .push("`setIamPolicy` has changed the bindings of others".to_owned());
    }
    let policy =
        json!({ "version": given["version"], "bindings": bindings, "etag": fingerprint() });
    state.hidden.policies.insert(key.to_owned(), policy.clone());
    Ok(policy)
}
