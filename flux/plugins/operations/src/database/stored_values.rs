//! What commands store in a database, for the next run and for people.

use inferadb_recovery::Loss;
use serde::{Deserialize, Serialize};

use super::timeline::Timestamp;

/// The value of the key `lease`.
#[derive(Clone, Debug, Deserialize, PartialEq, Eq, Serialize)]
pub(crate) struct Holder {
    pub(crate) person: String,
    /// Distinguishes the runs of one person, so that a new run stops an earlier one that only
    /// paused.
    pub(crate) run: u64,
}

/// The last `replicate` or `restore`. It stays after the end of the command.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct Details {
    pub(crate) person: String,
    pub(crate) started: Timestamp,
    /// The verified backup that ends with the replaced data.
    pub(crate) undo: Option<String>,
    pub(crate) restore: Option<RestorePoint>,
}

impl Details {
    /// Returns `fdbrestore`'s name for the restore.
    pub(crate) fn tag(&self) -> String {
        format!("restore-{}", self.started.0)
    }
}

/// What a restore reads.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct RestorePoint {
    /// The options of the command, as the user has written them.
    pub(crate) options: String,
    pub(crate) backup: String,
    pub(crate) url: String,
    pub(crate) version: i64,
    pub(crate) time: Option<Timestamp>,
}

/// The failover that has begun the current epoch.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct Outcome {
    pub(crate) person: String,
    pub(crate) loss: Loss,
    /// The last heartbeat of the promoted copy, by the clock of the old region.
    pub(crate) last_write: Option<Timestamp>,
    /// The regions that could still accept writes.
    pub(crate) unlocked: Vec<String>,
}
