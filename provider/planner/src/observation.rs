//! What the cloud, Talos, etcd and Kubernetes say about a cluster.

use std::collections::{BTreeMap, BTreeSet};

use holds::{Announcement, Hold};
use semver::Version;
use serde::{Deserialize, Serialize};

use crate::addon::Addons;
use crate::identity::{MachineId, Trust};
use crate::spec::NodeName;
use crate::workloads::Workloads;

/// The state of a cluster. Machine configs and other settings appear only as their difference from
/// the spec.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Observation {
    /// Whether the cluster has been in service.
    pub phase: Phase,
    /// All machines that belong to no group.
    pub machines: Vec<Machine>,
    /// The groups of spot and autoscaling pools.
    pub groups: Vec<Group>,
    /// The pools with machines that have left their group and still exist.
    pub detached: BTreeSet<String>,
    /// The worker pools after the last complete apply. Without them, a renamed pool would look like
    /// one pool that is removed and an unrelated one that is added.
    pub applied_pools: BTreeSet<String>,
    /// The zones of nodes whose machines no longer exist.
    pub former_zones: BTreeMap<NodeName, String>,
    /// Number of voting etcd members without a machine.
    pub lost_voters: usize,
    /// Number of etcd learners without a machine.
    pub lost_learners: usize,
    /// Whether the Kubernetes API responds.
    pub api_responds: bool,
    /// Whether etcd has raised the alarm NOSPACE, and refuses all writes.
    pub is_etcd_full: bool,
    /// Empty if the Kubernetes API does not return them.
    pub workloads: Workloads,
    /// `None` if the Kubernetes API does not return them.
    pub holds: Option<Holds>,
    /// The worker pools that say that a workload holds them, whether or not its hold exists yet.
    pub pools_with_holder: BTreeSet<String>,
    /// Whether the cluster moves to new CAs.
    pub rotates_cas: bool,
    /// The add-ons whose objects may lag behind machine configs that are already current.
    pub lagging_addons: Addons,
    /// Whether objects of deleted machines may be left.
    pub has_leftovers: bool,
    /// The unhealthy machines that the plan of the running apply has left alone.
    pub deferred_repairs: BTreeSet<MachineId>,
    /// The listed machines that may leave without a reset. See [`crate::listed::InventoryEntry::may_skip_reset`].
    pub released: BTreeSet<MachineId>,
    /// The listed machines at whose address another machine of the cluster responds.
    pub misplaced: BTreeSet<MachineId>,
    /// The tasks that the running apply has completed. No API shows them, and each can be repeated.
    pub completed: BTreeSet<Task>,
}

/// What the provider has announced in a cluster, and what the workloads have answered.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Holds {
    /// `None` if it is missing or cannot be read.
    pub announcement: Option<Announcement>,
    /// Each hold by the name of its ConfigMap, or why it cannot be read.
    pub holders: BTreeMap<String, Result<Hold, String>>,
}

/// A step for the whole cluster, which an apply runs at most once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Task {
    /// Starts etcd on one node, empty or from the snapshot, unless a node has etcd data.
    Bootstrap,
    /// Deletes the old cluster's nodes from restored data, and updates its manifests.
    AdaptRestoredObjects,
    /// Waits until the nodes have reverted their unconfirmed configs.
    AwaitReverts,
    /// Stores a snapshot of etcd.
    Snapshot,
    /// Stores a snapshot of etcd whose restore does not bring the old CAs back.
    SnapshotWithNewCas,
    /// Lets the cloud controller manager initialize the nodes that registered without it.
    InitializeNodes,
    /// Checks for objects of removed APIs, and pulls the images of Kubernetes on all nodes.
    PrepareKubernetes,
    /// Updates kube-proxy and the other manifests that depend on the version of Kubernetes.
    UpdateManifests,
    /// Notes in the cluster which add-ons are outdated.
    MarkAddons,
    /// Updates the objects of the outdated add-ons, waits for their pods, and removes the note.
    UpdateAddons,
    /// Restarts the system pods that know only the old CA. No node can join without them.
    RestartSystemPods,
    /// Restarts the other clients of the Kubernetes API that know only the old CA.
    RestartPods,
    /// Deletes the Node objects, images, templates and snapshots that nothing uses.
    CleanUp,
}

/// The phase of a cluster's life.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Phase {
    /// It has never been in service, so its machines have nothing to lose.
    Creating {
        /// Whether etcd starts from a snapshot.
        restores: bool,
        /// Whether an apply may have bootstrapped etcd.
        may_have_etcd: bool,
    },
    /// Its creation is complete.
    #[default]
    Running,
}

/// A machine. If it does not respond, its versions and settings are the last known ones.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Machine {
    /// The cloud's ID.
    pub id: MachineId,
    /// The node that the machine belongs to. During a replacement, two machines have the same.
    pub node: NodeName,
    /// The name of its Node object, if it has one.
    pub kubernetes_name: Option<String>,
    /// Zone.
    pub zone: String,
    /// The cloud's name of its type.
    pub machine_type: String,
    /// The node's number in `node_generations` when the machine was created.
    pub generation: u32,
    /// Whether it was created with the secrets that the cluster should have.
    pub has_current_secrets: bool,
    /// Whether it runs, and its Talos API responds.
    pub power: Power,
    /// Whether Kubernetes reports it as ready. Without that API or a CNI, whether it responds.
    pub is_ready: bool,
    /// Whether the cloud or Kubernetes has reported it as unhealthy for ten minutes.
    pub is_unhealthy: bool,
    /// Whether a drain has cordoned it.
    pub is_drained: bool,
    /// Whether someone else has cordoned it. No step uncordons it.
    pub is_cordoned: bool,
    /// Whether it has the taint with which pods avoid a node that is about to go.
    pub repels_pods: bool,
    /// Whether an apply has seen it healthy with the machine config that it runs.
    pub is_verified: bool,
    /// Its membership in etcd. `None` for workers.
    pub etcd: Option<Etcd>,
    /// Version of Talos.
    pub talos: Version,
    /// Whether its system extensions differ.
    pub has_other_extensions: bool,
    /// Whether an installer has run since it booted, so that its next boot may start something
    /// else.
    pub has_pending_installation: bool,
    /// Versions of Kubernetes' components. Workers have only the kubelet.
    pub components: BTreeMap<Component, Version>,
    /// What it takes to give it the specified machine config, apart from `components` and `trust`.
    pub config: ConfigChange,
    /// Whether its version of Talos accepts the specified machine config.
    pub accepts_config: bool,
    /// Whether the specified config differs only in settings that restart no API server.
    pub keeps_api_server: bool,
    /// The add-ons for which the specified config has other settings or a newer version.
    pub changed_addons: Addons,
    /// Whether it runs network settings that an interrupted apply has tried, and Talos will revert.
    pub has_unconfirmed_config: bool,
    /// The CAs in its machine config.
    pub trust: Trust,
    /// Whether it accepts the CAs of an earlier generation, as after a reset to its user data.
    pub accepts_revoked_cas: bool,
    /// The issuers of its API server.
    pub issuer: Issuer,
    /// Whether it has registered without the cloud controller manager that it should have.
    pub needs_initialization: bool,
    /// Its root disk.
    pub disk: Disk,
    /// Whether its disk has grown since it booted. Talos extends the partition at boot.
    pub has_unused_disk_space: bool,
    /// Whether labels differ that only the Kubernetes API can set.
    pub has_other_labels: bool,
    /// Whether it is a target of the ingress load balancer.
    pub is_target: bool,
}

/// Whether a machine runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Power {
    /// It is stopped, or has no address yet.
    Stopped,
    /// It runs, but its Talos API does not respond.
    Silent,
    /// Its Talos API responds.
    Responding,
}

/// The membership of a control-plane machine in etcd, from the least to the most useful.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Etcd {
    /// It was a member, and has lost its data.
    Left,
    /// It is a learner that Talos no longer promotes.
    Stranded,
    /// It is no member yet, or a learner.
    Joining,
    /// It counts for the quorum, but is down or knows no leader. Without a quorum, nothing lists
    /// the members, so all control-plane machines are assumed to be in this state.
    UnhealthyVoter,
    /// It votes, and knows the leader.
    Voter,
}

/// A component of Kubernetes, in the order of an upgrade.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Component {
    /// kube-apiserver.
    ApiServer,
    /// kube-controller-manager.
    ControllerManager,
    /// kube-scheduler.
    Scheduler,
    /// The settings of kube-proxy, which only control-plane nodes have.
    Proxy,
    /// The kubelet.
    Kubelet,
}

/// What it takes to give a machine the specified config, from the least to the most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum ConfigChange {
    /// It has that config.
    None,
    /// No reboot.
    InPlace,
    /// A drain, but no reboot. A new `NoExecute` taint would delete pods despite their budgets.
    Drain,
    /// A reboot.
    Reboot,
    /// Its config is unknown, so it may take a reboot.
    Unknown,
}

/// The issuers of service-account tokens, in the order of a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Issuer {
    /// It refuses tokens of the specified issuer.
    Previous,
    /// It accepts them, but issues others.
    Accepted,
    /// It issues them, or is a worker.
    Current,
}

/// How a root disk differs from the specified one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Disk {
    /// The disk is as specified.
    Current,
    /// Its type differs, or a change is unfinished. The change needs no further reboot.
    Differs,
    /// It has to grow, which takes a reboot.
    TooSmall,
}

/// The group of a pool in one zone.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Group {
    /// Name of the pool.
    pub pool: String,
    /// Zone.
    pub zone: String,
    /// The number of nodes that the cloud maintains.
    pub size: u32,
    /// The size that the autoscaler may give it.
    pub max: u32,
    /// Whether its limits or other settings may differ.
    pub has_other_settings: bool,
    /// The CAs of the nodes that it launches. `None` if these nodes differ from the spec in
    /// something else.
    pub launches: Option<Trust>,
    /// The CAs of each existing node. `None` if the node differs from the spec in something else.
    pub nodes: Vec<Option<Trust>>,
}

impl Component {
    /// All components, in the order of an upgrade.
    pub const ALL: [Self; 5] = [
        Self::ApiServer,
        Self::ControllerManager,
        Self::Scheduler,
        Self::Proxy,
        Self::Kubelet,
    ];
}

impl Machine {
    pub(crate) fn is_control_plane(&self) -> bool {
        self.node.is_control_plane()
    }

    pub(crate) fn responds(&self) -> bool {
        self.power == Power::Responding
    }

    /// Returns whether pods can run on it.
    pub fn serves(&self) -> bool {
        self.responds() && self.is_ready && !self.is_drained
    }

    /// Returns whether it can take the pods of other nodes.
    pub fn is_schedulable(&self) -> bool {
        self.serves() && !self.is_cordoned
    }

    /// Returns whether it is a worker that has served, and is down for both Talos and Kubernetes.
    pub(crate) fn is_failed_worker(&self) -> bool {
        !self.is_control_plane()
            && self.is_verified
            && self.power == Power::Silent
            && !self.is_ready
    }

    /// Returns whether it is unhealthy and does not respond. Waiting for it would only time out.
    pub(crate) fn is_dead(&self) -> bool {
        self.is_unhealthy && self.power == Power::Silent
    }

    /// Returns whether it counts for etcd's quorum.
    pub fn is_voter(&self) -> bool {
        self.etcd >= Some(Etcd::UnhealthyVoter)
    }

    /// Returns whether it votes, and knows the leader.
    pub fn is_healthy_voter(&self) -> bool {
        self.etcd == Some(Etcd::Voter)
    }

    /// Returns the change that [`crate::Action::Configure`] makes. A disk that has grown needs a
    /// reboot even if the config is current, because Talos extends the partition only at boot.
    pub(crate) fn pending_change(&self) -> ConfigChange {
        if self.has_unused_disk_space {
            ConfigChange::Reboot
        } else {
            self.config
        }
    }
}

impl ConfigChange {
    /// Returns whether the machine may reboot.
    pub fn may_reboot(self) -> bool {
        matches!(self, Self::Reboot | Self::Unknown)
    }

    /// Returns whether the machine may be out of service for a while.
    pub fn may_drain(self) -> bool {
        self == Self::Drain || self.may_reboot()
    }
}

impl Observation {
    /// Returns the machine with this ID.
    pub fn machine(&self, id: &MachineId) -> Option<&Machine> {
        self.machines.iter().find(|machine| machine.id == *id)
    }

    /// Returns the add-ons whose objects need an update.
    pub fn outdated_addons(&self) -> Addons {
        let changed = self.machines.iter().map(|machine| &machine.changed_addons);
        let all = changed.chain([&self.lagging_addons]);
        all.flatten().copied().collect()
    }

    /// Returns the number of etcd members that count for the quorum.
    pub fn voters(&self) -> usize {
        self.lost_voters
            + self
                .machines
                .iter()
                .filter(|machine| machine.is_voter())
                .count()
    }

    /// Returns the number of etcd members that vote and know the leader.
    pub fn healthy_voters(&self) -> usize {
        self.machines
            .iter()
            .filter(|machine| machine.is_healthy_voter())
            .count()
    }

    /// Returns whether a node is drained before a reboot.
    ///
    /// The drain of a single control-plane node could wait forever, because its pods may have no
    /// other node. A full etcd refuses evictions, so a drain would block the reboot that raises its
    /// quota.
    pub fn drains_for_reboot(&self, node: &NodeName) -> bool {
        !node.is_control_plane() || (self.voters() != 1 && !self.is_etcd_full)
    }

    /// Returns whether a machine is drained before its removal.
    ///
    /// A broken control-plane node may be why the API is down. A drain needs the API, so it would
    /// block the removal that repairs it.
    pub fn drains_for_removal(&self, machine: &Machine) -> bool {
        self.api_responds || !machine.is_control_plane() || machine.is_healthy_voter()
    }

    /// Returns whether most members of etcd are healthy.
    pub fn has_quorum(&self) -> bool {
        self.healthy_voters() > self.voters() / 2
    }
}
