//! The keys of a database that its pods decide by.

use crate::database::Operation;
use crate::stamp::{Name, Stamp};

/// The keys of a database, as read at one commit version. [`crate::Database`] describes the fields
/// that both types have.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[expect(missing_docs, reason = "see `Database`")]
pub struct Keys {
    /// `None` until its heartbeat has stored it.
    pub region: Option<Name>,
    pub stamp: Option<Stamp>,
    pub fence: Option<Stamp>,
    pub source: Option<Stamp>,
    pub is_locked: bool,
    pub is_sealed: bool,
    pub is_restored: bool,
    pub activity: Activity,
}

/// What an unfinished command means for the pods.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Activity {
    /// No command is unfinished.
    #[default]
    Idle,
    /// The database serves, but has no heartbeat and starts no backup.
    Paused,
    /// The command replaces or promotes the data.
    Busy,
}

impl From<Operation> for Activity {
    fn from(operation: Operation) -> Self {
        match operation {
            Operation::RemovingStandbys | Operation::Manual => Self::Paused,
            Operation::Failover { .. } | Operation::Replicate(_) | Operation::Restore { .. } => {
                Self::Busy
            }
        }
    }
}

impl Keys {
    pub(super) fn is_busy(&self) -> bool {
        self.activity == Activity::Busy
    }

    /// Whether its data is being replaced, or waits for a promotion. Its stamp then proves nothing.
    pub(super) fn is_withdrawn(&self) -> bool {
        self.is_busy() || self.is_restored
    }

    /// Whether its epoch names its own region.
    pub(super) fn has_own_epoch(&self) -> bool {
        self.stamp
            .is_some_and(|stamp| Some(stamp.epoch.region) == self.region)
    }

    /// Whether it has yielded to other data.
    pub fn is_fenced(&self) -> bool {
        let pair = self.stamp.zip(self.fence);
        pair.is_some_and(|(own, fence)| own.is_fenced_by(fence))
    }
}

/// Reads a stamp such as `A.1.nyc1`.
#[cfg(test)]
pub(super) fn stamp(text: &str) -> Stamp {
    let text = text.replace('A', "00000000000000aa");
    text.replace('B', "00000000000000bb").parse().unwrap()
}

/// Reads keys such as `stamp=A.1.nyc1 lock`.
#[cfg(test)]
pub(super) fn keys(region: &str, text: &str) -> Keys {
    let mut keys = Keys {
        region: region.parse().ok(),
        ..Keys::default()
    };
    for word in text.split_whitespace() {
        match word.split_once('=').unwrap_or((word, "")) {
            ("region", name) => keys.region = name.parse().ok(),
            ("stamp", text) => keys.stamp = Some(stamp(text)),
            ("fence", text) => keys.fence = Some(stamp(text)),
            ("source", text) => keys.source = Some(stamp(text)),
            ("lock", _) => keys.is_locked = true,
            ("seal", _) => keys.is_sealed = true,
            ("restored", _) => keys.is_restored = true,
            ("manual", _) => keys.activity = Operation::Manual.into(),
            ("busy", _) => keys.activity = Operation::Replicate(crate::Stage::Intact).into(),
            _ => panic!("{word}"),
        }
    }
    keys
}
