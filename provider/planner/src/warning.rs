//! What remains wrong or risky after all steps.

use semver::Version;

use crate::spec::NodeName;

/// A difference from the spec that no step removes, or a risk of the result.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Warning {
    /// The node is unhealthy, and stays.
    NotRepaired(NoRepair, NodeName),
    /// The node is down, but not yet for long enough to be replaced.
    Down(NodeName),
    /// The node keeps this version of Talos, because nodes are not downgraded.
    NewerTalos(NodeName, Version),
    /// This zone has the majority of etcd's members, although the control plane could use others.
    MajorityInZone(String),
    /// The volume of this claim loses its last node, which the user has accepted.
    LostVolume(String),
    /// This budget refuses an eviction that a step needs.
    BlockingBudget(String),
    /// Revoked credentials work on this node, until it has the specified machine config.
    RevokedCas(NodeName),
    /// The steps depend on members of etcd that do not respond.
    NoQuorum,
    /// etcd refuses all writes.
    EtcdFull,
    /// The cluster loses its last worker.
    NoWorkers,
}

/// Why an unhealthy node is not replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum NoRepair {
    /// It has the only copy of etcd's data.
    OnlyMember,
    /// It has a local volume.
    LocalVolume,
    /// Other control-plane nodes are unhealthy or missing too.
    ControlPlane,
    /// More nodes of its pool are unhealthy than `max_unavailable`.
    Pool,
    /// So many other nodes are unhealthy that the cause is probably not the machine.
    Cluster,
    /// The limit of disruption forbids it, or another reason held when the apply was planned.
    NotPlanned,
    /// The user lists the machines, so there is no other to take its place.
    Listed,
}
