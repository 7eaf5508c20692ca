//! `flux inferadb`, a plugin of the Flux CLI that works on all clusters of a repository, without a cluster. Only `schemas` uses
//! the network.
//!
//! `cli` parses the arguments and `commands` runs the command. Most commands build the clusters first (`fleet`): starting at a
//! cluster's root Kustomization (`clusters`), each Kustomization is rendered by kustomize (`render`) and post-processed as
//! kustomize-controller does (`post_build`). ResourceSets are rendered by `resource_set`, and Helm releases by `helm`. `checks`
//! contains the rules of `validate`, and `network` evaluates network policies for `diff`.

use std::process::ExitCode;

use clap::{CommandFactory as _, Parser as _};

mod artifact_generator;
mod cache;
mod checks;
mod cli;
mod clusters;
mod commands;
mod crd;
mod created_secrets;
mod decoys;
mod envsubst;
mod error;
mod escape;
mod field_path;
mod fleet;
mod flux_version;
mod git;
mod go_template;
mod graph;
mod helm;
mod installed;
mod listing;
mod location;
mod locator;
mod namespace_overrides;
mod network;
mod object;
mod output;
mod parallel;
mod post_build;
mod program;
mod progress;
mod re2;
mod render;
mod resource_set;
mod schemas;
mod scopes;
mod settings_file;
mod sops;
mod source_ignore;
mod sources;
mod tree;
mod variables;
mod yaml;

use cli::Cli;
use commands::Status;

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()).collect();
    if let Some((request @ ("__complete" | "__completeNoDesc"), words)) =
        arguments.split_first().map(|(first, rest)| (first.as_str(), rest))
    {
        output::print(&commands::complete(&Cli::command(), words, request == "__complete"));
        return ExitCode::SUCCESS;
    }
    let cli = match Cli::try_parse() {
        Ok(cli) => cli,
        Err(error) => {
            let _ = error.print();
            return if error.use_stderr() { Status::Failure.into() } else { ExitCode::SUCCESS };
        }
    };
    program::handle_signals();
    let status = commands::run(&cli.command).unwrap_or_else(|error| {
        output::print_error(&error.to_string());
        Status::Failure
    });
    if output::is_incomplete() { Status::Failure.into() } else { status.into() }
}
