//! `flux inferadb`, a plugin of the Flux CLI. This program only parses the command line: the
//! commands are in the crates `inferadb-offline` (a repository, without a cluster) and
//! `inferadb-operations` (running clusters).

use std::process::ExitCode;

use clap::{CommandFactory as _, Parser, Subcommand};
use inferadb_offline::{Status, output};

/// Deploy and operate InferaDB. Build, check and compare the clusters of a Flux repository offline,
/// as Flux 2.9 does.
///
/// Exit codes: 0 for success, 1 if the command finds problems, 2 if it fails, 3 if it cannot reach
/// a server.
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
}

#[derive(Debug, Subcommand)]
enum Command {
    #[command(flatten)]
    Operations(inferadb_operations::Command),
    #[command(flatten)]
    Offline(inferadb_offline::Command),
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args_os()
        .skip(1)
        .map(|word| word.to_string_lossy().into_owned())
        .collect();
    if let Some((request @ ("__complete" | "__completeNoDesc"), words)) = arguments
        .split_first()
        .map(|(first, rest)| (first.as_str(), rest))
    {
        output::print(&inferadb_offline::complete(
            &Cli::command(),
            words,
            request == "__complete",
        ));
        return ExitCode::SUCCESS;
    }
    let cli = match Cli::try_parse() {
        Ok(cli) => cli,
        Err(error) => {
            let _ = error.print();
            return if error.use_stderr() {
                Status::Failure.into()
            } else {
                ExitCode::SUCCESS
            };
        }
    };
    let status = match &cli.command {
        Command::Operations(command) => inferadb_operations::run(command),
        Command::Offline(command) => inferadb_offline::run(command),
    };
    if output::is_incomplete() {
        Status::Failure.into()
    } else {
        status.into()
    }
}
