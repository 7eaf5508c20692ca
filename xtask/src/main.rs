//! Developer tasks: `cargo xtask --help`. The Makefile has short names for the common ones.

#![allow(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "the output of the program"
)]

mod docs;
mod flux;
mod format;
mod generate;
mod preflight;
mod release;
mod test;
mod tools;
mod versions;
mod workspace;

use std::process::ExitCode;

use anyhow::Context as _;
use clap::Parser;
use xshell::Shell;

/// Developer tasks.
#[derive(Parser)]
#[command(bin_name = "cargo xtask")]
enum Task {
    /// Run the checks that need only Rust: formatting, clippy and unit tests
    Check,
    /// Run all checks and tests of a tier, or some tests
    Test(test::Args),
    /// Provide the programs and files that tests use, in .build
    Tools(tools::Args),
    /// Format all sources, and wrap prose and comments
    Fmt,
    /// Generate all pages and tables
    Docs,
    /// Build and validate all clusters in flux/
    Flux(flux::Args),
    /// Check that this machine has the programs and the memory to compile the provider
    Preflight,
    /// Change the version of a component in versions.yaml and wherever it is used
    SetVersion(versions::Args),
    /// Build, package and publish the provider and the Flux plugin
    Release(release::Args),
}

fn run(task: Task) -> anyhow::Result<()> {
    let sh = Shell::new()?;
    let current = sh.current_dir();
    let root = current
        .ancestors()
        .find(|folder| folder.join("versions.yaml").is_file());
    sh.change_dir(
        root.context("no parent folder has versions.yaml. Run the command inside the repository.")?,
    );
    match task {
        Task::Check => test::check(&sh),
        Task::Test(args) => test::run(&sh, &args),
        Task::Tools(args) => tools::run(&sh, &args),
        Task::Fmt => format::run(&sh),
        Task::Docs => docs::run(&sh),
        Task::Flux(args) => flux::run(&sh, &args),
        Task::Preflight => preflight::run(&sh),
        Task::SetVersion(args) => versions::run(&sh, args),
        Task::Release(args) => release::run(&sh, args),
    }
}

fn main() -> ExitCode {
    match run(Task::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}
