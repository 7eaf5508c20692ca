//! Reads one database. `guard` changes it.

use std::time::Duration;

use inferadb_agent_protocol::{BackupStatus, PROGRAM, RestoreStatus};
use inferadb_recovery::Version;
use inferadb_terminal::error::{Error, ErrorKind, Result};
use serde::Deserialize as _;
use serde_json::Value as Json;

use super::containers::{CLUSTER_FILE, STATUS};
use super::state::{State, unexpected};
use super::storage::Storage;
use super::timeline::Timestamp;
use crate::clients::kubernetes::{Container, Kubernetes};

const CLOCK: &str = r"\xff\x02/inferadb/clock";

pub(super) const TIMEOUT: Duration = Duration::from_secs(30);
const MAX_RETRIES: usize = 4;
/// The error codes with which a recovery fails a transaction: too old, future version, conflict,
/// unknown result, process behind.
const RECOVERY_ERRORS: [&str; 5] = ["(1007)", "(1009)", "(1020)", "(1021)", "(1037)"];

/// A database, as a pod reaches it.
#[derive(Clone, Copy)]
pub(crate) struct Database<'a> {
    pub(super) api: &'a Kubernetes,
    pub(super) container: Container<'static>,
    pub(super) file: &'static str,
}

impl<'a> Database<'a> {
    /// Returns the cluster's own database.
    pub(crate) fn of(api: &'a Kubernetes) -> Self {
        Self {
            api,
            container: STATUS,
            file: CLUSTER_FILE,
        }
    }

    /// Reads the state. `region` is the region of the reading pod, whose echo gives the age of a
    /// copy.
    pub(crate) async fn state(&self, region: &str) -> Result<State> {
        State::parse(&self.run(&[PROGRAM, "state", self.file, region]).await?)
    }

    /// Whether the cluster file is still empty. The kubelet gives the operator's file to the pods up
    /// to a minute after a new database is ready.
    pub(crate) async fn has_empty_file(&self) -> bool {
        matches!(self.has_file().await, Ok(false))
    }

    /// Whether the cluster file exists and has content.
    pub(super) async fn has_file(&self) -> Result<bool> {
        let command = ["test", "-s", self.file];
        match self.api.exec(self.container, &command, TIMEOUT).await {
            Err(error) if error.kind() == ErrorKind::Exit(1) => Ok(false),
            result => result.map(|_| true),
        }
    }

    /// Returns `status json`.
    pub(crate) async fn status(&self) -> Result<Json> {
        let output = self.fdbcli("status json").await?;
        let document = output.find('{').and_then(|start| output.get(start..));
        document
            .and_then(|text| serde_json::from_str(text).ok())
            .ok_or_else(|| unexpected("status json"))
    }

    pub(crate) async fn storage(&self) -> Result<Storage> {
        Storage::deserialize(&self.status().await?["cluster"])
            .map_err(|error| Error::unreachable(format!("`status json` is incomplete: {error}")))
    }

    /// Returns the pod's time.
    pub(crate) async fn now(&self) -> Result<Timestamp> {
        let output = self.run(&["date", "+%s%3N"]).await?;
        output
            .trim()
            .parse()
            .map(Timestamp)
            .map_err(|_| unexpected("date"))
    }

    /// Writes an unused key, and returns the version of that commit.
    pub(crate) async fn commit(&self) -> Result<i64> {
        let output = self.as_admin(&format!("set {CLOCK} 1")).await?;
        let version = output.lines().find_map(|line| {
            line.strip_prefix("Committed (")?
                .strip_suffix(')')?
                .parse()
                .ok()
        });
        version.ok_or_else(|| unexpected("set"))
    }

    /// Makes all later commits have a higher version. Otherwise, new versionstamps could repeat
    /// those in the copied data, or sort before them.
    pub(crate) async fn advance_past(&self, Version(version): Version) -> Result<()> {
        if self.commit().await?.unsigned_abs() > version {
            return Ok(());
        }
        // fdbcli's `advanceversion` hangs in a locked database, so this sets its key directly. That
        // causes a recovery, which hides the result of the commit. The check below decides instead.
        let bytes = version
            .saturating_add(1)
            .to_le_bytes()
            .map(|byte| format!(r"\x{byte:02x}"))
            .concat();
        let _ = self
            .as_admin(&format!(r"set \xff/minRequiredCommitVersion {bytes}"))
            .await;
        if self.commit().await?.unsigned_abs() > version {
            Ok(())
        } else {
            Err(Error::unreachable("the version has not advanced"))
        }
    }

    /// Returns `fdbbackup status` of a tag. The continuous backup has the tag `default`.
    pub(crate) async fn backup_status(&self, tag: &str) -> Result<BackupStatus> {
        let output = self
            .run(&["fdbbackup", "status", "-C", self.file, "-t", tag, "--json"])
            .await?;
        BackupStatus::parse(&output).ok_or_else(|| unexpected("fdbbackup status"))
    }

    pub(crate) async fn restore_status(&self, tag: &str) -> Result<RestoreStatus> {
        let output = self
            .run(&["fdbrestore", "status", "--dest-cluster-file", self.file])
            .await?;
        RestoreStatus::parse(&output, tag).ok_or_else(|| unexpected("fdbrestore status"))
    }

    async fn as_admin(&self, commands: &str) -> Result<String> {
        self.fdbcli(&format!(
            "option on LOCK_AWARE; option on ACCESS_SYSTEM_KEYS; writemode on; {commands}"
        ))
        .await
    }

    async fn fdbcli(&self, commands: &str) -> Result<String> {
        self.run(&["fdbcli", "-C", self.file, "--exec", commands])
            .await
    }

    /// Runs a command that is safe to repeat, and repeats it during a recovery. fdbcli does not
    /// retry by itself.
    async fn run(&self, command: &[&str]) -> Result<String> {
        let is_recovery = |answer: &str| RECOVERY_ERRORS.iter().any(|code| answer.contains(code));
        let mut retries = 0..MAX_RETRIES;
        loop {
            match self.api.exec(self.container, command, TIMEOUT).await {
                Err(error)
                    if error.answer().is_some_and(is_recovery) && retries.next().is_some() => {}
                result => return result.map_err(as_temporary),
            }
        }
    }
}

/// Marks the failure of a program as temporary, so that waits and steps try again. Otherwise, any
/// recovery of the database would end the command.
pub(super) fn as_temporary(error: Error) -> Error {
    match error.kind() {
        ErrorKind::Exit(_) => error.with_kind(ErrorKind::Unreachable),
        _ => error,
    }
}
