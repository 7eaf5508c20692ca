//! Everything outside of the process, except for HTTP and DNS.

pub(crate) mod client;
pub(crate) mod files;
pub(crate) mod host;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use inferadb_recovery::Name;

use client::{Client, Hangs, MAX_HANG};
use host::Host;

/// How long a comparison waits for a backup or a replication.
const MAX_WAIT: Duration = Duration::from_mins(30);

pub(crate) struct Context {
    pub(crate) host: Arc<dyn Host>,
    pub(crate) client: Box<dyn Client>,
}

impl Context {
    pub(crate) fn require(&self, variable: &str) -> Result<String> {
        let value = self.host.variable(variable);
        value.with_context(|| format!("the variable {variable} is not set"))
    }

    pub(crate) fn region(&self) -> Result<Name> {
        self.require("REGION")?
            .parse()
            .map_err(|it| anyhow!("{it}"))
    }

    /// Runs a program with the agent's own output, and fails if it does.
    pub(crate) async fn check(&self, command: &[&str]) -> Result<()> {
        let code = self.host.run(command).await?;
        let title = command
            .iter()
            .take(2)
            .copied()
            .collect::<Vec<_>>()
            .join(" ");
        ensure!(code == 0, "`{title}` has failed with exit code {code}");
        Ok(())
    }

    /// Runs a program that must never end.
    pub(crate) async fn keep_running(&self, command: &[&str]) -> anyhow::Error {
        let program = command.first().unwrap_or(&"");
        match self.host.run(command).await {
            Ok(code) => anyhow!("`{program}` has exited with the code {code}"),
            Err(error) => error,
        }
    }

    /// Runs rounds with a pause between them, even if they fail. It logs a failure once, so that
    /// the last lines of the log keep the status for `flux inferadb status`.
    ///
    /// It only ends if the client library keeps hanging, so that the kubelet starts a new process.
    pub(crate) async fn repeat(
        &self,
        title: &str,
        pause: Duration,
        mut round: impl AsyncFnMut() -> Result<()>,
    ) -> anyhow::Error {
        let mut last = None;
        let mut responsive = self.host.uptime();
        loop {
            let error = round().await.err();
            let now = self.host.uptime();
            if !error.as_ref().is_some_and(anyhow::Error::is::<Hangs>) {
                responsive = now;
            } else if now.saturating_sub(responsive) > MAX_HANG {
                return Hangs.into();
            }
            let failure = error.map(|error| format!("{error:#}"));
            if failure != last {
                self.host.print(&match &failure {
                    Some(failure) => format!("{title} has failed: {failure}"),
                    None => format!("{title} works again."),
                });
                last = failure;
            }
            self.host.sleep(pause).await;
        }
    }

    /// Repeats a check until it returns something. A check that fails is repeated too.
    pub(crate) async fn wait_until<T>(
        &self,
        event: &str,
        pause: Duration,
        check: impl AsyncFn() -> Result<Option<T>>,
    ) -> Result<T> {
        let deadline = self.host.uptime() + MAX_WAIT;
        loop {
            let failure = match check().await {
                Ok(Some(value)) => return Ok(value),
                Ok(None) => String::new(),
                Err(error) => format!(": {error:#}"),
            };
            let has_time = self.host.uptime() < deadline;
            ensure!(has_time, "timed out waiting until {event}{failure}");
            self.host.sleep(pause).await;
        }
    }
}
