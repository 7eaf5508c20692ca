//! Errors of the Kubernetes API.

use crate::client::IdentityError;

/// A failed request. `call` describes it, like `evict pod default/web-0`.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The identity or the server's URL is invalid.
    #[error("the Kubernetes client cannot be created: {0}")]
    Setup(String),
    /// The API server did not respond in time, or at all.
    #[error("{call}: the Kubernetes API at `{server}` is unreachable: {reason}")]
    Unreachable {
        /// The request.
        call: String,
        /// The URL of the API server.
        server: String,
        /// The cause.
        reason: String,
    },
    /// The server's certificate is not accepted: another CA has signed it, it is not valid at this
    /// time, or it is for another address.
    #[error(
        "{call}: the certificate of the Kubernetes API at `{server}` is not accepted: {reason}"
    )]
    Untrusted {
        /// The request.
        call: String,
        /// The URL of the API server.
        server: String,
        /// The cause.
        reason: String,
    },
    /// The API returned an error. 401 means that it does not accept our certificate.
    #[error("{call}: the Kubernetes API at `{server}` returned {code}: {message}")]
    Api {
        /// The request.
        call: String,
        /// The URL of the API server.
        server: String,
        /// The HTTP status code.
        code: u16,
        /// The message of the API.
        message: String,
    },
}

impl From<IdentityError> for Error {
    fn from(error: IdentityError) -> Self {
        Self::Setup(error.to_string())
    }
}

impl Error {
    /// Returns whether the same request can succeed later without any other change.
    pub fn is_transient(&self) -> bool {
        match self {
            Self::Unreachable { .. } => true,
            Self::Api { code, .. } => *code == 429 || *code >= 500,
            Self::Setup(_) | Self::Untrusted { .. } => false,
        }
    }

    /// Returns the HTTP status code if the API returned an error.
    pub fn code(&self) -> Option<u16> {
        match self {
            Self::Api { code, .. } => Some(*code),
            _ => None,
        }
    }

    pub(super) fn from_kube(call: String, server: &str, error: &kube::Error) -> Self {
        let server = server.to_owned();
        if let kube::Error::Api(status) = error {
            // The message about a blocked eviction does not say which disruption budget blocks it.
            let causes = status.details.iter().flat_map(|details| &details.causes);
            let budgets = causes
                .filter(|cause| cause.reason == "DisruptionBudget")
                .map(|cause| cause.message.as_str());
            // `/readyz` responds with a line for each of its checks, also for those that pass.
            let lines = status
                .message
                .lines()
                .filter(|line| !line.starts_with("[+]"));
            let message = lines.chain(budgets).collect::<Vec<_>>().join(" ");
            return Self::Api {
                call,
                server,
                code: status.code,
                message,
            };
        }
        // The API has the group, but not the kind. For a missing group, it returns 404 itself.
        if matches!(
            error,
            kube::Error::Discovery(kube::error::DiscoveryError::MissingKind(_))
        ) {
            let message = "it has no such kind. Correct `apiVersion` and `kind`, or install the \
                           CustomResourceDefinition";
            return Self::Api {
                call,
                server,
                code: 404,
                message: message.to_owned(),
            };
        }
        let mut cause: &(dyn std::error::Error + 'static) = error;
        loop {
            if let Some(rustls::Error::InvalidCertificate(why)) = cause.downcast_ref() {
                return Self::Untrusted {
                    call,
                    server,
                    reason: why.to_string(),
                };
            }
            // `source` skips the error inside an I/O error.
            let inner = cause
                .downcast_ref::<std::io::Error>()
                .and_then(std::io::Error::get_ref);
            match inner
                .map(|inner| inner as &(dyn std::error::Error + 'static))
                .or_else(|| cause.source())
            {
                Some(inner) => cause = inner,
                None => {
                    return Self::Unreachable {
                        call,
                        server,
                        reason: cause.to_string(),
                    };
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_kind_is_not_an_outage() {
        let missing = kube::Error::Discovery(kube::error::DiscoveryError::MissingKind(
            "Widget".to_owned(),
        ));
        let error = Error::from_kube(
            "find the API of Widget a".to_owned(),
            "https://api",
            &missing,
        );
        assert!(
            !error.is_transient() && error.to_string().contains("no such kind"),
            "{error}"
        );
    }

    #[test]
    fn shows_only_the_failed_checks_of_readyz() {
        let body = "[+]ping ok\n[-]poststarthook/rbac/bootstrap-roles failed: reason withheld\n\
                    [+]shutdown ok\nreadyz check failed";
        let status = kube::core::Status::failure(body, "Failed to parse error data").with_code(500);
        let error = Error::from_kube(
            "readyz".to_owned(),
            "https://api",
            &kube::Error::Api(status.boxed()),
        );
        assert_eq!(
            error.to_string(),
            "readyz: the Kubernetes API at `https://api` returned 500: \
             [-]poststarthook/rbac/bootstrap-roles failed: reason withheld readyz check failed"
        );
    }
}
