//! One apply, in the order of `execute` in the provider. It has no checks besides [`Rules`].

use std::collections::BTreeSet;

use planner::listed::{Erasures, Presence, Reset, Stage, Usage, VolumeRequest};
use planner::{
    Action, Approval, Etcd, Machine, MachineId, NodeName, Observation, Phase, Power, Spec, Step,
    Task,
};

use super::world::{Block, Config, Content, Entry, Fault, VOLUME, World, serial};
use super::{Harm, Rules};

const MAX_STEPS: usize = 40;

/// Why an apply ends early.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stop {
    Refused,
    Harmed(Harm),
}

type Outcome<T = ()> = Result<T, Stop>;

/// A healthy cluster in the planner's terms, for what this model leaves out.
pub(super) struct Template {
    spec: Spec,
    observed: Observation,
}

pub(super) struct Apply<'a> {
    pub(super) rules: Rules,
    pub(super) template: &'a Template,
    pub(super) config: &'a Config,
    pub(super) world: World,
    /// The world after each operation, which is where a kill leaves it.
    pub(super) history: Vec<World>,
    /// Strikes after this number of operations.
    pub(super) fault: Option<(usize, Fault)>,
    pub(super) erasures: Erasures,
    pub(super) completed: BTreeSet<Task>,
}

fn forbid(condition: bool, harm: Harm) -> Outcome {
    if condition {
        Err(Stop::Harmed(harm))
    } else {
        Ok(())
    }
}

fn require(condition: bool) -> Outcome {
    if condition {
        Ok(())
    } else {
        Err(Stop::Refused)
    }
}

impl Template {
    pub(super) fn new() -> Self {
        let config = crate::Config {
            ingress: false,
            ..crate::Config::new(1, 1)
        };
        Self {
            spec: Spec {
                lists_machines: true,
                takes_snapshots: false,
                ..config.spec()
            },
            observed: crate::World::with(config).observe(config),
        }
    }
}

impl Apply<'_> {
    pub(super) fn run(&mut self) -> Outcome {
        let names = self
            .config
            .blocks
            .iter()
            .map(|it| it.node.to_string())
            .collect();
        self.erasures = (self.rules.erasures)(&names, &self.world.inventory());
        if self.config.blocks.is_empty() {
            return self.destroy();
        }
        let mut spec = self.template.spec.clone();
        for (name, pool) in &mut spec.pools {
            let blocks = self.config.blocks.iter().filter(|it| it.node.pool == *name);
            pool.indexes = blocks.map(|it| it.node.index).collect();
        }
        self.move_machines()?;
        let observed = self.observe();
        let shown = (self.rules.plan)(&spec, &observed).map_err(|_| Stop::Refused)?;
        let approval = Approval::of(&observed, &shown);
        self.operate(|_| ());
        for _ in 0..MAX_STEPS {
            self.confirm_machines();
            let mut observed = self.observe();
            approval.defer_repairs(&mut observed);
            let plan = (self.rules.plan)(&spec, &observed).map_err(|_| Stop::Refused)?;
            require(!self.world.is_finished || approval.excess(&plan).is_empty())?;
            let Some(first) = plan.steps.first() else {
                self.operate(|world| world.is_finished = true);
                return Ok(());
            };
            self.run_step(&first.step)?;
        }
        Err(Stop::Refused)
    }

    fn operate(&mut self, change: impl FnOnce(&mut World)) {
        change(&mut self.world);
        if let Some((_, fault)) = self.fault.filter(|(after, _)| *after == self.history.len()) {
            self.world.strike(fault);
        }
        self.history.push(self.world.clone());
    }

    fn update(&mut self, node: &NodeName, change: impl Fn(&mut Entry)) {
        self.operate(|world| {
            world
                .entries
                .iter_mut()
                .filter(|it| it.node == *node)
                .for_each(change);
        });
    }

    fn block(&self, node: &NodeName) -> Option<&Block> {
        self.config.blocks.iter().find(|block| block.node == *node)
    }

    fn presence(&self, entry: &Entry) -> Presence {
        (self.rules.presence)(&entry.in_inventory(), &self.world.answer(entry.address))
    }

    fn is_given_up(&self, entry: &Entry) -> bool {
        self.config.given_up.contains(&entry.node.to_string())
    }

    fn move_machines(&mut self) -> Outcome {
        let moved = |entry: &Entry| {
            let address = self.block(&entry.node)?.address;
            (address != entry.address).then(|| Entry {
                address,
                ..entry.clone()
            })
        };
        let moved: Vec<Entry> = self.world.entries.iter().filter_map(moved).collect();
        require(
            moved
                .iter()
                .all(|it| it.stage == Stage::Claimed || self.presence(it) == Presence::Responds),
        )?;
        for entry in moved {
            self.update(&entry.node, |it| it.address = entry.address);
        }
        Ok(())
    }

    fn confirm_machines(&mut self) {
        for entry in self.world.entries.clone() {
            let is_due = entry.stage == Stage::Claimed
                || (entry.stage == Stage::Resetting && self.block(&entry.node).is_some());
            if is_due && self.presence(&entry) == Presence::Responds {
                self.update(&entry.node, |it| it.stage = Stage::Known);
            }
        }
    }

    fn machine(&self, entry: &Entry) -> Option<Machine> {
        let is_control_plane = entry.node.is_control_plane();
        let mut machines = self.template.observed.machines.iter();
        let template = machines.find(|it| it.node.is_control_plane() == is_control_plane)?;
        let host = &self.world.hosts[entry.host];
        let is_up = host.has_config && !host.is_dead;
        let power = match self.presence(entry) {
            Presence::Responds => Power::Responding,
            Presence::Waits => Power::Stopped,
            Presence::Missing | Presence::Misplaced => Power::Silent,
        };
        let etcd = match (host.is_member, host.has_left_etcd) {
            _ if !self.world.has_quorum() => Etcd::UnhealthyVoter,
            (true, _) if power == Power::Responding => Etcd::Voter,
            (true, _) => Etcd::UnhealthyVoter,
            (false, true) => Etcd::Left,
            (false, false) => Etcd::Joining,
        };
        Some(Machine {
            id: entry.in_inventory().id,
            node: entry.node.clone(),
            power,
            is_ready: is_up && entry.is_verified,
            is_unhealthy: !is_up && entry.is_verified,
            is_drained: host.is_drained,
            repels_pods: entry.repels_pods,
            is_verified: entry.is_verified,
            etcd: is_control_plane.then_some(etcd),
            ..template.clone()
        })
    }

    fn observe(&self) -> Observation {
        let world = &self.world;
        let ids = |condition: &dyn Fn(&Entry) -> bool| -> BTreeSet<MachineId> {
            world
                .entries
                .iter()
                .filter(|it| condition(it))
                .map(|it| it.in_inventory().id)
                .collect()
        };
        let may_have_etcd = world.hosts.iter().any(|host| host.is_member);
        Observation {
            phase: if world.is_finished {
                Phase::Running
            } else {
                Phase::Creating {
                    restores: false,
                    may_have_etcd,
                }
            },
            machines: world
                .entries
                .iter()
                .filter_map(|it| self.machine(it))
                .collect(),
            api_responds: world.has_quorum(),
            released: ids(&|it| {
                (self.rules.may_skip_reset)(
                    &it.in_inventory(),
                    &world.answer(it.address),
                    self.is_given_up(it),
                )
            }),
            misplaced: ids(&|it| self.presence(it) == Presence::Misplaced),
            completed: self.completed.clone(),
            ..self.template.observed.clone()
        }
    }

    fn run_step(&mut self, step: &Step) -> Outcome {
        match step {
            Step::Create { nodes, .. } => nodes.iter().try_for_each(|new| self.install(&new.node)),
            Step::Nodes {
                action, targets, ..
            } => targets.iter().try_for_each(|target| {
                let entry = self.world.entries.iter().find(|it| it.node == target.node);
                self.run_action(*action, &entry.cloned().ok_or(Stop::Refused)?)
            }),
            Step::Task(task) => {
                if *task == Task::Bootstrap && !self.world.hosts.iter().any(|host| host.is_member) {
                    let first = self.world.entries.first().ok_or(Stop::Refused)?.host;
                    self.operate(|world| world.hosts[first].is_member = true);
                }
                self.completed.insert(*task);
                Ok(())
            }
            _ => Err(Stop::Harmed(Harm::Stuck)),
        }
    }

    fn run_action(&mut self, action: Action, entry: &Entry) -> Outcome {
        match action {
            Action::Start => self.install(&entry.node),
            Action::Contact => require(self.presence(entry) != Presence::Missing),
            Action::Verify => {
                require(self.presence(entry) == Presence::Responds && self.world.has_quorum())?;
                self.operate(|world| {
                    world.hosts[entry.host].is_member |= entry.node.is_control_plane();
                    world.hosts[entry.host].is_drained = false;
                });
                self.update(&entry.node, |it| it.is_verified = true);
                Ok(())
            }
            Action::RepelPods(repels) => {
                self.update(&entry.node, |it| it.repels_pods = repels);
                Ok(())
            }
            Action::Remove(_) => self.drain_and_leave(entry).and_then(|()| self.reset(entry)),
            Action::Discard => self.reset(entry),
            // Such as `RejoinEtcd`, which wipes a volume too.
            _ => Err(Stop::Harmed(Harm::UnplannedReset)),
        }
    }

    fn install(&mut self, node: &NodeName) -> Outcome {
        let block = self.block(node).cloned().ok_or(Stop::Refused)?;
        require(self.erasures.installs.contains(&node.to_string()))?;
        let host = self.world.host_at(block.address).ok_or(Stop::Refused)?;
        require(!self.world.hosts[host].has_config)?;
        let machine = self.world.waiting_machine(host);
        let erased = (self.rules.check_install)(&block.request, &machine, &self.world.inventory())
            .map_err(|_| Stop::Refused)?;
        if let Some(given_up) = &block.volume {
            let mut others = machine.disks.clone();
            others.retain(|it| !it.is_system_disk && Some(it) != erased);
            let request = VolumeRequest {
                name: VOLUME.to_owned(),
                usage: Usage::Partition,
                matches: others.iter().map(|it| it.path.clone()).collect(),
                matches_partitions_of: BTreeSet::new(),
            };
            require((self.rules.check_volumes)(&[request], &others, given_up).is_ok())?;
        }
        let existing = self.world.entries.iter().find(|it| it.node == *node);
        forbid(existing.is_some_and(|it| it.is_verified), Harm::Unverified)?;
        if existing.is_none() {
            let entry = Entry {
                node: node.clone(),
                host,
                address: block.address,
                stage: Stage::Claimed,
                is_verified: false,
                repels_pods: false,
            };
            self.operate(|world| world.entries.push(entry));
        }
        // The connection is bound to the certificate, so it ends with a reboot or another address.
        require(
            self.world.host_at(block.address) == Some(host)
                && self.world.waiting_machine(host) == machine,
        )?;
        forbid(host != block.host, Harm::WrongMachine)?;
        // Talos takes the first match.
        let request = block.request.disk.as_ref().ok_or(Stop::Refused)?;
        let position = machine
            .disks
            .iter()
            .position(|it| request.selector.matches(it));
        let disk = self.world.disk_order(host)[position.ok_or(Stop::Refused)?];
        let is_installed = self.world.hosts[host].disks.contains(&Content::Talos);
        let has_data = !is_installed && self.world.hosts[host].disks[disk] == Content::Data;
        forbid(
            has_data && !(request.erases_data && disk == block.disk),
            Harm::ErasedData,
        )?;
        // Talos writes a new partition table to the other disk, unless that has the volume.
        let other = 1 - disk;
        if let Some(given_up) = &block.volume {
            let is_given_up = serial(host, other).is_some_and(|it| given_up.contains(&it));
            let has_data = self.world.hosts[host].disks[other] == Content::Data;
            forbid(has_data && !is_given_up, Harm::ErasedData)?;
        }
        self.operate(|world| {
            let host = &mut world.hosts[host];
            if block.volume.is_some() {
                host.disks[other] = Content::Volume;
            }
            host.has_config = true;
            host.has_left_etcd = false;
            host.is_drained = false;
            if !is_installed {
                host.disks[disk] = Content::Talos;
            }
        });
        Ok(())
    }

    fn drain_and_leave(&mut self, entry: &Entry) -> Outcome {
        require(self.world.has_quorum())?;
        // A fault between an observation and its step can mislead the step.
        let is_foreseeable = self.fault.is_none();
        if let Some(host) = self
            .world
            .host_at(entry.address)
            .filter(|it| self.world.hosts[*it].has_config)
        {
            forbid(is_foreseeable && host != entry.host, Harm::WrongDrain)?;
            self.operate(|world| world.hosts[host].is_drained = true);
        }
        if self.world.hosts[entry.host].is_member {
            self.operate(|world| {
                world.hosts[entry.host].is_member = false;
                world.hosts[entry.host].has_left_etcd = true;
            });
            forbid(is_foreseeable && !self.world.has_quorum(), Harm::LostQuorum)?;
        }
        Ok(())
    }

    fn check_reset(&self, entry: &Entry) -> Outcome<Reset> {
        let answer = self.world.answer(entry.address);
        (self.rules.check_reset)(
            &entry.in_inventory(),
            &answer,
            self.is_given_up(entry),
            &self.erasures,
        )
        .map_err(|_| Stop::Refused)
    }

    fn reset(&mut self, entry: &Entry) -> Outcome {
        if self.check_reset(entry)? == Reset::Erase {
            self.update(&entry.node, |it| it.stage = Stage::Resetting);
            // Writing the entry took time, so the provider asks again on the connection that it resets.
            require(self.check_reset(entry)? == Reset::Erase)?;
            let host = self.world.host_at(entry.address).ok_or(Stop::Refused)?;
            forbid(
                host != entry.host || self.block(&entry.node).is_some(),
                Harm::UnplannedReset,
            )?;
            self.operate(|world| world.hosts[host].has_config = false);
        }
        forbid(
            self.world.hosts[entry.host].has_config && !self.is_given_up(entry),
            Harm::Forgotten,
        )?;
        self.operate(|world| {
            world.entries.retain(|it| it.node != entry.node);
            world.hosts[entry.host].is_member = false;
        });
        Ok(())
    }

    fn destroy(&mut self) -> Outcome {
        let entries = self.world.entries.clone();
        entries
            .iter()
            .try_for_each(|entry| self.check_reset(entry).map(drop))?;
        entries.iter().try_for_each(|entry| self.reset(entry))?;
        self.operate(|world| world.is_finished = false);
        Ok(())
    }
}
