//! What pods need from the nodes: their volumes, and the budgets that keep them from an eviction.

use std::collections::BTreeSet;

use crate::identity::{MachineId, Trust};
use crate::spec::PoolName;

/// The volumes and disruption budgets that steps have to respect.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Workloads {
    /// The claimed volumes that have a node now.
    pub volumes: Vec<Volume>,
    /// The budgets that refuse an eviction now.
    pub budgets: Vec<Budget>,
}

/// A claimed PersistentVolume.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Volume {
    /// The claim, as `NAMESPACE/NAME`.
    pub claim: String,
    /// Where its pod can use it.
    pub affinity: Affinity,
    /// Whether the user allows steps that leave it without a node.
    pub is_loss_accepted: bool,
}

/// The nodes that both a volume and its pod accept.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Affinity {
    /// Only these machines, and not their replacements.
    Local(BTreeSet<Host>),
    /// The nodes of these pools, with their specified labels and taints: in one zone, or in any.
    Pools(BTreeSet<(PoolName, Option<String>)>),
}

/// A PodDisruptionBudget that refuses an eviction.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Budget {
    /// `NAMESPACE/NAME`.
    pub name: String,
    /// The machines that it keeps from being drained.
    pub hosts: BTreeSet<Host>,
}

/// A machine with a pod or a volume.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Host {
    /// The machine of a named node.
    Named(MachineId),
    /// A machine that a group has launched.
    Launched {
        /// Name of the pool.
        pool: String,
        /// Zone.
        zone: String,
        /// Its CAs. `None` if it differs from the spec in something else, or has left its group
        /// for good.
        trust: Option<Trust>,
    },
}

impl Workloads {
    /// Returns whether a machine has a local volume whose loss is not accepted.
    pub(crate) fn has_data_on(&self, id: &MachineId) -> bool {
        let host = Host::Named(id.clone());
        self.volumes.iter().any(|volume| {
            !volume.is_loss_accepted
                && matches!(&volume.affinity, Affinity::Local(hosts) if hosts.contains(&host))
        })
    }

    pub(crate) fn blocks_drain_of(&self, id: &MachineId) -> bool {
        let host = Host::Named(id.clone());
        self.budgets
            .iter()
            .any(|budget| budget.hosts.contains(&host))
    }
}
