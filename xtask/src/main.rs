//! Developer tasks: `cargo xtask --help`. Each task is a module with `Args` and `run`.

#![allow(clippy::print_stdout, clippy::print_stderr, reason = "a command-line program")]

mod release;
mod versions;

use std::process::ExitCode;

use anyhow::{Context as _, Result};
use clap::Parser;
use xshell::Shell;

/// Developer tasks. Paths are relative to the root of the repository.
#[derive(Parser)]
#[command(bin_name = "cargo xtask")]
enum Task {
    /// Build, package and publish the provider and the Flux plugin
    Release(release::Args),
    /// Change the version of a component in versions.yaml and wherever it is used
    SetVersion(versions::Args),
}

fn main() -> ExitCode {
    // Returning the error would add a backtrace wherever RUST_BACKTRACE is set.
    let Err(error) = run(Task::parse()) else { return ExitCode::SUCCESS };
    eprintln!("error: {}", error.chain().map(ToString::to_string).collect::<Vec<_>>().join("\n  "));
    ExitCode::FAILURE
}

fn run(task: Task) -> Result<()> {
    let shell = Shell::new()?;
    let current = shell.current_dir();
    let root = current.ancestors().find(|folder| folder.join("versions.yaml").is_file());
    shell.change_dir(root.context("No parent folder has versions.yaml. Run the command inside the repository.")?);
    match task {
        Task::Release(args) => release::run(&shell, args),
        Task::SetVersion(args) => versions::run(&shell, args),
    }
}
