//! Facts for callers who cannot read the cluster's secrets, and so cannot ask its nodes.
//!
//! The cloud says which machines exist. For the rest, a plan assumes that nothing has changed since
//! the state was written. The apply observes the nodes, and disrupts only what the plan has shown.

use std::collections::BTreeMap;

use planner::{ConfigChange, Etcd, Observation, Trust};
use tf_provider::Diagnostics;

use super::facts::{Facts, LostMember, MachineFacts, UnfinishedChange};
use crate::cluster::access::keyring::Keyring;
use crate::cluster::spec::cluster::Spec;

impl UnfinishedChange {
    /// What is assumed for a machine that no apply has observed. It can have booted without its
    /// inline manifests.
    const OF_NEW_MACHINE: Self = Self {
        config: ConfigChange::InPlace,
        restarts_api_server: false,
        components: BTreeMap::new(),
    };

    fn new(machine: &planner::Machine, earlier: Option<&Self>) -> Self {
        let config = match machine.config {
            // The reboot may have happened by now.
            ConfigChange::Reboot => ConfigChange::Unknown,
            change => change,
        };
        let versions = machine.components.iter();
        Self {
            config: earlier.map_or(config, |earlier| earlier.config.max(config)),
            restarts_api_server: restarts_api_server(machine)
                || earlier.is_some_and(|earlier| earlier.restarts_api_server),
            components: versions
                .map(|(component, version)| (*component, version.to_string()))
                .collect(),
        }
    }

    /// Adds this change to a machine that was compared with the state.
    pub(super) fn assume_for(&self, mut machine: planner::Machine) -> planner::Machine {
        // The state has no config for a node that the failed apply has added.
        if machine.config == ConfigChange::Unknown {
            machine.config = ConfigChange::None;
        }
        machine.keeps_api_server = !restarts_api_server(&machine) && !self.restarts_api_server;
        machine.config = machine.config.max(self.config);
        let versions = self.components.iter();
        machine.components.extend(
            versions.filter_map(|(component, version)| Some((*component, version.parse().ok()?))),
        );
        machine
    }
}

fn restarts_api_server(machine: &planner::Machine) -> bool {
    machine.config != ConfigChange::None && !machine.keeps_api_server
}

impl Facts {
    /// Returns what a failed apply leaves of its last observation. `earlier` is what it has left of
    /// the observation before.
    pub(crate) fn for_checkpoint(&self, observation: &Observation, earlier: Option<&Self>) -> Self {
        let mut facts = self.clone();
        facts.attempted_paths = earlier.map_or_default(|facts| facts.attempted_paths.clone());
        let earlier: BTreeMap<&String, &UnfinishedChange> = (earlier.iter())
            .flat_map(|facts| &facts.machines)
            .filter_map(|machine| Some((&machine.id, machine.unfinished.as_ref()?)))
            .collect();
        for (machine, observed) in facts.machines.iter_mut().zip(&observation.machines) {
            let earlier = earlier.get(&machine.id).copied();
            machine.unfinished = Some(UnfinishedChange::new(observed, earlier));
            if let Some(talos) = &mut machine.talos {
                talos.config = None;
            }
        }
        facts.addons.marked = observation.outdated_addons();
        facts
    }

    /// Completes what the cloud has listed with earlier facts. A machine that they lack is one that
    /// an interrupted apply has just created.
    pub(crate) fn completed_with(mut self, previous: &Self) -> Self {
        for machine in &mut self.machines {
            let Some(before) = previous.machine(&machine.id) else {
                machine.etcd = machine.etcd.map(|_| Etcd::Joining);
                machine.unfinished = Some(UnfinishedChange::OF_NEW_MACHINE);
                continue;
            };
            machine.unfinished.clone_from(&before.unfinished);
            machine.talos = before.talos.clone().filter(|_| machine.is_started);
            machine.kubernetes.clone_from(&before.kubernetes);
            if let Some(node) = &mut machine.kubernetes {
                node.is_down |= !machine.is_started;
            }
            machine.etcd = before.etcd;
            machine.member = before.member;
        }
        let mut lost = previous.machines.clone();
        lost.retain(|machine| self.machine(&machine.id).is_none());
        // An apply takes a machine out of etcd before it deletes the machine.
        let is_replaced =
            |old: &MachineFacts| self.machines.iter().any(|new| new.node() == old.node());
        let lost_members = lost.iter().filter(|machine| !is_replaced(machine));
        let lost_members = lost_members.filter_map(|machine| {
            Some(LostMember {
                id: machine.member?,
                votes: machine.etcd >= Some(Etcd::UnhealthyVoter),
            })
        });
        let lost_members: Vec<LostMember> = lost_members.collect();
        let has_control_plane = self
            .machines
            .iter()
            .any(|machine| machine.pool.is_none() && machine.is_started);
        Self {
            addons: previous.addons.clone(),
            // Otherwise, the revert of a failed apply would not withdraw its announcement.
            holds: previous.holds.clone(),
            attempted_paths: previous.attempted_paths.clone(),
            lost_members: previous
                .lost_members
                .clone()
                .filter(|_| has_control_plane)
                .map(|members| members.into_iter().chain(lost_members).collect()),
            api_responds: previous.api_responds && has_control_plane,
            is_etcd_full: previous.is_etcd_full,
            has_ready_nodes: previous.has_ready_nodes,
            has_lost_nodes: previous.has_lost_nodes || !lost.is_empty(),
            ..self
        }
    }

    /// Assumes that nodes and groups have the configs of `prior`, but with these secrets.
    pub(crate) fn running(mut self, prior: &Spec, keyring: &Keyring) -> Result<Self, Diagnostics> {
        for talos in self.machines.iter_mut().filter_map(|it| it.talos.as_mut()) {
            talos.config = None;
            talos.withheld = None;
        }
        let configs = prior.configs(&keyring.bundle);
        for group in &mut self.groups {
            let Some(desired) = prior.groups.get(&group.pool) else {
                continue;
            };
            let assumed = prior.revision(&configs, &desired.node, Trust::New)?;
            for (revision, _) in &mut group.machines {
                if *revision == group.revision {
                    revision.clone_from(&assumed);
                }
            }
            group.revision = assumed;
        }
        // Pods, volumes, cordons and etcd's alarm change without an apply, so earlier facts about
        // them could refuse a valid plan.
        self.workloads = None;
        self.is_etcd_full = false;
        for node in self
            .machines
            .iter_mut()
            .filter_map(|machine| machine.kubernetes.as_mut())
        {
            node.is_cordoned = false;
        }
        Ok(self)
    }
}
