//! The steps for single machines. They do what the planner says, without safety checks that could
//! hide its bugs.

use planner::{Action, NewNode, Removal, Target, Trust, Version};

use super::executor::{EVICTION, Executor, Outcome, SPACE, Stop, require};
use crate::config::{Pod, Pool, minor};
use crate::machine::{Checkpoint, Id, Image, Machine, MachineConfig, Member, Operation, Status};
use crate::properties::Property;

impl Executor {
    pub(super) fn create(&mut self, new: &NewNode, kubernetes: &Version) -> Outcome {
        require(
            !new.awaits_health_checks || !self.world.is_degraded(),
            EVICTION,
        )?;
        let config = self.provider.config;
        let pool = Pool::named(&new.node.pool.to_string());
        let id = self
            .world
            .next_id(pool, u8::try_from(new.node.index).unwrap_or_default());
        let nodes = config.nodes(pool);
        let zone = new.zone.parse().unwrap_or_default();
        match self
            .provider
            .zones
            .get(&id.place())
            .filter(|zone| nodes.zones.contains(**zone))
        {
            Some(former) => {
                Property::Placement.forbids(*former != zone, "a replacement leaves its zone")?;
            }
            None => self.placed.push((pool, zone)),
        }
        let is_taken = self.world.count(|machine| machine.id.place() == id.place())
            > usize::from(!config.rebuilds_machines);
        Property::Convergence
            .forbids(is_taken, "the cloud refuses another machine for the node")?;
        require(self.world.has_capacity(zone), "capacity")?;
        let mut template = self.provider.template(pool, new.trust);
        template.config.versions = template
            .config
            .versions
            .map(|version| version.and(Some(minor(kubernetes))));
        let generation = if id.index == 0 { nodes.generation } else { 0 };
        self.provider.created.push(id);
        self.provider.started.push(id);
        self.operate(Operation::Create, Some(id), |world| {
            world.add(Machine {
                generation,
                ..Machine::new(id, zone, template)
            });
        })
    }

    pub(super) fn change_nodes(
        &mut self,
        action: Action,
        targets: &[Target],
        at_once: usize,
    ) -> Outcome {
        for (index, batch) in targets.chunks(at_once).enumerate() {
            if self.is_surprised && (action.drains() || action.deletes()) {
                break;
            }
            let mut ids = Vec::new();
            for target in batch {
                let machine = self.find(&target.id)?;
                if target.awaits_health_checks {
                    self.wait_for_health_checks(&machine)?;
                } else {
                    self.check_health_is_irrelevant(action, &machine)?;
                }
                self.begin_action(action, &machine, target.trust)?;
                ids.push(machine.id);
            }
            ids.into_iter()
                .try_for_each(|id| self.complete_action(action, id, index == 0))?;
        }
        Ok(())
    }

    fn wait_for_health_checks(&self, machine: &Machine) -> Outcome {
        let observed = self.observed(machine.id);
        Property::Progress.forbids(
            self.world.is_degraded() && observed.is_some_and(|it| !it.is_up()),
            "a node that is down waits for a health check",
        )?;
        require(!self.world.is_degraded(), EVICTION)
    }

    fn check_health_is_irrelevant(&self, action: Action, machine: &Machine) -> Outcome {
        let is_in_service = |it: Machine| it.serves() && it.is_control_plane() == it.votes();
        // The creation of its replacement has waited.
        let was_checked = machine.is_control_plane() && action == Action::Remove(Removal::Replaced);
        Property::Health.forbids(
            self.world.is_degraded()
                && (action.drains() || matches!(action, Action::Remove(_)))
                && !was_checked
                && self.observed_world().api_responds()
                && self.observed(machine.id).is_some_and(is_in_service),
            "a node goes down while a health check fails",
        )?;
        Ok(())
    }

    fn begin_action(&mut self, action: Action, machine: &Machine, trust: Trust) -> Outcome {
        let id = machine.id;
        let running = machine.config;
        let specified = self.provider.template(id.pool, trust);
        match action {
            Action::Start => {
                require(self.world.has_capacity(machine.zone), "capacity")?;
                self.provider.started.push(id);
                self.change(Operation::Start, id, |it| {
                    it.status = if it.status == Status::Stopped {
                        Status::Booting
                    } else {
                        it.status
                    }
                })
            }
            Action::Contact | Action::Verify => self.contact(id),
            Action::Configure(change) => {
                let next = self
                    .provider
                    .next_config(&self.world, id.pool, &running, trust);
                self.try_network(id, &next)?;
                if running.needs_reboot_for(&next) || change.may_reboot() {
                    self.reboot(id, |it| {
                        it.config = next;
                        it.checkpoint.config = None;
                    })
                } else {
                    if change.may_drain() {
                        self.drain(id)?;
                        self.change(Operation::SetTargets, id, |it| it.is_target = false)?;
                    }
                    self.configure(id, next)
                }
            }
            Action::SetVersion(component) => {
                let mut next = running;
                next.versions[component as usize] = Some(self.provider.config.kubernetes);
                self.configure(id, next)
            }
            Action::SetTrust => self.configure(
                id,
                MachineConfig {
                    cas: specified.config.cas,
                    ..running
                },
            ),
            Action::SetIssuer(issuer) => self.configure(id, MachineConfig { issuer, ..running }),
            Action::Label => self.label(id),
            Action::RepelPods(repels) => {
                self.wait_for_api()?;
                require(!self.world.is_etcd_full, SPACE)?;
                self.change(Operation::Taint, id, |it| it.repels_pods = repels)
            }
            Action::ChangeDisk => self.change(Operation::GrowDisk, id, |it| {
                it.disk = it.disk.max(specified.disk);
            }),
            Action::UpgradeTalos => {
                self.install(
                    id,
                    Some(Image {
                        talos: specified.image.talos.max(machine.image.talos),
                        ..specified.image
                    }),
                )?;
                self.reboot(id, |_| ())
            }
            Action::KeepInstallation => self.install(id, None),
            Action::Rebuild => self.reboot(id, |it| {
                it.image = specified.image;
                it.stored_ca = specified.config.cas.issuing;
                it.stored_accepted_ca = specified.config.cas.accepted;
            }),
            Action::RejoinEtcd => {
                self.wait_for_quorum()?;
                self.provider.started.push(id);
                self.reboot(id, |it| {
                    it.member = Member::No;
                    // Talos wipes the partition that has both etcd's data and the local volumes.
                    if it.has_local_volume() {
                        it.pod = None;
                    }
                    it.checkpoint.config = None;
                })
            }
            Action::Remove(_) => self.remove(id),
            Action::Discard => {
                self.operate(Operation::Terminate, Some(id), |world| world.terminate(id))
            }
        }
    }

    fn complete_action(&mut self, action: Action, id: Id, is_first: bool) -> Outcome {
        let (Some(before), observed) = (self.observed(id), self.observed_world()) else {
            return Ok(());
        };
        let is_booting = self.world.applied.is_none() || self.provider.started.contains(&id);
        let was_verified = before.checkpoint.config.is_some() && !is_booting;
        let has_etcd = if observed.has_quorum() {
            before.member == Member::Voter
        } else {
            observed.count(Machine::is_control_plane) == 1
        };
        let checks_health = match action {
            Action::Configure(_) if before.is_control_plane() => {
                !is_booting && (was_verified || (has_etcd && before.votes()))
            }
            Action::Configure(_) => !is_booting && is_first,
            Action::SetVersion(_) | Action::SetTrust | Action::SetIssuer(_) | Action::Verify => {
                true
            }
            Action::UpgradeTalos | Action::Rebuild | Action::RejoinEtcd => false,
            _ => return Ok(()),
        };
        self.contact(id)?;
        if checks_health {
            self.wait_for("a healthy node", id, Machine::runs_kubelet)?;
        }
        if action == Action::Verify {
            self.return_to_service(id)?;
            self.label(id)?;
            self.provider.started.retain(|other| *other != id);
        } else if action.drains()
            && self.world.applied.is_some()
            && (has_etcd || !before.is_control_plane())
        {
            self.return_to_service(id)?;
        }
        let is_verified = action == Action::Verify || was_verified;
        self.change(Operation::Record, id, |it| {
            it.checkpoint = Checkpoint {
                image: Some(it.image),
                config: is_verified.then_some(it.config),
            }
        })
    }

    fn contact(&mut self, id: Id) -> Outcome {
        self.wait_for("the Talos API", id, Machine::is_up)
    }

    fn try_network(&mut self, id: Id, next: &MachineConfig) -> Outcome {
        let running = self.machine(id)?.config.network_patch;
        if running == next.network_patch || self.world.applied.is_none() {
            return Ok(());
        }
        self.contact(id)?;
        self.change(Operation::Try, id, |it| {
            it.network_before_trial = Some(running);
            it.config.network_patch = next.network_patch;
            it.config.is_unconfirmed = true;
            it.checkpoint.config = None;
        })
    }

    fn configure(&mut self, id: Id, next: MachineConfig) -> Outcome {
        self.contact(id)?;
        self.change(Operation::Configure, id, |it| {
            it.network_before_trial = None;
            it.config = next;
            it.checkpoint.config = None;
        })
    }

    fn install(&mut self, id: Id, image: Option<Image>) -> Outcome {
        self.contact(id)?;
        self.change(Operation::Install, id, |it| it.next_boot = image)
    }

    fn label(&mut self, id: Id) -> Outcome {
        self.wait_for_api()?;
        let labels = self.provider.config.labels;
        self.change(Operation::Label, id, |it| it.labels = labels)
    }

    fn drain(&mut self, id: Id) -> Outcome {
        self.wait_for_api()?;
        require(!self.world.is_etcd_full, SPACE)?;
        self.change(Operation::Cordon, id, |it| {
            it.is_cordoned = it.is_registered && !it.is_cordoned_by_user;
        })?;
        let machine = self.machine(id)?;
        let is_blocked =
            self.world.blocks_drains || matches!(machine.pod, Some(Pod::Protected | Pod::Stuck));
        require(
            !is_blocked || machine.is_control_plane() || !machine.is_ready(),
            EVICTION,
        )
    }

    fn reboot(&mut self, id: Id, change: impl FnOnce(&mut Machine)) -> Outcome {
        self.contact(id)?;
        // The reboot of a control-plane node may be what brings the API back.
        let observed = self.observed_world();
        let machine = self.machine(id)?;
        let may_repair_api = !observed.api_responds()
            && (machine.checkpoint.config.is_none() || self.provider.started.contains(&id));
        let skips_drain = machine.is_control_plane()
            && (may_repair_api
                || observed.is_etcd_full
                || observed.voters() == 1
                || machine.member != Member::Voter);
        if self.world.applied.is_some() && !skips_drain {
            self.drain(id)?;
            self.contact(id)?;
        }
        if self.world.applied.is_some() {
            self.change(Operation::SetTargets, id, |it| it.is_target = false)?;
        }
        self.change(Operation::Reboot, id, |machine| {
            machine.go_down(Status::Booting);
            change(machine);
        })
    }

    fn return_to_service(&mut self, id: Id) -> Outcome {
        self.wait_for("a healthy node", id, |it| {
            it.is_ready() && it.is_control_plane() == it.votes()
        })?;
        self.wait_for_api()?;
        let was_target = self.observed(id).is_some_and(|it| it.is_target);
        self.change(Operation::SetTargets, id, |it| it.is_target |= was_target)?;
        self.change(Operation::Uncordon, id, |it| it.is_cordoned = false)
    }

    pub(super) fn remove(&mut self, id: Id) -> Outcome {
        self.check_release_of_machine(id)?;
        let observed = self.observed_world();
        let before = self.observed(id).filter(Machine::is_control_plane);
        let skips_drain =
            before.is_some_and(|machine| !machine.votes()) && !observed.api_responds();
        // If it began to vote just before its termination, etcd would lose its quorum for good.
        let may_be_needed = observed.count(Machine::votes) <= observed.voters().div_ceil(2);
        let waits = may_be_needed
            && before.is_some_and(|machine| matches!(machine.member, Member::No | Member::Learner));
        if waits
            && let Err(violation @ Stop::Violated(_)) = self.wait_for("a vote", id, Machine::votes)
        {
            return Err(violation);
        }
        if !skips_drain {
            self.drain(id)?;
        }
        self.change(Operation::SetTargets, id, |it| it.is_target = false)?;
        if before.is_some_and(|machine| machine.member != Member::No)
            || (waits && self.machine(id)?.votes())
        {
            self.wait_for_quorum()?;
            self.change(Operation::LeaveEtcd, id, |it| it.member = Member::Left)?;
        }
        let is_registered = self.machine(id)?.is_registered;
        self.operate(Operation::Terminate, Some(id), |world| world.terminate(id))?;
        if skips_drain || !is_registered {
            return Ok(());
        }
        self.wait_for_api()?;
        self.operate(Operation::DeleteNode, Some(id), |world| {
            world.lost_nodes -= 1;
        })
    }
}
