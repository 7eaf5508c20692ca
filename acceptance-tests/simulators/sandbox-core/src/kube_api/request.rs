//! Requests: their verb and target.

use std::collections::BTreeMap;

use bytes::Bytes;
use http::{Method, header};
use serde_json::{Value as Json, json};

use super::discovery;
use super::error::StatusError;
use super::store::{Key, Resource};

/// What the path of a request names.
#[derive(Clone, Debug)]
pub(super) enum Target {
    /// `/readyz` and similar paths, by the name of the check.
    Health(&'static str),
    Version,
    /// A discovery document.
    Document(Json),
    Objects(Objects),
    Unknown,
}

/// All objects of a resource, or one of them.
#[derive(Clone, Debug)]
pub(super) struct Objects {
    pub(super) resource: Resource,
    pub(super) namespace: Option<String>,
    pub(super) name: Option<String>,
    pub(super) part: Option<Part>,
}

/// A subresource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    Status,
    Eviction,
}

impl Objects {
    /// Returns the key if the request is for a single object.
    pub(super) fn key(&self) -> Option<Key> {
        let name = self.name.as_deref()?;
        Some(Key::new(
            self.resource,
            self.namespace.as_deref().unwrap_or_default(),
            name,
        ))
    }

    /// Returns the resource with the subresource, such as `pods/eviction`.
    pub(super) fn resource_and_part(&self) -> String {
        let resource = self.resource.plural();
        match self.part {
            Some(Part::Status) => format!("{resource}/status"),
            Some(Part::Eviction) => format!("{resource}/eviction"),
            None => resource.to_owned(),
        }
    }
}

pub(super) struct Request {
    method: Method,
    path: String,
    query: BTreeMap<String, String>,
    content_type: String,
    body: Bytes,
    target: Target,
}

impl Request {
    pub(super) fn new(parts: &http::request::Parts, body: Bytes) -> Self {
        let path = parts.uri.path().to_owned();
        let content_type = parts
            .headers
            .get(header::CONTENT_TYPE)
            .and_then(|value| value.to_str().ok())
            .unwrap_or_default();
        let content_type = content_type
            .split(';')
            .next()
            .unwrap_or_default()
            .trim()
            .to_owned();
        let query = parts.uri.query().unwrap_or_default();
        let query = query
            .split('&')
            .filter(|pair| !pair.is_empty())
            .map(|pair| {
                let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
                (
                    crate::form_encoding::decode(key),
                    crate::form_encoding::decode(value),
                )
            });
        let target = target(&path);
        Self {
            method: parts.method.clone(),
            query: query.collect(),
            content_type,
            body,
            target,
            path,
        }
    }

    pub(super) fn method(&self) -> &Method {
        &self.method
    }

    pub(super) fn path(&self) -> &str {
        &self.path
    }

    pub(super) fn target(&self) -> &Target {
        &self.target
    }

    /// Returns the content type without parameters.
    pub(super) fn content_type(&self) -> &str {
        &self.content_type
    }

    pub(super) fn query(&self, name: &str) -> Option<&str> {
        self.query
            .get(name)
            .map(String::as_str)
            .filter(|value| !value.is_empty())
    }

    /// Whether a query parameter is `true` or `1`.
    pub(super) fn flag(&self, name: &str) -> bool {
        matches!(self.query(name), Some("true" | "1"))
    }

    /// Whether the request must not change anything.
    pub(super) fn dry_run(&self) -> bool {
        self.query("dryRun") == Some("All")
    }

    /// Parses the body. Returns null if it is empty.
    pub(super) fn json(&self) -> Result<Json, StatusError> {
        if self.body.is_empty() {
            return Ok(Json::Null);
        }
        serde_json::from_slice(&self.body).map_err(|error| {
            StatusError::bad_request(format!("the body of the request is not JSON: {error}"))
        })
    }

    /// Returns the verb, as RBAC defines it.
    pub(super) fn verb(&self) -> &'static str {
        let one = matches!(&self.target, Target::Objects(objects) if objects.name.is_some());
        let many = matches!(&self.target, Target::Objects(objects) if objects.name.is_none());
        match self.method {
            Method::GET | Method::HEAD if many && self.flag("watch") => "watch",
            Method::GET | Method::HEAD if many => "list",
            Method::GET | Method::HEAD => "get",
            Method::POST => "create",
            Method::PUT => "update",
            Method::PATCH => "patch",
            Method::DELETE if one => "delete",
            Method::DELETE => "deletecollection",
            _ => "unknown",
        }
    }

    /// Returns the action for the ledger, such as `list nodes`, `create pods/eviction` or
    /// `GET /readyz`.
    pub(super) fn action(&self) -> String {
        match &self.target {
            Target::Objects(objects) => format!("{} {}", self.verb(), objects.resource_and_part()),
            _ => format!("{} {}", self.method, self.path),
        }
    }

    /// Returns the details for the ledger. The API serves no secrets.
    pub(super) fn detail(&self, user: Option<&str>) -> Json {
        let mut detail = json!({ "user": user });
        if let Target::Objects(objects) = &self.target {
            if let Some(namespace) = &objects.namespace {
                detail["namespace"] = json!(namespace);
            }
            if let Some(name) = &objects.name {
                detail["name"] = json!(name);
            }
        }
        for (key, value) in &self.query {
            detail[key] = json!(value);
        }
        if let Ok(body @ (Json::Object(_) | Json::Array(_))) = self.json() {
            detail["body"] = body;
        }
        detail
    }
}

fn target(path: &str) -> Target {
    match path {
        "/readyz" => return Target::Health("readyz"),
        "/livez" => return Target::Health("livez"),
        "/healthz" => return Target::Health("healthz"),
        "/version" | "/version/" => return Target::Version,
        _ => {}
    }
    if let Some(document) = discovery::document(path.trim_suffix('/')) {
        return Target::Document(document);
    }
    let group_version = |resource: &Resource| match resource.group() {
        "" => path.strip_prefix("/api/v1/"),
        _ => path
            .strip_prefix("/apis/")?
            .strip_prefix(resource.api_version())?
            .strip_prefix('/'),
    };
    let served = Resource::ALL
        .into_iter()
        .find_map(|resource| Some((resource.group(), group_version(&resource)?)));
    let Some((group, rest)) = served else {
        return Target::Unknown;
    };
    let segments: Vec<String> = rest.split('/').map(crate::form_encoding::decode).collect();
    let segments: Vec<&str> = segments.iter().map(String::as_str).collect();
    let resource = |plural: &str| {
        Resource::ALL
            .into_iter()
            .find(|existing| existing.group() == group && existing.plural() == plural)
    };
    // Namespaced objects can only be addressed in their namespace.
    let (result, namespace, name, part) = match segments.as_slice() {
        ["namespaces", namespace, plural, tail @ ..] => {
            let result = resource(plural).filter(|result| result.namespaced());
            (
                result,
                Some(*namespace),
                tail.first().copied(),
                tail.get(1..).unwrap_or_default(),
            )
        }
        [plural] => (resource(plural), None, None, [].as_slice()),
        [plural, name, tail @ ..] => (
            resource(plural).filter(|result| !result.namespaced()),
            None,
            Some(*name),
            tail,
        ),
        [] => (None, None, None, [].as_slice()),
    };
    let Some(resource) = result else {
        return Target::Unknown;
    };
    let part = match (resource, part) {
        (_, []) => None,
        (_, ["status"]) if resource.has_status() => Some(Part::Status),
        (Resource::Pods, ["eviction"]) => Some(Part::Eviction),
        _ => return Target::Unknown,
    };
    Target::Objects(Objects {
        resource,
        namespace: namespace.map(str::to_owned),
        name: name.map(str::to_owned),
        part,
    })
}
