//! The list of commands, and their entry point.

use clap::Subcommand;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::{Status, output};

use crate::commands::{
    apply, backup, bootstrap, chaos, create, destroy, drill, failover, init, kubeconfig, plan,
    replicate, restore, secrets, smoke, status, support_bundle, upgrade,
};
use crate::log::Log;

/// The commands for running clusters.
#[expect(missing_docs, reason = "the help of each command is on its arguments")]
#[derive(Debug, Subcommand)]
pub enum Command {
    Init(Box<init::InitArgs>),
    Create(create::CreateArgs),
    Bootstrap(bootstrap::BootstrapArgs),
    Plan(plan::PlanArgs),
    Apply(apply::ApplyArgs),
    Upgrade(upgrade::UpgradeArgs),
    Destroy(destroy::DestroyArgs),
    Status(status::StatusArgs),
    Smoke(smoke::SmokeArgs),
    Kubeconfig(kubeconfig::KubeconfigArgs),
    Talosconfig(kubeconfig::TalosconfigArgs),
    Secrets(secrets::SecretsArgs),
    SupportBundle(support_bundle::SupportBundleArgs),
    Failover(failover::FailoverArgs),
    Replicate(replicate::ReplicateArgs),
    Backup(backup::BackupArgs),
    Restore(restore::RestoreArgs),
    Drill(drill::DrillArgs),
    Chaos(chaos::ChaosArgs),
}

impl Command {
    /// Returns the name of the command's transcript. A command has none if it only reads, or only
    /// writes files whose history Git keeps.
    pub fn transcript_name(&self) -> Option<&'static str> {
        match self {
            Self::Init(_)
            | Self::Create(_)
            | Self::Plan(_)
            | Self::Upgrade(_)
            | Self::Status(_)
            | Self::SupportBundle(_) => None,
            Self::Secrets(args) => (!args.is_list()).then_some("secrets"),
            Self::Backup(args) => (!args.is_list()).then_some("backup"),
            Self::Apply(_) => Some("apply"),
            Self::Bootstrap(_) => Some("bootstrap"),
            Self::Smoke(_) => Some("smoke"),
            Self::Kubeconfig(_) => Some("kubeconfig"),
            Self::Talosconfig(_) => Some("talosconfig"),
            Self::Failover(_) => Some("failover"),
            Self::Replicate(_) => Some("replicate"),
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
        if let Some(path) = log.transcript() {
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
        Command::Create(args) => Box::pin(create::run(args)).await,
        Command::Bootstrap(args) => Box::pin(bootstrap::run(args)).await,
        Command::Plan(args) => Box::pin(plan::run(args)).await,
        Command::Apply(args) => Box::pin(apply::run(args)).await,
        Command::Upgrade(args) => Box::pin(upgrade::run(args)).await,
        Command::Status(args) => Box::pin(status::run(args)).await,
        Command::Smoke(args) => Box::pin(smoke::run(args)).await,
        Command::Kubeconfig(args) => Box::pin(kubeconfig::kubeconfig(args)).await,
        Command::Talosconfig(args) => Box::pin(kubeconfig::talosconfig(args)).await,
        Command::Secrets(args) => Box::pin(secrets::run(args)).await,
        Command::SupportBundle(args) => Box::pin(support_bundle::run(args)).await,
        Command::Failover(args) => Box::pin(failover::run(args)).await,
        Command::Replicate(args) => Box::pin(replicate::run(args)).await,
        Command::Backup(args) => Box::pin(backup::run(args)).await,
        Command::Restore(args) => Box::pin(restore::run(args)).await,
        Command::Drill(args) => Box::pin(drill::run(args)).await,
        Command::Chaos(args) => Box::pin(chaos::run(args)).await,
        Command::Destroy(args) => Box::pin(destroy::run(args)).await,
    }
}
