//! What Google's errors mean, and which are retried. The HTTP status alone does not say: 403 is
//! also a rate limit, and 400 an object that is busy (`error_retry_predicates.go` in
//! hashicorp/terraform-provider-google).

use std::time::Duration;

use backon::Retryable;
use clouds::backoff::backoff;
use clouds::poll::Poll;
use clouds::{Error, Result};
use google_cloud_gax::error::rpc::StatusDetails;
use serde_json::Value;
use tokio::time::Instant;

/// How long a change may take, as in `hashicorp/google`.
const CHANGE_TIMEOUT: Duration = Duration::from_mins(20);
/// Attempts of a call that gets a server error or no response.
const MAX_ATTEMPTS: u32 = 8;
/// More pages than any list has.
pub(crate) const MAX_PAGES: usize = 1000;

// Codes of `Error::Api` that callers handle.
pub(crate) const EXISTS: &str = "alreadyExists";
pub(crate) const IN_USE: &str = "resourceInUseByAnotherResource";
/// The object has changed since its fingerprint or etag was read.
pub(crate) const STALE: &str = "conditionNotMet";

/// A failed attempt.
#[derive(Debug)]
pub(crate) enum Failure {
    NoToken(String),
    NoResponse(String),
    Refused {
        status: u16,
        reasons: Vec<String>,
        message: String,
    },
}

impl Failure {
    pub(crate) fn from_body(status: u16, body: &[u8]) -> Self {
        let json: Value = serde_json::from_slice(body).unwrap_or_default();
        let error = &json["error"];
        let details = [&error["errors"], &error["details"]]
            .into_iter()
            .filter_map(Value::as_array)
            .flatten();
        let reasons = details
            .map(|detail| &detail["reason"])
            .chain([&error["status"]])
            .filter_map(Value::as_str);
        let message = error["message"].as_str().map_or_else(
            || String::from_utf8_lossy(body).chars().take(300).collect(),
            str::to_owned,
        );
        Self::Refused {
            status,
            reasons: reasons.map(str::to_owned).collect(),
            message,
        }
    }

    /// Responses write reasons as `resourceNotReady`, and operations as `RESOURCE_NOT_READY`.
    fn has(&self, parts: &[&str]) -> bool {
        let Self::Refused { reasons, .. } = self else {
            return false;
        };
        let plain = |text: &str| text.replace('_', "").to_lowercase();
        reasons.iter().any(|reason| {
            parts
                .iter()
                .any(|part| plain(reason).contains(&plain(part)))
        })
    }

    /// Returns whether Google has done nothing, and accepts the same call later.
    pub(crate) fn is_busy(&self) -> bool {
        self.has(&[
            "resourceNotReady",
            "rateLimitExceeded",
            "rateExceeded",
            "concurrentOperations",
            "operationInProgress",
        ]) || matches!(self, Self::Refused { status, message, .. }
                if *status == 429 || (*status == 403 && message.contains("per minute")))
    }

    fn lacks_capacity(&self) -> bool {
        self.has(&["resourcePoolExhausted"])
    }

    pub(crate) fn into_error(self, operation: &'static str, name: &str) -> Error {
        let object = format!("`{name}`");
        let (status, reason, message) = match &self {
            Self::NoToken(cause) => return missing_credentials(cause),
            Self::NoResponse(cause) => {
                let message = format!(
                    "{cause}. Check the network, and the settings that end in `_custom_endpoint`"
                );
                return Error::Unreachable {
                    endpoint: format!("Google Cloud ({operation})"),
                    message,
                };
            }
            Self::Refused {
                status,
                reasons,
                message,
            } => (
                *status,
                reasons.first(),
                message.trim_end_matches('.').to_owned(),
            ),
        };
        let code = match status {
            _ if self.lacks_capacity() => {
                return Error::Capacity {
                    operation,
                    object,
                    message,
                };
            }
            _ if self.is_busy() => reason.cloned(),
            _ if self.has(&["quotaExceeded"]) => {
                return Error::Quota {
                    operation,
                    object,
                    message,
                };
            }
            _ if self.has(&["serviceDisabled", "accessNotConfigured"]) => {
                return Error::Failed {
                    operation,
                    object,
                    message,
                };
            }
            _ if self.has(&[IN_USE]) => Some(IN_USE.to_owned()),
            _ if self.has(&["aborted"]) => Some(STALE.to_owned()),
            400 if message.to_lowercase().contains("etag") => Some(STALE.to_owned()),
            401 => {
                let remedy = "An access token expires after an hour. Get a new one, or use \
                              `credentials`, which are refreshed.";
                return Error::Credentials {
                    operation,
                    object,
                    message,
                    remedy,
                };
            }
            403 => {
                return Error::Denied {
                    operation,
                    object,
                    message,
                };
            }
            404 => return Error::NotFound { object, message },
            409 => Some(EXISTS.to_owned()),
            // An organization policy refuses with this status too, but for good.
            412 if message.contains("constraints/") => {
                return Error::Failed {
                    operation,
                    object,
                    message,
                };
            }
            412 => Some(STALE.to_owned()),
            499 => None,
            _ => reason.cloned(),
        };
        Error::Api {
            operation,
            object,
            code: code.unwrap_or_else(|| status.to_string()),
            message,
        }
    }
}

impl From<google_cloud_gax::error::Error> for Failure {
    fn from(error: google_cloud_gax::error::Error) -> Self {
        match (error.http_status_code(), error.status()) {
            (Some(status), Some(body)) => {
                let reasons = body.details.iter().filter_map(|detail| match detail {
                    StatusDetails::ErrorInfo(info) => Some(info.reason.clone()),
                    _ => None,
                });
                Self::Refused {
                    status,
                    reasons: reasons.collect(),
                    message: body.message.clone(),
                }
            }
            (Some(status), None) => {
                Self::from_body(status, error.http_payload().map_or(&[], |body| body))
            }
            _ if error.is_authentication() => Self::NoToken(causes(&error)),
            _ if error.is_binding() => Self::Refused {
                status: 400,
                reasons: Vec::new(),
                message: error.to_string(),
            },
            _ => Self::NoResponse(causes(&error)),
        }
    }
}

impl From<reqwest::Error> for Failure {
    /// Leaves out the URL, which for an upload is a credential.
    fn from(error: reqwest::Error) -> Self {
        Self::NoResponse(causes(&error.without_url()))
    }
}

/// Returns the message of an error, and that of its root cause.
pub(crate) fn causes(error: &dyn std::error::Error) -> String {
    let root = error.source().map(error_causes::root_cause);
    root.map_or_else(|| error.to_string(), |root| format!("{error}: {root}"))
}

pub(crate) fn missing_credentials(cause: &str) -> Error {
    let message = format!(
        "The provider got no access token: {cause}\n\nRun `gcloud auth application-default \
         login`, or set `credentials` or `GOOGLE_CREDENTIALS`."
    );
    Error::MissingCredentials {
        cloud: "Google Cloud",
        message,
    }
}

/// Returns the error for a list that has another page after [`MAX_PAGES`].
pub(crate) fn endless_list(operation: &'static str, name: &str) -> Error {
    Error::Failed {
        operation,
        object: format!("`{name}`"),
        message: format!(
            "the list has not ended after {MAX_PAGES} pages. Check the endpoint and any proxy, and \
             try again"
        ),
    }
}

/// Returns the error for an object that existed earlier in this run.
pub(crate) fn deleted(name: &str) -> Error {
    Error::NotFound {
        object: format!("`{name}`"),
        message: "it was deleted during this run. Plan again".to_owned(),
    }
}

/// Repeats a call as its failures allow. Every call must be safe to repeat after a lost response.
pub(crate) async fn retry<T, F>(
    operation: &'static str,
    name: &str,
    mut attempt: impl FnMut() -> F,
) -> Result<T>
where
    F: Future<Output = std::result::Result<T, Failure>>,
{
    tracing::debug!(operation, name, "calling Google Cloud");
    let deadline = Instant::now() + CHANGE_TIMEOUT / 2;
    let mut attempts = 0;
    let is_temporary = move |failure: &Failure| {
        attempts += 1;
        tracing::debug!(operation, ?failure, "a call has failed");
        match failure {
            _ if failure.lacks_capacity() => false,
            _ if failure.is_busy() => Instant::now() < deadline,
            Failure::NoToken(_) => attempts < 3,
            Failure::NoResponse(_)
            | Failure::Refused {
                status: 408 | 500 | 502..=504,
                ..
            } => attempts < MAX_ATTEMPTS,
            Failure::Refused { .. } => false,
        }
    };
    let boxed = move || Box::pin(attempt());
    boxed
        .retry(backoff(Duration::from_millis(200)))
        .when(is_temporary)
        .await
        .map_err(|failure| failure.into_error(operation, name))
}

/// Paces the wait for a change.
pub(crate) fn poll() -> Poll {
    Poll::new(CHANGE_TIMEOUT, Duration::from_secs(5))
}

pub(crate) fn has_code<T>(result: &Result<T>, expected: &str) -> bool {
    matches!(result, Err(Error::Api { code, .. }) if code == expected)
}

/// Returns `None` instead of an error with this code.
pub(crate) fn unless<T>(code: &str, result: Result<T>) -> Result<Option<T>> {
    if has_code(&result, code) {
        Ok(None)
    } else {
        result.map(Some)
    }
}

pub(crate) fn if_exists<T>(result: Result<T>) -> Result<Option<T>> {
    match result {
        Err(Error::NotFound { .. }) => Ok(None),
        other => other.map(Some),
    }
}

/// Repeats a read and a conditional write while others change the object in between.
pub(crate) async fn while_stale<T, F: Future<Output = Result<T>>>(
    attempt: impl Fn() -> F,
) -> Result<T> {
    let mut poll = Poll::new(Duration::from_mins(5), Duration::from_secs(5));
    loop {
        let result = attempt().await;
        if !has_code(&result, STALE) || !poll.pause().await {
            return result;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(status: u16, reason: &str, message: &str) -> Failure {
        let body = serde_json::json!({ "error": { "message": message, "errors": [{ "reason": reason }] } });
        Failure::from_body(status, body.to_string().as_bytes())
    }

    #[test]
    fn tells_errors_with_the_same_status_apart() {
        let error = |status, reason, message| {
            Err::<(), _>(refused(status, reason, message).into_error("call", "name"))
        };
        assert!(refused(403, "CONCURRENT_OPERATIONS_QUOTA_EXCEEDED", "").is_busy());
        assert!(matches!(
            error(403, "QUOTA_EXCEEDED", ""),
            Err(Error::Quota { .. })
        ));
        assert!(matches!(
            error(403, "forbidden", ""),
            Err(Error::Denied { .. })
        ));
        assert!(
            refused(400, "RESOURCE_NOT_READY", "").is_busy()
                && !refused(400, "invalid", "").is_busy()
        );
        assert!(
            has_code(&error(409, "ABORTED", ""), STALE)
                && has_code(&error(409, "conflict", ""), EXISTS)
        );
        assert!(has_code(&error(412, STALE, "Invalid fingerprint"), STALE));
        assert!(!has_code(
            &error(
                412,
                STALE,
                "Constraint constraints/compute.vmExternalIpAccess violated"
            ),
            STALE
        ));
    }
}
