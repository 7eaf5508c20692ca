//! The cloud, etcd, Kubernetes and Terraform's state, and what they do by themselves.

use std::collections::BTreeMap;

use planner::Limits;

use crate::config::{Config, Pod, Pool, Zone};
use crate::holder::Board;
use crate::machine::{Id, Machine, Member, Operation, Status, Template, UNNAMED};

/// Everything that outlasts an apply. The default has no cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct World {
    /// Sorted by ID.
    pub machines: Vec<Machine>,
    pub(crate) groups: Vec<Group>,
    /// How many machines each node has had.
    pub(crate) serials: BTreeMap<(Pool, u8), u8>,
    pub(crate) lost_voters: usize,
    pub(crate) lost_learners: usize,
    /// Node objects without a machine.
    pub(crate) lost_nodes: u8,
    pub(crate) has_restored_objects: bool,
    /// The version of Kubernetes in kube-proxy's manifest.
    pub(crate) manifests: u8,
    /// The settings in kube-proxy's objects.
    pub(crate) addon_patch: Option<u8>,
    /// Whether the cluster has the note that these objects are outdated.
    pub(crate) has_addon_mark: bool,
    /// Whether an apply has changed their settings while it could not write the note.
    pub(crate) has_missed_addon_mark: bool,
    /// The CA that system pods have read.
    pub(crate) ca_of_pods: u8,
    /// The CA that a restore of the newest snapshot brings back.
    pub(crate) ca_of_snapshot: u8,
    /// The zone of a volume whose pod runs only in the main pool.
    pub(crate) volume_zone: Option<Zone>,
    pub(crate) board: Board,

    pub(crate) lost_zone: Option<Zone>,
    pub(crate) lacks_capacity: bool,
    pub(crate) blocks_drains: bool,
    pub(crate) is_etcd_full: bool,
    pub(crate) had_fault: bool,

    /// The configuration of the last complete apply.
    pub(crate) applied: Option<Config>,
    /// The CA in the state, and its generation.
    pub(crate) ca: (u8, u8),
    /// The zones of the nodes in the state.
    pub(crate) zones: BTreeMap<(Pool, u8), Zone>,

    /// The smallest size of the main pool since the last complete apply, and the same for its
    /// ingress targets.
    pub(crate) promised: [usize; 2],
    /// Whether a step that cannot be undone has ever begun.
    pub(crate) is_committed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Group {
    pub(crate) pool: Pool,
    pub(crate) zone: Zone,
    pub(crate) size: u32,
    pub(crate) limits: Limits,
    pub(crate) template: Template,
    pub(crate) is_target: bool,
}

impl Group {
    pub(crate) fn has(&self, machine: &Machine) -> bool {
        machine.id.place() == (self.pool, UNNAMED)
            && machine.zone == self.zone
            && !machine.is_detached
    }
}

impl World {
    pub(crate) fn machine(&self, id: Id) -> Option<&Machine> {
        self.machines.iter().find(|machine| machine.id == id)
    }

    pub(crate) fn update(&mut self, id: Id, change: impl FnOnce(&mut Machine)) {
        if let Some(machine) = self.machines.iter_mut().find(|machine| machine.id == id) {
            change(machine);
        }
    }

    pub(crate) fn named(&self) -> impl Iterator<Item = &Machine> {
        self.machines.iter().filter(|machine| machine.id.is_named())
    }

    pub(crate) fn count(&self, condition: impl Fn(&Machine) -> bool) -> usize {
        self.machines
            .iter()
            .filter(|machine| condition(machine))
            .count()
    }

    pub(crate) fn any(&self, condition: impl Fn(&Machine) -> bool) -> bool {
        self.machines.iter().any(condition)
    }

    pub(crate) fn voters(&self) -> usize {
        self.lost_voters + self.count(|machine| machine.member == Member::Voter)
    }

    pub(crate) fn has_quorum(&self) -> bool {
        self.count(Machine::votes) > self.voters() / 2
    }

    pub(crate) fn api_responds(&self) -> bool {
        self.has_quorum() && self.any(|machine| machine.votes() && machine.runs_kubelet())
    }

    pub(crate) fn lists_workloads(&self) -> bool {
        self.api_responds() && !self.any(|machine| machine.pod == Some(Pod::UnlistedVolume))
    }

    /// Returns whether a health check of the user fails.
    pub(crate) fn is_degraded(&self) -> bool {
        self.any(|machine| machine.pod == Some(Pod::Degraded))
    }

    pub(crate) fn oldest_api_server(&self) -> Option<u8> {
        self.machines
            .iter()
            .filter(|machine| machine.member != Member::Left)
            .filter_map(|it| it.config.api_server())
            .min()
    }

    pub(crate) fn has_capacity(&self, zone: Zone) -> bool {
        !self.lacks_capacity && self.lost_zone != Some(zone)
    }

    /// Returns whether the main pool has a node in this zone, or can launch one.
    pub(crate) fn has_workers_in(&self, zone: Zone) -> bool {
        self.any(|it| it.id.pool.is_main() && it.zone == zone)
            || self
                .groups
                .iter()
                .any(|group| group.zone == zone && group.limits.max > 0)
    }

    pub(crate) fn next_id(&self, pool: Pool, index: u8) -> Id {
        Id {
            pool,
            index,
            serial: self.serials.get(&(pool, index)).copied().unwrap_or(0),
        }
    }

    pub(crate) fn add(&mut self, machine: Machine) {
        self.serials
            .insert(machine.id.place(), machine.id.serial + 1);
        self.machines.insert(
            self.machines.partition_point(|other| other.id < machine.id),
            machine,
        );
    }

    pub(crate) fn terminate(&mut self, id: Id) {
        for machine in self.machines.extract_if(.., |machine| machine.id == id) {
            self.lost_voters += usize::from(machine.member == Member::Voter);
            self.lost_learners += usize::from(machine.is_learner());
            self.lost_nodes += u8::from(machine.is_registered);
        }
        if self.applied.is_none() && !self.any(|machine| machine.member != Member::No) {
            self.lost_voters = 0;
            self.lost_learners = 0;
            self.lost_nodes = 0;
            self.machines
                .iter_mut()
                .for_each(|machine| machine.is_registered = false);
        }
    }

    /// etcd's strict reconfiguration check, its limit of one learner, and its refusal of a version
    /// older than the cluster's.
    fn etcd_accepts(&self, new: &Machine) -> bool {
        self.count(Machine::votes) == self.voters()
            && self.lost_learners + self.count(Machine::is_learner) == 0
            && self.any(|machine| machine.votes() && machine.image.talos <= new.image.talos)
    }

    fn progress_of(&self, machine: &Machine) -> Option<(Operation, Machine)> {
        let mut next = *machine;
        // A worker gets the certificate of its Talos API from the control plane.
        let has_certificate = || {
            machine.is_control_plane()
                || self.any(|other| other.is_control_plane() && other.is_up())
        };
        let operation = if machine.network_before_trial.is_some() {
            next.revert_trial();
            Operation::Revert
        } else if machine.status == Status::Booting && has_certificate() {
            next.status = Status::Up;
            Operation::Boot
        } else if machine.runs_etcd() && machine.member == Member::No && self.etcd_accepts(machine)
        {
            next.member = Member::Learner;
            Operation::JoinAsLearner
        } else if machine.runs_etcd() && machine.member == Member::Learner && self.has_quorum() {
            next.member = Member::Voter;
            Operation::Promote
        } else if machine.runs_kubelet() && !machine.is_registered && self.api_responds() {
            next.is_registered = true;
            next.has_provider_id = machine.config.has_cloud_provider;
            Operation::Register
        } else {
            return None;
        };
        next.is_overdue &= !next.is_ready();
        Some((operation, next))
    }

    /// Lets one thing happen that needs no apply, if possible to the machine `first`.
    pub(crate) fn progress(&mut self, first: Option<Id>) -> Option<(Operation, Id)> {
        let mut machines = first
            .and_then(|id| self.machine(id))
            .into_iter()
            .chain(&self.machines);
        if let Some((operation, next)) = machines.find_map(|machine| self.progress_of(machine)) {
            self.update(next.id, |machine| *machine = next);
            return Some((operation, next.id));
        }
        let launches = |group: &&Group| {
            self.has_capacity(group.zone) && self.count(|it| group.has(it)) < group.size as usize
        };
        let group = self.groups.iter().find(launches)?;
        let id = self.next_id(group.pool, UNNAMED);
        self.add(Machine {
            is_target: group.is_target,
            ..Machine::new(id, group.zone, group.template)
        });
        Some((Operation::Create, id))
    }

    /// Returns the world ten minutes later.
    #[must_use]
    pub fn later(&self) -> Self {
        let mut world = self.clone();
        while world.progress(None).is_some() {}
        world
            .machines
            .iter_mut()
            .for_each(|machine| machine.is_overdue = !machine.is_ready());
        world
    }

    /// Returns the world after the provider was killed now. Terraform keeps the state from before
    /// the apply.
    #[must_use]
    pub fn killed(&self) -> Self {
        let mut world = self.clone();
        world
            .machines
            .iter_mut()
            .for_each(|machine| machine.checkpoint = machine.saved);
        world
    }

    /// Returns the world after the apply has returned its state now.
    pub(crate) fn saved(&self) -> Self {
        // Terraform taints a resource whose creation has failed, so the next apply starts without
        // its state.
        if self.applied.is_none() {
            return self.killed();
        }
        let mut world = self.clone();
        for machine in world
            .machines
            .iter_mut()
            .filter(|machine| machine.id.is_named())
        {
            machine.saved = machine.checkpoint;
            world.zones.insert(machine.id.place(), machine.zone);
        }
        world
    }

    pub(crate) fn promise(&mut self, config: &Config) {
        let size = self.count(|machine| machine.id.pool.is_main());
        self.promised = [size, if config.ingress { size } else { 0 }];
    }

    /// Returns the world after the autoscaler has added all the nodes that it may.
    pub(crate) fn scaled_up(mut self, config: &Config) -> Self {
        self.groups
            .iter_mut()
            .for_each(|group| group.size = group.limits.max);
        self = self.later();
        self.promise(config);
        self
    }
}
