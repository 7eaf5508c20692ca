//! Changes a database, if it is still as it was observed. The agent compares in the pod, so a pause
//! of this process cannot come between the check and the change.

use std::time::Duration;

use inferadb_agent_protocol::{Change, Entry, HAS_CHANGED, Key, PROGRAM, encode, encode_operation};
use inferadb_recovery::{Operation, Version};
use inferadb_terminal::error::{Error, ErrorKind, Result};
use serde::Serialize;

use super::client::{Database, TIMEOUT, as_temporary};
use super::containers::{BACKUP_AGENT, DR_AGENT, LOCAL_FILE, REMOTE_FILE};
use super::state::State;
use super::stored_values::{Holder, RestorePoint};

/// More than the number of backups and standbys that a database can have.
const MAX_CLEANUPS: usize = 16;
const DR_TIMEOUT: Duration = Duration::from_mins(2);
/// `fdbrestore start` lists all files of the backup.
const RESTORE_TIMEOUT: Duration = Duration::from_mins(30);

/// The writes of one transaction. `docs/operate/fencing.md` lists the keys.
#[derive(Default)]
pub(crate) struct Changes(Vec<Change>);

impl Changes {
    /// Begins with the deletion of all data.
    pub(crate) fn without_data() -> Self {
        Self(vec![Change::ClearData])
    }

    pub(crate) fn set(mut self, key: Key, value: impl std::fmt::Display) -> Self {
        self.0.push(Change::set(key, value));
        self
    }

    pub(crate) fn clear(mut self, keys: &[Key]) -> Self {
        self.0.extend(keys.iter().copied().map(Change::clear));
        self
    }

    pub(crate) fn store(self, key: Key, value: &impl Serialize) -> Result<Self> {
        Ok(self.set(key, encoded(encode(value))?))
    }

    pub(crate) fn operation(self, operation: Operation) -> Result<Self> {
        Ok(self.set(Key::Operation, encoded(encode_operation(operation))?))
    }

    /// Locks the database, unless it is locked. FoundationDB's agents check that the lock has their
    /// ID, so replacing it would stop a replication or a restore.
    ///
    /// A new lock clears the seal, because clients may have committed since that was written.
    pub(crate) fn lock(self, state: &State) -> Self {
        if state.is_locked {
            self
        } else {
            self.set(Key::Lock, 1).clear(&[Key::Seal])
        }
    }
}

fn encoded(result: serde_json::Result<String>) -> Result<String> {
    result.map_err(|error| Error::new(format!("cannot write JSON: {error}")))
}

fn words(items: &[impl ToString]) -> impl Iterator<Item = String> {
    items.iter().map(ToString::to_string)
}

/// A database with the values that its keys must have. A difference is an [`ErrorKind::Conflict`].
#[derive(Clone)]
pub(crate) struct Guard<'a> {
    database: Database<'a>,
    step: String,
    expected: Vec<Entry>,
    /// What the database at the other end of the link must have.
    remote: Option<Vec<Entry>>,
}

impl<'a> Guard<'a> {
    /// Expects the observed stamp, lease, lock, fence, source and operation.
    pub(crate) fn new(database: Database<'a>, step: &str, state: &State) -> Self {
        Self {
            database,
            step: step.to_owned(),
            expected: state.guarded.clone(),
            remote: None,
        }
    }

    /// Only expects the lease, so that a renewal succeeds while a step changes the other keys.
    pub(crate) fn of_lease(database: Database<'a>, step: &str, holder: &Holder) -> Result<Self> {
        let expected = vec![Entry(Key::Lease, encoded(encode(holder))?)];
        Ok(Self {
            database,
            step: step.to_owned(),
            expected,
            remote: None,
        })
    }

    /// Only expects the observed stamp.
    pub(crate) fn of_stamp(database: Database<'a>, step: &str, state: &State) -> Self {
        let mut guard = Self::new(database, step, state);
        guard.expected.retain(|entry| entry.0 == Key::Stamp);
        guard
    }

    /// Runs in a DR agent, and also expects that its link leads to `source` as it was observed.
    /// Otherwise, a step could copy from a database that was rebuilt or replaced since.
    pub(crate) fn linked_to(self, source: &State) -> Self {
        let database = Database {
            container: DR_AGENT,
            file: LOCAL_FILE,
            ..self.database
        };
        Self {
            database,
            remote: Some(source.guarded.clone()),
            ..self
        }
    }

    /// Commits, and from then on expects the new values. The next call would otherwise see this
    /// change as a conflict.
    pub(crate) async fn commit(&mut self, changes: Changes) -> Result<()> {
        self.commit_with(&[], &changes).await?;
        for change in changes.0 {
            if let Change::Write(new) = change
                && let Some(old) = self.expected.iter_mut().find(|old| old.0 == new.0)
            {
                *old = new;
            }
        }
        Ok(())
    }

    /// Commits unless the database has passed a version.
    pub(crate) async fn commit_before(
        self,
        Version(last): Version,
        changes: Changes,
    ) -> Result<()> {
        self.commit_with(&["--before", &last.to_string()], &changes)
            .await
    }

    async fn commit_with(&self, options: &[&str], changes: &Changes) -> Result<()> {
        let changes: Vec<String> = words(&changes.0).collect();
        let changes: Vec<&str> = changes.iter().map(String::as_str).collect();
        self.exec(&[options, &["--commit"], &changes].concat(), TIMEOUT)
            .await
            .map(drop)
    }

    /// Ends a backup. What it has written stays restorable.
    pub(crate) async fn abort_backup(&self, tag: &str) -> Result<()> {
        if self.database.backup_status(tag).await?.is_running() {
            self.run(
                &["fdbbackup", "abort", "-C", self.database.file, "-t", tag],
                TIMEOUT,
            )
            .await?;
        }
        Ok(())
    }

    /// Stops the backup, and stops keeping mutations for standbys.
    pub(crate) async fn stop_copies(&self) -> Result<()> {
        self.abort_backup("default").await?;
        let cleanup = [
            "fdbbackup",
            "cleanup",
            "-C",
            self.database.file,
            "--delete-data",
            "--min-cleanup-seconds",
            "0",
        ];
        // Each call removes only one backup or standby.
        for _ in 0..MAX_CLEANUPS {
            if !self.run(&cleanup, TIMEOUT).await?.contains("Found a") {
                return Ok(());
            }
        }
        Err(Error::new(
            "`fdbbackup cleanup` still finds a backup or a standby",
        ))
    }

    /// Runs `fdbdr` for the replication into this database. Without [`Guard::linked_to`], the
    /// action must not need the source.
    pub(crate) async fn fdbdr(&self, action: &[&str]) -> Result<()> {
        let own = self.database.file;
        let source = if self.remote.is_some() {
            REMOTE_FILE
        } else {
            own
        };
        let command = [&["fdbdr"], action, &["-s", source, "-d", own]].concat();
        self.run(&command, DR_TIMEOUT).await.map(drop)
    }

    /// Starts a restore, which locks the database. That must be empty. The backup agents then
    /// restore the data, and unlock the database.
    pub(crate) async fn start_restore(mut self, tag: &str, point: &RestorePoint) -> Result<()> {
        self.database.container = BACKUP_AGENT;
        let version = point.version.to_string();
        self.fdbrestore(&["start", "-t", tag, "-r", &point.url, "--version", &version])
            .await
    }

    pub(crate) async fn fdbrestore(&self, action: &[&str]) -> Result<()> {
        let command = [
            &["fdbrestore"],
            action,
            &["--dest-cluster-file", self.database.file],
        ]
        .concat();
        self.run(&command, RESTORE_TIMEOUT).await.map(drop)
    }

    async fn run(&self, command: &[&str], limit: Duration) -> Result<String> {
        self.exec(&[&["--"], command].concat(), limit).await
    }

    async fn exec(&self, arguments: &[&str], limit: Duration) -> Result<String> {
        let Database {
            api,
            container,
            file,
        } = self.database;
        let own: Vec<String> = words(&self.expected).collect();
        let remote: Option<Vec<String>> = self.remote.as_ref().map(|it| words(it).collect());
        let mut command = vec![PROGRAM, "step", &self.step, file, "--expect"];
        command.extend(own.iter().map(String::as_str));
        if let Some(expected) = &remote {
            command.extend(["--source", REMOTE_FILE, "--expect-source"]);
            command.extend(expected.iter().map(String::as_str));
        }
        command.extend(arguments);
        api.exec(container, &command, limit)
            .await
            .map_err(|error| match error.kind() {
                ErrorKind::Exit(code) if code == i32::from(HAS_CHANGED) => {
                    error.with_kind(ErrorKind::Conflict)
                }
                _ => as_temporary(error),
            })
    }
}
