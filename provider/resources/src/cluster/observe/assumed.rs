//! Facts for callers who cannot read the cluster's secrets, and so cannot ask its nodes.
//!
//! The cloud says which machines exist. For the rest, a plan assumes that nothing has changed since
//! the state was written. The apply observes the nodes, and disrupts only what the plan has shown.

use planner::{Etcd, Trust};
use tf_provider::Diagnostics;

use super::facts::{Facts, LostMember};
use crate::cluster::access::keyring::Keyring;
use crate::cluster::spec::cluster::Spec;

impl Facts {
    /// Completes what the cloud has listed with earlier facts.
    ///
    /// Returns `None` if the earlier facts lack a machine, because nothing could be assumed about
    /// it.
    pub(crate) fn completed_with(mut self, previous: &Self) -> Option<Self> {
        for machine in &mut self.machines {
            let before = previous.machine(&machine.id)?;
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
        let lost_members = lost.iter().filter_map(|machine| {
            Some(LostMember {
                id: machine.member?,
                votes: machine.etcd >= Some(Etcd::UnhealthyVoter),
            })
        });
        let has_control_plane = self
            .machines
            .iter()
            .any(|machine| machine.pool.is_none() && machine.is_started);
        Some(Self {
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
        })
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
        // Pods and volumes change without an apply, so earlier facts about them could refuse a
        // valid plan.
        self.workloads = None;
        Ok(self)
    }
}
