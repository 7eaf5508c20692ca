//! A cluster as the rules see it: which machines stay, and which go.

use std::collections::BTreeMap;

use semver::Version;

use crate::identity::Trust;
use crate::observation::{Component, ConfigChange, Etcd, Machine, Observation, Phase, Power, Task};
use crate::rotation::Rotation;
use crate::spec::{NodeName, Pool, PoolName, Spec};
use crate::step::Removal;
use crate::warning::NoRepair;

/// What becomes of a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    Stays,
    Goes(Removal),
}

pub(crate) struct View<'a> {
    pub(crate) spec: &'a Spec,
    pub(crate) observed: &'a Observation,
    /// Sorted by node, and then the best machine first.
    pub(crate) machines: Vec<(&'a Machine, Fate)>,
    pub(crate) not_repaired: Vec<(NoRepair, &'a Machine)>,
    pub(crate) rotation: Rotation,
}

impl<'a> View<'a> {
    pub(crate) fn new(spec: &'a Spec, observed: &'a Observation) -> Self {
        let mut view = Self {
            spec,
            observed,
            machines: Vec::new(),
            not_repaired: Vec::new(),
            rotation: Rotation::of(observed),
        };
        // Of the machines of one node, the best one stays. Being usable counts more than fitting
        // the spec. Otherwise, a healthy member of etcd could be removed for a machine that has
        // left etcd.
        let merit = |machine: &Machine| {
            let is_usable = machine.etcd != Some(Etcd::Left) && !machine.is_dead();
            // After a revert, both machines of a node can fit. Removing the one with a local volume
            // would lose data, and removing the one with a protected pod would block the apply.
            let is_pinned = observed.workloads.has_data_on(&machine.id)
                || (machine.is_ready && observed.workloads.blocks_drain_of(&machine.id));
            (
                is_usable,
                view.fits(machine),
                machine.etcd,
                is_pinned,
                machine.serves(),
                machine.power,
                machine.is_verified,
            )
        };
        let mut sorted: Vec<&Machine> = observed.machines.iter().collect();
        sorted.sort_by(|a, b| {
            a.node
                .cmp(&b.node)
                .then_with(|| merit(b).cmp(&merit(a)))
                .then_with(|| a.id.cmp(&b.id))
        });
        for (rank, machine) in sorted
            .chunk_by(|a, b| a.node == b.node)
            .flat_map(|same| same.iter().enumerate())
        {
            let fate = match spec.pool_of(&machine.node) {
                None => Fate::Goes(Removal::Surplus),
                Some(_) if rank > 0 => Fate::Goes(Removal::Replaced),
                Some(_) if !view.fits(machine) => Fate::Goes(Removal::Outdated),
                Some(_) if view.is_beyond_repair(machine) => Fate::Goes(Removal::Unhealthy),
                Some(_) => Fate::Stays,
            };
            view.machines.push((machine, fate));
        }
        view.choose_repairs();
        view
    }

    /// Returns whether a machine can become its specified node without a replacement.
    fn fits(&self, machine: &Machine) -> bool {
        let Some(pool) = self.spec.pool_of(&machine.node) else {
            return false;
        };
        let is_rebuilt = self.spec.rebuilds_machines && self.observed.phase == Phase::Running;
        let has_hardware = pool.machine_type == machine.machine_type
            && pool
                .listed_zones
                .as_ref()
                .is_none_or(|zones| zones.contains(&machine.zone));
        // A worker cannot be rebuilt for new CAs: on its old disks, the kubelet would keep its old
        // certificate.
        let has_secrets =
            !self.needs_secrets(machine) || (is_rebuilt && machine.is_control_plane());
        machine.generation >= pool.generation(machine.node.index)
            && (is_rebuilt || has_hardware)
            && has_secrets
    }

    /// Returns whether a machine lacks the new CAs in its user data, and the rotation has reached
    /// it.
    pub(crate) fn needs_secrets(&self, machine: &Machine) -> bool {
        !machine.has_current_secrets && self.rotation.trust_of_new(&machine.node).has_new_keys()
    }

    /// Returns whether a control-plane machine can never become a healthy voter with the specified
    /// config. If it stayed, each apply would wait for it or be refused.
    fn is_beyond_repair(&self, machine: &Machine) -> bool {
        match machine.etcd {
            Some(Etcd::Left) => true,
            // A stranded learner has to delete its etcd data, which Talos cannot do on a cloud that
            // rebuilds machines.
            Some(Etcd::Stranded) => !self.can_delete_etcd_data(),
            // Its config needs a reboot, which would cost two members their quorum. But it can
            // leave etcd, if the other member is known to be healthy.
            Some(Etcd::Voter)
                if !machine.is_verified
                    && machine.config.may_reboot()
                    && self.observed.voters() == 2 =>
            {
                self.observed
                    .machines
                    .iter()
                    .any(|other| other.is_healthy_voter() && other.is_verified)
            }
            // Its config needs a reboot. It can become one of two members at any moment, and the
            // reboot would then cost the quorum. Or the reboot strands it as a learner, for good on
            // a cloud that rebuilds machines.
            Some(Etcd::Joining)
                if self.observed.phase == Phase::Running
                    && machine.config == ConfigChange::Reboot =>
            {
                self.observed.voters() == 1 || self.spec.rebuilds_machines
            }
            _ => false,
        }
    }

    /// Returns whether a step may delete a machine's etcd data. Talos cannot do that on a cloud
    /// that rebuilds machines. On a listed machine that has been in service, it could erase data
    /// which no plan has named.
    fn can_delete_etcd_data(&self) -> bool {
        let is_in_service = self.observed.phase == Phase::Running;
        !(self.spec.rebuilds_machines || (self.spec.lists_machines && is_in_service))
    }

    /// Returns whether a machine must respond before it can be deleted, because that resets it.
    pub(crate) fn needs_reset(&self, machine: &Machine) -> bool {
        self.spec.lists_machines && !self.observed.released.contains(&machine.id)
    }

    /// Replaces one unhealthy control-plane node, and up to `max_unavailable` workers of each pool.
    ///
    /// If more are unhealthy, all of them stay. The cause is then probably outside the machines,
    /// such as the network, and replacing them would delete their disks and repair nothing.
    ///
    /// For example, a network fault makes all three workers of a pool unhealthy. New machines in
    /// the same network would be unhealthy too, and the disks of the old machines would be gone.
    fn choose_repairs(&mut self) {
        let mut pools: BTreeMap<&PoolName, Vec<&Machine>> = BTreeMap::new();
        // A stopped machine is started instead, which keeps its disks.
        for machine in self
            .staying()
            .filter(|machine| machine.is_unhealthy && machine.power != Power::Stopped)
        {
            pools.entry(&machine.node.pool).or_default().push(machine);
        }
        let usable_voters = self
            .all()
            .filter(|machine| machine.is_voter() && !machine.is_unhealthy)
            .count();
        // Deleting the only member would delete etcd's data. And without a quorum, a member cannot
        // be removed from etcd, so its replacement could not join.
        let obstacle = |pool: &PoolName, unhealthy: &[&Machine]| match (pool, unhealthy) {
            _ if self.spec.lists_machines => Some(NoRepair::Listed),
            (PoolName::ControlPlane, [only]) if only.is_voter() && self.observed.voters() == 1 => {
                Some(NoRepair::OnlyMember)
            }
            (PoolName::ControlPlane, [only]) => {
                let has_quorum = usable_voters + usize::from(only.is_healthy_voter())
                    > self.observed.voters() / 2;
                (!has_quorum).then_some(NoRepair::ControlPlane)
            }
            (PoolName::ControlPlane, _) => Some(NoRepair::ControlPlane),
            _ => self
                .spec
                .pools
                .get(pool)
                .filter(|pool| unhealthy.len() > pool.max_unavailable)
                .map(|_| NoRepair::Pool),
        };
        // An outage in one pool is probably also why single nodes of other pools are unhealthy.
        let is_outage = pools
            .iter()
            .any(|(pool, unhealthy)| unhealthy.len() > 1 && obstacle(pool, unhealthy).is_some());
        for (pool, unhealthy) in &pools {
            if let Some(reason) =
                obstacle(pool, unhealthy).or(is_outage.then_some(NoRepair::Cluster))
            {
                self.not_repaired
                    .extend(unhealthy.iter().map(|machine| (reason, *machine)));
                continue;
            }
            for (machine, fate) in self
                .machines
                .iter_mut()
                .filter(|(machine, _)| unhealthy.contains(machine))
            {
                // The machine may still recover, but a replacement would delete the volume for
                // good.
                if self.observed.workloads.has_data_on(&machine.id) {
                    self.not_repaired.push((NoRepair::LocalVolume, machine));
                } else if self.observed.deferred_repairs.contains(&machine.id) {
                    self.not_repaired.push((NoRepair::NotPlanned, machine));
                } else {
                    *fate = Fate::Goes(Removal::Unhealthy);
                }
            }
        }
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &'a Machine> {
        self.machines.iter().map(|(machine, _)| *machine)
    }

    pub(crate) fn staying(&self) -> impl Iterator<Item = &'a Machine> {
        self.machines
            .iter()
            .filter(|(_, fate)| *fate == Fate::Stays)
            .map(|(machine, _)| *machine)
    }

    pub(crate) fn going(&self) -> impl DoubleEndedIterator<Item = (&'a Machine, Removal)> {
        self.machines
            .iter()
            .filter_map(|(machine, fate)| match fate {
                Fate::Stays => None,
                Fate::Goes(reason) => Some((*machine, *reason)),
            })
    }

    pub(crate) fn going_as(&self, reason: Removal) -> impl Iterator<Item = &'a Machine> {
        self.going()
            .filter(move |(_, other)| *other == reason)
            .map(|(machine, _)| machine)
    }

    /// Returns the best machine of a node.
    pub(crate) fn machine_of(&self, node: &NodeName) -> Option<&'a Machine> {
        let (machine, _) = self.machines.get(
            self.machines
                .partition_point(|(machine, _)| machine.node < *node),
        )?;
        (machine.node == *node).then_some(machine)
    }

    /// Returns the specified nodes that have no machine.
    pub(crate) fn missing(&self) -> impl Iterator<Item = NodeName> {
        self.spec
            .nodes()
            .filter(|node| self.machine_of(node).is_none())
    }

    /// Returns the specified nodes that had a machine and have lost it.
    pub(crate) fn lost(&self) -> impl Iterator<Item = &'a NodeName> {
        self.observed
            .former_zones
            .keys()
            .filter(|node| self.spec.pool_of(node).is_some() && self.machine_of(node).is_none())
    }

    pub(crate) fn worker_pools(&self) -> impl Iterator<Item = (&'a PoolName, &'a Pool)> {
        self.spec
            .pools
            .iter()
            .filter(|(name, _)| **name != PoolName::ControlPlane)
    }

    pub(crate) fn has_completed(&self, task: Task) -> bool {
        self.observed.completed.contains(&task)
    }

    /// Returns the version of the oldest API server that runs or may come back.
    pub(crate) fn oldest_api_server(&self) -> Option<(&'a Machine, &'a Version)> {
        let members = self.all().filter(|machine| machine.etcd > Some(Etcd::Left));
        let versions = members
            .filter_map(|machine| Some((machine, machine.components.get(&Component::ApiServer)?)));
        versions.min_by_key(|(_, version)| *version)
    }

    /// Returns whether a machine needs another version of Talos or other extensions.
    pub(crate) fn needs_installation(&self, machine: &Machine) -> bool {
        let talos = self.spec.talos_of(&machine.node);
        if self.spec.rebuilds_machines {
            return machine.talos != *talos;
        }
        machine.talos < *talos || machine.has_other_extensions
    }

    pub(crate) fn needs_drain(&self, machine: &Machine) -> bool {
        self.needs_installation(machine)
            || self.needs_secrets(machine)
            || machine.pending_change().may_drain()
    }

    /// Returns the CAs that an existing machine should have now.
    ///
    /// It uses the new keys only if its user data stores them. Otherwise, a kill could lose the
    /// only copy of keys that nodes depend on.
    pub(crate) fn trust_of(&self, machine: &Machine) -> Trust {
        let lacks_keys = self.observed.rotates_cas && !machine.has_current_secrets;
        if lacks_keys {
            Trust::OldAndNew
        } else {
            self.rotation.trust_of_new(&machine.node)
        }
    }
}
