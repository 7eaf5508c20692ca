//! Runs Terraform or OpenTofu.
//!
//! `tool` finds the program, and `init` prepares a configuration for it. Commands that change the
//! state write their output to a `journal`, from which `state_lock` and `adoption` repair what a
//! killed run left behind. Plans take no lock, so they can be killed at any time.

mod adoption;
mod attributes;
mod conflicts;
mod events;
mod init;
mod journal;
mod lock_file;
mod plan;
mod rollout;
mod spaces;
mod state;
mod state_lock;
mod tool;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::Duration;

use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_warning;
use provider_requests::MAX_DISRUPTION;
use serde_json::Value as Json;

use crate::clients::process::Program;
use crate::output::progress::Step;
use crate::output::secret::Secret;
pub(crate) use adoption::Adoption;
pub(crate) use attributes::AttributeChange;
use events::{Event, Progress};
use journal::Journal;
pub(crate) use plan::{Change, Plan};
pub(crate) use rollout::Rollout;
use state::State;
pub(crate) use tool::{PinnedProvider, Tool};

/// Timeout of a command that changes nothing. The first one downloads providers.
const READ_TIMEOUT: Duration = Duration::from_mins(20);
/// Longer than the timeouts of the resources.
const APPLY_TIMEOUT: Duration = Duration::from_hours(6);

/// A root module.
pub(crate) struct Terraform {
    tool: Tool,
    provider: PinnedProvider,
    folder: PathBuf,
    journal: Journal,
    /// The private folder for plans and logs.
    work: PathBuf,
    name: String,
    /// The environment variables of each command.
    variables: Vec<(OsString, OsString)>,
    spaces: Option<spaces::Spaces>,
}

impl Terraform {
    /// `name` names this root module's files in the folder `work`.
    pub(crate) fn new(
        tool: &Tool,
        provider: PinnedProvider,
        folder: PathBuf,
        work: &Path,
        name: &str,
    ) -> Self {
        Self {
            tool: tool.clone(),
            variables: tool.variables(&provider),
            provider,
            folder,
            journal: Journal::new(work.join(format!("{name}.journal"))),
            work: work.to_owned(),
            name: name.to_owned(),
            spaces: None,
        }
    }

    /// Returns a copy of the root module, which has its own state and journal.
    pub(crate) fn in_copy(self, folder: PathBuf) -> Self {
        let name = format!("new-{}", self.name);
        Self::new(&self.tool, self.provider, folder, &self.work, &name)
    }

    pub(crate) fn with_variable(mut self, name: &str, value: &str) -> Self {
        self.variables.push((name.into(), value.into()));
        self
    }

    pub(crate) fn folder(&self) -> &Path {
        &self.folder
    }

    fn command(&self, name: &str) -> Program {
        let program = Program::new(&self.tool.path)
            .arg(name)
            .current_dir(&self.folder)
            .timeout(READ_TIMEOUT);
        self.variables
            .iter()
            .fold(program, |program, (name, value)| program.env(name, value))
    }

    /// Prepares a command that changes the state.
    fn changing_command(&self, arguments: &[&str]) -> tokio::process::Command {
        let mut command = tokio::process::Command::new(&self.tool.path);
        command
            .args(arguments)
            .current_dir(&self.folder)
            .envs(self.variables.clone());
        command
    }

    /// Runs a short command that changes the state. The error is its output.
    async fn change_state(
        &self,
        arguments: &[&str],
        step: &Step,
    ) -> Result<std::result::Result<(), String>> {
        let mut output = Vec::new();
        let command = self.changing_command(arguments);
        let is_success = self
            .journal
            .run(command, READ_TIMEOUT, step, async |lines| {
                output.extend(lines);
            })
            .await?;
        Ok(if is_success {
            Ok(())
        } else {
            Err(output.join("\n"))
        })
    }

    pub(crate) async fn state(&self) -> Result<State> {
        State::parse(self.state_text().await?.expose())
    }

    pub(crate) async fn state_text(&self) -> Result<Secret> {
        self.command("state").arg("pull").output().await
    }

    /// Removes resources from the state, and leaves them in the cloud.
    pub(crate) async fn forget(&self, addresses: &[String], step: &Step) -> Result<()> {
        self.unlock(step).await?;
        let mut arguments = vec!["state", "rm"];
        arguments.extend(addresses.iter().map(String::as_str));
        let removed = self.change_state(&arguments, step).await?;
        removed.map_err(|output| Error::new(format!("cannot change the state: {output}")))
    }

    /// Returns the value of an output, or null.
    pub(crate) async fn output(&self, name: &str) -> Result<Json> {
        Ok(self
            .state()
            .await?
            .output(name)
            .cloned()
            .unwrap_or_default())
    }

    pub(crate) async fn has_resources(&self) -> Result<bool> {
        Ok(!self.state().await?.is_empty())
    }

    /// Whether `deletion_protection` keeps a resource of the state from being deleted.
    pub(crate) async fn is_protected(&self) -> Result<bool> {
        Ok(self.state().await?.is_protected())
    }

    /// Copies a local state into the backend, unless that already has one.
    pub(crate) async fn push_state(&self, file: &Path, step: &Step) -> Result<()> {
        self.unlock(step).await?;
        if !self.state().await?.is_empty() {
            return Ok(());
        }
        // `init` may have written an empty state with another lineage.
        let pushed = self
            .change_state(&["state", "push", "-force", &file.to_string_lossy()], step)
            .await?;
        pushed.map_err(|output| {
            Error::new(format!("cannot move the state into its bucket: {output}"))
        })?;
        self.journal.close().await
    }

    /// Applies a plan, and shows what Terraform and the provider wait for.
    pub(crate) async fn apply(&self, plan: &Plan, step: &Step) -> Result<()> {
        // A killed run, or Terraform without the plugin, has left no copy.
        self.copy_state().await?;
        let applied = Box::pin(self.run_apply(plan, step)).await;
        if let Err(error) = self.copy_state().await {
            print_warning(&format!("{}. The next apply copies it.", error.problem()));
        }
        applied
    }

    async fn run_apply(&self, plan: &Plan, step: &Step) -> Result<()> {
        let log = self.work.join(format!("{}.provider.log", self.name));
        tokio::fs::write(&log, "")
            .await
            .map_err(|error| Error::file("write", &log, error))?;
        let mut provider_log = journal::Tail::open(&log).await?;
        let mut command = self.changing_command(&[
            "apply",
            "-input=false",
            "-json",
            &plan.file.to_string_lossy(),
        ]);
        command
            .env("TF_LOG_PROVIDER", "INFO")
            .env("TF_LOG_PATH", &log);

        // The provider also enforces the limit for steps that only become known during the apply.
        if let Some(limit) = plan.max_disruption {
            let inherited = std::env::var(MAX_DISRUPTION)
                .ok()
                .and_then(|text| text.parse().ok());
            command.env(
                MAX_DISRUPTION,
                limit.min(inherited.unwrap_or(limit)).as_str(),
            );
        }

        let mut progress = Progress::new(plan.changes.len());
        let mut errors = Vec::new();
        let follow = async |lines: Vec<String>| {
            for event in lines.iter().map(|line| Event::parse(line)) {
                errors.extend(event.error());
                if let Some(warning) = event
                    .diagnostic("warning")
                    .filter(|_| event.address().is_some())
                {
                    print_warning(&warning);
                }
                progress.record(&event);
            }
            for line in provider_log.read().await {
                progress.record_provider_line(&line);
                if let Some(blocker) = events::blocker(&line) {
                    print_warning(blocker);
                }
            }
            step.update(progress.describe());
        };
        if self
            .journal
            .run(command, APPLY_TIMEOUT, step, follow)
            .await?
        {
            // Other resources can still wait for their import.
            if !plan.is_targeted {
                self.journal.close().await?;
            }
            return Ok(());
        }
        let cause = if errors.is_empty() {
            "it was stopped".to_owned()
        } else {
            errors.join("\n\n")
        };
        if let Some(locked) = self.explain_lock(&cause) {
            return Err(locked);
        }
        Err(
            Error::new(format!("{} failed: {cause}\n", self.tool.name)).next(format!(
                "Run the command again to resume. The log is in `{}`.",
                self.journal.path().display()
            )),
        )
    }
}
