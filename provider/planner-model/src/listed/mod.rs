//! A model of machines that the user lists: their addresses, their disks and the inventory.
//!
//! [`check`] applies each of the user's edits in each state that kills and faults can lead to. The
//! apply decides with the product's [`Rules`], and the world knows what the user has meant.

mod apply;
mod search;
mod world;

use planner::listed::{
    Answer, Erasures, HardDisk, InstallRefusal, InstallRequest, InventoryEntry, Presence, Reset,
    ResetRefusal, VolumeRequest, VolumeWrite, WaitingMachine, check_install, check_volumes,
};
use std::collections::BTreeSet;

pub use self::search::{Limits, Report, check};
use crate::Planner;

/// The type of [`check_install`].
pub type CheckInstall = for<'m> fn(
    &InstallRequest,
    &'m WaitingMachine,
    &[InventoryEntry],
) -> Result<Option<&'m HardDisk>, InstallRefusal>;

/// The type of [`check_volumes`].
pub type CheckVolumes = for<'m> fn(
    &[VolumeRequest],
    &'m [HardDisk],
    &BTreeSet<String>,
) -> Result<Vec<VolumeWrite<'m>>, Vec<VolumeWrite<'m>>>;

/// The decisions of an apply. Tests replace one to plant a bug.
#[derive(Clone, Copy)]
#[expect(missing_docs, reason = "named after the product's functions")]
pub struct Rules {
    pub plan: Planner,
    pub erasures: fn(&BTreeSet<String>, &[InventoryEntry]) -> Erasures,
    pub check_install: CheckInstall,
    pub check_volumes: CheckVolumes,
    pub presence: fn(&InventoryEntry, &Answer) -> Presence,
    pub may_skip_reset: fn(&InventoryEntry, &Answer, bool) -> bool,
    pub check_reset: fn(&InventoryEntry, &Answer, bool, &Erasures) -> Result<Reset, ResetRefusal>,
}

impl Rules {
    /// Those that the provider uses.
    pub const PRODUCT: Self = Self {
        plan: planner::plan,
        erasures: Erasures::of,
        check_install,
        check_volumes,
        presence: InventoryEntry::presence,
        may_skip_reset: InventoryEntry::may_skip_reset,
        check_reset: InventoryEntry::check_reset,
    };
}

/// What must never happen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Harm {
    /// An installation or a volume erases data whose loss the user has not accepted for this disk.
    ErasedData,
    /// A machine gets a config that is meant for another one.
    WrongMachine,
    /// A machine is reset that the plan has not named, or that the user still lists.
    UnplannedReset,
    /// A node that has been in the cluster gets a config without verification.
    Unverified,
    /// A machine with the cluster's keys loses its entry, although the user has not given it up.
    Forgotten,
    /// A step drains another machine than its own.
    WrongDrain,
    /// A step costs etcd its quorum.
    LostQuorum,
    /// Without any fault, an apply does not reach the configuration.
    Stuck,
}
