//! Runs Terraform and OpenTofu. A [`Workspace`] is a directory with a configuration, a [`Run`] is a
//! command in it, and an [`Outcome`] is its result.

pub mod outcome;
pub mod process;
pub mod requests;
pub mod run;
pub mod tool;
pub mod workspace;

pub use outcome::{Diagnostic, Outcome};
pub use requests::ask_provider;
pub use run::Run;
pub use tool::{Kind, Tool};
pub use workspace::Workspace;

/// Error of running a command.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The program is not installed.
    #[error("`{0}` is missing. Run `cargo xtask tools {0}`.")]
    NoTool(&'static str),
    /// The program could not be downloaded, for this reason.
    #[error("{0}")]
    Toolbox(String),
    /// The provider is not built, or its installation cannot be written.
    #[error(transparent)]
    CliConfig(#[from] sandbox_core::cli_config::Error),
    /// A file or process operation failed.
    #[error("{action}: {source}")]
    Io {
        /// Failed operation.
        action: String,
        /// Cause.
        source: std::io::Error,
    },
    /// A command exceeded its timeout and was killed.
    #[error("`{command}` did not finish within {limit:?}. Last output:\n{last}")]
    TimedOut {
        /// Arguments of the command.
        command: String,
        /// Timeout.
        limit: std::time::Duration,
        /// Last lines of its output.
        last: String,
    },
    /// The output of a command is not valid JSON.
    #[error("`{command}` did not print valid JSON: {text}")]
    NoJson {
        /// Arguments of the command.
        command: String,
        /// Output of the command.
        text: String,
    },
}

impl Error {
    /// Adds the failed operation to an I/O error.
    pub fn io(action: impl Into<String>) -> impl FnOnce(std::io::Error) -> Self {
        let action = action.into();
        move |source| Self::Io { action, source }
    }
}

/// Result of running a command.
pub type Result<T> = std::result::Result<T, Error>;
