//! Releases the state's lock that a killed Terraform has left, and explains anybody else's.

use inferadb_terminal::error::{Error, Result};

use super::Terraform;
use super::events::Event;
use crate::clients::process::Program;
use crate::output::duration::parse_time;
use crate::output::progress::Step;

/// A command takes the lock within this many seconds of its start.
const LOCK_WINDOW: i64 = 120;

impl Terraform {
    /// Releases the lock of a command that was killed on this machine.
    pub(super) async fn unlock(&self, step: &Step) -> Result<()> {
        let killed = killed_commands(&self.journal.read(step).await?);
        if killed.is_empty() {
            return Ok(());
        }
        // This command needs the state's lock, and changes nothing. If it fails, it shows who has
        // the lock.
        let probe = [
            "untaint",
            "-no-color",
            "-allow-missing",
            "terraform_data.lock_probe",
        ];
        let Err(output) = self.change_state(&probe, step).await? else {
            return Ok(());
        };
        let Some(id) = field(&output, "ID") else {
            return Ok(());
        };
        let host = Program::new("uname").arg("-n").output().await?;
        if !is_own_lock(&output, host.expose().trim(), &killed) {
            return Err(self.locked(id, &output));
        }
        step.update("releasing the lock of a killed run");
        self.command("force-unlock")
            .args(["-force", id])
            .output()
            .await
            .map(drop)
    }

    /// Returns the error for a command that has failed because another run has the lock.
    pub(super) fn explain_lock(&self, output: &str) -> Option<Error> {
        field(output, "ID")
            .filter(|_| output.contains("Error acquiring the state lock"))
            .map(|id| self.locked(id, output))
    }

    fn locked(&self, id: &str, output: &str) -> Error {
        Error::new(format!(
            "the state is locked by {}",
            field(output, "Who").unwrap_or("someone else")
        ))
        .next(format!(
            "Wait for that run. If that run was killed, run `{}{} force-unlock {id}` in `{}`.",
            self.backend_variables(),
            self.tool.path.file_name().unwrap_or_default().display(),
            self.folder.display()
        ))
    }
}

/// Returns when each command started that never exited, or that could not release its lock, as with
/// expired credentials.
fn killed_commands(events: &[Event]) -> Vec<i64> {
    let mut starts = Vec::new();
    let mut has_kept_lock = false;
    for event in events {
        match event.kind() {
            "command_start" => {
                starts.extend(event.0["time"].as_i64());
                has_kept_lock = false;
            }
            "command_exit" if !has_kept_lock => drop(starts.pop()),
            _ => {
                has_kept_lock |= event
                    .error()
                    .is_some_and(|error| error.starts_with("Error releasing the state lock"));
            }
        }
    }
    starts
}

/// Returns a field of the lock in an error.
fn field<'t>(output: &'t str, name: &str) -> Option<&'t str> {
    let lines = output.split_once("Lock Info:")?.1.lines();
    lines
        .map(|line| line.trim_start_matches(['│', ' ']))
        .find_map(|line| line.strip_prefix(name)?.strip_prefix(':'))
        .map(str::trim)
}

fn is_own_lock(output: &str, host: &str, killed: &[i64]) -> bool {
    let created = field(output, "Created")
        .and_then(|time| parse_time(&time.replacen(' ', "T", 1).replace(" +0000 UTC", "Z")));
    let is_in_window = |time: i64| {
        killed
            .iter()
            .any(|start| (*start..start + LOCK_WINDOW).contains(&time))
    };
    field(output, "Who").and_then(|who| who.rsplit('@').next()) == Some(host)
        && created.is_some_and(|created| is_in_window(created.unix_timestamp()))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn releases_only_the_lock_of_a_command_that_was_killed_here() {
        let output = "Error acquiring the state lock\nLock Info:\n  ID:        1-2\n  Who:       me@laptop\n  \
                      Created:   2026-01-01 00:00:05.123 +0000 UTC\n";
        let start =
            |time: i64| Event(json!({"type": "command_start", "time": 1_767_225_600 + time}));
        let exit = || Event(json!({"type": "command_exit"}));
        let is_own =
            |host: &str, events: &[Event]| is_own_lock(output, host, &killed_commands(events));
        assert!(is_own("laptop", &[start(0), start(900), exit()]));
        assert!(!is_own("runner", &[start(0)]), "another machine");
        assert!(
            !is_own("laptop", &[start(0), exit()]),
            "the command has released its lock"
        );
        let kept = Event(
            json!({"diagnostic": {"severity": "error", "summary": "Error releasing the state lock"}}),
        );
        assert!(
            is_own("laptop", &[start(0), kept, exit(), start(900), exit()]),
            "its credentials had expired"
        );
        assert!(!is_own("laptop", &[start(6)]), "the lock is older");
        assert!(
            !is_own("laptop", &[start(-900)]),
            "the lock is that of a later run"
        );
    }
}
