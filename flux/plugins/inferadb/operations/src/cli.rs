//! The list of commands, and their entry point.

use clap::Subcommand;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::{Status, output};

use crate::commands::{
    backup, bootstrap, chaos, destroy, drill, failback, failover, init, kubeconfig, restore,
    secrets, smoke, status, support_bundle,
};
use crate::log::Log;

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

impl Command {
    /// Returns the name of its transcript, if it changes something.
    pub fn transcript_name(&self) -> Option<&'static str> {
        match self {
            Self::Status(_) | Self::SupportBundle(_) => None,
            Self::Secrets(args) => (!args.is_list()).then_some("secrets"),
            Self::Backup(args) => (!args.is_list()).then_some("backup"),
            Self::Init(_) => Some("init"),
            Self::Bootstrap(_) => Some("bootstrap"),
            Self::Smoke(_) => Some("smoke"),
            Self::Kubeconfig(_) => Some("kubeconfig"),
            Self::Talosconfig(_) => Some("talosconfig"),
            Self::Failover(_) => Some("failover"),
            Self::Failback(_) => Some("failback"),
            Self::Restore(_) => Some("restore"),
            Self::Drill(_) => Some("drill"),
            Self::Chaos(_) => Some("chaos"),
            Self::Destroy(_) => Some("destroy"),
        }
    }
}

/// Runs a command, and prints its error if it fails.
pub fn run(command: &Command, log: &Log) -> Status {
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
    let status = result.unwrap_or_else(|error| {
        // The errors of `init` are about its input, and its transcript adds nothing to them.
        if let Some(path) = log.transcript()
            && !matches!(command, Command::Init(_))
        {
            output::print_note(&format!("the transcript is in `{}`", path.display()));
        }
        output::print_error(&error.to_string());
        error.status()
    });
    tracing::debug!("result: {status:?}");
    status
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
