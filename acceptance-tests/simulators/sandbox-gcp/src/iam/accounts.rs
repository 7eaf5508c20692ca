//! Service accounts. A new one cannot be read or used at once (Terraform provider,
//! `resource_google_service_account.go`).

use sandbox_core::json::{items, merge, text};
use serde_json::{Value as Json, json};

use crate::state::{State, full_name};
use crate::wire::{Outcome, PROJECT, Refusal, Request, is_name, last_part, require};

pub(crate) fn is_known(state: &State, email: &str) -> bool {
    state
        .listed("serviceAccounts", None)
        .iter()
        .any(|account| account["email"] == email)
}

/// Refuses a binding of a policy that names an unknown account.
pub(crate) fn check_members(state: &State, binding: &Json) -> Outcome<()> {
    items(&binding["members"])
        .iter()
        .filter_map(|member| text(member).strip_prefix("serviceAccount:"))
        .try_for_each(|email| {
            require(
                is_known(state, email),
                &format!("Service account {email} does not exist."),
            )
        })
}

pub(crate) fn create(state: &mut State, request: &Request, _: &str) -> Outcome {
    let id = text(&request.body["accountId"]);
    let given = &request.body["serviceAccount"];
    require(
        (6..=30).contains(&id.len()) && is_name(id),
        "The account ID must have 6 to 30 characters of RFC 1035.",
    )?;
    require(
        text(&given["displayName"]).len() <= 100 && text(&given["description"]).len() <= 256,
        "A text is too long.",
    )?;
    let key = format!("serviceAccounts/{id}@{PROJECT}.iam.gserviceaccount.com");
    let mut account = json!({ "name": full_name(&key), "projectId": PROJECT, "email": last_part(&key), "uniqueId": state.id() });
    merge(&mut account, given);
    state.insert(&key, account)
}

pub(crate) fn list(state: &State, request: &Request) -> Json {
    request.page(
        "accounts",
        &state.listed("serviceAccounts", None),
        state.config.page_size,
    )
}

pub(crate) fn get(state: &mut State, _: &Request, key: &str) -> Outcome {
    if is_known(state, last_part(key)) {
        state.get(key).cloned()
    } else {
        Err(Refusal::not_found(key))
    }
}

/// Its bindings stay, under another name (discovery document, `Binding.members`). Its HMAC keys go.
pub(crate) fn delete(state: &mut State, request: &Request, key: &str) -> Outcome {
    let member = format!("serviceAccount:{}", last_part(key));
    let deleted = format!(
        "deleted:{member}?uid={}",
        text(&get(state, request, key)?["uniqueId"])
    );
    let bindings = state
        .hidden
        .policies
        .values_mut()
        .filter_map(|policy| policy["bindings"].as_array_mut())
        .flatten();
    for other in bindings
        .filter_map(|binding| binding["members"].as_array_mut())
        .flatten()
        .filter(|other| **other == member)
    {
        *other = deleted.as_str().into();
    }
    state.remove(key);
    state
        .objects
        .retain(|_, object| object["serviceAccountEmail"] != last_part(key));
    Ok(json!({}))
}

pub(crate) fn enable(state: &mut State, _: &Request, key: &str) -> Outcome {
    state.get_mut(key)?["disabled"] = Json::Null;
    Ok(json!({}))
}
