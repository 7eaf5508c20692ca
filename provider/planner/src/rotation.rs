//! The stages of a rotation of the CAs.
//!
//! Two facts of Talos decide their order. A pod gets only the issuing CA, when it starts, so
//! workers are replaced after the control plane. A worker's Talos API asks the control plane which
//! clients to accept whenever its own CAs change (`controllers/secrets/api.go`), so the control
//! plane always changes first.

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
        let has = |machine: &Machine, trust: Trust| {
            machine.trust >= trust && (machine.has_current_secrets || !trust.has_new_keys())
        };
        let all_have = |trust: Trust| {
            let mut launched = observed
                .groups
                .iter()
                .flat_map(|group| group.nodes.iter().chain([&group.launches]));
            // A failed worker is replaced anyway, so it need not accept the new CAs first.
            let is_excused =
                |machine: &Machine| !trust.has_new_keys() && machine.is_failed_worker();
            observed
                .machines
                .iter()
                .all(|machine| has(machine, trust) || is_excused(machine))
                && launched.all(|node| *node >= Some(trust))
                && observed.detached.is_empty()
        };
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
