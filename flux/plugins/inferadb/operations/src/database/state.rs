//! What the commands need to know about a database.

use inferadb_terminal::error::{Error, Result};
use serde::{Deserialize, Serialize};

use super::timeline::Timestamp;
use crate::output::one_line;

#[derive(Debug)]
pub(crate) struct State {
    /// Whether it refuses clients.
    pub(crate) is_locked: bool,
    /// Whether it has no key but the heartbeat.
    pub(crate) is_empty: bool,
    /// A time before which all commits of the active region are in this database.
    pub(crate) heartbeat: Option<Timestamp>,
    /// When the last failover to it began. Of two unlocked databases, the later one is the active
    /// one.
    pub(crate) activated: Option<Timestamp>,
    /// Whether a standby has contacted it since it became active.
    pub(crate) has_standby: bool,
    /// A restore whose data clients already use, but whose command has not ended. Resuming it must
    /// not delete their commits.
    pub(crate) served_restore: Option<RestoreProgress>,
    pub(crate) operation: Option<Operation>,
}

/// A command that has not finished. It is stored in the database that it changes, so anybody can
/// resume it.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) enum Operation {
    /// This database becomes the active one.
    Failover {
        started: Timestamp,
        is_switch: bool,
    },
    /// This database becomes a standby.
    Failback {
        stage: FailbackStage,
        saved_as: Option<String>,
    },
    Restore(RestoreProgress),
    /// This standby has restored data, and waits for its promotion.
    Restored,
    /// This database stops replicating to the region of a drill.
    EndOfDrill,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, Serialize)]
pub(crate) enum FailbackStage {
    Saving,
    /// The data is saved and no earlier replication runs, so a running one is the new one.
    Copying,
}

#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct RestoreProgress {
    /// The command's options.
    pub(crate) request: String,
    pub(crate) stage: RestoreStage,
    /// `fdbrestore`'s name for this restore.
    pub(crate) tag: String,
    pub(crate) backup: String,
    pub(crate) url: String,
    pub(crate) version: i64,
    pub(crate) time: Option<Timestamp>,
    /// The backup that ends with the replaced data.
    pub(crate) undo: Option<String>,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, Serialize)]
pub(crate) enum RestoreStage {
    /// The data is unchanged.
    Preparing,
    Replacing,
    /// Clients use the data.
    Serving,
    /// The data is incomplete, until another restore replaces it.
    Aborted,
}

/// The replication into a database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Replication {
    None,
    /// No agent has started it yet.
    Submitted,
    /// The first copy is under way, so the data is inconsistent.
    Copying,
    /// The data is consistent, but can be of any age.
    Complete,
    /// A switch has ended it, with all commits until this version of the source.
    Switched(i64),
    /// An abort has not finished.
    Aborting,
}

impl Replication {
    /// Reads the output of `fdbdr status` (`getStatus` in
    /// `fdbclient/DatabaseBackupAgent.actor.cpp`).
    pub(super) fn parse(output: &str) -> Result<Self> {
        let line = output.lines().next().unwrap_or_default();
        let states = [
            ("No previous backups", Self::None),
            ("has been aborted", Self::None),
            ("has been partially aborted", Self::Aborting),
            ("(just started)", Self::Submitted),
            ("is NOT a complete copy", Self::Copying),
            ("is a complete copy", Self::Complete),
        ];
        let version = line
            .split_once("completed at version ")
            .and_then(|(_, rest)| rest.trim_end_matches('.').parse().ok());
        let state = version
            .map(Self::Switched)
            .or_else(|| Some(states.iter().find(|(text, _)| line.contains(text))?.1));
        state.ok_or_else(|| {
            Error::unreachable(format!(
                "`fdbdr status` printed no known state: {}",
                one_line(output, 200)
            ))
        })
    }

    /// Whether `fdbdr abort` has something to do.
    pub(crate) fn is_running(self) -> bool {
        !matches!(self, Self::None | Self::Switched(_))
    }
}
