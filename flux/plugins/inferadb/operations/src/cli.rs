//! The list of commands, and their entry point.

use clap::Subcommand;
use inferadb_offline::{Status, output};

use crate::commands::{kubeconfig, smoke, status, support_bundle};
use crate::error::{Error, Result};

/// The commands for running clusters.
#[expect(missing_docs, reason = "the help of each command is on its arguments")]
#[derive(Debug, Subcommand)]
pub enum Command {
    Status(status::StatusArgs),
    Smoke(smoke::SmokeArgs),
    Kubeconfig(kubeconfig::KubeconfigArgs),
    Talosconfig(kubeconfig::TalosconfigArgs),
    SupportBundle(support_bundle::SupportBundleArgs),
}

/// Runs a command, and prints its error if it fails.
pub fn run(command: &Command) -> Status {
    let result = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => {
            let result = runtime.block_on(dispatch(command));
            // A DNS lookup that hangs must not delay the exit.
            runtime.shutdown_background();
            result
        }
        Err(error) => Err(Error::new(format!("cannot start: {error}"))),
    };
    result.unwrap_or_else(|error| {
        output::print_error(&error.to_string());
        error.status()
    })
}

async fn dispatch(command: &Command) -> Result<Status> {
    match command {
        Command::Status(args) => Box::pin(status::run(args)).await,
        Command::Smoke(args) => Box::pin(smoke::run(args)).await,
        Command::Kubeconfig(args) => Box::pin(kubeconfig::kubeconfig(args)).await,
        Command::Talosconfig(args) => Box::pin(kubeconfig::talosconfig(args)).await,
        Command::SupportBundle(args) => Box::pin(support_bundle::run(args)).await,
    }
}
