//! Custom roles. A deleted one keeps its ID for up to 37 days, and its bindings stay (discovery
//! document, Terraform provider).

use sandbox_core::json::{items, merge, text};
use serde_json::{Value as Json, json};

use crate::state::{State, full_name};
use crate::wire::{Outcome, Refusal, Request, fingerprint, require, update};

const MUTABLE: [&str; 4] = ["title", "description", "includedPermissions", "stage"];

fn marked_for_deletion() -> Refusal {
    Refusal::new(
        400,
        "failedPrecondition",
        "You can't create or change a role which has been marked for deletion.",
    )
}

fn active(state: &State, key: &str) -> Outcome {
    Some(state.get(key)?)
        .filter(|role| role["deleted"] != true)
        .cloned()
        .ok_or_else(marked_for_deletion)
}

/// Checks a role, and sorts its permissions.
fn seal(key: &str, role: &Json) -> Outcome {
    let mut permissions: Vec<&str> = items(&role["includedPermissions"])
        .iter()
        .map(text)
        .collect();
    permissions.sort_unstable();
    require(
        permissions
            .iter()
            .all(|it| it.split('.').count() == 3 && !it.contains('*')),
        "A permission is not valid.",
    )?;
    require(
        text(&role["title"]).len() <= 100 && text(&role["description"]).len() <= 300,
        "A text is too long.",
    )?;
    let mut sealed = role.clone();
    merge(
        &mut sealed,
        &json!({ "name": full_name(key), "etag": fingerprint(), "includedPermissions": permissions }),
    );
    Ok(sealed)
}

pub(crate) fn create(state: &mut State, request: &Request, _: &str) -> Outcome {
    let id = text(&request.body["roleId"]);
    let is_valid = (3..=64).contains(&id.len())
        && id
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || "_.".contains(it));
    require(
        is_valid,
        "The role ID must have 3 to 64 letters, digits, underscores and periods.",
    )?;
    let key = format!("roles/{id}");
    if state.objects.contains_key(&key) {
        active(state, &key)?;
    }
    state.insert(&key, seal(&key, &request.body["role"])?)
}

pub(crate) fn patch(state: &mut State, request: &Request, key: &str) -> Outcome {
    let mut role = active(state, key)?;
    update(
        &mut role,
        &request.body,
        request
            .query
            .get("updateMask")
            .unwrap_or(&MUTABLE.join(",")),
        &MUTABLE,
    )?;
    state.replace(key, seal(key, &role)?)
}

pub(crate) fn delete(state: &mut State, _: &Request, key: &str) -> Outcome {
    let mut role = active(state, key)?;
    role["deleted"] = true.into();
    state.replace(key, role)
}

pub(crate) fn undelete(state: &mut State, _: &Request, key: &str) -> Outcome {
    let role = state.get_mut(key)?;
    require(
        role["deleted"].take() == true,
        "A role that is not deleted cannot be undeleted.",
    )?;
    Ok(role.clone())
}

/// Leaves out deleted roles. Only the view `FULL` has the permissions (discovery document).
pub(crate) fn list(state: &State, request: &Request) -> Json {
    let mut roles = state.listed("roles", None);
    roles.retain(|role| role["deleted"] != true);
    if request.parameter("view") != "FULL" {
        for role in &mut roles {
            role["includedPermissions"] = Json::Null;
        }
    }
    request.page("roles", &roles, state.config.page_size)
}
