//! `flux inferadb`, a plugin of the Flux CLI. This program only parses the command line: the
//! commands are in the crates `inferadb-fleet` (any Flux repository), `inferadb-environment` (the
//! files of InferaDB's environments) and `inferadb-operations` (running clusters).

mod complete;
mod help;
#[cfg(test)]
mod reference;

use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use inferadb_operations::{CommandLine, Log};
use inferadb_terminal::{Status, output};

/// Deploy and operate InferaDB. Build, check and compare the clusters of a Flux repository offline,
/// as Flux 2.9 does.
///
/// Exit codes: 0 for success, 1 if the command finds problems, 2 if it fails, 3 if a server is
/// unreachable.
#[derive(Debug, Parser)]
#[command(
    name = "flux-inferadb",
    bin_name = "flux inferadb",
    version,
    max_term_width = 120
)]
struct Cli {
    #[command(subcommand)]
    command: Command,
    /// Print each program and request to standard error, without secrets
    #[arg(long, global = true, display_order = 1000)]
    verbose: bool,
}

#[derive(Debug, Subcommand)]
enum Command {
    #[command(flatten)]
    Operations(inferadb_operations::Command),
    #[command(flatten)]
    Fleet(inferadb_fleet::Command),
}

fn main() -> ExitCode {
    match inferadb_environment::guard_writes() {
        None => {}
        Some(Ok(())) => return ExitCode::SUCCESS,
        Some(Err(error)) => {
            output::print_error(&error.to_string());
            return Status::Failure.into();
        }
    }
    inferadb_fleet::release::set_built_from(inferadb_environment_macros::built_from!());
    let arguments: Vec<String> = std::env::args_os()
        .skip(1)
        .map(|word| word.to_string_lossy().into_owned())
        .collect();
    if let Some((request @ ("__complete" | "__completeNoDesc"), words)) = arguments
        .split_first()
        .map(|(first, rest)| (first.as_str(), rest))
    {
        output::print(&complete::complete(
            &Cli::command(),
            words,
            request == "__complete",
        ));
        return ExitCode::SUCCESS;
    }
    let program = Cli::command();
    let command_line = CommandLine::read(&program, std::env::args_os().skip(1));
    if let Err(error) = command_line.hand_over() {
        output::print_error(&error.to_string());
        return error.status().into();
    }
    let matches = help::with_groups(Cli::command()).try_get_matches();
    let cli = match matches.and_then(|matches| Cli::from_arg_matches(&matches)) {
        Ok(cli) => cli,
        Err(error) => {
            let error = command_line.explain(error);
            let _ = error.print();
            return if error.use_stderr() {
                Status::Failure.into()
            } else {
                ExitCode::SUCCESS
            };
        }
    };
    let transcript_name = match &cli.command {
        Command::Operations(command) => command.transcript_name(),
        Command::Fleet(_) => None,
    };
    let log = Log::start(cli.verbose, transcript_name, &arguments);
    let status = match &cli.command {
        Command::Operations(command) => inferadb_operations::run(command, &log),
        Command::Fleet(command) => inferadb_fleet::run(
            command,
            inferadb_environment::RULES,
            inferadb_environment::GUARDED_SETTINGS,
            inferadb_operations::check_programs,
            inferadb_environment::after_apply,
            inferadb_environment::pending_notes,
        ),
    };
    if output::is_incomplete() {
        Status::Failure.into()
    } else {
        status.into()
    }
}
