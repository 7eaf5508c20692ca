//! Errors. A message names the problem, and then the next step as a sentence of its own.

use std::fmt;
use std::path::Path;

use crate::Status;

/// Why a command could not do its work.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    problem: String,
    next_step: Option<String>,
    kind: ErrorKind,
    answer: Option<String>,
}

/// What a program can know about an error. Messages are only for people.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// None of the others.
    Other,
    /// A server does not answer. Trying again can help.
    Unreachable,
    /// An object or its kind does not exist.
    NotFound,
    /// An object exists already, or has changed since it was read.
    Conflict,
    /// Credentials are missing or refused.
    Unauthorized,
    /// The cloud account has no such cluster.
    MissingCluster,
    /// The provider was built without the cloud.
    UnsupportedCloud,
    /// A later release has stored something that this one could misread.
    NewerFormat,
    /// Another program has ended with this exit code.
    Exit(i32),
}

/// The result of a command or of one of its steps.
pub type Result<T> = std::result::Result<T, Error>;

impl Error {
    /// Creates an error with exit code 2. `problem` starts in lower case.
    pub fn new(problem: impl Into<String>) -> Self {
        Self {
            problem: problem.into(),
            next_step: None,
            kind: ErrorKind::Other,
            answer: None,
        }
    }

    /// Creates an error with exit code 3, for a server that does not answer. Trying again can help.
    pub fn unreachable(problem: impl Into<String>) -> Self {
        Self::new(problem).with_kind(ErrorKind::Unreachable)
    }

    /// Creates the error for a file. `verb` is what failed, such as `read`.
    pub fn file(verb: &str, path: &Path, cause: impl fmt::Display) -> Self {
        Self::new(format!("cannot {verb} `{}`: {cause}", path.display()))
    }

    /// Sets the next step, as an instruction in whole sentences.
    #[must_use]
    pub fn next(self, step: impl Into<String>) -> Self {
        Self {
            next_step: Some(step.into()),
            ..self
        }
    }

    /// Sets the kind.
    #[must_use]
    pub fn with_kind(self, kind: ErrorKind) -> Self {
        Self { kind, ..self }
    }

    /// Keeps what a server or another program has said.
    #[must_use]
    pub fn with_answer(self, answer: impl Into<String>) -> Self {
        Self {
            answer: Some(answer.into()),
            ..self
        }
    }

    /// Puts what was attempted before the problem.
    #[must_use]
    pub fn context(self, attempt: impl fmt::Display) -> Self {
        Self {
            problem: format!("{attempt}: {}", self.problem),
            ..self
        }
    }

    /// Returns the message without the next step.
    pub fn problem(&self) -> &str {
        &self.problem
    }

    /// Returns the next step.
    pub fn next_step(&self) -> Option<&str> {
        self.next_step.as_deref()
    }

    /// Returns the kind.
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    /// Returns what a server or another program has said, without any words of ours.
    pub fn answer(&self) -> Option<&str> {
        self.answer.as_deref()
    }

    /// Returns how the command ends.
    pub fn status(&self) -> Status {
        match self.kind {
            ErrorKind::Unreachable => Status::Unreachable,
            _ => Status::Failure,
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.next_step {
            Some(step) if self.problem.contains('\n') => write!(f, "{}\n{step}", self.problem),
            Some(step) => write!(f, "{}. {step}", self.problem.trim_end_matches('.')),
            None => f.write_str(&self.problem),
        }
    }
}

impl std::error::Error for Error {}
