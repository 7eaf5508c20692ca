//! The clocks, variables and programs of the container.

use std::io::Write as _;
use std::os::unix::process::ExitStatusExt as _;
use std::process::Stdio;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context as _, Result, bail, ensure};
use async_trait::async_trait;
use tokio::process::Command;

/// Dropping the future of a program kills it.
#[async_trait(?Send)]
pub(crate) trait Host: Send + Sync {
    /// Returns the time since 1970.
    fn now(&self) -> Duration;
    /// Returns the time since the start, by a clock that nobody can set.
    fn uptime(&self) -> Duration;
    /// An empty variable counts as missing.
    fn variable(&self, name: &str) -> Option<String>;
    fn print(&self, line: &str);
    async fn sleep(&self, duration: Duration);
    /// Returns the standard output of a program, which must succeed within `limit`.
    async fn output(&self, command: &[&str], limit: Duration) -> Result<String>;
    /// Runs a program with the agent's own output, and returns its exit code.
    async fn run(&self, command: &[&str]) -> Result<u8>;
}

pub(crate) struct Container {
    started: Instant,
}

impl Container {
    pub(crate) fn new() -> Self {
        let started = Instant::now();
        Self { started }
    }
}

fn prepare<'a>(command: &[&'a str]) -> Result<(&'a str, Command)> {
    let [program, arguments @ ..] = command else {
        bail!("the command is empty");
    };
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::null());
    command.kill_on_drop(true);
    Ok((program, command))
}

#[async_trait(?Send)]
impl Host for Container {
    fn now(&self) -> Duration {
        SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default()
    }

    fn uptime(&self) -> Duration {
        self.started.elapsed()
    }

    fn variable(&self, name: &str) -> Option<String> {
        std::env::var(name).ok().filter(|value| !value.is_empty())
    }

    fn print(&self, line: &str) {
        // Nobody reads the output of a command whose terminal has gone.
        let _ = writeln!(std::io::stdout(), "{line}");
    }

    async fn sleep(&self, duration: Duration) {
        tokio::time::sleep(duration).await;
    }

    async fn output(&self, command: &[&str], limit: Duration) -> Result<String> {
        let (program, mut command) = prepare(command)?;
        let output = tokio::time::timeout(limit, command.output())
            .await
            .with_context(|| format!("`{program}` has not ended after {limit:?}"))?
            .with_context(|| format!("cannot run `{program}`"))?;
        let [stdout, stderr] =
            [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
        ensure!(
            output.status.success(),
            "`{program}` has failed: {}",
            cause(&format!("{stdout}\n{stderr}"))
        );
        Ok(stdout.into_owned())
    }

    async fn run(&self, command: &[&str]) -> Result<u8> {
        let (program, mut command) = prepare(command)?;
        let status = command.status().await;
        let status = status.with_context(|| format!("cannot run `{program}`"))?;
        // As in a shell.
        let code = status.code().or(status.signal().map(|signal| 128 + signal));
        Ok(code.and_then(|code| code.try_into().ok()).unwrap_or(1))
    }
}

/// Returns the line of a program's output that says most. After the cause, `fdbbackup` prints
/// `Fatal Error: Backup error` for every failure.
fn cause(output: &str) -> &str {
    let first_error = output.lines().find(|line| line.starts_with("ERROR"));
    let last_line = || output.lines().rfind(|line| !line.trim().is_empty());
    first_error.or_else(last_line).unwrap_or("no message")
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_failure_names_its_first_error() {
        let timeout = "ERROR: Could not create backup container: Operation timed out";
        for (output, cause) in [
            (
                format!("{timeout}\nFatal Error: Backup error\n").as_str(),
                timeout,
            ),
            ("Starting\nKilled\n\n", "Killed"),
            ("\n", "no message"),
        ] {
            assert_eq!(super::cause(output), cause);
        }
    }
}
