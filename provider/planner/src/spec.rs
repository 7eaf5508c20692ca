//! What a cluster should be, as far as that decides the steps and their order.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use semver::Version;

/// The desired state of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Spec {
    /// Version of Talos, unless a pool has its own.
    pub talos: Version,
    /// Version of Kubernetes.
    pub kubernetes: Version,
    /// The oldest minor version of Kubernetes that all specified versions of Talos support.
    pub oldest_kubernetes: u64,
    /// The control plane, and the worker pools whose nodes have names.
    pub pools: BTreeMap<PoolName, Pool>,
    /// Spot and autoscaling pools, whose nodes the cloud launches.
    pub group_pools: BTreeMap<String, GroupPool>,
    /// Whether the workers are targets of the region's ingress load balancer.
    pub ingress: bool,
    /// Whether etcd is saved before steps that can break it.
    pub takes_snapshots: bool,
    /// Whether the cloud has one machine for a node at a time, and upgrades Talos by rebuilding it
    /// on its disks.
    pub rebuilds_machines: bool,
    /// Whether a machine that has left its group can return to it.
    pub reattaches_machines: bool,
    /// Whether the user lists the machines. No other can take the place of one, and deleting one
    /// erases its data.
    pub lists_machines: bool,
}

/// The control plane or a worker pool. The control plane sorts first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum PoolName {
    /// The nodes with etcd and the Kubernetes API.
    ControlPlane,
    /// A worker pool.
    Workers(String),
}

/// The name of a node, such as `general-0`. During a replacement, two machines have it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeName {
    /// Its pool.
    pub pool: PoolName,
    /// Index in the pool, from 0.
    pub index: u32,
}

/// Nodes with the same settings.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Pool {
    /// The indexes of its nodes. They have gaps only if the user lists the machines.
    pub indexes: BTreeSet<u32>,
    /// The cloud's name of the machine type.
    pub machine_type: String,
    /// Its own version of Talos.
    pub talos: Option<Version>,
    /// The system extensions of each node, in words, by index.
    pub extensions: BTreeMap<u32, String>,
    /// The zones that nodes may stay in. `None` for all.
    pub listed_zones: Option<Vec<String>>,
    /// The zones that new nodes can be created in.
    pub zones: Vec<String>,
    /// How many nodes are replaced at a time.
    pub max_surge: usize,
    /// How many nodes may be unavailable.
    pub max_unavailable: usize,
    /// Generations by index. A machine of an earlier generation is replaced. Defaults to 0.
    pub generations: BTreeMap<u32, u32>,
}

/// A pool with one group in each zone.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct GroupPool {
    /// The limits of each zone's group.
    pub zones: BTreeMap<String, Limits>,
    /// Number of nodes of a new pool that takes over from no other.
    pub initial_size: u32,
}

/// Limits of the number of nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Limits {
    /// Minimum.
    pub min: u32,
    /// Maximum.
    pub max: u32,
}

/// Returns one of `parts` even shares of `total`. Earlier parts get the remainder.
pub fn share(total: u32, index: usize, parts: usize) -> u32 {
    let parts = u32::try_from(parts).unwrap_or(u32::MAX).max(1);
    total / parts + u32::from(index < (total % parts) as usize)
}

impl Spec {
    /// Returns the pool of a node, or `None` if the spec does not have the node.
    pub(crate) fn pool_of(&self, node: &NodeName) -> Option<&Pool> {
        self.pools
            .get(&node.pool)
            .filter(|pool| pool.indexes.contains(&node.index))
    }

    pub(crate) fn talos_of(&self, node: &NodeName) -> &Version {
        let pool = self.pools.get(&node.pool);
        pool.and_then(|pool| pool.talos.as_ref())
            .unwrap_or(&self.talos)
    }

    pub(crate) fn nodes(&self) -> impl Iterator<Item = NodeName> {
        self.pools.iter().flat_map(|(name, pool)| {
            pool.indexes.iter().map(|&index| NodeName {
                pool: name.clone(),
                index,
            })
        })
    }

    pub(crate) fn limits(&self, pool: &str, zone: &str) -> Option<Limits> {
        self.group_pools.get(pool)?.zones.get(zone).copied()
    }
}

impl Pool {
    pub(crate) fn generation(&self, index: u32) -> u32 {
        self.generations.get(&index).copied().unwrap_or(0)
    }
}

impl NodeName {
    /// Returns whether the node runs etcd and the Kubernetes API.
    pub fn is_control_plane(&self) -> bool {
        self.pool == PoolName::ControlPlane
    }
}

impl fmt::Display for PoolName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::ControlPlane => "control-plane",
            Self::Workers(name) => name,
        })
    }
}

impl fmt::Display for NodeName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}-{}", self.pool, self.index)
    }
}
