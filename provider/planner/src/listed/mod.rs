//! Machines that the user lists by address, and that no cloud creates.
//!
//! Nothing here can be undone or replaced, so each erasure has three guards: the plan has named it
//! ([`Erasures`]), the machine at the address is the right one ([`InventoryEntry`]), and the disk
//! is the right one ([`check_install`], [`check_volumes`]).
//!
//! The *inventory* has an *entry* for each machine of the cluster, which binds the name of its node
//! to the UUID of its hardware. A *block* is a `machine` block of the configuration.

mod erasures;
mod install;
mod inventory;
mod reassignments;
mod volumes;

pub use self::erasures::{Erasures, VolumeDisks};
pub use self::install::{
    DiskRequest, DiskSelector, HardDisk, InstallRefusal, InstallRequest, Signature, WaitingMachine,
    check_install,
};
pub use self::inventory::{Answer, InventoryEntry, Presence, Reset, ResetRefusal, Stage};
pub use self::reassignments::{Place, Reassignment, reassignments};
pub use self::volumes::{Effect, Usage, VolumeRequest, VolumeWrite, check_volumes};
