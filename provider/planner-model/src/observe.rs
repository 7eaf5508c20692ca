//! What the provider can see of the world. Like `provider/resources/src/cluster/observe`, it guesses where a
//! machine does not respond.

use std::collections::{BTreeMap, BTreeSet};

use planner::{
    Addon, Addons, Affinity, Budget, Component, ConfigChange, Disk, Etcd, Host, Issuer, MachineId,
    NodeName, Observation, Phase, Power, Task, Trust, Volume, Workloads,
};

use crate::config::{Config, Pod, Pool, Zone, supported_kubernetes, version};
use crate::machine::{Cas, Id, Machine, MachineConfig, Member, Status, Template};
use crate::world::{Group, World};

/// What one run of the provider has in memory.
pub(crate) struct Provider {
    pub(crate) config: Config,
    pub(crate) old_ca: u8,
    pub(crate) new_ca: u8,
    pub(crate) is_applying: bool,
    pub(crate) completed: BTreeSet<Task>,
    pub(crate) has_applied_groups: bool,
    pub(crate) outdated_addons: Addons,
    pub(crate) created: Vec<Id>,
    pub(crate) started: Vec<Id>,
    pub(crate) zones: BTreeMap<(Pool, u8), Zone>,
}

impl Provider {
    /// Refreshes the state.
    pub(crate) fn refresh(world: &mut World, mut config: Config) -> Self {
        for machine in world.machines.iter_mut().filter(|machine| machine.is_up()) {
            machine.checkpoint.image = Some(machine.image);
            machine
                .checkpoint
                .config
                .take_if(|recorded| *recorded != machine.config);
        }
        let stored = world
            .named()
            .filter(|it| it.is_control_plane())
            .map(|it| it.stored_ca)
            .find(|ca| *ca > world.ca.0);
        if let Some(ca) = stored {
            let has_rotated = |it: &Machine| {
                it.stored_ca == ca && !(it.is_up() && it.config.cas.accepts(world.ca.0))
            };
            if world.named().all(has_rotated) && world.named().any(Machine::is_up) {
                world.ca = (ca, world.ca.1 + 1);
            }
        }
        if world.applied.is_some() {
            config.kubernetes = config
                .kubernetes
                .max(world.oldest_api_server().unwrap_or(0));
            config.talos = config.talos.max(
                world
                    .named()
                    .filter_map(|it| Some(it.checkpoint.image?.talos))
                    .min()
                    .unwrap_or(0),
            );
            // The provider's validation asks the user for this.
            config.talos += u8::from(config.kubernetes > *supported_kubernetes(config.talos).end());
        } else {
            world.ca.1 = config.ca_generation;
        }
        let configs = world
            .machines
            .iter()
            .map(|it| it.config)
            .chain(world.groups.iter().map(|it| it.template.config));
        let unused = configs
            .map(|config| config.cas.accepted)
            .fold(world.ca.0, u8::max)
            + 1;
        let mut zones = world.zones.clone();
        zones.retain(|(pool, index), _| {
            world
                .applied
                .is_some_and(|applied| *index < applied.nodes(*pool).count)
        });
        Self {
            config,
            old_ca: world.ca.0,
            new_ca: stored.unwrap_or(if config.ca_generation > world.ca.1 {
                unused
            } else {
                world.ca.0
            }),
            is_applying: false,
            completed: BTreeSet::new(),
            has_applied_groups: false,
            outdated_addons: Addons::new(),
            created: Vec::new(),
            started: Vec::new(),
            zones,
        }
    }

    pub(crate) fn rotates(&self) -> bool {
        self.old_ca != self.new_ca
    }

    pub(crate) fn template(&self, pool: Pool, trust: Trust) -> Template {
        let (issuing, accepted) = match trust {
            Trust::Old => (self.old_ca, self.old_ca),
            Trust::OldAndNew => (self.old_ca, self.new_ca),
            Trust::NewAndOld => (self.new_ca, self.old_ca),
            Trust::New => (self.new_ca, self.new_ca),
        };
        Template::new(&self.config, pool, Cas { issuing, accepted })
    }

    /// Returns the specified config. In a running cluster, it keeps the versions of `running`.
    pub(crate) fn next_config(
        &self,
        world: &World,
        pool: Pool,
        running: &MachineConfig,
        trust: Trust,
    ) -> MachineConfig {
        let specified = self.template(pool, trust).config;
        if world.applied.is_some() {
            MachineConfig {
                versions: running.versions,
                ..specified
            }
        } else {
            specified
        }
    }

    pub(crate) fn observe(&mut self, world: &World) -> Observation {
        if world.applied.is_some() {
            self.zones.extend(
                world
                    .named()
                    .map(|machine| (machine.id.place(), machine.zone)),
            );
        }
        let members = world.applied.map_or(0, |applied| {
            usize::from(
                applied
                    .control_plane
                    .count
                    .min(self.config.control_plane.count),
            )
        });
        let (lost_voters, lost_learners) = if world.has_quorum() {
            (world.lost_voters, world.lost_learners)
        } else if world
            .any(|it| it.is_control_plane() && (!it.is_up() || self.started.contains(&it.id)))
        {
            (0, 0)
        } else {
            (
                members.saturating_sub(world.count(Machine::is_control_plane)),
                0,
            )
        };
        let former = self
            .zones
            .iter()
            .filter(|(place, _)| !world.any(|machine| machine.id.place() == **place));
        let mut lagging_addons = self.outdated_addons.clone();
        lagging_addons
            .extend((world.has_addon_mark && world.api_responds()).then_some(Addon::KubeProxy));
        let observed = Observation {
            lagging_addons,
            phase: match world.applied {
                Some(_) => Phase::Running,
                None => Phase::Creating {
                    restores: self.config.restores,
                    may_have_etcd: world.voters() > 0,
                },
            },
            machines: world
                .named()
                .map(|machine| self.machine(world, machine))
                .collect(),
            groups: world
                .groups
                .iter()
                .map(|group| self.group(world, group))
                .collect(),
            detached: world
                .machines
                .iter()
                .filter(|it| it.is_detached)
                .map(|it| it.id.pool.as_str().to_owned())
                .collect(),
            applied_pools: world
                .applied
                .iter()
                .flat_map(|it| it.pools().skip(1))
                .map(|it| it.as_str().to_owned())
                .collect(),
            former_zones: former
                .map(|((pool, index), zone)| {
                    (
                        NodeName {
                            pool: pool.name(),
                            index: (*index).into(),
                        },
                        zone.to_string(),
                    )
                })
                .collect(),
            lost_voters,
            lost_learners,
            api_responds: world.api_responds(),
            is_etcd_full: world.is_etcd_full && world.has_quorum(),
            workloads: self.workloads(world),
            holds: (self.config.holder)
                .filter(|_| world.api_responds())
                .map(|_| world.board.observe()),
            pools_with_holder: BTreeSet::new(),
            rotates_cas: self.rotates(),
            deferred_repairs: BTreeSet::new(),
            released: BTreeSet::new(),
            misplaced: BTreeSet::new(),
            has_leftovers: self.is_applying || (world.lost_nodes > 0 && world.api_responds()),
            completed: self.completed.clone(),
        };
        self.outdated_addons = observed.outdated_addons();
        observed
    }

    fn host(&self, machine: &Machine) -> Host {
        let pool = machine.id.pool;
        if machine.id.is_named() {
            return Host::Named(MachineId(
                String::from_utf8_lossy(&machine.id.in_cloud()).into_owned(),
            ));
        }
        let can_stay = self.config.autoscales
            && self.config.main_pool == pool
            && (!machine.is_detached || self.config.reattaches_machines);
        Host::Launched {
            pool: pool.as_str().to_owned(),
            zone: machine.zone.into(),
            trust: self.trust(pool, |template| can_stay && template == machine.template()),
        }
    }

    fn workloads(&self, world: &World) -> Workloads {
        if !world.lists_workloads() {
            return Workloads::default();
        }
        let local = world
            .machines
            .iter()
            .filter(|it| it.pod == Some(Pod::LocalVolume))
            .map(|it| Affinity::Local([self.host(it)].into()));
        let zonal = world
            .volume_zone
            .filter(|zone| world.has_workers_in(*zone))
            .map(|zone| {
                Affinity::Pools([(self.config.main_pool.name(), Some(zone.into()))].into())
            });
        let volume = |affinity| Volume {
            claim: "data".to_owned(),
            affinity,
            is_loss_accepted: self.config.accepts_volume_loss,
        };
        let budget = |machine| Budget {
            name: "budget".to_owned(),
            hosts: [self.host(machine)].into(),
        };
        Workloads {
            volumes: local.chain(zonal).map(volume).collect(),
            budgets: world
                .machines
                .iter()
                .filter(|it| it.is_protected())
                .map(budget)
                .collect(),
        }
    }

    fn machine(&self, world: &World, machine: &Machine) -> planner::Machine {
        let id = machine.id;
        let is_running = world.applied.is_some();
        let specified = self.template(id.pool, Trust::New);
        let is_new = self.created.contains(&id);
        let running = if machine.is_up() || is_new {
            Some(machine.config)
        } else {
            machine.checkpoint.config
        };
        let image = if machine.is_up() {
            machine.image
        } else {
            machine.checkpoint.image.unwrap_or(specified.image)
        };
        let has_node = machine.is_registered && world.api_responds();
        // A resumed creation keeps only the machines that need no more than other patches.
        let basis = |it: Template| {
            (
                it.image,
                it.disk,
                it.config.versions,
                it.config.has_cloud_provider,
            )
        };
        let has_current_secrets = machine.stored_ca == self.new_ca
            && (is_running || basis(machine.template()) == basis(specified));
        let versions = match (running, world.applied) {
            (_, None) => specified.config.versions,
            (Some(running), _) => running.versions,
            (None, Some(applied)) => specified
                .config
                .versions
                .map(|it| it.and(Some(applied.kubernetes))),
        };
        planner::Machine {
            id: MachineId(String::from_utf8_lossy(&id.in_cloud()).into_owned()),
            node: id.node(),
            kubernetes_name: None,
            zone: machine.zone.into(),
            machine_type: machine.machine_type.to_string(),
            generation: machine.generation.into(),
            has_current_secrets,
            power: match machine.status {
                Status::Stopped => Power::Stopped,
                Status::Booting | Status::Dead => Power::Silent,
                Status::Up => Power::Responding,
            },
            is_ready: if world.api_responds() {
                machine.is_ready()
            } else {
                machine.is_up()
            },
            is_unhealthy: machine.is_overdue
                && machine.status != Status::Stopped
                && (has_node || machine.status == Status::Dead),
            is_drained: has_node && machine.is_cordoned,
            is_cordoned: has_node && machine.is_cordoned_by_user,
            repels_pods: has_node && machine.repels_pods,
            is_verified: machine.checkpoint.config.is_some() && !self.started.contains(&id),
            etcd: machine.is_control_plane().then(|| etcd(world, machine)),
            talos: version(image.talos),
            has_other_extensions: image.extensions != specified.image.extensions,
            has_pending_installation: machine.next_boot.is_some(),
            components: Component::ALL
                .into_iter()
                .zip(versions)
                .filter_map(|(it, minor)| Some((it, version(minor?))))
                .collect(),
            config: running.map_or(ConfigChange::Unknown, |running| {
                self.config_change(world, id.pool, running)
            }),
            accepts_config: running.is_none() || image.talos >= specified.config.needs_talos,
            keeps_api_server: false,
            changed_addons: running
                .filter(|running| running.addon_patch != specified.config.addon_patch)
                .map_or_default(|_| [Addon::KubeProxy].into()),
            has_unconfirmed_config: running.is_some_and(|it| it.is_unconfirmed),
            trust: match running {
                _ if !self.rotates() => Trust::New,
                Some(running) => self
                    .trust(id.pool, |template| template.config.cas == running.cas)
                    .unwrap_or(Trust::Old),
                None if has_current_secrets => Trust::NewAndOld,
                None => Trust::Old,
            },
            accepts_revoked_cas: running.is_some_and(|it| it.cas.accepted < self.old_ca),
            issuer: running
                .filter(|_| specified.config.issuer == Issuer::Current)
                .map_or(Issuer::Current, |it| it.issuer),
            needs_initialization: self.config.integration
                && !is_new
                && has_node
                && (!machine.has_provider_id
                    || running.is_some_and(|running| !running.has_cloud_provider)),
            disk: if machine.disk < specified.disk {
                Disk::TooSmall
            } else {
                Disk::Current
            },
            has_unused_disk_space: machine.is_up() && machine.partition < machine.disk,
            has_other_labels: has_node && machine.labels != self.config.labels,
            is_target: machine.is_target,
        }
    }

    fn config_change(&self, world: &World, pool: Pool, mut running: MachineConfig) -> ConfigChange {
        let next = self.next_config(world, pool, &running, Trust::New);
        if self.rotates() {
            running.cas = next.cas;
        }
        if running == next {
            ConfigChange::None
        } else if running.needs_reboot_for(&next) {
            ConfigChange::Reboot
        } else if world.applied.is_some() && running.evicts_pods_with(&next) {
            ConfigChange::Drain
        } else {
            ConfigChange::InPlace
        }
    }

    fn trust(&self, pool: Pool, matches: impl Fn(Template) -> bool) -> Option<Trust> {
        [Trust::New, Trust::NewAndOld, Trust::OldAndNew]
            .into_iter()
            .find(|trust| matches(self.template(pool, *trust)))
    }

    /// Returns whether the state has other limits or zones for a pool's groups.
    fn resizes_groups(&self, world: &World, pool: Pool) -> bool {
        world.applied.is_none_or(|applied| {
            "abc"
                .chars()
                .any(|zone| applied.limits(pool, zone) != self.config.limits(pool, zone))
        })
    }

    fn group(&self, world: &World, group: &Group) -> planner::Group {
        let is_specified = self.config.autoscales && self.config.main_pool == group.pool;
        let trust =
            |template: Template| self.trust(group.pool, |other| is_specified && other == template);
        let differs = self.config.limits(group.pool, group.zone) != Some(group.limits)
            || group.is_target != self.config.ingress;
        planner::Group {
            pool: group.pool.as_str().to_owned(),
            zone: group.zone.into(),
            size: group.size,
            max: group.limits.max,
            has_other_settings: if self.is_applying {
                !self.has_applied_groups
            } else {
                differs || self.resizes_groups(world, group.pool)
            },
            launches: trust(group.template),
            nodes: world
                .machines
                .iter()
                .filter(|machine| group.has(machine))
                .map(|it| trust(it.template()))
                .collect(),
        }
    }
}

fn etcd(world: &World, machine: &Machine) -> Etcd {
    match machine.member {
        _ if !world.has_quorum() => Etcd::UnhealthyVoter,
        Member::Voter if machine.votes() => Etcd::Voter,
        Member::Voter => Etcd::UnhealthyVoter,
        Member::Stranded if machine.runs_etcd() => Etcd::Stranded,
        Member::Left if machine.is_up() || machine.checkpoint.config.is_some() => Etcd::Left,
        _ => Etcd::Joining,
    }
}
