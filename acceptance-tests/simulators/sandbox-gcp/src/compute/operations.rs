//! Operations. One that is `DONE` can contain an error (discovery document).

use sandbox_core::json::merge;
use serde_json::json;

use super::links::link;
use crate::state::{State, scope_of};
use crate::wire::{Outcome, Refusal, now, require};

/// Starts a change. A repeated `requestId` returns the first operation, even if that failed or its
/// object is gone.
pub(super) fn run(
    state: &mut State,
    target: &str,
    verb: &str,
    request_id: &str,
    change: impl FnOnce(&mut State) -> Outcome<()>,
) -> Outcome {
    if !request_id.is_empty() {
        let is_number =
            u128::from_str_radix(&request_id.replace('-', ""), 16).is_ok_and(|number| number != 0);
        require(
            is_number && request_id.split('-').map(str::len).eq([8, 4, 4, 4, 12]),
            "The request ID must be a valid UUID.",
        )?;
        if let Some(key) = state.hidden.requests.get(request_id) {
            return state.operation(key);
        }
    }
    let result = match change(state) {
        Ok(()) => json!({}),
        Err(Refusal {
            status,
            reason,
            message,
            is_late: true,
        }) => json!({
            "error": { "errors": [{ "code": reason, "message": message }] },
            "httpErrorStatusCode": status,
            "httpErrorMessage": http::StatusCode::from_u16(status).ok().and_then(|it| it.canonical_reason()).map(str::to_uppercase),
        }),
        Err(refusal) => return Err(refusal),
    };
    let id = state.id();
    let scope = scope_of(target);
    let key = format!("{scope}/operations/operation-{id}");
    let operation = json!({
        "kind": "compute#operation", "id": id, "name": format!("operation-{id}"), "selfLink": link(&key),
        "operationType": verb, "status": "RUNNING", "progress": 0, "insertTime": now(),
        "targetLink": link(target), "targetId": state.objects.get(target).map(|object| &object["id"]),
        "zone": scope.starts_with("zones/").then(|| link(scope)),
        "region": scope.starts_with("regions/").then(|| link(scope)),
    });
    state
        .hidden
        .operations
        .insert(key.clone(), operation.clone());
    state.later(&key, move |state, key| {
        if let Some(operation) = state.hidden.operations.get_mut(key) {
            merge(
                operation,
                &json!({ "status": "DONE", "progress": 100, "endTime": now() }),
            );
            merge(operation, &result);
        }
    });
    state.hidden.requests.insert(request_id.to_owned(), key);
    Ok(operation)
}
