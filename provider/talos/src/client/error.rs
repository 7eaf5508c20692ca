//! Errors of the Talos API.

use std::time::Duration;

use tonic::Code;

/// A failed call.
#[derive(Clone, Debug, thiserror::Error)]
#[error("`{call}` on node `{node}`: {kind}")]
pub struct Error {
    /// The address of the node.
    pub node: String,
    /// The API method.
    pub call: &'static str,
    /// The cause.
    pub kind: ErrorKind,
}

/// The cause of a failed call.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ErrorKind {
    /// No connection: the node is booting or does not exist.
    #[error("the node is unreachable: {0}")]
    Unreachable(String),
    /// The node rejected the client certificate. Holds the TLS alert, like `UnknownCA`.
    #[error(
        "the node rejected the client certificate (TLS alert `{0}`). The node belongs to another \
         cluster, or its certificate authority was replaced."
    )]
    CertificateRejected(String),
    /// By the node's clock, the client certificate has expired or is not valid yet.
    #[error(
        "the node rejected the client certificate as expired or not yet valid. Synchronize the \
         clock of this computer and that of the node, or renew the certificate."
    )]
    CertificateExpired,
    /// The node's certificate is not accepted: another CA has signed it, it is not valid at this
    /// time, or it is for another address.
    #[error(
        "the node's certificate is not accepted: {0}. If its issuer is unknown, the node belongs \
         to another cluster or is in maintenance mode. If it is not valid yet, synchronize the \
         clock of this computer."
    )]
    Untrusted(String),
    /// The client certificate has no known user or role.
    #[error("not authenticated: {0}")]
    Unauthenticated(String),
    /// The role does not allow the call. Also returned for unknown COSI types and namespaces.
    #[error("permission denied: {0}")]
    PermissionDenied(String),
    /// The node does not have this method: it is a worker, or runs another Talos version.
    #[error("not implemented: {0}")]
    Unimplemented(String),
    /// The request is invalid, for example because of an invalid machine config.
    #[error("{0}")]
    InvalidArgument(String),
    /// The node's current state does not allow the call.
    #[error("{0}")]
    FailedPrecondition(String),
    /// The object already exists.
    #[error("{0}")]
    AlreadyExists(String),
    /// The object does not exist.
    #[error("{0}")]
    NotFound(String),
    /// No response in time. Also returned by etcd calls while etcd is not running.
    #[error("no response within {} s", .0.as_secs_f32())]
    DeadlineExceeded(Duration),
    /// A service of the node does not respond.
    #[error("unavailable: {0}")]
    Unavailable(String),
    /// Any other gRPC code.
    #[error("{message} (gRPC code `{code:?}`)")]
    Other {
        /// The gRPC code.
        code: Code,
        /// The node's message.
        message: String,
    },
    /// The call succeeded, but the response is invalid.
    #[error("invalid response: {0}")]
    Malformed(String),
}

impl ErrorKind {
    /// Converts a gRPC code. `timeout` is the timeout of the call.
    pub(super) fn from_code(code: Code, message: String, timeout: Duration) -> Self {
        match code {
            Code::Unauthenticated => Self::Unauthenticated(message),
            Code::PermissionDenied => Self::PermissionDenied(message),
            Code::Unimplemented => Self::Unimplemented(message),
            Code::InvalidArgument => Self::InvalidArgument(message),
            Code::FailedPrecondition => Self::FailedPrecondition(message),
            Code::AlreadyExists => Self::AlreadyExists(message),
            Code::NotFound => Self::NotFound(message),
            Code::DeadlineExceeded => Self::DeadlineExceeded(timeout),
            Code::Unavailable => Self::Unavailable(message),
            code => Self::Other { code, message },
        }
    }

    /// Returns whether the same call can succeed later without any other change.
    ///
    /// Includes `Unknown` and `Internal`, which Talos returns while a service restarts.
    pub fn is_transient(&self) -> bool {
        match self {
            Self::Unreachable(_) | Self::DeadlineExceeded(_) | Self::Unavailable(_) => true,
            Self::Other { code, .. } => {
                matches!(
                    code,
                    Code::Unknown
                        | Code::Internal
                        | Code::Aborted
                        | Code::ResourceExhausted
                        | Code::Cancelled
                )
            }
            _ => false,
        }
    }
}

impl Error {
    /// Calls [`ErrorKind::is_transient`].
    pub fn is_transient(&self) -> bool {
        self.kind.is_transient()
    }
}
