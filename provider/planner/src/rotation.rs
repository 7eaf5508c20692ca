//! The stages of a rotation of the CAs.
//!
//! Two facts of Talos decide their order.
//!
//! A pod gets only the issuing CA, and only when it starts. So workers are replaced after the
//! control plane. Otherwise, their pods would start with the old CA, and soon fail to verify the
//! API servers.
//!
//! A worker's Talos API asks the control plane which clients to accept only when its own CAs change
//! (`controllers/secrets/api.go`). So the control plane always changes first. Otherwise, workers
//! would keep accepting the old credentials.

use crate::identity::Trust;
use crate::observation::{Machine, Observation};
use crate::spec::NodeName;

/// How far a rotation has come.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rotation {
    /// Not all nodes accept the new CAs. Nothing stores their keys yet.
    Accepting,
    ReplacingControlPlane,
    ReplacingWorkers,
    /// The control plane drops the old CAs.
    Dropping,
    /// No node needs the old CAs.
    Complete,
}

impl Rotation {
    pub(crate) fn of(observed: &Observation) -> Self {
        let control_plane = || {
            observed
                .machines
                .iter()
                .filter(|machine| machine.is_control_plane())
        };
        // A machine counts as having the new keys only if its user data has them. Otherwise, the
        // rotation could end while the user data still stores the old CAs.
        let has = |machine: &Machine, trust: Trust| {
            machine.trust >= trust && (machine.has_current_secrets || !trust.has_new_keys())
        };
        // Includes what the groups launch, and their detached machines. A node that is left out
        // would be cut off from the cluster by the next stage.
        let all_have = |trust: Trust| {
            let mut launched = observed
                .groups
                .iter()
                .flat_map(|group| group.nodes.iter().chain([&group.launches]));
            // A failed worker is replaced anyway. Waiting for it to accept the new CAs would block
            // the rotation.
            let is_excused =
                |machine: &Machine| !trust.has_new_keys() && machine.is_failed_worker();
            observed
                .machines
                .iter()
                .all(|machine| has(machine, trust) || is_excused(machine))
                && launched.all(|node| *node >= Some(trust))
                && observed.detached.is_empty()
        };
        // From the last stage to the first, so that a straggler cannot take the other machines back
        // to CAs that they have dropped.
        if !observed.rotates_cas || control_plane().all(|machine| has(machine, Trust::New)) {
            Self::Complete
        } else if all_have(Trust::NewAndOld)
            || control_plane().any(|machine| has(machine, Trust::New))
        {
            Self::Dropping
        } else if control_plane().all(|machine| has(machine, Trust::NewAndOld)) {
            Self::ReplacingWorkers
        } else if all_have(Trust::OldAndNew)
            || observed
                .machines
                .iter()
                .any(|machine| machine.has_current_secrets)
        {
            Self::ReplacingControlPlane
        } else {
            Self::Accepting
        }
    }

    pub(crate) fn trust_of_workers(self) -> Trust {
        match self {
            Self::Accepting | Self::ReplacingControlPlane => Trust::OldAndNew,
            Self::ReplacingWorkers | Self::Dropping => Trust::NewAndOld,
            Self::Complete => Trust::New,
        }
    }

    /// Returns the CAs of a new machine.
    pub(crate) fn trust_of_new(self, node: &NodeName) -> Trust {
        match self {
            _ if !node.is_control_plane() => self.trust_of_workers(),
            Self::Accepting => Trust::OldAndNew,
            Self::ReplacingControlPlane | Self::ReplacingWorkers => Trust::NewAndOld,
            Self::Dropping | Self::Complete => Trust::New,
        }
    }
}
