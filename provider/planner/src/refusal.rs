//! Why a cluster cannot reach its spec.

use semver::Version;

use crate::spec::{NodeName, PoolName};

/// A reason to take no further step.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Refusal {
    /// Too few machines of etcd's members exist. Only a restore helps.
    LostQuorum {
        /// Number of members that have a machine.
        existing: usize,
        /// Number of members.
        members: usize,
    },
    /// The change needs these nodes, which are unhealthy and are not replaced.
    Unhealthy(Vec<NodeName>),
    /// Someone else has cordoned these nodes, and too few others could take the evicted pods.
    Cordoned(Vec<NodeName>),
    /// The volumes of these claims would be left without a node on which their pods can run.
    StrandedVolumes(Vec<String>),
    /// The steps change Kubernetes objects, but etcd has no space.
    EtcdFull,
    /// etcd has no quorum without this node, although all members are healthy.
    NeededForQuorum(NodeName),
    /// This cloud deletes a machine before it creates the next one, and the node has the only copy
    /// of etcd's data.
    OnlyMember(NodeName),
    /// No zone can have the nodes of this pool.
    NoZone(PoolName),
    /// The node runs this version of Kubernetes, from which the specified one cannot be reached.
    KubernetesSkew(NodeName, Version),
    /// The node runs this version of Talos, from which the specified one cannot be reached.
    TalosSkew(NodeName, Version),
    /// A rotation of the CAs would replace nodes that an upgrade has just changed.
    RotationWithUpgrade,
    /// Another machine of the cluster responds at the address of each of these nodes.
    Misplaced(Vec<NodeName>),
    /// Only a reset would help these listed machines, and the user has not asked for it.
    NeedsReset(Vec<NodeName>),
    /// The steps do not end. This is a bug.
    Endless,
}
