//! Reads and changes one database. `flux/database/scripts/database.sh` describes the keys.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_terminal::error::{Error, Result};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;

use super::backup_status::BackupStatus;
use super::containers::{CLUSTER_FILE, STATUS};
use super::state::{Operation, Replication, RestoreProgress, State};
use super::timeline::Timestamp;
use crate::kubernetes::{Container, Kubernetes};

const HEARTBEAT: &str = "inferadb-deploy/heartbeat";
const LOCK: &str = r"\xff/dbLocked";
const OPERATION: &str = r"\xff\x02/inferadb/operation";
const STANDBY: &str = r"\xff\x02/inferadb/standby";
const RESTORE: &str = r"\xff\x02/inferadb/restore";
const ACTIVATED: &str = r"\xff\x02/inferadb/activated";
const CLOCK: &str = r"\xff\x02/inferadb/clock";

const TIMEOUT: Duration = Duration::from_secs(30);
const MAX_RETRIES: usize = 4;
/// How a recovery fails a transaction: too old, future version, conflict, unknown result, process
/// behind.
const RECOVERY_ERRORS: [&str; 5] = ["(1007)", "(1009)", "(1020)", "(1021)", "(1037)"];
/// More than a database has backups and standbys.
const MAX_CLEANUPS: usize = 16;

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

    pub(crate) async fn state(&self) -> Result<State> {
        let reads = [LOCK, OPERATION, RESTORE, STANDBY, ACTIVATED, HEARTBEAT].join("; get ");
        let output = self
            .as_admin(&format!(r#"get {reads}; getrangekeys "" \xff 2"#))
            .await?;
        let (values, keys) = output
            .split_once("Range limited to")
            .ok_or_else(|| unexpected("getrangekeys"))?;
        let value = |key: &str| {
            values.lines().find_map(|line| {
                line.strip_prefix(&format!("`{key}' is `"))?
                    .strip_suffix('\'')
            })
        };
        let operation = value(OPERATION).map(|text| {
            decode(text).ok_or_else(|| {
                Error::new(
                    "somebody works on the database, by hand or with another version of this \
                     plugin",
                )
                .next(format!(
                    "When that is finished, clear the key `{OPERATION}`."
                ))
            })
        });
        Ok(State {
            is_locked: value(LOCK).is_some(),
            is_empty: keys
                .lines()
                .filter_map(|line| line.strip_prefix('`')?.strip_suffix('\''))
                .all(|key| key == HEARTBEAT),
            heartbeat: value(HEARTBEAT)
                .and_then(|text| text.parse().ok())
                .map(Timestamp),
            activated: value(ACTIVATED)
                .and_then(|text| text.parse().ok())
                .map(Timestamp),
            has_standby: value(STANDBY).is_some(),
            served_restore: value(RESTORE).and_then(decode),
            operation: operation.transpose()?,
        })
    }

    pub(crate) async fn replication(&self) -> Result<Replication> {
        // It only needs the source for the lag, and would hang without it.
        Replication::parse(
            &self
                .run(&["fdbdr", "status", "-s", self.file, "-d", self.file])
                .await?,
        )
    }

    /// Returns `status json`.
    pub(crate) async fn status(&self) -> Result<Json> {
        let output = self.as_client("status json").await?;
        let document = output.find('{').and_then(|start| output.get(start..));
        document
            .and_then(|text| serde_json::from_str(text).ok())
            .ok_or_else(|| unexpected("status json"))
    }

    /// Returns the pod's time. The user's clock must not decide how much data is lost.
    pub(crate) async fn now(&self) -> Result<Timestamp> {
        self.run(&["date", "+%s%3N"])
            .await?
            .trim()
            .parse()
            .map(Timestamp)
            .map_err(|_| unexpected("date"))
    }

    /// Returns the content of the cluster file, which identifies the database.
    pub(crate) async fn connection_string(&self) -> Result<String> {
        Ok(self.run(&["cat", self.file]).await?.trim().to_owned())
    }

    /// Commits nothing of importance, and returns the version.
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

    /// Writes a heartbeat, also into a locked database, and returns its time.
    pub(crate) async fn write_heartbeat(&self) -> Result<Timestamp> {
        let now = self.now().await?;
        self.as_admin(&format!("set {HEARTBEAT} {}", now.0))
            .await
            .map(|_| now)
    }

    /// Stores the progress of a command. This stops the heartbeat, and keeps a new backup from
    /// starting.
    pub(crate) async fn set_operation(&self, operation: &Operation) -> Result<()> {
        self.as_admin(&format!(
            "clear {RESTORE}; set {OPERATION} {}",
            encode(operation)?
        ))
        .await
        .map(drop)
    }

    /// Sets [`State::served_restore`].
    pub(crate) async fn remember_restore(&self, progress: &RestoreProgress) -> Result<()> {
        self.as_admin(&format!("set {RESTORE} {}", encode(progress)?))
            .await
            .map(drop)
    }

    pub(crate) async fn forget_restore(&self) -> Result<()> {
        self.as_admin(&format!("clear {RESTORE}")).await.map(drop)
    }

    /// Ends a command. The gate then waits for no earlier standby.
    pub(crate) async fn finish_operation(&self) -> Result<()> {
        self.as_admin(&format!("clear {STANDBY}; clear {OPERATION}"))
            .await
            .map(drop)
    }

    pub(crate) async fn lock(&self) -> Result<()> {
        if self.state().await?.is_locked {
            Ok(())
        } else {
            self.as_client("lock").await.map(drop)
        }
    }

    /// Does what fdbcli's `unlock` does, which needs a terminal.
    pub(crate) async fn unlock(&self) -> Result<()> {
        self.as_admin(&format!("clear {LOCK}")).await.map(drop)
    }

    /// Deletes all data and the lock, as `fdbrestore` and `fdbdr` require. A lock of theirs is not
    /// the one that exists.
    pub(crate) async fn empty(&self) -> Result<()> {
        self.as_admin(&format!(r#"clearrange "" \xff; clear {LOCK}"#))
            .await
            .map(drop)
    }

    /// Makes all later commits have a higher version. Versionstamps in copied data must not repeat.
    pub(crate) async fn advance_past(&self, version: i64) -> Result<()> {
        if self.commit().await? > version {
            return Ok(());
        }
        // fdbcli's `advanceversion` hangs in a locked database. This commit causes a recovery, so
        // its result is unknown.
        let bytes = version
            .saturating_add(1)
            .to_le_bytes()
            .map(|byte| format!(r"\x{byte:02x}"))
            .concat();
        let _ = self
            .as_admin(&format!(r"set \xff/minRequiredCommitVersion {bytes}"))
            .await;
        if self.commit().await? > version {
            Ok(())
        } else {
            Err(Error::unreachable("the version has not advanced"))
        }
    }

    /// Whether it keeps mutations for a standby. One that was removed can still get new heartbeats,
    /// after a gap.
    pub(crate) async fn feeds_a_standby(&self) -> Result<bool> {
        Ok(self
            .run(&["fdbbackup", "cleanup", "-C", self.file])
            .await?
            .contains("Found a DR"))
    }

    /// Sets [`State::activated`].
    pub(crate) async fn set_activated(&self, time: Timestamp) -> Result<()> {
        self.as_admin(&format!("set {ACTIVATED} {}", time.0))
            .await
            .map(drop)
    }

    /// Ends the replication into this database without its source, which unlocks it.
    pub(crate) async fn abort_replication(&self) -> Result<()> {
        if self.replication().await?.is_running() {
            self.run(&[
                "fdbdr",
                "abort",
                "--dstonly",
                "-s",
                self.file,
                "-d",
                self.file,
            ])
            .await?;
        }
        Ok(())
    }

    /// Returns `fdbbackup status` of a tag. That of the continuous backup is `default`.
    pub(crate) async fn backup_status(&self, tag: &str) -> Result<BackupStatus> {
        let output = self
            .run(&["fdbbackup", "status", "-C", self.file, "-t", tag, "--json"])
            .await?;
        BackupStatus::parse(&output).ok_or_else(|| unexpected("fdbbackup status"))
    }

    /// Ends a backup. What it has written stays restorable.
    pub(crate) async fn abort_backup(&self, tag: &str) -> Result<()> {
        if self.backup_status(tag).await?.is_running() {
            self.run(&["fdbbackup", "abort", "-C", self.file, "-t", tag])
                .await?;
        }
        Ok(())
    }

    /// Stops the backup, and stops keeping mutations for standbys.
    pub(crate) async fn stop_copies(&self) -> Result<()> {
        self.abort_backup("default").await?;
        // Each call removes one.
        for _ in 0..MAX_CLEANUPS {
            let output = self
                .run(&[
                    "fdbbackup",
                    "cleanup",
                    "-C",
                    self.file,
                    "--delete-data",
                    "--min-cleanup-seconds",
                    "0",
                ])
                .await?;
            if !output.contains("Found a") {
                return Ok(());
            }
        }
        Err(Error::new(
            "`fdbbackup cleanup` still finds a backup or a standby",
        ))
    }

    async fn as_admin(&self, commands: &str) -> Result<String> {
        self.as_client(&format!(
            "option on LOCK_AWARE; option on ACCESS_SYSTEM_KEYS; writemode on; {commands}"
        ))
        .await
    }

    async fn as_client(&self, commands: &str) -> Result<String> {
        let command = ["fdbcli", "-C", self.file, "--exec", commands];
        // fdbcli has no retry loop. All our commands can be repeated.
        for _ in 0..MAX_RETRIES {
            match self.run(&command).await {
                Err(error)
                    if RECOVERY_ERRORS
                        .iter()
                        .any(|code| error.problem().contains(code)) => {}
                result => return result,
            }
        }
        self.run(&command).await
    }

    /// Waits try again after any failure, because a recovery fails the transactions that are under
    /// way.
    async fn run(&self, command: &[&str]) -> Result<String> {
        self.api
            .exec(self.container, command, TIMEOUT)
            .await
            .map_err(|error| Error::unreachable(error.problem()))
    }
}

/// Base64 needs none of fdbcli's quoting.
fn encode(value: &impl Serialize) -> Result<String> {
    serde_json::to_vec(value)
        .map(|json| STANDARD.encode(json))
        .map_err(|error| Error::new(format!("cannot write JSON: {error}")))
}

fn decode<T: DeserializeOwned>(text: &str) -> Option<T> {
    serde_json::from_slice(&STANDARD.decode(text).ok()?).ok()
}

pub(super) fn unexpected(command: &str) -> Error {
    Error::new(format!("cannot read the output of `{command}`"))
        .next("Use the plugin that belongs to this repository.")
}
