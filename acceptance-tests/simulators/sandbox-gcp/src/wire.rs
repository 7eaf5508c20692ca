//! Requests, errors and the conventions that Google's APIs share.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE;
use bytes::Bytes;
use http::HeaderMap;
use sandbox_core::form_encoding::pairs;
use sandbox_core::json::{fields, text};
use serde_json::{Value as Json, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

/// ID of the only project.
pub const PROJECT: &str = "inferadb-sandbox";
/// Its number, which Secret Manager and IAM put into names instead of the ID.
pub const PROJECT_NUMBER: &str = "123456789012";

pub(crate) type Outcome<T = Json> = Result<T, Refusal>;

pub(crate) struct Request {
    pub(crate) method: String,
    /// Still percent-encoded.
    pub(crate) path: String,
    pub(crate) query: BTreeMap<String, String>,
    pub(crate) headers: HeaderMap,
    pub(crate) bytes: Bytes,
    /// Null unless the body is a JSON object.
    pub(crate) body: Json,
}

impl Request {
    pub(crate) fn new(method: &str, target: &str, headers: HeaderMap, bytes: Bytes) -> Self {
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let body = serde_json::from_slice(&bytes)
            .ok()
            .filter(Json::is_object)
            .unwrap_or_default();
        Self {
            method: method.to_owned(),
            path: path.to_owned(),
            query: pairs(query),
            headers,
            bytes,
            body,
        }
    }

    pub(crate) fn parameter(&self, name: &str) -> &str {
        self.query.get(name).map_or("", String::as_str)
    }

    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers
            .get(name)
            .and_then(|value| value.to_str().ok())
            .unwrap_or_default()
    }

    /// Whether the path has this pattern, such as `/v1/secrets/*:access`.
    pub(crate) fn matches(&self, pattern: &str) -> bool {
        let is_value = |value: &str| {
            !value.is_empty() && (!value.contains(':') || !pattern.starts_with("/v1/"))
        };
        let fits = |(expected, actual): (&str, &str)| match expected.strip_prefix('*') {
            Some(verb) => actual.strip_suffix(verb).is_some_and(is_value),
            None => expected == actual,
        };
        pattern.split('/').count() == self.path.split('/').count()
            && pattern.split('/').zip(self.path.split('/')).all(fits)
    }

    /// Returns the requested page of a list, under the given key.
    pub(crate) fn page(&self, key: &str, all: &[Json], limit: usize) -> Json {
        let asked = ["maxResults", "pageSize"]
            .iter()
            .find_map(|name| self.parameter(name).parse().ok().filter(|size| *size > 0));
        // Tokens count from the end, so that clients can delete what they have seen.
        let start = self
            .parameter("pageToken")
            .parse()
            .map_or(0, |rest| all.len().saturating_sub(rest));
        let end = all.len().min(start + asked.unwrap_or(limit).min(limit));
        json!({ key: all[start..end], "nextPageToken": (end < all.len()).then(|| (all.len() - end).to_string()) })
    }
}

pub(crate) enum Reply {
    /// Null for the status 204.
    Json(Json),
    Content(Bytes),
    /// A status and a header.
    Empty(u16, Option<(&'static str, String)>),
}

/// An error response.
#[derive(Debug)]
pub(crate) struct Refusal {
    pub(crate) status: u16,
    /// Such as `notFound`.
    pub(crate) reason: String,
    pub(crate) message: String,
    /// Whether Compute Engine accepts the request, and its operation ends with this error.
    pub(crate) is_late: bool,
}

impl Refusal {
    pub(crate) fn new(status: u16, reason: &str, message: impl Into<String>) -> Self {
        Self {
            status,
            reason: reason.to_owned(),
            message: message.into(),
            is_late: false,
        }
    }

    pub(crate) fn late(status: u16, code: &str, message: impl Into<String>) -> Self {
        Self {
            is_late: true,
            ..Self::new(status, code, message)
        }
    }

    pub(crate) fn invalid(message: impl Into<String>) -> Self {
        Self::new(400, "invalid", message)
    }

    pub(crate) fn not_found(name: &str) -> Self {
        Self::new(
            404,
            "notFound",
            format!("The resource '{name}' was not found"),
        )
    }

    pub(crate) fn exists(name: &str) -> Self {
        Self::new(
            409,
            "alreadyExists",
            format!("The resource '{name}' already exists"),
        )
    }

    pub(crate) fn unsupported(what: &str) -> Self {
        Self::new(
            400,
            "notInSandbox",
            format!("The sandbox does not have {what}."),
        )
    }

    /// The older APIs have a list of reasons, and the newer ones a gRPC status.
    pub(crate) fn body(&self, service: &str) -> Json {
        let Self {
            status,
            reason,
            message,
            ..
        } = self;
        if service == "oauth2" || service == "sts" {
            return json!({ "error": reason, "error_description": message });
        }
        if ["compute", "storage", "dns"].contains(&service) {
            let errors = json!([{ "message": message, "domain": "global", "reason": reason }]);
            return json!({ "error": { "code": status, "message": message, "errors": errors } });
        }
        let name = match (status, reason.as_str()) {
            (_, "failedPrecondition") => "FAILED_PRECONDITION",
            (_, "aborted") => "ABORTED",
            (400, _) => "INVALID_ARGUMENT",
            (401, _) => "UNAUTHENTICATED",
            (403, _) => "PERMISSION_DENIED",
            (404, _) => "NOT_FOUND",
            (409, _) => "ALREADY_EXISTS",
            (429, _) => "RESOURCE_EXHAUSTED",
            _ => "UNAVAILABLE",
        };
        json!({ "error": { "code": status, "message": message, "status": name } })
    }
}

/// Refuses a request unless a condition holds.
pub(crate) fn require(condition: bool, message: &str) -> Outcome<()> {
    if condition {
        Ok(())
    } else {
        Err(Refusal::invalid(message))
    }
}

pub(crate) fn check_project(project: &str) -> Outcome<()> {
    if [PROJECT, PROJECT_NUMBER].contains(&project) {
        return Ok(());
    }
    Err(Refusal::new(
        403,
        "forbidden",
        format!("Permission denied on resource project {project}."),
    ))
}

/// Whether a text has only lower-case letters, digits and these characters.
pub(crate) fn is_lower_case(text: &str, others: &str) -> bool {
    text.chars()
        .all(|it| it.is_ascii_lowercase() || it.is_ascii_digit() || others.contains(it))
}

/// Whether a name follows RFC 1035.
pub(crate) fn is_name(name: &str) -> bool {
    name.len() <= 63
        && name.starts_with(char::is_alphabetic)
        && !name.ends_with('-')
        && is_lower_case(name, "-")
}

/// Docs, "Requirements for labels".
pub(crate) fn check_labels(labels: &Json) -> Outcome<()> {
    let fits = |text: &str| text.len() <= 63 && is_lower_case(text, "-_");
    require(
        fields(labels).count() <= 64,
        "A resource can have at most 64 labels.",
    )?;
    let invalid = fields(labels).find(|(key, value)| {
        !(key.starts_with(char::is_alphabetic) && fits(key) && fits(text(value)))
    });
    invalid.map_or(Ok(()), |(key, _)| {
        Err(Refusal::invalid(format!(
            "Label '{key}' violates format constraints."
        )))
    })
}

/// Returns a new fingerprint or etag.
pub(crate) fn fingerprint() -> Json {
    URL_SAFE.encode(rand::random::<[u8; 8]>()).into()
}

pub(crate) fn now() -> String {
    OffsetDateTime::now_utc()
        .format(&Rfc3339)
        .unwrap_or_default()
}

pub(crate) fn last_part(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or_default()
}

/// Removes nulls, empty lists and empty maps, which Google leaves out.
pub(crate) fn prune(json: &mut Json) {
    match json {
        Json::Array(list) => list.iter_mut().for_each(prune),
        Json::Object(object) => object.retain(|name, value| {
            prune(value);
            let is_empty_map = ["labels", "annotations"].contains(&name.as_str())
                && fields(value).next().is_none();
            !(value.is_null() || value.as_array().is_some_and(Vec::is_empty) || is_empty_map)
        }),
        _ => {}
    }
}

/// Applies a JSON merge patch.
pub(crate) fn patch(object: &mut Json, changes: &Json) {
    for (name, value) in fields(changes) {
        if value.is_object() && object[name].is_object() {
            patch(&mut object[name], value);
        } else {
            object[name] = value.clone();
        }
    }
    prune(object);
}

/// Replaces the fields in an update mask, which must be among the mutable ones.
pub(crate) fn update(
    object: &mut Json,
    changes: &Json,
    mask: &str,
    mutable: &[&str],
) -> Outcome<()> {
    for path in mask.split(',') {
        let known = mutable
            .iter()
            .find(|known| known.eq_ignore_ascii_case(&path.replace('_', "")));
        let known = known.ok_or_else(|| {
            Refusal::invalid(format!("The update mask has the invalid path '{path}'."))
        })?;
        let (target, value) = known
            .split('.')
            .fold((&mut *object, changes), |(to, from), name| {
                (&mut to[name], &from[name])
            });
        target.clone_from(value);
    }
    Ok(())
}
