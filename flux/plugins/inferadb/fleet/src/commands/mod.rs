//! The commands, one module each. `run` is the entry point.

mod build;
mod complete;
mod diff;
mod doctor;
mod fleet_builder;
mod graph;
mod new_region;
mod releases;
mod schemas;
mod validate;

use std::process::ExitCode;

use crate::cli::Command;
use crate::{output, program};
pub use complete::complete;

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

/// Runs a command, and prints its error if it fails.
pub fn run(command: &Command) -> Status {
    program::handle_signals();
    let result = match command {
        Command::Build(args) => build::run(args),
        Command::Graph(args) => graph::run(args),
        Command::Diff(args) => diff::run(args),
        Command::Validate(args) => validate::run(args),
        Command::Schemas(args) => schemas::run(args),
        Command::Doctor(args) => doctor::run(args),
        Command::NewRegion(args) => new_region::run(args),
    };
    result.unwrap_or_else(|error| {
        output::print_error(&error.to_string());
        Status::Failure
    })
}
