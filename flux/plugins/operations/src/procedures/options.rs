//! What the commands for the database have in common: they show a plan, and ask.

use std::time::Duration;

use clap::Args;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_message;
use serde::Serialize;

use crate::clients::inventory::{AccessArgs, RepositoryArgs};
use crate::output::duration;
use crate::output::prompt;
use crate::output::{OutputArgs, Report};

#[derive(Args, Debug)]
pub(crate) struct RecoveryArgs {
    /// Do not ask
    #[arg(long, short)]
    pub(crate) yes: bool,
    /// Stop after the checks and the plan
    #[arg(long, conflicts_with = "yes")]
    pub(crate) dry_run: bool,
    /// How long a step can make no progress
    #[arg(long, value_name = "DURATION", default_value = "45m", value_parser = duration::parse)]
    pub(crate) timeout: Duration,
    #[command(flatten)]
    pub(crate) output: OutputArgs,
    #[command(flatten)]
    pub(crate) repository: RepositoryArgs,
    #[command(flatten)]
    pub(crate) access: AccessArgs,
}

/// The option `--take-over`.
#[derive(Args, Clone, Copy, Debug, Default)]
pub(crate) struct LeaseArgs {
    /// Take the lease from another person, which stops that person's command
    #[arg(long)]
    pub(crate) take_over: bool,
}

/// What a command is about to do.
#[derive(Debug, Default, Serialize)]
pub(crate) struct Plan {
    pub(crate) title: String,
    pub(crate) steps: Vec<String>,
    /// What is lost or at risk.
    pub(crate) warnings: Vec<String>,
}

impl Report for Plan {
    fn text(&self) -> String {
        let steps = (1..)
            .zip(&self.steps)
            .map(|(number, step)| format!("  {number}. {step}\n"));
        let warnings = self
            .warnings
            .iter()
            .map(|warning| format!("\n! {warning}\n"));
        format!(
            "{}\n\n{}",
            self.title,
            steps.chain(warnings).collect::<String>()
        )
    }
}

impl RecoveryArgs {
    /// Shows the plan, and returns whether to run it. Fails if the user declines.
    pub(crate) async fn approve(&self, plan: &Plan) -> Result<bool> {
        if !self.show(plan)? {
            return Ok(false);
        }
        self.confirm().await.map(|()| true)
    }

    /// Returns false for a dry run, whose result is the plan.
    pub(super) fn show(&self, plan: &impl Report) -> Result<bool> {
        if self.dry_run {
            return self.output.print(plan).map(|()| false);
        }
        print_message(&format!("\n{}", plan.text()));
        Ok(true)
    }

    pub(super) async fn confirm(&self) -> Result<()> {
        prompt::confirm("Continue?", self.yes).await
    }
}

/// Adds the advice to run the command again, unless the error has its own next step. Use it once
/// the command has changed something.
pub(crate) fn resumable(error: Error) -> Error {
    if error.next_step().is_some() {
        error
    } else {
        error.next("Run the command again to resume.")
    }
}
