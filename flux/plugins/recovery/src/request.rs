//! What a person asks for.

use crate::stamp::{Identity, Name};

/// A command with its options.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Request {
    /// Makes a region the active one.
    Failover {
        /// The region.
        to: Name,
        /// How its database is unlocked.
        method: Method,
        /// Unrelated data that the person gives up.
        discard: Vec<Identity>,
    },
    /// Makes a region a standby.
    Replicate {
        /// `None` for the only region that does not have the newest data.
        standby: Option<Name>,
        /// Whether a standby that replicates gets a new copy too.
        rebuilds: bool,
    },
    /// Replaces the data of a region with a backup.
    Restore(Name),
    /// Cancels a failover to a region.
    AbortFailover(Name),
    /// Cancels `replicate` in a region, or in any region.
    AbortReplicate(Option<Name>),
    /// Stops the restore of a region.
    AbortRestore(Name),
    /// Makes a region independent of the standby of a drill.
    EndDrill(Name),
    /// Makes the environment independent of a region, which is then deleted.
    Retire {
        /// The region.
        region: Name,
        /// Whether the person gives up its data if it does not answer.
        is_lost: bool,
    },
    /// Gives a region a new, empty database.
    Create {
        /// The region.
        region: Name,
        /// Whether Git gives it the role `active`.
        is_active: bool,
    },
}

/// How a standby is unlocked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Method {
    /// A switch if it is possible, or else a promotion.
    Best,
    /// A promotion.
    Promotion,
    /// A promotion that writes to no other database, for a source that answers but cannot commit.
    WithoutLock,
    /// A promotion that waits for the last commit, as in a drill.
    WithoutLoss,
}

impl Request {
    /// Returns a failover that discards nothing.
    pub fn failover(to: Name, method: Method) -> Self {
        Self::Failover {
            to,
            method,
            discard: Vec::new(),
        }
    }

    /// Returns `replicate` without options.
    pub fn replicate(standby: Name) -> Self {
        Self::Replicate {
            standby: Some(standby),
            rebuilds: false,
        }
    }
}
