//! The commands, one module each. `run` is the entry point.

mod build;
mod diff;
mod doctor;
mod fleet_builder;
mod fleet_checks;
mod graph;
mod notes;
mod only;
mod releases;
mod schemas;
mod validate;
mod working_tree;

use inferadb_terminal::{Status, output, process};

use crate::checks::Rule;
use crate::cli::Command;
use crate::repository::tree::Tree;
pub use diff::{Comment, GuardedSetting};
pub use doctor::{ExtraCheck, ExtraChecks};
pub use fleet_builder::find_repository;

/// Runs a command, and prints its error if it fails. `validate` and `diff` also check `extra_rules`,
/// `diff` warns about changes of `guarded`, and `doctor` also runs `extra_checks`. `validate` also
/// checks what `after_apply` returns: the repository with the changes that are merged, but not deployed.
/// A `diff` of the working tree prints the `pending_notes` about those changes.
pub fn run(
    command: &Command,
    extra_rules: &'static [Rule],
    guarded: &'static [GuardedSetting],
    extra_checks: ExtraChecks,
    after_apply: fn(&Tree) -> Option<Tree>,
    pending_notes: fn(&Tree) -> Vec<String>,
) -> Status {
    process::handle_signals();
    let result = match command {
        Command::Build(args) => build::run(args),
        Command::Graph(args) => graph::run(args),
        Command::Diff(args) => diff::run(args, extra_rules, guarded, pending_notes),
        Command::Validate(args) => validate::run(args, extra_rules, after_apply),
        Command::Schemas(args) => schemas::run(args),
        Command::Doctor(args) => doctor::run(args, extra_checks),
    };
    result.unwrap_or_else(|error| {
        output::print_error(&error.to_string());
        Status::Failure
    })
}
