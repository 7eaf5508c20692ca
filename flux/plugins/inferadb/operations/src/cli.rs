//! The list of commands, and their entry point.

use clap::Subcommand;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::{Status, output};

use crate::commands::{
    backup, bootstrap, chaos, destroy, drill, failback, failover, init, kubeconfig, restore,
    secrets, smoke, status, support_bundle,
};

/// The commands for running clusters.
#[expect(missing_docs, reason = "the help of each command is on its arguments")]
#[derive(Debug, Subcommand)]
pub enum Command {
    Init(init::InitArgs),
    Bootstrap(bootstrap::BootstrapArgs),
    Status(status::StatusArgs),
    Smoke(smoke::SmokeArgs),
    Kubeconfig(kubeconfig::KubeconfigArgs),
    Talosconfig(kubeconfig::TalosconfigArgs),
    Secrets(secrets::SecretsArgs),
    SupportBundle(support_bundle::SupportBundleArgs),
    Failover(failover::FailoverArgs),
    Failback(failback::FailbackArgs),
    Backup(backup::BackupArgs),
    Restore(restore::RestoreArgs),
    Drill(drill::DrillArgs),
    Chaos(chaos::ChaosArgs),
    Destroy(destroy::DestroyArgs),
}

/// Runs a command, and prints its error if it fails.
pub fn run(command: &Command) -> Status {
    let result = match tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
    {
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
        Command::Init(args) => Box::pin(init::run(args)).await,
        Command::Bootstrap(args) => Box::pin(bootstrap::run(args)).await,
        Command::Status(args) => Box::pin(status::run(args)).await,
        Command::Smoke(args) => Box::pin(smoke::run(args)).await,
        Command::Kubeconfig(args) => Box::pin(kubeconfig::kubeconfig(args)).await,
        Command::Talosconfig(args) => Box::pin(kubeconfig::talosconfig(args)).await,
        Command::Secrets(args) => Box::pin(secrets::run(args)).await,
        Command::SupportBundle(args) => Box::pin(support_bundle::run(args)).await,
        Command::Failover(args) => Box::pin(failover::run(args)).await,
        Command::Failback(args) => Box::pin(failback::run(args)).await,
        Command::Backup(args) => Box::pin(backup::run(args)).await,
        Command::Restore(args) => Box::pin(restore::run(args)).await,
        Command::Drill(args) => Box::pin(drill::run(args)).await,
        Command::Chaos(args) => Box::pin(chaos::run(args)).await,
        Command::Destroy(args) => Box::pin(destroy::run(args)).await,
    }
}
