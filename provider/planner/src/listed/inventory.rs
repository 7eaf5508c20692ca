//! Whether the machine at an address is the one that the inventory knows.

use serde::{Deserialize, Serialize};

use crate::identity::MachineId;

/// What the inventory says about a machine.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct InventoryEntry {
    /// The ID of the entry.
    pub id: MachineId,
    /// The name of its node.
    pub node: String,
    /// The UUID of its hardware.
    pub uuid: String,
    /// How far it has come.
    pub stage: Stage,
}

/// The stages of a machine. The inventory records `Claimed` before the installation, and
/// `Resetting` before the reset, so that a kill cannot hide either.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Stage {
    /// It may have got its first config, but has never responded with the cluster's certificate.
    Claimed,
    /// It has responded with the cluster's certificate. The provider never again talks to it
    /// without verifying that certificate.
    Known,
    /// It has been drained, has left etcd, and may have been told to reset.
    Resetting,
}

/// What a client with the cluster's CA finds at an address.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Answer {
    /// A machine of the cluster with this UUID.
    Member(String),
    /// A machine in maintenance mode that claims this UUID. Nothing proves that claim, so the
    /// provider does not ask for it at the address of a machine in the stage `Known`.
    Waiting(String),
    /// Nothing, a stranger, or a machine in the middle of an installation or a reset.
    Silence,
}

/// What an [`Answer`] means for a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Presence {
    /// It responds.
    Responds,
    /// It still waits for its first config.
    Waits,
    /// It may be anywhere.
    Missing,
    /// Another machine of the cluster has its address.
    Misplaced,
}

/// What to do with a machine that leaves the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reset {
    /// Erase its system volumes, and then delete its entry.
    Erase,
    /// Only delete its entry.
    Skip,
}

/// Why a machine can neither be reset nor forgotten.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ResetRefusal {
    /// The plan has not named it.
    NotPlanned,
    /// Another machine of the cluster has its address.
    Misplaced,
    /// It does not respond, and the user has not said that it is gone.
    Unreachable,
}

impl InventoryEntry {
    /// Interprets the answer at the machine's address.
    ///
    /// Maintenance mode has no authentication, so only a machine that has never responded as a
    /// member counts as waiting for its config. For example, general-0 is switched off, and a
    /// stranger at its address claims its UUID. If the provider installed general-0 again, it would
    /// send the cluster's secrets to that stranger.
    pub fn presence(&self, answer: &Answer) -> Presence {
        match answer {
            Answer::Member(uuid) if *uuid == self.uuid => Presence::Responds,
            Answer::Member(_) => Presence::Misplaced,
            Answer::Waiting(uuid) if *uuid == self.uuid && self.stage == Stage::Claimed => {
                Presence::Waits
            }
            Answer::Waiting(_) | Answer::Silence => Presence::Missing,
        }
    }

    /// Returns whether the machine may leave the cluster although it does not respond.
    /// `is_given_up` is the user's word that it is gone.
    ///
    /// Without that word, silence is never enough. For example, general-2 is only switched off when
    /// the user removes its block. If its entry were deleted, the machine would keep the cluster's
    /// secrets on its disk, and nothing would record that. Maintenance mode, which anybody can
    /// fake, counts only where the inventory expects it: before the first config, or after a reset.
    pub fn may_skip_reset(&self, answer: &Answer, is_given_up: bool) -> bool {
        let has_no_config = matches!(answer, Answer::Waiting(uuid) if *uuid == self.uuid);
        is_given_up || (has_no_config && self.stage != Stage::Known)
    }
}
