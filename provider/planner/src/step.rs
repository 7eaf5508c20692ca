//! The steps that change a cluster. Each can be interrupted at any point: the next observation
//! shows what is left.

use std::collections::BTreeMap;

use semver::Version;

use crate::identity::{MachineId, Trust};
use crate::observation::{Component, ConfigChange, Issuer, Task};
use crate::spec::NodeName;

/// A step. The next one begins when it is complete.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Step {
    /// Creates machines, all at once.
    Create {
        /// The nodes.
        nodes: Vec<NewNode>,
        /// The version of Kubernetes that they start with.
        kubernetes: Version,
    },
    /// Does the same to several machines, in this order. If the action disrupts workers, the step
    /// ends early as soon as another node is no longer ready.
    Nodes {
        /// What happens to each.
        action: Action,
        /// The machines.
        targets: Vec<Target>,
        /// For how many of them it may run at the same time.
        at_once: usize,
    },
    /// Removes the etcd members that have no machine.
    RemoveLostMembers,
    /// Makes these the cluster's targets of the ingress load balancer, besides the nodes of groups.
    SetTargets(Vec<MachineId>),
    /// Creates or updates the groups of a pool. If they grow, change or take over from other nodes,
    /// waits for theirs. Detached machines that fit return to their group, if the cloud allows it.
    ApplyGroups {
        /// Name of the pool.
        pool: String,
        /// The least number of nodes in each zone.
        sizes: BTreeMap<String, u32>,
        /// The CAs of new nodes.
        trust: Trust,
    },
    /// Replaces the outdated nodes of a pool's groups, new ones first. Drains and deletes surplus
    /// and detached ones.
    RollGroups {
        /// Name of the pool.
        pool: String,
        /// The CAs of new nodes.
        trust: Trust,
    },
    /// Drains and deletes groups of a pool, and its detached machines.
    RemoveGroups {
        /// Name of the pool.
        pool: String,
        /// The zones of the groups.
        zones: Vec<String>,
    },
    /// Announces these worker pools to the workloads, under a new ID.
    Announce(BTreeMap<String, holds::Pool>),
    /// A step for the whole cluster.
    Task(Task),
}

/// A machine to create.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct NewNode {
    /// The node that it becomes.
    pub node: NodeName,
    /// Zone.
    pub zone: String,
    /// The existing machine of this node.
    pub replaces: Option<MachineId>,
    /// Whether the user's health checks must pass before it is created.
    pub awaits_health_checks: bool,
    /// Its CAs.
    pub trust: Trust,
}

/// An existing machine in a step.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Target {
    /// Its node.
    pub node: NodeName,
    /// The cloud's ID.
    pub id: MachineId,
    /// The CAs of the machine config or the user data that it gets.
    pub trust: Trust,
    /// Whether the user's health checks must pass before the action begins for this machine.
    pub awaits_health_checks: bool,
}

/// What happens to a machine. Before a reboot, the node is drained and leaves its load balancer.
/// The action ends when it serves again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    /// Starts it.
    Start,
    /// Waits for its Talos API.
    Contact,
    /// Waits until it is healthy and, in the control plane, votes. Then labels and uncordons it.
    Verify,
    /// Gives it the specified machine config, but keeps the versions of its components.
    Configure(ConfigChange),
    /// Gives a component the specified version and settings, without a reboot.
    SetVersion(Component),
    /// Changes its CAs, without a reboot.
    SetTrust,
    /// Restarts its API server with other issuers.
    SetIssuer(Issuer),
    /// Sets the labels that only the Kubernetes API can set.
    Label,
    /// Adds or removes the taint with which pods avoid a node that is about to go.
    RepelPods(bool),
    /// Changes its root disk, without a reboot.
    ChangeDisk,
    /// Installs the specified version of Talos and extensions, and reboots it.
    UpgradeTalos,
    /// Installs the version and extensions that it runs, so that its next boot starts the same.
    KeepInstallation,
    /// Reboots it as a new machine on the same disks, with the specified image and user data.
    Rebuild,
    /// Reboots it without its etcd data, so that it joins again. That wipes its local volumes too,
    /// unless etcd has a partition of its own.
    RejoinEtcd,
    /// Drains it, takes it out of the load balancers and of etcd, terminates it, and deletes its
    /// Node object.
    Remove(Removal),
    /// Terminates it. Only in a cluster that has never been in service.
    Discard,
}

/// Why a machine is removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Removal {
    /// The spec does not have its node.
    Surplus,
    /// Its node has a better machine.
    Replaced,
    /// It differs from the spec, and has to go before its replacement can come.
    Outdated,
    /// It cannot recover. Its replacement follows.
    Unhealthy,
}

impl Action {
    /// Returns whether the node goes down and comes back.
    pub fn reboots(self) -> bool {
        match self {
            Self::Configure(change) => change.may_reboot(),
            action => matches!(
                action,
                Self::UpgradeTalos | Self::Rebuild | Self::RejoinEtcd
            ),
        }
    }

    /// Returns whether the node is taken out of service and comes back, with or without a reboot.
    pub fn drains(self) -> bool {
        self.reboots() || self == Self::Configure(ConfigChange::Drain)
    }

    /// Returns whether the machine is deleted with its disks.
    pub fn deletes(self) -> bool {
        matches!(self, Self::Remove(_) | Self::Discard)
    }

    /// Returns whether the machine may lose its local volumes.
    pub(crate) fn wipes(self) -> bool {
        self.deletes() || self == Self::RejoinEtcd
    }
}

impl Step {
    /// Returns whether it creates machines for which a later step deletes others.
    pub fn begins_replacement(&self) -> bool {
        match self {
            Self::Create { nodes, .. } => nodes.iter().any(|new| new.replaces.is_some()),
            Self::ApplyGroups { .. } => true,
            _ => false,
        }
    }

    /// Returns whether it lets workloads begin to empty nodes.
    pub(crate) fn announces_departures(&self) -> bool {
        matches!(self, Self::Announce(pools) if pools.values().any(|pool| !pool.leaving.is_empty()))
    }

    /// Returns whether it can harm what runs in a cluster. A change in place counts too, because a
    /// bad patch needs no reboot to break a node. Adding or starting nodes does not.
    pub fn disrupts(&self) -> bool {
        match self {
            Self::Nodes { action, .. } => {
                !matches!(action, Action::Start | Action::Contact | Action::Verify)
            }
            Self::Task(task) => *task != Task::CleanUp,
            Self::RollGroups { .. } | Self::RemoveGroups { .. } => true,
            Self::Create { .. }
            | Self::RemoveLostMembers
            | Self::SetTargets(_)
            | Self::Announce(_)
            | Self::ApplyGroups { .. } => false,
        }
    }

    /// Returns whether it can delete nodes of a running cluster.
    pub fn deletes_nodes(&self) -> bool {
        matches!(
            self,
            Self::Nodes {
                action: Action::Remove(_),
                ..
            } | Self::RollGroups { .. }
                | Self::RemoveGroups { .. }
        )
    }
}
