//! Why a program gave no result.

use std::path::PathBuf;

/// Why a program gave no result.
#[expect(missing_docs, reason = "each variant has its message")]
#[derive(Debug, thiserror::Error)]
pub enum ProcessError {
    #[error("cannot run `{program}`: {source}. {advice}")]
    Start {
        program: String,
        source: std::io::Error,
        advice: &'static str,
    },
    #[error("`{command}` failed: {message}")]
    Failed { command: String, message: String },
    #[error("`{program}` was stopped: {why}")]
    Limit { program: String, why: String },
    /// Its temporary files cannot be written.
    #[error("cannot write `{}`: {source}", .path.display())]
    Write {
        path: PathBuf,
        source: std::io::Error,
    },
}

pub(super) type Result<T> = std::result::Result<T, ProcessError>;
