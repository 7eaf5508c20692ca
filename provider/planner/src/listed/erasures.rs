//! What a plan allows its apply to erase.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::install::HardDisk;
use super::inventory::{Answer, InventoryEntry, Presence, Reset, ResetRefusal, Stage};
use crate::identity::MachineId;

/// The machines whose disks an apply may write to. The default allows none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Erasures {
    /// The nodes that get their first machine config, and with it Talos.
    pub installs: BTreeSet<String>,
    /// The machines that are reset.
    pub resets: BTreeSet<MachineId>,
    /// The disks that new volumes may take, by node.
    pub volumes: BTreeMap<String, VolumeDisks>,
}

/// What a plan has said about the disks of a node's new volumes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum VolumeDisks {
    /// It has named these, by [`HardDisk::name`].
    Named(BTreeSet<String>),
    /// It could not ask the machine, and has said so.
    Unchecked,
}

impl Erasures {
    /// Returns the installations and resets that follow from comparing the names of the configured
    /// nodes with the inventory.
    ///
    /// Only the names decide. So no address, no unknown value and no state of a machine can cause a
    /// reset, or an installation on a machine that has been in the cluster. For example, DHCP gives
    /// general-0 a new address, and the user updates its block. If a new address meant a new
    /// machine, the apply would reset a working node.
    pub fn of(configured: &BTreeSet<String>, inventory: &[InventoryEntry]) -> Self {
        let mut erasures = Self {
            installs: configured.clone(),
            ..Self::default()
        };
        for entry in inventory {
            if !configured.contains(&entry.node) {
                erasures.resets.insert(entry.id.clone());
            } else if entry.stage != Stage::Claimed {
                erasures.installs.remove(&entry.node);
            }
        }
        erasures
    }

    /// Returns whether a new volume of a node may write to a disk.
    ///
    /// The apply may only write to the disks that the plan has shown, unless the plan has said that
    /// it could not look. For example, somebody attaches a disk between the plan and the apply, and
    /// the volume's selector matches it. The user has never seen that disk in a plan, so it is not
    /// allowed.
    pub fn allows_volume_on(&self, node: &str, disk: &HardDisk) -> bool {
        match self.volumes.get(node) {
            Some(VolumeDisks::Named(names)) => names.contains(disk.name()),
            Some(VolumeDisks::Unchecked) => true,
            None => false,
        }
    }
}

impl InventoryEntry {
    /// Decides whether a machine that leaves is reset, by the answer that its address has given
    /// just now.
    ///
    /// A reset goes to an address, and erases whichever machine of the cluster has that address. So
    /// the machine must respond with this entry's UUID, and the plan must have named the reset. For
    /// example, the user removes general-2, but DHCP has swapped its address with the address of
    /// general-0. Without the check, the apply could erase general-0.
    pub fn check_reset(
        &self,
        answer: &Answer,
        is_given_up: bool,
        planned: &Erasures,
    ) -> Result<Reset, ResetRefusal> {
        match self.presence(answer) {
            Presence::Misplaced => Err(ResetRefusal::Misplaced),
            Presence::Responds if planned.resets.contains(&self.id) => Ok(Reset::Erase),
            Presence::Responds => Err(ResetRefusal::NotPlanned),
            _ if self.may_skip_reset(answer, is_given_up) => Ok(Reset::Skip),
            Presence::Waits | Presence::Missing => Err(ResetRefusal::Unreachable),
        }
    }
}
