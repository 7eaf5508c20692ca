//! Machines that the user lists by address, and that no cloud creates.
//!
//! Nothing here can be undone or replaced, so each erasure has three guards: the plan has named it
//! ([`Erasures`]), the machine at the address is the right one ([`InventoryEntry`]), and the disk is the
//! right one ([`check_install`]).

mod erasures;
mod install;
mod inventory;

pub use self::erasures::Erasures;
pub use self::install::{
    DiskRequest, DiskSelector, HardDisk, InstallRefusal, InstallRequest, WaitingMachine,
    check_install,
};
pub use self::inventory::{Answer, InventoryEntry, Presence, Reset, ResetRefusal, Stage};
