//! Execution of requests.

use std::sync::Arc;

use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use http::{Method, StatusCode};
use serde_json::{Value as Json, json};

use super::apply;
use super::cluster::KubeCluster;
use super::discovery;
use super::error::StatusError;
use super::evictions;
use super::managed_fields;
use super::patch;
use super::preconditions::check_preconditions;
use super::request::{Objects, Part, Request, Target};
use super::selector::Selector;
use super::store::{Key, Resource, Store};
use super::watch::Watch;

/// A successful response.
pub(super) enum Reply {
    Json(StatusCode, Json),
    Text(StatusCode, String),
    Watch(Watch),
}

/// Executes a request. `version` is that of the API server.
pub(super) fn execute(
    cluster: &Arc<KubeCluster>,
    version: &str,
    request: &Request,
) -> Result<Reply, StatusError> {
    let reads = matches!(*request.method(), Method::GET | Method::HEAD);
    match request.target() {
        Target::Objects(objects) => on_objects(cluster, request, objects),
        Target::Unknown => Ok(Reply::Text(
            StatusCode::NOT_FOUND,
            "404 page not found\n".to_owned(),
        )),
        _ if !reads => Err(StatusError::method_not_allowed()),
        Target::Health(check) if request.query("verbose").is_some() || request.flag("verbose") => {
            Ok(Reply::Text(
                StatusCode::OK,
                discovery::verbose_health(check),
            ))
        }
        Target::Health(_) => Ok(Reply::Text(StatusCode::OK, "ok".to_owned())),
        Target::Version => Ok(Reply::Json(StatusCode::OK, discovery::version(version))),
        Target::Document(document) => Ok(Reply::Json(StatusCode::OK, document.clone())),
    }
}

fn on_objects(
    cluster: &Arc<KubeCluster>,
    request: &Request,
    objects: &Objects,
) -> Result<Reply, StatusError> {
    let verb = request.verb();
    if verb == "list" || verb == "watch" {
        let selector = Selector::parse(
            objects.resource,
            request.query("labelSelector"),
            request.query("fieldSelector"),
        )?;
        return match verb {
            "watch" => Watch::start(cluster, request, objects, selector).map(Reply::Watch),
            _ => list(&cluster.store(), request, objects, &selector)
                .map(|list| Reply::Json(StatusCode::OK, list)),
        };
    }
    let key = objects.key().ok_or_else(StatusError::method_not_allowed)?;
    if cluster.is_etcd_full() && !matches!(verb, "get" | "delete") {
        let message = "etcdserver: mvcc: database space exceeded";
        return Err(StatusError::new(
            StatusCode::INTERNAL_SERVER_ERROR,
            "",
            message,
        ));
    }
    match (verb, objects.part) {
        ("get", None | Some(Part::Status)) => {
            let object = cluster
                .store()
                .get(&key)
                .cloned()
                .ok_or_else(|| StatusError::not_found(&key))?;
            if key.resource == Resource::DaemonSets {
                cluster.change(|store| apply::advance_rollout(store, &key));
            } else if key.resource == Resource::Deployments {
                cluster.change(|store| apply::complete_rollout(store, &key));
            }
            Ok(Reply::Json(StatusCode::OK, object))
        }
        ("patch", None) if request.content_type() == apply::CONTENT_TYPE => {
            let (code, object) = cluster.change(|store| apply::apply(store, request, &key))?;
            Ok(Reply::Json(code, object))
        }
        ("patch" | "update", None | Some(Part::Status)) => {
            let object = cluster.change(|store| update(store, request, &key, objects.part))?;
            Ok(Reply::Json(StatusCode::OK, object))
        }
        ("delete", None) if objects.resource.is_deletable() => {
            let options = request.json()?;
            let answer =
                cluster.change(|store| delete(store, &key, &options, request.dry_run()))?;
            Ok(Reply::Json(StatusCode::OK, answer))
        }
        ("create", Some(Part::Eviction)) => {
            let eviction = request.json()?;
            cluster.change(|store| evictions::evict(store, &key, &eviction, request.dry_run()))?;
            let done = json!({ "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "code": 201 });
            Ok(Reply::Json(StatusCode::CREATED, done))
        }
        _ => Err(StatusError::method_not_allowed()),
    }
}

/// Returns a page of a list, according to `limit` and `continue`.
fn list(
    store: &Store,
    request: &Request,
    objects: &Objects,
    selector: &Selector,
) -> Result<Json, StatusError> {
    let limit = match request.query("limit") {
        Some(limit) => limit
            .parse()
            .map_err(|_| StatusError::bad_request(format!("invalid limit: {limit}")))?,
        None => 0,
    };
    let limit = if limit == 0 { usize::MAX } else { limit };
    let after = match request.query("continue") {
        Some(token) => Some(
            read_token(token)
                .ok_or_else(|| StatusError::bad_request("continue key is not valid"))?,
        ),
        None => None,
    };
    let mut result = store
        .list(objects.resource, objects.namespace.as_deref())
        .filter(|(_, object)| selector.matches(object))
        .filter(|(key, _)| {
            after
                .as_ref()
                .is_none_or(|(namespace, name)| (&key.namespace, &key.name) > (namespace, name))
        });
    let mut last = None;
    let mut items = Vec::new();
    for (key, object) in result.by_ref().take(limit) {
        let mut item = object.clone();
        // Objects in lists have no type.
        if let Json::Object(item) = &mut item {
            item.shift_remove("kind");
            item.shift_remove("apiVersion");
        }
        items.push(item);
        last = Some(key);
    }
    let mut metadata = json!({ "resourceVersion": store.version().to_string() });
    let rest = result.count();
    if let (Some(key), true) = (last, rest > 0) {
        metadata["continue"] =
            json!(BASE64_URL_SAFE_NO_PAD.encode(format!("{}/{}", key.namespace, key.name)));
        metadata["remainingItemCount"] = json!(rest);
    }
    Ok(json!({
        "kind": format!("{}List", objects.resource.kind()),
        "apiVersion": objects.resource.api_version(),
        "metadata": metadata,
        "items": items,
    }))
}

fn read_token(token: &str) -> Option<(String, String)> {
    let text = String::from_utf8(BASE64_URL_SAFE_NO_PAD.decode(token).ok()?).ok()?;
    let (namespace, name) = text.split_once('/')?;
    Some((namespace.to_owned(), name.to_owned()))
}

/// Executes PATCH and PUT requests, for objects and for their status.
fn update(
    store: &mut Store,
    request: &Request,
    key: &Key,
    part: Option<Part>,
) -> Result<Json, StatusError> {
    let stored = store
        .get(key)
        .cloned()
        .ok_or_else(|| StatusError::not_found(key))?;
    let body = request.json()?;
    let mut expected = stored.clone();
    match request.content_type() {
        _ if request.method() == Method::PUT => expected = body,
        "application/merge-patch+json" => patch::merge(&mut expected, &body),
        "application/strategic-merge-patch+json" => patch::strategic(&mut expected, &body),
        "application/json-patch+json" => {
            patch::operations(&mut expected, &body).map_err(StatusError::unprocessable)?;
        }
        _ => return Err(StatusError::unsupported_media_type()),
    }
    if !expected.is_object() {
        return Err(StatusError::bad_request(
            "the body of the request is not an object",
        ));
    }
    if expected["metadata"]["name"] != stored["metadata"]["name"] {
        return Err(StatusError::bad_request(
            "the name of the object does not match the name on the URL",
        ));
    }
    if let Some(uid) = expected["metadata"]["uid"]
        .as_str()
        .filter(|uid| Some(*uid) != stored["metadata"]["uid"].as_str())
    {
        let uid_now = stored["metadata"]["uid"].as_str().unwrap_or_default();
        let why = format!(
            "Precondition failed: UID in precondition: {uid}, UID in object meta: {uid_now}"
        );
        return Err(StatusError::conflict(key, &why));
    }
    let version = &expected["metadata"]["resourceVersion"];
    if !version.is_null() && *version != stored["metadata"]["resourceVersion"] {
        let why = "the object has been modified; please apply your changes to the latest version \
                   and try again";
        return Err(StatusError::conflict(key, why));
    }
    // Clients cannot change these fields, nor the status and the rest of an object in one request.
    let mut result = if part == Some(Part::Status) {
        let mut result = stored.clone();
        result["status"] = expected["status"].take();
        result
    } else {
        let mut result = expected;
        result["status"] = stored["status"].clone();
        result
    };
    for fixed in ["kind", "apiVersion"] {
        result[fixed] = stored[fixed].clone();
    }
    for fixed in ["namespace", "uid", "creationTimestamp", "resourceVersion"] {
        if !stored["metadata"][fixed].is_null() {
            result["metadata"][fixed] = stored["metadata"][fixed].clone();
        }
    }
    if key.resource == Resource::Nodes && part.is_none() {
        if !stored["spec"]["providerID"].is_null()
            && stored["spec"]["providerID"] != result["spec"]["providerID"]
        {
            let why = "spec.providerID: Forbidden: node updates may not change providerID except \
                       from \"\" to valid";
            return Err(StatusError::unprocessable(why.to_owned()));
        }
        // Kubernetes does not store the default.
        if let Json::Object(spec) = &mut result["spec"]
            && spec.get("unschedulable") == Some(&json!(false))
        {
            spec.shift_remove("unschedulable");
        }
        managed_fields::record(
            &stored,
            &mut result,
            request.query("fieldManager").unwrap_or("unknown"),
        );
    }
    if request.dry_run() {
        return Ok(result);
    }
    if key.resource == Resource::Pods && evictions::is_deleted(&result) {
        store.remove(key);
        return Ok(result);
    }
    Ok(store.put(key.clone(), result))
}

/// Deletes an object. Returns a deleted pod, but only a status for a node, like Kubernetes.
pub(super) fn delete(
    store: &mut Store,
    key: &Key,
    options: &Json,
    dry_run: bool,
) -> Result<Json, StatusError> {
    let object = store
        .get(key)
        .cloned()
        .ok_or_else(|| StatusError::not_found(key))?;
    check_preconditions(key, &object, options)?;
    if key.resource == Resource::Pods {
        return Ok(if dry_run {
            object
        } else {
            evictions::delete_pod(store, key, object, options)
        });
    }
    if !dry_run {
        store.remove(key);
        if key.resource == Resource::Nodes {
            // In Kubernetes, garbage collection takes longer.
            let pods: Vec<Key> = store
                .list(Resource::Pods, None)
                .filter(|(_, pod)| pod["spec"]["nodeName"].as_str() == Some(&key.name))
                .map(|(pod, _)| pod.clone())
                .collect();
            for pod in pods {
                store.remove(&pod);
            }
        }
    }
    let details = json!({ "name": key.name, "kind": key.resource.plural(), "uid": object["metadata"]["uid"] });
    Ok(
        json!({ "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "details": details }),
    )
}
