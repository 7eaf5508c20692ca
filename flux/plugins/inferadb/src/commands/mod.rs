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
use crate::error::Result;
pub(crate) use complete::complete;

/// How a command ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    Success,
    /// The command worked, and found problems or, with `diff --exit-code`, changes.
    Findings,
    Failure,
    /// `schemas` cannot reach a server.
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

pub(crate) fn run(command: &Command) -> Result<Status> {
    match command {
        Command::Build(args) => build::run(args),
        Command::Graph(args) => graph::run(args),
        Command::Diff(args) => diff::run(args),
        Command::Validate(args) => validate::run(args),
        Command::Schemas(args) => schemas::run(args),
        Command::Doctor(args) => doctor::run(args),
        Command::NewRegion(args) => new_region::run(args),
    }
}
