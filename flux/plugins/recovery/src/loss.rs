//! What a promotion can lose.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The commits from before a promotion that the promoted copy does not have.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Deserialize, Serialize)]
pub enum Loss {
    /// No commit is lost.
    #[default]
    None,
    /// All lost commits are within a period of this length.
    AtMost(Duration),
    /// Any number of commits can be lost.
    Unbounded(Doubt),
}

/// Why a loss has no bound.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, Serialize)]
pub enum Doubt {
    /// The data is from a backup.
    Restored,
    /// Another region may have accepted writes in a later epoch.
    LaterEpoch,
    /// The source has removed this standby.
    Gap,
    /// The age of the copy cannot be measured without trusting a clock.
    UnknownAge,
}

/// The loss that a person accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Limit {
    /// A loss with this bound, or a lower one.
    AtMost(Duration),
    /// Also a loss without a bound.
    Any,
}

impl Limit {
    /// Accepts no loss.
    pub const ZERO: Self = Self::AtMost(Duration::ZERO);

    pub(crate) fn allows(self, loss: Loss) -> bool {
        match (self, loss) {
            (Self::Any, _) | (_, Loss::None) => true,
            (Self::AtMost(limit), Loss::AtMost(bound)) => bound <= limit,
            (Self::AtMost(_), Loss::Unbounded(_)) => false,
        }
    }
}
