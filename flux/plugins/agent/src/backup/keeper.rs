//! Keeps a continuous backup running, unless the database is a standby. Each start gets a new name,
//! so a backup never spans two databases or a jump of the commit version
//! (`docs/architecture-decisions/database.md`).
//!
//! A backup only knows versions. So this also notes which version the database had at which time.

use std::fmt;
use std::time::Duration;

use anyhow::{Context as _, Result};
use inferadb_agent_protocol::{BackupStatus, Key, parse_replication};

use super::contents::{Backup, Folder};
use super::naming::{self, Purpose};
use super::reading::cluster_key;
use super::withheld;
use crate::bucket::{BackupUrl, Bucket};
use crate::context::Context;
use crate::context::client::Access;
use crate::database::{Database, bytes_of, system_key};

const PAUSE: Duration = Duration::from_secs(10);
const MAX_CREATION: Duration = Duration::from_mins(30);
const TIMEOUT: Duration = Duration::from_mins(1);
/// The key with the time at which an agent has begun to start a backup, in seconds since 1970.
const TURN: &str = "backup-start";
/// Longer than `fdbbackup status` and `fdbbackup start` can take together.
const MAX_TURN: Duration = Duration::from_mins(2);
const MAX_DRIFT_MILLISECONDS: u64 = 1000;
const MAX_POINT_DISTANCE_MILLISECONDS: i64 = 6 * 60 * 60 * 1000;

/// Runs `backup_agent`, and only ends if that does.
pub(crate) async fn run(context: &Context) -> Result<()> {
    let file = context.require("FDB_CLUSTER_FILE")?;
    let database = Database::new(context, &file);
    let mut keeper = Keeper::new(database)?;
    // `backup_agent` would exit, and each restart of a new database's pod would count as a crash.
    let deadline = context.host.uptime() + MAX_CREATION;
    while database.has_empty_file().await && context.host.uptime() < deadline {
        context.host.sleep(PAUSE).await;
    }
    let command = ["backup_agent", "-C", &file];
    tokio::select! {
        error = context.keep_running(&command) => Err(error),
        error = context.repeat("The backup", PAUSE, async || keeper.round().await) => Err(error),
    }
}

/// A version that the database had reached at a time, in milliseconds since 1970.
#[derive(Clone, Copy)]
struct Point {
    time: i64,
    version: i64,
}

impl Point {
    /// Versions grow by 1,000 in a millisecond, but jump at each recovery.
    fn continues(self, earlier: Self) -> bool {
        let offset = |point: Self| point.version / 1000 - point.time;
        offset(self).abs_diff(offset(earlier)) <= MAX_DRIFT_MILLISECONDS
            && self.time - earlier.time <= MAX_POINT_DISTANCE_MILLISECONDS
    }
}

impl fmt::Display for Point {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.time, self.version)
    }
}

/// What it has written into one backup.
#[derive(Default)]
struct Notes {
    backup: String,
    noted: Option<Point>,
    /// The point of the last round.
    previous: Option<Point>,
    master_key: Option<String>,
}

pub(crate) struct Keeper<'a> {
    database: Database<'a>,
    url: BackupUrl,
    snapshot_seconds: u64,
    notes: Notes,
}

impl<'a> Keeper<'a> {
    pub(crate) fn new(database: Database<'a>) -> Result<Self> {
        let interval = database.context.require("SNAPSHOT_INTERVAL")?;
        let seconds = interval.strip_suffix('s').and_then(|it| it.parse().ok());
        Ok(Self {
            database,
            url: database.context.require("FDB_BACKUP_URL")?.parse()?,
            snapshot_seconds: seconds.context("write SNAPSHOT_INTERVAL like 86400s")?,
            notes: Notes::default(),
        })
    }

    pub(crate) async fn round(&mut self) -> Result<()> {
        // Only a commit has an exact version.
        let (is_locked, has_operation, version) = self
            .database
            .transact(Access::Admin, async |transaction| {
                let lock = transaction.get(&bytes_of(Key::Lock)).await?;
                let operation = transaction.get(&bytes_of(Key::Operation)).await?;
                transaction.set(&system_key("clock"), b"1");
                Ok((
                    lock.is_some(),
                    operation.is_some(),
                    transaction.commit().await?,
                ))
            })
            .await?;
        // The time comes after it, so a restore never includes a later commit.
        let time = self.database.context.host.now().as_millis().try_into()?;

        let name = match self.database.backup_status().await? {
            BackupStatus::Running {
                name,
                snapshot_interval,
                ..
            } => {
                if is_locked && self.is_standby().await? {
                    self.fdbbackup("abort", &[]).await?;
                } else if snapshot_interval.is_some_and(|it| it != self.snapshot_seconds) {
                    let seconds = self.snapshot_seconds.to_string();
                    self.fdbbackup("modify", &["--snapshot-interval", &seconds])
                        .await?;
                }
                name.context("the running backup is not in a bucket")?
            }
            _ if is_locked || has_operation => return Ok(()),
            BackupStatus::Stopped | BackupStatus::Completed { .. } => {
                if !withheld::release(self.database, &self.url).await? {
                    return Ok(());
                }
                let Some(name) = self.start_in_turn().await? else {
                    return Ok(());
                };
                name
            }
        };
        self.note(name, Point { time, version }).await
    }

    async fn is_standby(&self) -> Result<bool> {
        let status = self.database.replication_status().await?;
        let replication = parse_replication(&status);
        let replication = replication.context("cannot read the output of `fdbdr status`")?;
        Ok(replication.is_running())
    }

    /// Returns the name of the new backup, or `None` if another agent starts it.
    ///
    /// FoundationDB writes a backup's name into the bucket before it commits the start. If two
    /// agents start at once, the loser therefore leaves an empty backup, which can have the newer
    /// name and hide the real backup from the daily check.
    async fn start_in_turn(&self) -> Result<Option<String>> {
        if !self.take_turn().await? {
            return Ok(None);
        }
        let start = async {
            // The other agent can have had a whole turn since this one read the status.
            match self.database.backup_status().await? {
                BackupStatus::Running { .. } => Ok(None),
                _ => self.start().await.map(Some),
            }
        };
        let started = start.await;
        let end_turn = self.database.transact(Access::Admin, async |transaction| {
            transaction.clear(&system_key(TURN));
            transaction.commit().await
        });
        // A turn that cannot be ended expires.
        drop(end_turn.await);
        started
    }

    async fn take_turn(&self) -> Result<bool> {
        let now = self.database.context.host.now().as_secs();
        self.database
            .transact(Access::Admin, async |transaction| {
                let stored = transaction.get(&system_key(TURN)).await?;
                let since = stored.and_then(|bytes| String::from_utf8(bytes).ok()?.parse().ok());
                if since.is_some_and(|since| now.abs_diff(since) < MAX_TURN.as_secs()) {
                    return Ok(false);
                }
                transaction.set(&system_key(TURN), now.to_string().as_bytes());
                transaction.commit().await.map(|_| true)
            })
            .await
    }

    /// Returns the name of the new backup.
    async fn start(&self) -> Result<String> {
        let now = self.database.context.host.now();
        let name = naming::new(self.url.name(), now, Purpose::Continuous)?;
        let url = self.url.with_name(&name).to_string();
        let seconds = self.snapshot_seconds.to_string();
        let options = [
            "--destcontainer",
            &url,
            "--snapshot-interval",
            &seconds,
            "--no-stop-when-done",
        ];
        self.fdbbackup("start", &options).await?;
        // A restore that has begun meanwhile has not seen this backup.
        if self.database.values().await?.has(Key::Operation)? {
            self.fdbbackup("abort", &[]).await?;
        }
        Ok(name)
    }

    async fn fdbbackup(&self, action: &str, options: &[&str]) -> Result<()> {
        let host = &self.database.context.host;
        let command = [&["fdbbackup", action, "-C", self.database.file], options].concat();
        host.print(host.output(&command, TIMEOUT).await?.trim());
        Ok(())
    }

    async fn note(&mut self, name: String, point: Point) -> Result<()> {
        if name != self.notes.backup {
            self.notes = Notes {
                backup: name,
                ..Notes::default()
            };
        }
        // The points on both sides of a jump are enough.
        if !self.notes.noted.is_some_and(|noted| point.continues(noted)) {
            let points = self.notes.previous.into_iter().chain([point]);
            self.write(Folder::Timeline, points.map(|it| it.to_string()))
                .await?;
            self.notes.noted = Some(point);
        }
        self.notes.previous = Some(point);

        // `restore` compares the fingerprint, because the data is useless without its master key.
        let master_key = cluster_key(self.database.context).await?;
        if master_key != self.notes.master_key {
            self.write(Folder::MasterKey, master_key.iter().cloned())
                .await?;
            self.notes.master_key = master_key;
        }
        Ok(())
    }

    async fn write(&self, folder: Folder, names: impl Iterator<Item = String>) -> Result<()> {
        let write = async {
            let bucket = Bucket::open(self.database.context, &self.url).await?;
            let backup = Backup::new(&bucket, &self.notes.backup);
            for name in names {
                backup.note(folder, &name).await?;
            }
            Ok(())
        };
        let result = tokio::time::timeout(TIMEOUT, write).await;
        result.context("the bucket does not answer")?
    }
}
