//! How the cloud and the other nodes recognize a machine: by its ID, and by its CAs.

use serde::{Deserialize, Serialize};

/// The cloud's ID of a machine.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct MachineId(pub String);

/// The CAs of a node, in the order of a rotation. Outside a rotation, all nodes have
/// [`Trust::New`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Trust {
    /// It does not accept the new CAs.
    Old,
    /// It uses the old CAs, and also accepts the new ones.
    OldAndNew,
    /// It uses the new CAs, and also accepts the old ones.
    NewAndOld,
    /// It knows only the new CAs.
    New,
}

impl Trust {
    /// Returns whether the new CAs issue certificates. A machine with such user data needs no other
    /// replacement.
    pub fn has_new_keys(self) -> bool {
        self >= Self::NewAndOld
    }
}
