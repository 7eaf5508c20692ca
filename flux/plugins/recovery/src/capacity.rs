//! Whether a database fits on its nodes, and its data on the volumes of the storage servers.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The alert `FoundationDBDiskFilling` pages above this share. FoundationDB itself refuses an
/// exclusion above 90%, but only after its operator has marked the processes for good.
pub(crate) const MAX_PERCENT_AFTER_SHRINK: u64 = 80;

/// The volume of a storage server, in bytes.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub struct Volume {
    /// Its size.
    pub total: u64,
    /// What the server can still fill, including the free pages in its own files.
    pub available: u64,
}

/// A number of nodes on which a redundancy mode does not work.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct TooFewNodes {
    pub(crate) mode: String,
    pub(crate) needed: &'static str,
}

impl fmt::Display for TooFewNodes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { mode, needed } = self;
        write!(
            f,
            "the pool `database` does not fit `{mode}`. Set its `count` to {needed}."
        )
    }
}

/// A redundancy mode of FoundationDB.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Redundancy {
    /// One copy.
    Single,
    /// Survives the loss of a node.
    Double,
    /// Survives the loss of two nodes.
    Triple,
    /// Survives the loss of a zone and one more node.
    ThreeDataHall,
}

impl Redundancy {
    /// Returns how many nodes can fail without a loss of data.
    pub const fn tolerated_nodes(self) -> usize {
        match self {
            Self::Single => 0,
            Self::Double => 1,
            Self::Triple | Self::ThreeDataHall => 2,
        }
    }

    /// Returns how often the database stores each key.
    pub const fn copies(self) -> u64 {
        self.tolerated_nodes() as u64 + 1
    }

    /// Returns the name in FoundationDB and in the environment's file.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Single => "single",
            Self::Double => "double",
            Self::Triple => "triple",
            Self::ThreeDataHall => "three_data_hall",
        }
    }

    /// Returns `None` for a mode that no environment can have.
    pub fn from_name(name: &str) -> Option<Self> {
        let modes = [
            Self::Single,
            Self::Double,
            Self::Triple,
            Self::ThreeDataHall,
        ];
        modes.into_iter().find(|mode| mode.as_str() == name)
    }

    /// Checks that each coordinator can have its own node.
    ///
    /// # Errors
    ///
    /// If the mode does not work on this number of nodes.
    pub fn check_nodes(self, nodes: usize) -> Result<(), TooFewNodes> {
        let (fits, needed) = match self {
            Self::Single => (nodes >= 1, "at least 1"),
            Self::Double => (nodes >= 3, "at least 3"),
            Self::Triple => (nodes >= 5, "at least 5"),
            Self::ThreeDataHall => (
                nodes >= 9 && nodes.is_multiple_of(3),
                "a multiple of 3, at least 9",
            ),
        };
        let mode = self.as_str().to_owned();
        fits.then_some(()).ok_or(TooFewNodes { mode, needed })
    }
}

/// Why a database cannot shrink.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NoRoom {
    /// Fewer servers report a volume than must remain.
    Unknown,
    /// The data needs this share of the remaining volumes.
    Needs {
        /// It is rounded up.
        percent: u64,
    },
}

/// Decides whether the data of `before` storage servers fits on `after` of them.
///
/// The largest volumes count as leaving.
pub(crate) fn check_shrink(volumes: &[Volume], before: usize, after: usize) -> Result<(), NoRoom> {
    let used = |volume: &Volume| u128::from(volume.total.saturating_sub(volume.available));
    let data: u128 = volumes.iter().map(used).sum();
    let mut sizes: Vec<u128> = volumes.iter().map(|volume| volume.total.into()).collect();
    sizes.sort_unstable();
    let room: u128 = sizes.iter().take(after).sum();
    if volumes.len() < after || room == 0 {
        return Err(NoRoom::Unknown);
    }
    // A lost server may be the one that leaves, so its share is estimated from the others.
    let (reporting, all) = (volumes.len() as u128, before.max(volumes.len()) as u128);
    let percent = (100 * data * all).div_ceil(room * reporting);
    match u64::try_from(percent).unwrap_or(u64::MAX) {
        ..=MAX_PERCENT_AFTER_SHRINK => Ok(()),
        percent => Err(NoRoom::Needs { percent }),
    }
}

/// Returns the size of the keys and values that fit on volumes of these sizes. Three copies need
/// five times their size ("Storage space requirements" in FoundationDB's `administration.rst`), and
/// writes stop when a disk is 95% full.
pub fn capacity(sizes: impl IntoIterator<Item = u64>, copies: u64) -> u64 {
    let usable = sizes.into_iter().fold(0, u64::saturating_add) / 100 * 95;
    usable / 5 * 3 / copies.max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn filled(count: usize, total: u64, used: u64) -> Vec<Volume> {
        let available = total - used;
        vec![Volume { total, available }; count]
    }

    #[test]
    fn a_shrink_must_stay_below_the_alert() {
        let needs = |percent| Err(NoRoom::Needs { percent });
        assert_eq!(check_shrink(&filled(9, 100, 70), 9, 5), needs(126));
        assert_eq!(check_shrink(&filled(4, 100, 60), 4, 3), Ok(()));
        assert_eq!(check_shrink(&filled(4, 100, 61), 4, 3), needs(82));
        let mixed = [filled(1, 1000, 100), filled(3, 100, 60)].concat();
        assert_eq!(check_shrink(&mixed, 4, 3), needs(94));
    }

    #[test]
    fn a_server_that_does_not_report_still_has_data() {
        let needs = Err(NoRoom::Needs { percent: 94 });
        assert_eq!(check_shrink(&filled(3, 100, 70), 4, 3), needs);
        assert_eq!(check_shrink(&filled(3, 100, 50), 4, 3), Ok(()));
        assert_eq!(check_shrink(&filled(2, 100, 1), 4, 3), Err(NoRoom::Unknown));
        assert_eq!(check_shrink(&[], 4, 0), Err(NoRoom::Unknown));
    }
}
