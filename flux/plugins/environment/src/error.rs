//! The error of this crate.

use inferadb_fleet::error::Error;

/// A file of an environment cannot be read or is invalid. The message includes the next step.
#[derive(Debug, thiserror::Error)]
pub enum EnvironmentError {
    /// A line of a file is wrong.
    #[error("{file}:{line}: {message}")]
    Invalid {
        /// The path in the repository.
        file: String,
        /// The line, counted from 1.
        line: usize,
        /// The problem and the next step.
        message: String,
    },
    /// A request cannot be met.
    #[error("{0}")]
    Usage(String),
    /// The repository or a release cannot be read or written.
    #[error(transparent)]
    Repository(#[from] Error),
}

pub(crate) type Result<T, E = EnvironmentError> = std::result::Result<T, E>;

impl From<EnvironmentError> for inferadb_terminal::error::Error {
    fn from(error: EnvironmentError) -> Self {
        Self::new(error.to_string())
    }
}
