//! How rules choose a step. Only these functions take a machine down, and they keep etcd's quorum
//! and the pools' capacity.

use std::ops::ControlFlow::{self, Break, Continue};

use crate::impact::{awaits_health_checks, replacement_awaits_health_checks};
use crate::observation::{Machine, Power, Task};
use crate::placement;
use crate::refusal::Refusal;
use crate::spec::{NodeName, PoolName};
use crate::step::{Action, NewNode, Removal, Step, Target};
use crate::view::View;

/// The result of a rule: it breaks with its decision, or continues with the next rule.
pub(super) type Rule = ControlFlow<Result<Step, Refusal>>;

impl<'a> View<'a> {
    pub(super) fn once(&self, task: Task) -> Rule {
        if self.has_completed(task) {
            Continue(())
        } else {
            Break(Ok(Step::Task(task)))
        }
    }

    fn step(
        &self,
        action: Action,
        machines: impl IntoIterator<Item = &'a Machine>,
        at_once: usize,
    ) -> Rule {
        let trust = |machine: &Machine| match action {
            Action::Rebuild => self.rotation.trust_of_new(&machine.node),
            _ => self.trust_of(machine),
        };
        let targets: Vec<Target> = machines
            .into_iter()
            .map(|machine| Target {
                node: machine.node.clone(),
                id: machine.id.clone(),
                trust: trust(machine),
                awaits_health_checks: awaits_health_checks(self.observed, action, machine),
            })
            .collect();
        if targets.is_empty() {
            return Continue(());
        }
        Break(Ok(Step::Nodes {
            action,
            at_once: at_once.min(targets.len()),
            targets,
        }))
    }

    /// Runs an action that takes nothing out of service for all machines at once.
    pub(super) fn together(
        &self,
        action: Action,
        machines: impl IntoIterator<Item = &'a Machine>,
    ) -> Rule {
        self.step(action, machines, usize::MAX)
    }

    /// Makes the Talos API of these machines respond.
    ///
    /// Refuses dead machines, because the wait for them would only time out.
    pub(super) fn contact(&self, machines: &[&'a Machine]) -> Rule {
        refuse_unhealthy(machines.iter().copied().filter(|machine| machine.is_dead()))?;
        self.together(
            Action::Start,
            machines
                .iter()
                .copied()
                .filter(|machine| machine.power == Power::Stopped),
        )?;
        self.together(
            Action::Contact,
            machines
                .iter()
                .copied()
                .filter(|machine| !machine.responds()),
        )
    }

    /// Waits until machines that are down are healthy. Refuses if only unhealthy machines are left.
    ///
    /// A machine counts as unhealthy after ten minutes down, so the apply does not wait for it. The
    /// other machines come first, because they may be all that the caller needs. An unhealthy
    /// machine that is stopped is not given up, because starting it may repair it.
    pub(super) fn wait_for(&self, machines: impl IntoIterator<Item = &'a Machine>) -> Rule {
        let (unhealthy, others): (Vec<_>, Vec<_>) = machines
            .into_iter()
            .partition(|machine| machine.is_unhealthy && machine.power != Power::Stopped);
        self.contact(&others)?;
        self.together(Action::Verify, others)?;
        refuse_unhealthy(unhealthy)
    }

    /// Waits for the given machines that are down. Refuses if only cordoned machines are left.
    ///
    /// No step lifts someone else's cordon, so waiting for such a node would never end.
    pub(super) fn wait_until_schedulable(
        &self,
        machines: impl Iterator<Item = &'a Machine>,
    ) -> Rule {
        let (cordoned, down): (Vec<_>, Vec<_>) = machines.partition(|machine| machine.serves());
        self.wait_for(down)?;
        if cordoned.is_empty() {
            return Continue(());
        }
        Break(Err(Refusal::Cordoned(
            cordoned
                .iter()
                .map(|machine| machine.node.clone())
                .collect(),
        )))
    }

    /// Runs an action for the given machines of one pool, as fast as is safe. Later steps handle
    /// the machines of the other pools.
    ///
    /// Machines that are down go first: the action takes no capacity from them, and may repair
    /// them. If healthy machines went first, both would be down at once. A control-plane machine
    /// then goes down only if etcd keeps its quorum, and a worker only if its pool has capacity to
    /// spare.
    ///
    /// For example, a pool of three workers with `max_unavailable = 1` gets a new Talos version
    /// while general-2 is not ready. Rebooting general-0 would leave one worker for the pods of
    /// three. So general-2 is upgraded first, and general-0 waits until general-2 takes pods again.
    pub(super) fn roll(
        &self,
        action: Action,
        machines: impl IntoIterator<Item = &'a Machine>,
    ) -> Rule {
        let mut machines: Vec<&Machine> = machines.into_iter().collect();
        // Only a deletion works without the Talos API. Waiting for that API would keep a dead
        // machine from ever being deleted. A listed machine must respond for its deletion too,
        // because it would otherwise keep the cluster's keys on its disk.
        let mut needed = machines.clone();
        needed.retain(|machine| !action.deletes() || self.needs_reset(machine));
        self.contact(&needed)?;
        machines.sort_by_key(|machine| {
            (
                &machine.node.pool,
                machine.is_healthy_voter(),
                machine.serves(),
                machine.is_target,
            )
        });
        let Some(&first) = machines.first() else {
            return Continue(());
        };
        // A step handles one pool, because the limits below apply to a single pool.
        machines.retain(|machine| machine.node.pool == first.node.pool);
        // One node at a time, so that a bad change stops at the first node that it breaks.
        if !action.drains() && !action.deletes() {
            return self.step(action, machines, 1);
        }
        // Control-plane machines go down one at a time, each after a new observation. If two of
        // three members were down, etcd would lose its quorum.
        if first.is_control_plane() {
            self.keep_quorum(action, first)?;
            return self.step(action, [first], 1);
        }
        // Workers that do not serve need no spare capacity. If they had to wait for it, a pool
        // could never repair the nodes that it lacks.
        self.step(
            action,
            machines.iter().copied().filter(|machine| !machine.serves()),
            1,
        )?;
        let pool = &first.node.pool;
        // `max_unavailable` allows for nodes that come back. A surplus node does not, so the full
        // `count` has to be available before it goes.
        let required = match action {
            Action::Remove(Removal::Surplus) => self.count(pool),
            _ => self.least_capacity(pool),
        };
        // A cordoned node takes no evicted pods, so it counts only if the action leaves the pool as
        // much room as before. Without that exception, a cordon would block even its own node's
        // replacement.
        let takes_room = action != Action::Remove(Removal::Replaced)
            && machines.iter().any(|machine| machine.is_schedulable());
        let is_available = if takes_room {
            Machine::is_schedulable
        } else {
            Machine::serves
        };
        let spare = self
            .available_in(pool, is_available)
            .saturating_sub(required);
        // One more node down would exceed `max_unavailable`, and evicted pods might find no room.
        if spare == 0 {
            self.wait_until_schedulable(
                self.staying_in(pool)
                    .filter(|machine| !is_available(machine)),
            )?;
        }
        let max_unavailable = self
            .spec
            .pools
            .get(&first.node.pool)
            .map_or(1, |pool| pool.max_unavailable);
        // Only an upgrade runs in parallel. A deletion ends after the spare nodes, so that the next
        // observation shows whether more can go.
        match action {
            Action::UpgradeTalos => self.step(action, machines, spare.min(max_unavailable).max(1)),
            _ if action.deletes() => self.step(action, machines.into_iter().take(spare.max(1)), 1),
            _ => self.step(action, machines, 1),
        }
    }

    fn count(&self, name: &PoolName) -> usize {
        self.spec
            .pools
            .get(name)
            .map_or(0, |pool| pool.indexes.len())
    }

    fn least_capacity(&self, name: &PoolName) -> usize {
        self.spec.pools.get(name).map_or(0, |pool| {
            pool.indexes.len().saturating_sub(pool.max_unavailable)
        })
    }

    fn available_in(&self, name: &PoolName, is_available: fn(&Machine) -> bool) -> usize {
        self.all()
            .filter(|machine| machine.node.pool == *name && is_available(machine))
            .count()
    }

    fn staying_in(&self, name: &PoolName) -> impl Iterator<Item = &'a Machine> {
        self.staying()
            .filter(move |machine| machine.node.pool == *name)
    }

    /// Waits until no pool has too few workers, before a whole pool goes.
    ///
    /// Any pool may be meant to take the evicted pods, which would otherwise stay pending. A pool
    /// that may be the successor of the pool that goes needs all its workers. For example, the user
    /// renames the pool `general` to `apps`, and one of the three new workers does not become
    /// ready. The workers of `general` then stay, and keep running their pods.
    pub(super) fn wait_for_capacity(&self, going: &PoolName) -> Rule {
        let is_applied = |name: &PoolName| self.observed.applied_pools.contains(&name.to_string());
        let short = self.worker_pools().map(|(name, _)| name).filter(|name| {
            let is_unrelated = *name != going && is_applied(name) && is_applied(going);
            let required = if is_unrelated {
                self.least_capacity(name).max(1)
            } else {
                self.count(name)
            };
            self.available_in(name, Machine::is_schedulable) < required
        });
        let workers = short.flat_map(|name| self.staying_in(name));
        self.wait_until_schedulable(workers.filter(|machine| !machine.is_schedulable()))
    }

    /// Lets a control-plane machine go down only if etcd keeps its quorum without it.
    ///
    /// Without a quorum, the Kubernetes API stops. After a deletion, only a restore would bring it
    /// back. For example, control-plane-1 of three members is down, and a patch needs a reboot of
    /// control-plane-0. That would leave one member of three, so the rule waits for
    /// control-plane-1. With only two members, no wait helps, and the reboot is refused.
    fn keep_quorum(&self, action: Action, machine: &Machine) -> Rule {
        let voters = self.observed.voters() - usize::from(action.deletes() && machine.is_voter());
        // A single member could otherwise never reboot. The plan announces that outage.
        let is_announced_outage = action.drains() && voters == 1;
        // A machine that is not a healthy voter adds nothing to the quorum, and may need this
        // action to recover.
        if !machine.is_healthy_voter()
            || is_announced_outage
            || self.observed.healthy_voters() - 1 > voters / 2
        {
            return Continue(());
        }
        // If a member is down, its return makes room. If none is, no wait helps.
        self.wait_for_voters()?;
        let node = machine.node.clone();
        Break(Err(if voters == 0 {
            Refusal::OnlyMember(node)
        } else {
            Refusal::NeededForQuorum(node)
        }))
    }

    /// Waits until every machine that counts for etcd's quorum is a healthy voter.
    pub(super) fn wait_for_voters(&self) -> Rule {
        self.wait_for(
            self.all()
                .filter(|machine| machine.is_voter() && !machine.is_healthy_voter()),
        )
    }

    /// Creates a machine for each of these nodes.
    ///
    /// During an upgrade of Kubernetes, new machines start with the version of the oldest API
    /// server. Kubernetes does not support a kubelet that is newer than an API server. For example,
    /// a worker that is added during an upgrade from 1.35 to 1.36 starts with 1.35 while any API
    /// server still runs 1.35, and is upgraded with the other kubelets.
    pub(super) fn create(&self, names: impl IntoIterator<Item = NodeName>) -> Rule {
        let names: Vec<NodeName> = names.into_iter().collect();
        let mut nodes = Vec::new();
        for (name, pool) in self
            .spec
            .pools
            .iter()
            .filter(|(name, _)| names.iter().any(|node| node.pool == **name))
        {
            let zones = placement::zones(self, name, pool);
            for node in names.iter().filter(|node| node.pool == *name) {
                let Some(zone) = zones.get(&node.index) else {
                    return Break(Err(Refusal::NoZone(name.clone())));
                };
                let replaced = self.machine_of(node);
                nodes.push(NewNode {
                    node: node.clone(),
                    zone: (*zone).clone(),
                    replaces: replaced.map(|machine| machine.id.clone()),
                    awaits_health_checks: replaced.is_some_and(|machine| {
                        replacement_awaits_health_checks(self.observed, machine)
                    }),
                    trust: self.rotation.trust_of_new(node),
                });
            }
        }
        if nodes.is_empty() {
            return Continue(());
        }
        let specified = &self.spec.kubernetes;
        let kubernetes = self
            .oldest_api_server()
            .map_or(specified, |(_, oldest)| oldest.min(specified))
            .clone();
        Break(Ok(Step::Create { nodes, kubernetes }))
    }
}

fn refuse_unhealthy<'a>(machines: impl IntoIterator<Item = &'a Machine>) -> Rule {
    let nodes: Vec<NodeName> = machines
        .into_iter()
        .map(|machine| machine.node.clone())
        .collect();
    if nodes.is_empty() {
        Continue(())
    } else {
        Break(Err(Refusal::Unhealthy(nodes)))
    }
}
