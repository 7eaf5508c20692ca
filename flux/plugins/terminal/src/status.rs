//! Exit codes.

use std::process::ExitCode;

/// How a command ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// The command worked.
    Success,
    /// The command worked, and found problems or, with `diff --exit-code`, changes.
    Findings,
    /// The command could not do its work.
    Failure,
    /// A server cannot be reached.
    Unreachable,
}

impl From<Status> for ExitCode {
    fn from(status: Status) -> Self {
        ExitCode::from(match status {
            Status::Success => 0,
            Status::Findings => 1,
            Status::Failure => 2,
            Status::Unreachable => 3,
        })
    }
}
