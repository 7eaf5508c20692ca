//! Server-side apply, with one owner per object instead of one per field, and the rollout of
//! DaemonSets and Deployments.

use http::StatusCode;
use serde_json::{Value as Json, json};

use super::error::StatusError;
use super::objects;
use super::patch;
use super::request::Request;
use super::store::{Key, Resource, Store};

/// Content type of a server-side apply. Kubernetes accepts JSON, which is valid YAML.
pub(super) const CONTENT_TYPE: &str = "application/apply-patch+yaml";

/// Creates or updates an object for a field manager. Without `force`, another manager of the object
/// is a conflict.
pub(super) fn apply(
    store: &mut Store,
    request: &Request,
    key: &Key,
) -> Result<(StatusCode, Json), StatusError> {
    let Some(manager) = request.query("fieldManager") else {
        return Err(StatusError::bad_request(
            "PatchOptions.meta.k8s.io \"\" is invalid: fieldManager: Required value: is required \
             for apply patch",
        ));
    };
    let mut body = request.json()?;
    if body["metadata"]["name"].as_str() != Some(&key.name) {
        return Err(StatusError::bad_request(
            "the name of the object does not match the name on the URL",
        ));
    }
    if let Json::Object(body) = &mut body {
        body.shift_remove("status");
    }
    let existing = store.get(key).cloned();
    let code = if existing.is_some() {
        StatusCode::OK
    } else {
        StatusCode::CREATED
    };
    let mut object = existing.clone().unwrap_or_else(|| new_object(key));
    let fields = object["metadata"]["managedFields"]
        .as_array()
        .cloned()
        .unwrap_or_default();
    let is_own = |entry: &Json| entry["manager"] == manager && entry["operation"] == "Apply";
    patch::merge(&mut object, &body);
    quote_quantities(&mut object);
    if let Some(existing) = &existing
        && *existing != object
        && let Some(other) = fields.iter().find(|entry| !is_own(entry))
        && !request.flag("force")
    {
        let why = format!(
            "Apply failed with 1 conflict: conflict with \"{}\"",
            other["manager"].as_str().unwrap_or_default()
        );
        return Err(StatusError::conflict(key, &why));
    }
    let own = fields
        .iter()
        .find(|entry| is_own(entry))
        .cloned()
        .unwrap_or_else(|| managed_by(manager, "Apply"));
    object["metadata"]["managedFields"] = fields
        .iter()
        .filter(|entry| !is_own(entry))
        .cloned()
        .chain([own])
        .collect();
    if request.dry_run() {
        return Ok((code, object));
    }
    set_generation(existing.as_ref(), &mut object);
    Ok((code, store.put(key.clone(), object)))
}

/// Creates an object unless it exists, like Talos (`ManifestApplyController` in
/// `internal/app/machined/pkg/controllers/k8s`).
pub(super) fn create_missing(store: &mut Store, key: Key, manifest: &Json) {
    if store.get(&key).is_some() {
        return;
    }
    let mut object = new_object(&key);
    patch::merge(&mut object, manifest);
    quote_quantities(&mut object);
    object["metadata"]["managedFields"] = json!([managed_by("talos", "Update")]);
    set_generation(None, &mut object);
    store.put(key, object);
}

/// Kubernetes accepts a number for a quantity, and returns it as a string.
fn quote_quantities(value: &mut Json) {
    match value {
        Json::Array(items) => items.iter_mut().for_each(quote_quantities),
        Json::Object(fields) => {
            for (name, field) in fields {
                if field.is_number() && ["cpu", "memory"].contains(&name.as_str()) {
                    *field = json!(field.to_string());
                }
                quote_quantities(field);
            }
        }
        _ => {}
    }
}

fn new_object(key: &Key) -> Json {
    let mut object = json!({
        "kind": key.resource.kind(),
        "apiVersion": key.resource.api_version(),
        "metadata": objects::metadata(&key.name),
    });
    if key.resource.namespaced() {
        object["metadata"]["namespace"] = json!(key.namespace);
    }
    object
}

fn managed_by(manager: &str, operation: &str) -> Json {
    json!({ "manager": manager, "operation": operation, "time": objects::now(), "fieldsType": "FieldsV1", "fieldsV1": {} })
}

fn set_generation(before: Option<&Json>, object: &mut Json) {
    let generation = before.map_or(0, |before| {
        before["metadata"]["generation"]
            .as_u64()
            .unwrap_or_default()
    });
    if before.is_none_or(|before| before["spec"] != object["spec"]) {
        object["metadata"]["generation"] = json!(generation + 1);
    }
}

/// Moves the rollout of a DaemonSet by one node. Called after each read, so that clients see all
/// steps.
pub(super) fn advance_rollout(store: &mut Store, key: &Key) {
    let Some(mut object) = store.get(key).cloned() else {
        return;
    };
    let nodes = store.list(Resource::Nodes, None).count();
    let generation = object["metadata"]["generation"].clone();
    let updated = match &object["status"] {
        status if status["observedGeneration"] != generation => 0,
        status => {
            status["updatedNumberScheduled"]
                .as_u64()
                .unwrap_or_default()
                + 1
        }
    };
    object["status"] = json!({
        "observedGeneration": generation,
        "desiredNumberScheduled": nodes,
        "currentNumberScheduled": nodes,
        "updatedNumberScheduled": updated.min(nodes as u64),
        "numberAvailable": nodes,
        "numberReady": nodes,
        "numberMisscheduled": 0,
    });
    store.put(key.clone(), object);
}

/// Completes the rollout of a Deployment. Called after each read, so that clients first see the
/// status of the previous generation.
pub(super) fn complete_rollout(store: &mut Store, key: &Key) {
    let is_due =
        |object: &&Json| object["status"]["observedGeneration"] != object["metadata"]["generation"];
    let Some(mut object) = store.get(key).filter(is_due).cloned() else {
        return;
    };
    let pods = object["spec"]["replicas"].as_u64().unwrap_or(1);
    object["status"] = json!({
        "observedGeneration": object["metadata"]["generation"],
        "replicas": pods,
        "updatedReplicas": pods,
        "availableReplicas": pods,
    });
    store.put(key.clone(), object);
}
