//! Developer tasks: `cargo xtask --help`. The Makefile has short names for the common ones.

#![allow(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "the output of the program"
)]

mod cargo;
mod docs;
mod flux;
mod freeze;
mod generate;
mod links;
mod lint;
mod messages;
mod preflight;
mod release;
mod report;
mod site;
mod test;
mod versions;
mod workspace;

use std::process::ExitCode;

use anyhow::Context as _;
use clap::Parser;
use toolbox::Toolbox;
use xshell::Shell;

/// Developer tasks.
#[derive(Parser)]
#[command(bin_name = "cargo xtask")]
enum Task {
    /// Run the suites of `make test`, or other tests
    Test(test::Selection),
    /// Run the linters
    Lint {
        /// Run only those whose names contain this, such as `links`
        #[arg(default_value = "", hide_default_value = true)]
        pattern: String,
    },
    /// Put programs and files of tools.yaml into .build
    Tools {
        /// Their names in tools.yaml
        #[arg(required = true)]
        names: Vec<String>,
        /// Compile with Go's usual optimizations into .build/bench, so that benchmarks are fair
        #[arg(long)]
        optimized: bool,
    },
    /// Format Rust and Terraform
    Fmt,
    /// Generate the committed files that follow from others
    Generate(generate::Args),
    /// Build the documentation as a website, in .build/site/html
    Site,
    /// Build and validate all clusters in flux/
    Flux(flux::Args),
    /// Check that this machine has the memory to compile the AWS SDK
    Preflight {
        /// The profile that will be built
        #[arg(default_value = "debug")]
        profile: preflight::Profile,
    },
    /// Change the version of a component in versions.yaml and wherever it is used
    SetVersion(versions::Args),
    /// Add what a commit's programs store to acceptance-tests/stored, as the next format
    Freeze(freeze::Args),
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
        Task::Lint { pattern } => lint::run(&sh, &pattern),
        Task::Test(args) => test::run(&sh, &args),
        Task::Tools { names, optimized } => {
            Toolbox::new(&sh)?.optimized(optimized).provide_all(&names)
        }
        Task::Fmt => lint::format(&sh),
        Task::Generate(args) => generate::run(&sh, &args),
        Task::Site => site::run(&sh),
        Task::Flux(args) => flux::run(&sh, &args),
        Task::Preflight { profile } => preflight::memory(&sh, profile),
        Task::SetVersion(args) => versions::run(&sh, args),
        Task::Freeze(args) => freeze::run(&sh, args),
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
