//! The error of the cloud itself, as opposed to the errors that it answers requests with.

/// Error of starting the cloud or listing its resources.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The Python environment cannot be created.
    #[error(transparent)]
    Python(#[from] crate::python::Error),
    /// The proxy cannot be set up.
    #[error("cannot start the AWS API: {0}")]
    Setup(#[from] std::io::Error),
    /// moto rejected a call of the sandbox itself.
    #[error("moto rejected `{call}`: {code}: {message}")]
    Rejected {
        /// Service and action.
        call: String,
        /// Error code.
        code: String,
        /// Error message.
        message: String,
    },
}
