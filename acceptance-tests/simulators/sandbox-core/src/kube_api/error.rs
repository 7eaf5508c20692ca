//! Errors as `Status` objects.

use http::StatusCode;
use serde_json::{Value as Json, json};

use super::store::{Key, Resource};
use crate::ledger::Fault;

/// An error response.
#[derive(Clone, Debug)]
pub(super) struct StatusError {
    pub(super) code: StatusCode,
    pub(super) reason: String,
    pub(super) message: String,
    details: Option<Box<Json>>,
    /// In seconds.
    pub(super) retry_after: Option<u32>,
}

impl StatusError {
    pub(super) fn new(
        code: StatusCode,
        reason: impl Into<String>,
        message: impl Into<String>,
    ) -> Self {
        Self {
            code,
            reason: reason.into(),
            message: message.into(),
            details: None,
            retry_after: None,
        }
    }

    pub(super) fn unauthorized() -> Self {
        Self::new(StatusCode::UNAUTHORIZED, "Unauthorized", "Unauthorized")
    }

    pub(super) fn bad_request(message: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "BadRequest", message)
    }

    pub(super) fn unprocessable(message: impl Into<String>) -> Self {
        Self::new(StatusCode::UNPROCESSABLE_ENTITY, "Invalid", message)
    }

    pub(super) fn not_found(key: &Key) -> Self {
        let message = format!("{} \"{}\" not found", qualified(key.resource), key.name);
        Self::new(StatusCode::NOT_FOUND, "NotFound", message).about(key)
    }

    pub(super) fn conflict(key: &Key, why: &str) -> Self {
        let message = format!(
            "Operation cannot be fulfilled on {} \"{}\": {why}",
            qualified(key.resource),
            key.name
        );
        Self::new(StatusCode::CONFLICT, "Conflict", message).about(key)
    }

    pub(super) fn method_not_allowed() -> Self {
        let message = "the server does not allow this method on the requested resource";
        Self::new(StatusCode::METHOD_NOT_ALLOWED, "MethodNotAllowed", message)
    }

    pub(super) fn unsupported_media_type() -> Self {
        let message = "the body of the request was in an unknown format - accepted media types \
                       include: application/json-patch+json, application/merge-patch+json, \
                       application/strategic-merge-patch+json";
        Self::new(
            StatusCode::UNSUPPORTED_MEDIA_TYPE,
            "UnsupportedMediaType",
            message,
        )
    }

    pub(super) fn expired(version: u64) -> Self {
        Self::new(
            StatusCode::GONE,
            "Expired",
            format!("too old resource version: {version}"),
        )
    }

    /// Returns the error for a blocked eviction. `retry_after` is in seconds.
    pub(super) fn budget(reason: &str, retry_after: Option<u32>) -> Self {
        let mut error = Self::new(
            StatusCode::TOO_MANY_REQUESTS,
            "TooManyRequests",
            "Cannot evict pod as it would violate the pod's disruption budget.",
        );
        let mut details =
            json!({ "causes": [{ "reason": "DisruptionBudget", "message": reason }] });
        if let Some(seconds) = retry_after {
            details["retryAfterSeconds"] = json!(seconds);
        }
        error.details = Some(Box::new(details));
        error.retry_after = retry_after;
        error
    }

    /// Returns the only error without a reason.
    pub(super) fn several_budgets() -> Self {
        let message = "This pod has more than one PodDisruptionBudget, which the eviction \
                       subresource does not support.";
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, "", message)
    }

    /// Returns the error for an injected fault. The code of [`Fault::Refuse`] is a reason such as
    /// `Forbidden`.
    pub(super) fn from_fault(fault: &Fault) -> Self {
        match fault {
            Fault::Throttle => {
                let message =
                    "the server has received too many requests and has asked us to try again later";
                let mut error =
                    Self::new(StatusCode::TOO_MANY_REQUESTS, "TooManyRequests", message);
                error.retry_after = Some(1);
                error.details = Some(Box::new(json!({ "retryAfterSeconds": 1 })));
                error
            }
            Fault::ServerError => {
                let message = "the server is currently unable to handle the request";
                Self::new(
                    StatusCode::SERVICE_UNAVAILABLE,
                    "ServiceUnavailable",
                    message,
                )
            }
            Fault::Refuse { code, message } => {
                let status = match code.as_str() {
                    "Unauthorized" => StatusCode::UNAUTHORIZED,
                    "NotFound" => StatusCode::NOT_FOUND,
                    "Conflict" | "AlreadyExists" => StatusCode::CONFLICT,
                    "Invalid" => StatusCode::UNPROCESSABLE_ENTITY,
                    "TooManyRequests" => StatusCode::TOO_MANY_REQUESTS,
                    "InternalError" => StatusCode::INTERNAL_SERVER_ERROR,
                    "Timeout" => StatusCode::GATEWAY_TIMEOUT,
                    "BadRequest" => StatusCode::BAD_REQUEST,
                    _ => StatusCode::FORBIDDEN,
                };
                Self::new(status, code.clone(), message.clone())
            }
        }
    }

    pub(super) fn about(mut self, key: &Key) -> Self {
        let mut details = json!({ "name": key.name, "kind": key.resource.plural() });
        if !key.resource.group().is_empty() {
            details["group"] = json!(key.resource.group());
        }
        self.details = Some(Box::new(details));
        self
    }

    pub(super) fn status(&self) -> Json {
        let mut status = json!({
            "kind": "Status",
            "apiVersion": "v1",
            "metadata": {},
            "status": "Failure",
            "message": self.message,
        });
        if !self.reason.is_empty() {
            status["reason"] = json!(self.reason);
        }
        if let Some(details) = &self.details {
            status["details"] = Json::clone(details);
        }
        status["code"] = json!(self.code.as_u16());
        status
    }
}

/// Returns the resource with its group, as in error messages.
pub(super) fn qualified(resource: Resource) -> String {
    match resource.group() {
        "" => resource.plural().to_owned(),
        group => format!("{}.{group}", resource.plural()),
    }
}
