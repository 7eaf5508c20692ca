//! Failed calls.

use clouds::Error;

/// Why a request could not be built or sent.
pub type Cause = Box<dyn std::error::Error + Send + Sync>;

/// A failed call.
#[derive(Debug)]
pub struct Failure {
    /// The name of the call, such as `s3:PutObject`.
    pub operation: &'static str,
    /// What the call was for.
    pub object: String,
    /// `None` if there was no valid response.
    pub status: Option<u16>,
    /// The service's code for the error.
    pub code: String,
    /// The service's message.
    pub message: String,
    /// What the response means. Each service says that in its own way.
    pub kind: FailureKind,
}

/// The variant of [`Error`] for a failure.
#[derive(Clone, Copy, Debug)]
pub enum FailureKind {
    /// The service rejects the credentials. The text is the next step.
    Credentials(&'static str),
    /// The credentials lack a permission.
    Denied,
    /// A quota is exhausted.
    Quota,
    /// A machine type is not available.
    Capacity,
    /// Any other failure.
    Other,
}

impl Failure {
    /// Returns the failure of a call that got no valid response.
    pub fn without_response(operation: &'static str, object: &str, message: String) -> Self {
        Self {
            operation,
            object: object.to_owned(),
            status: None,
            code: String::new(),
            message,
            kind: FailureKind::Other,
        }
    }

    /// Returns whether the call may have had its effect anyway.
    pub fn is_ambiguous(&self) -> bool {
        self.status.is_none_or(|status| status >= 500)
    }
}

impl From<Failure> for Error {
    fn from(failure: Failure) -> Self {
        let (operation, object, message) = (failure.operation, failure.object, failure.message);
        match failure.kind {
            FailureKind::Credentials(remedy) => Self::Credentials {
                operation,
                object,
                message,
                remedy,
            },
            FailureKind::Denied => Self::Denied {
                operation,
                object,
                message,
            },
            FailureKind::Quota => Self::Quota {
                operation,
                object,
                message,
            },
            FailureKind::Capacity => Self::Capacity {
                operation,
                object,
                message,
            },
            FailureKind::Other => Self::Api {
                operation,
                object,
                code: failure.code,
                message,
            },
        }
    }
}

/// Turns the status 404 into `None`.
pub fn if_exists<T>(result: Result<T, Failure>) -> Result<Option<T>, Failure> {
    match result {
        Err(failure) if failure.status == Some(404) => Ok(None),
        result => result.map(Some),
    }
}
