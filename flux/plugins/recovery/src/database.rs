//! What is observed of one database.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::loss::Loss;
use crate::stamp::{Name, Stamp};

/// A commit version. It grows by a million for each second in which its database runs, whatever the
/// clocks say. Only versions of one database can be compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Version(pub u64);

impl Version {
    /// Returns the time since `earlier`, or `None` if `earlier` is in fact the later version.
    pub fn since(self, earlier: Self) -> Option<Duration> {
        self.0.checked_sub(earlier.0).map(Duration::from_micros)
    }
}

/// The state of a database that has answered. `docs/operate/fencing.md` lists the keys behind the
/// fields.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Database {
    /// Its region.
    pub name: Name,
    /// The stamp in its data.
    pub stamp: Option<Stamp>,
    /// Whether clients have stored no key in it.
    pub is_empty: bool,
    /// Whether it refuses clients.
    pub is_locked: bool,
    /// The stamp of the newer or preferred data because of which it was locked.
    pub fence: Option<Stamp>,
    /// In a standby, the stamp of the data that it copies. In the active region, the epoch that a
    /// failover has announced.
    pub source: Option<Stamp>,
    /// The highest counter that was known before its data was replaced. Without this, deleting the
    /// stamp would let a later epoch reuse a counter.
    pub ceiling: u32,
    /// Whether its data is from a backup, and waits for a promotion.
    pub is_restored: bool,
    /// The command that has not finished.
    pub operation: Option<Operation>,
    /// Identifies the last `replicate` or `restore` that has begun there.
    pub last_attempt: Option<i64>,
    /// Who may change it.
    pub lease: Lease,
    /// The replication into it.
    pub replication: Replication,
    /// The standbys for which it keeps all mutations.
    pub feeds: Vec<Name>,
    /// Whether it keeps mutations for, or waits for, a standby that has not answered.
    pub has_silent_standby: bool,
    /// Its current version.
    pub version: Version,
    /// The active region's version at the last heartbeat in this data. The data has all commits
    /// before that version.
    pub heartbeat: Option<Version>,
    /// A heartbeat that was written after the lock. A copy that has it also has the last commit.
    pub seal: Option<Version>,
    /// How long ago its copy was last current, if it could measure that on its own.
    pub age: Option<Duration>,
    /// What `fdbrestore` says about the restore in `operation`.
    pub restore: RestoreState,
    /// Whether its unfinished or unreported restore has the options of this command.
    pub has_same_restore: bool,
    /// Whether its pods activate it when the restore ends.
    pub is_delegated: bool,
    /// Whether the outcome of its last command has not been shown yet.
    pub is_unreported: bool,
}

/// A command that has begun to change a database. The database stores it, so anybody can resume it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, Serialize)]
pub enum Operation {
    /// The database becomes the active one. This can no longer be cancelled.
    Failover {
        /// The counter of its new epoch.
        counter: u32,
        /// Whether the replication is reversed.
        is_switch: bool,
        /// The loss that the person has accepted.
        loss: Loss,
        /// Whether its source could still accept writes at the decision.
        is_source_open: bool,
    },
    /// The database becomes a standby.
    Replicate(Stage),
    /// The database gets the data of a backup.
    Restore {
        /// What has happened to the earlier data.
        stage: Stage,
        /// Whether it accepted writes before the restore, so that an abort may unlock it.
        was_writer: bool,
        /// Whether it was the active region, so that the restored data may serve without a
        /// promotion.
        may_serve: bool,
    },
    /// The database stops keeping mutations for its standbys.
    RemovingStandbys,
    /// Somebody works by hand, or with another version of the plugin.
    Manual,
}

/// The state of the data that a command replaces.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, Serialize)]
pub enum Stage {
    /// The data is unchanged.
    Intact,
    /// The data is an unfinished copy or restore, and is not worth saving.
    Incomplete,
    /// The old data is deleted. Whatever the database has now comes from the new copy or restore.
    Cleared,
}

/// Who may change a database.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Lease {
    /// Nobody holds the lease, it has expired, or an earlier run of the same person has it.
    Available,
    /// This run.
    Ours,
    /// Another person.
    Taken,
}

/// The replication into a database.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Replication {
    /// It has never run, or was aborted.
    None,
    /// No agent has started it yet.
    Submitted,
    /// The first copy is under way.
    Copying,
    /// The data is consistent, but can be of any age.
    Complete,
    /// A switch has ended it, with all commits until this version of the source.
    Switched(Version),
    /// An abort has not finished.
    Aborting,
}

impl Replication {
    /// Whether `fdbdr abort` has something to do.
    pub fn is_running(self) -> bool {
        !matches!(self, Self::None | Self::Switched(_))
    }

    pub(crate) fn is_first_copy(self) -> bool {
        matches!(self, Self::Submitted | Self::Copying)
    }
}

/// The work of the backup agents on a restore.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum RestoreState {
    /// No restore has started.
    NotStarted,
    /// The database is locked, and has part of the data.
    Running,
    /// The database has all data of the backup.
    Completed,
    /// The restore was stopped, and the database keeps part of the data.
    Aborted,
}

impl Database {
    pub(crate) fn stage(&self) -> Option<Stage> {
        match self.operation? {
            Operation::Replicate(stage) | Operation::Restore { stage, .. } => Some(stage),
            Operation::Failover { .. } | Operation::RemovingStandbys | Operation::Manual => None,
        }
    }

    /// Whether it has a consistent state of all data, and not just part of a copy or restore.
    pub fn is_intact(&self) -> bool {
        match self.stage() {
            Some(Stage::Incomplete) => false,
            Some(Stage::Cleared) => self.replication == Replication::Complete,
            // A first copy is incomplete. The exception is the reverse replication after a switch,
            // which starts from the complete data of the previous epoch.
            None if self.replication.is_first_copy() => {
                self.stamp.is_some() && self.stamp != self.source
            }
            Some(Stage::Intact) | None => true,
        }
    }

    /// Returns the stamp of data that could be served. Incomplete data has none. Neither has a new,
    /// empty database, or a rebuilt region could be preferred to the real data.
    pub fn data(&self) -> Option<Stamp> {
        self.stamp.filter(|stamp| {
            self.is_intact() && (stamp.is_established() || !self.is_empty || self.is_restored)
        })
    }

    /// Whether it has the original of its epoch, and not a copy.
    pub(crate) fn is_original(&self) -> bool {
        let is_own = |stamp: Stamp| stamp.epoch.region == self.name;
        self.stamp.is_some_and(is_own) && self.is_intact() && !self.is_restored
    }

    /// Whether its gate lets clients write.
    pub fn is_writer(&self) -> bool {
        let is_idle = matches!(
            self.operation,
            None | Some(Operation::RemovingStandbys | Operation::Manual)
        );
        self.is_original() && is_idle && !self.is_locked
    }

    /// Whether it has yielded to other data.
    pub fn is_fenced(&self) -> bool {
        let pair = self.stamp.zip(self.fence);
        pair.is_some_and(|(own, fence)| own.is_fenced_by(fence))
    }

    /// Whether it has yielded to data with another identity.
    pub(crate) fn is_discarded(&self) -> bool {
        let pair = self.stamp.zip(self.fence);
        pair.is_some_and(|(own, fence)| own.identity != fence.identity)
    }

    /// Returns the epoch that a failover has announced in this database. The failover may have
    /// stopped before that epoch began.
    pub(crate) fn successor(&self) -> Option<Stamp> {
        self.source.filter(|_| self.is_original())
    }

    /// Returns the counter of an unfinished failover to it.
    pub(crate) fn promised_counter(&self) -> Option<u32> {
        match self.operation {
            Some(Operation::Failover { counter, .. }) => Some(counter),
            _ => None,
        }
    }

    /// Whether it gets all commits of `source`. Its own replication status is not enough: that
    /// still says "complete" after the source has removed this standby, or was rebuilt.
    pub(crate) fn follows(&self, source: &Self) -> bool {
        let is_fed = match self.replication {
            Replication::Submitted => true,
            Replication::Copying | Replication::Complete => source.feeds.contains(&self.name),
            Replication::None | Replication::Switched(_) | Replication::Aborting => false,
        };
        is_fed && self.source.is_some() && self.source == source.stamp
    }
}
