//! Failed AWS calls, classified by how to react to them.

use std::error::Error as StdError;
use std::time::Duration;

use aws_credential_types::provider::error::CredentialsError;
use aws_smithy_runtime_api::client::orchestrator::HttpResponse;
use aws_smithy_runtime_api::client::result::SdkError;
use aws_smithy_types::error::metadata::{ErrorMetadata, ProvideErrorMetadata};
use clouds::{Error, Result};
use error_causes::with_causes;
use serde::Deserialize;

use crate::error_codes::{
    CAPACITY, DENIED, REJECTED_CREDENTIALS, THROTTLING, TRANSIENT, advice, is_quota,
};

/// How to react to a failed call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Class {
    /// Rejected before anything was done: retry later.
    Throttled,
    /// No connection could be made: retry a few times.
    Unreachable,
    /// The response was lost or AWS had an internal error, so the outcome is unknown: retry
    /// idempotent calls.
    Ambiguous,
    /// There are no credentials.
    MissingCredentials,
    /// A definite response.
    Rejected,
}

/// A failed call with AWS' response.
#[derive(Clone, Debug)]
pub(crate) struct Failure {
    pub(crate) operation: &'static str,
    pub(crate) object: String,
    /// AWS' error code. Empty if there was no response.
    pub(crate) code: String,
    pub(crate) message: String,
    pub(crate) class: Class,
    /// Boxed, because every result of a call has the size of its failure.
    pub(crate) headers: Box<Headers>,
}

/// What the headers of a failed response say.
#[derive(Clone, Debug, Default)]
pub(crate) struct Headers {
    /// Pause that AWS requested.
    pub(crate) retry_after: Option<Duration>,
    /// Region of the bucket, if S3 named it.
    pub(crate) bucket_region: Option<String>,
    request_id: Option<String>,
}

impl Headers {
    fn of(response: &HttpResponse) -> Self {
        let header = |name| response.headers().get(name);
        let pause = header("retry-after").and_then(|seconds| seconds.parse().ok());
        let request_id = header("x-amzn-requestid").or_else(|| header("x-amz-request-id"));
        Self {
            retry_after: pause
                .map(|seconds| Duration::from_secs(seconds).min(Duration::from_mins(1))),
            bucket_region: header("x-amz-bucket-region").map(str::to_owned),
            request_id: request_id.map(str::to_owned),
        }
    }
}

/// The error code and the message of a response. Either is empty if the response lacks it.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Reason {
    code: String,
    message: String,
}

impl Reason {
    /// S3 Control wraps its `Error` in an `ErrorResponse`, in which the client of S3 finds no code.
    fn of(parsed: &ErrorMetadata, response: &HttpResponse) -> Self {
        #[derive(Deserialize)]
        #[serde(rename_all = "PascalCase")]
        struct ErrorResponse {
            error: Reason,
        }

        if parsed.code().is_none()
            && let Some(body) = response.body().bytes()
            && let Ok(ErrorResponse { error }) = quick_xml::de::from_reader(body)
        {
            return error;
        }
        Self {
            code: parsed.code().unwrap_or_default().to_owned(),
            message: parsed.message().unwrap_or_default().to_owned(),
        }
    }
}

impl Failure {
    pub(crate) fn new<E>(
        operation: &'static str,
        object: &str,
        error: &SdkError<E, HttpResponse>,
    ) -> Self
    where
        E: StdError + ProvideErrorMetadata + Send + Sync + 'static,
    {
        let (class, code, message) = match error {
            SdkError::ServiceError(response) => {
                let Reason { code, mut message } =
                    Reason::of(response.err().meta(), response.raw());
                let status = response.raw().status().as_u16();
                if message.is_empty() {
                    message = format!("HTTP status {status}: {}", with_causes(error));
                }
                (classify(&code, status), code, message)
            }
            SdkError::DispatchFailure(failure) => {
                let class = if credentials_error(error).is_some() {
                    Class::MissingCredentials
                } else if failure
                    .as_connector_error()
                    .is_some_and(|it| it.is_io() || it.is_timeout())
                    && never_connected(error)
                {
                    Class::Unreachable
                } else if failure.is_user() || (failure.is_other() && failure.as_other().is_none())
                {
                    // The SDK could not build the request, for example because the service has no
                    // such type of endpoint.
                    Class::Rejected
                } else {
                    Class::Ambiguous
                };
                (class, String::new(), with_causes(error))
            }
            SdkError::TimeoutError(_) | SdkError::ResponseError(_) => {
                (Class::Ambiguous, String::new(), with_causes(error))
            }
            _ if credentials_error(error).is_some() => {
                (Class::MissingCredentials, String::new(), with_causes(error))
            }
            _ => (Class::Rejected, String::new(), with_causes(error)),
        };
        let object = object.to_owned();
        Self {
            operation,
            object,
            code,
            message,
            class,
            headers: Box::new(error.raw_response().map_or_default(Headers::of)),
        }
    }

    /// Returns whether AWS responded with one of these codes.
    pub(crate) fn is(&self, codes: &[&str]) -> bool {
        codes.contains(&self.code.as_str())
    }

    /// Returns whether the object does not exist. Each service has its own pattern of codes.
    pub(crate) fn is_not_found(&self) -> bool {
        self.code.ends_with("NotFound")
            || self.code.ends_with("NotFoundException")
            || self.code.starts_with("NoSuch")
            || self.code.ends_with("NotAttached")
    }

    /// Returns whether something still uses the object.
    pub(crate) fn is_in_use(&self) -> bool {
        self.is(&[
            "DependencyViolation",
            "ResourceInUse",
            "DeleteConflict",
            "InvalidGroup.InUse",
            "VolumeInUse",
        ])
    }
}

/// Returns the response of a call, or `None` if its object does not exist.
pub(crate) fn ignore_not_found<T>(response: std::result::Result<T, Failure>) -> Result<Option<T>> {
    match response {
        Ok(response) => Ok(Some(response)),
        Err(failure) if failure.is_not_found() => Ok(None),
        Err(failure) => Err(failure.into()),
    }
}

/// Returns whether a deleted or detached object is gone: `false` while something still uses it.
pub(crate) fn is_gone<T>(deleted: std::result::Result<T, Failure>) -> Result<bool> {
    match deleted {
        Ok(_) => Ok(true),
        Err(failure) if failure.is_not_found() => Ok(true),
        Err(failure) if failure.is_in_use() => Ok(false),
        Err(failure) => Err(failure.into()),
    }
}

impl From<Failure> for Error {
    fn from(failure: Failure) -> Self {
        let Failure {
            operation,
            object,
            code,
            message,
            class,
            headers,
        } = failure;
        let message = clouds::with_request_id(message, headers.request_id.as_deref());
        if class == Class::MissingCredentials {
            return Self::MissingCredentials {
                cloud: "AWS",
                message,
            };
        }
        if CAPACITY.contains(&code.as_str()) {
            return Self::Capacity {
                operation,
                object,
                message: format!("{code}: {message}"),
            };
        }
        if let Some((_, remedy)) = REJECTED_CREDENTIALS
            .iter()
            .find(|(codes, _)| codes.contains(&code.as_str()))
        {
            return Self::Credentials {
                operation,
                object,
                message: format!("{code}: {message}"),
                remedy,
            };
        }
        if is_quota(&code) {
            return Self::Quota {
                operation,
                object,
                message: format!("{code}: {message}"),
            };
        }
        if DENIED.contains(&code.as_str()) {
            let hint = if message.contains("Encoded authorization failure message") {
                " (`aws sts decode-authorization-message --encoded-message …` shows the policy)"
            } else {
                ""
            };
            return Self::Denied {
                operation,
                object,
                message: format!("{code}: {message}{hint}"),
            };
        }
        let message = match advice(&code, &message) {
            Some(advice) => format!("{}: {advice}", message.trim_end_matches('.')),
            None => message,
        };
        Self::Api {
            operation,
            object,
            code,
            message,
        }
    }
}

/// EC2 reports missing capacity with status 500, which is no reason to retry.
fn classify(code: &str, status: u16) -> Class {
    if THROTTLING.contains(&code) || status == 429 {
        Class::Throttled
    } else if TRANSIENT.contains(&code)
        || (status >= 500 && !is_quota(code) && !CAPACITY.contains(&code))
    {
        Class::Ambiguous
    } else {
        Class::Rejected
    }
}

pub(super) fn credentials_error<'a>(
    error: &'a (dyn StdError + 'static),
) -> Option<&'a CredentialsError> {
    error_causes::chain(error).find_map(|source| source.downcast_ref::<CredentialsError>())
}

/// Returns whether the request was not sent at all: unknown host, connection refused, no route, or
/// no response to the connection.
fn never_connected(error: &(dyn StdError + 'static)) -> bool {
    use std::io::ErrorKind;

    error_causes::chain(error).any(|source| {
        let message = source.to_string();
        source.downcast_ref::<std::io::Error>().is_some_and(|io| {
            matches!(io.kind(), ErrorKind::ConnectionRefused | ErrorKind::HostUnreachable | ErrorKind::NetworkUnreachable)
        }) || message.contains("dns error")
            // The SDK's type of this error is private.
            || message.starts_with("HTTP connect timeout")
    })
}

#[cfg(test)]
mod tests {
    use aws_smithy_runtime_api::client::result::ConnectorError;
    use aws_smithy_types::retry::ErrorKind;

    use super::*;

    fn error_for(code: &str) -> Error {
        let failure = Failure {
            operation: "ec2:RunInstances",
            object: "machine `control-plane-3`".to_owned(),
            code: code.to_owned(),
            message: "You have requested more vCPU capacity than your current limit of 8"
                .to_owned(),
            class: classify(code, 400),
            headers: Box::default(),
        };
        failure.into()
    }

    #[test]
    fn quota_errors_keep_the_message_of_aws() {
        for code in [
            "VcpuLimitExceeded",
            "InstanceLimitExceeded",
            "TooManyTargetGroups",
        ] {
            let error = error_for(code);
            assert!(matches!(error, Error::Quota { .. }), "{code}: {error:?}");
            assert!(error.to_string().contains("current limit of 8"), "{error}");
        }
    }

    #[test]
    fn a_full_subnet_is_no_exhausted_quota() {
        let error = error_for("InsufficientFreeAddressesInSubnet");
        assert!(
            matches!(&error, Error::Api { message, .. } if message.contains("choose other `zones`")),
            "{error:?}"
        );
    }

    #[test]
    fn requests_that_the_sdk_cannot_build_are_not_repeated() {
        type Failed = SdkError<
            aws_sdk_sts::operation::get_caller_identity::GetCallerIdentityError,
            HttpResponse,
        >;
        let class = |error: ConnectorError| {
            Failure::new(
                "sts:GetCallerIdentity",
                "x",
                &Failed::dispatch_failure(error),
            )
            .class
        };
        assert_eq!(
            class(ConnectorError::other("Invalid Configuration".into(), None)),
            Class::Rejected
        );
        assert_eq!(
            class(ConnectorError::other(
                "closed".into(),
                Some(ErrorKind::TransientError)
            )),
            Class::Ambiguous
        );
        assert_eq!(class(ConnectorError::io("closed".into())), Class::Ambiguous);
    }

    #[test]
    fn missing_permissions_are_denied() {
        for code in ["UnauthorizedOperation", "AccessDenied"] {
            assert!(matches!(error_for(code), Error::Denied { .. }), "{code}");
        }
    }

    #[test]
    fn rejected_credentials_name_the_next_step() {
        for (code, word) in [
            ("RequestExpired", "clock"),
            ("RequestTimeTooSkewed", "clock"),
            ("SignatureDoesNotMatch", "secret key"),
            ("ExpiredToken", "log in again"),
            ("InvalidClientTokenId", "does not recognize"),
            ("PendingVerification", "still verifying"),
            ("OptInRequired", "enabled"),
        ] {
            let Error::Credentials { remedy, .. } = error_for(code) else {
                panic!("{code}")
            };
            assert!(remedy.contains(word), "{code}: {remedy}");
        }
        for code in ["InsufficientInstanceCapacity", "Unsupported"] {
            assert!(matches!(error_for(code), Error::Capacity { .. }), "{code}");
        }
        assert!(matches!(error_for("TooManyTags"), Error::Api { .. }));
    }

    /// A firewall that drops packets has the same effect as a full queue of new connections.
    #[tokio::test]
    async fn a_connect_timeout_is_unreachable() {
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let listener = socket.listen(0).unwrap();
        let address = listener.local_addr().unwrap();
        let timeout = Duration::from_millis(200);
        let mut queue = Vec::new();
        while let Ok(connection) = std::net::TcpStream::connect_timeout(&address, timeout) {
            queue.push(connection);
        }
        let config = aws_sdk_sts::Config::builder()
            .behavior_version(aws_config::BehaviorVersion::latest())
            .region(aws_config::Region::new("us-east-1"))
            .credentials_provider(aws_credential_types::Credentials::new(
                "a", "b", None, None, "test",
            ))
            .endpoint_url(format!("http://{address}"))
            .retry_config(aws_config::retry::RetryConfig::disabled())
            .timeout_config(
                aws_config::timeout::TimeoutConfig::builder()
                    .connect_timeout(timeout)
                    .build(),
            )
            .build();
        let error = aws_sdk_sts::Client::from_conf(config)
            .get_caller_identity()
            .send()
            .await
            .unwrap_err();
        let failure = Failure::new("sts:GetCallerIdentity", "the credentials", &error);
        assert_eq!(failure.class, Class::Unreachable, "{failure:?}");
    }

    #[test]
    fn throttling_is_not_a_quota() {
        for code in [
            "RequestLimitExceeded",
            "TooManyRequestsException",
            "BandwidthLimitExceeded",
        ] {
            assert!(!is_quota(code), "{code}");
            assert_eq!(classify(code, 503), Class::Throttled, "{code}");
        }
    }

    #[test]
    fn missing_capacity_is_not_retried() {
        assert_eq!(
            classify("InsufficientInstanceCapacity", 500),
            Class::Rejected
        );
        assert_eq!(classify("InternalError", 500), Class::Ambiguous);
        assert_eq!(classify("", 502), Class::Ambiguous);
        assert_eq!(classify("InvalidParameterValue", 400), Class::Rejected);
    }
}
