//! Compares facts with a spec, which gives the planner's observation. Plans and applies use the
//! same code.

use std::collections::{BTreeMap, BTreeSet};

use planner::{
    ConfigChange, Disk, Etcd, Issuer, MachineId, NodeName, Observation, Phase, Power, Trust,
};
use talos::config::MachineConfig;
use talos::reboot::requires_reboot;
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics};

use super::compare_listed::{misplaced, released, waits};
use super::compare_workloads::{revisions, workloads};
use super::configs::{comparable, other_version, specified_config};
use super::facts::{Facts, GroupFacts, MachineFacts, TalosFacts};
use super::journal::{Journal, SavedNode, SavedNodes};
use crate::cluster::access::keyring::Keyring;
use crate::cluster::access::listed::{CUSTOM_INSTALLER_TAG, tag};
use crate::cluster::access::machines::{
    DISK_TAG, DiskTag, GENERATION_TAG, INSTALLS_TAG, generation_in,
};
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::join_token::MAY_REJOIN_LABEL;
use crate::cluster::spec::nodes::{DesiredNode, reserved};
use crate::cluster::spec::planning::{semver, talos_component};

pub(crate) struct Comparison<'a> {
    pub(crate) spec: &'a Spec,
    /// The spec of the state.
    pub(crate) prior: Option<&'a Spec>,
    pub(crate) keyring: &'a Keyring,
    pub(crate) facts: &'a Facts,
    pub(crate) saved_nodes: &'a SavedNodes,
    pub(crate) journal: &'a Journal,
    pub(crate) phase: Phase,
}

impl Comparison<'_> {
    pub(crate) fn observation(&self) -> Result<Observation, Diagnostics> {
        let machines: Vec<planner::Machine> = self
            .facts
            .machines
            .iter()
            .map(|it| self.machine(it))
            .collect::<Result<_, _>>()?;
        let (lost_voters, lost_learners) = if let Some(lost) = &self.facts.lost_members {
            (
                lost.iter().filter(|member| member.votes).count(),
                lost.iter().filter(|member| !member.votes).count(),
            )
        } else {
            (self.assumed_lost_voters(&machines), 0)
        };
        let former_zone = |(name, node): (&String, &DesiredNode)| {
            Some((
                NodeName {
                    pool: node.pool_name(),
                    index: node.index,
                },
                self.facts.zones.get(name)?.clone(),
            ))
        };
        Ok(Observation {
            phase: self.phase,
            machines,
            groups: self
                .facts
                .groups
                .iter()
                .map(|group| self.group(group))
                .collect::<Result<_, _>>()?,
            detached: self.facts.detached.clone(),
            applied_pools: self
                .prior
                .into_iter()
                .flat_map(|prior| prior.rollouts.keys().cloned())
                .collect(),
            former_zones: self.spec.nodes.iter().filter_map(former_zone).collect(),
            lost_voters,
            lost_learners,
            api_responds: self.facts.api_responds,
            is_etcd_full: self.facts.is_etcd_full,
            workloads: workloads(self.spec, self.prior, self.keyring, self.facts)?,
            holds: self.facts.holds.clone(),
            pools_with_holder: self.pools_with_holder(),
            rotates_cas: self.keyring.is_rotating(),
            lagging_addons: &self.facts.addons.marked | &self.journal.outdated_addons,
            has_leftovers: self.facts.has_lost_nodes,
            deferred_repairs: BTreeSet::new(),
            released: released(self.spec, self.facts),
            misplaced: misplaced(self.spec, self.facts),
            completed: self.journal.completed.clone(),
        })
    }

    /// A removed pool has its annotation only in the state.
    fn pools_with_holder(&self) -> BTreeSet<String> {
        let earlier = self.prior.iter().flat_map(|prior| &prior.pools_with_holder);
        let removed = earlier.filter(|pool| !self.spec.rollouts.contains_key(*pool));
        removed
            .chain(&self.spec.pools_with_holder)
            .cloned()
            .collect()
    }

    /// Returns the number of lost voters if no member returns a member list.
    ///
    /// The configuration then says how many members there were. That is only a guess, and too high
    /// a number would declare the quorum lost and advise a restore.
    fn assumed_lost_voters(&self, machines: &[planner::Machine]) -> usize {
        let voters = || machines.iter().filter(|machine| machine.is_voter());
        // A machine that is stopped, silent or still booting may yet bring etcd back.
        if voters().any(|machine| {
            machine.power != Power::Responding || self.journal.unverified.contains(&machine.id.0)
        }) {
            return 0;
        }
        let count = |spec: &Spec| {
            spec.nodes
                .values()
                .filter(|node| node.is_control_plane())
                .count()
        };
        // The smaller count, because an interrupted apply may have got only part of the way between
        // both.
        self.prior
            .map_or(0, count)
            .min(count(self.spec))
            .saturating_sub(voters().count())
    }

    fn machine(&self, facts: &MachineFacts) -> Result<planner::Machine, Diagnostics> {
        let Self {
            spec,
            keyring,
            journal,
            ..
        } = *self;
        let node = facts.node();
        let saved = self.saved_nodes.get(&facts.id);
        let specified = specified_config(spec, &keyring.bundle, facts)?;
        let running = self.running_config(facts, specified.as_ref());
        let installation = spec.installation_of_node(facts.pool_name(), &node.to_string());
        let installer = tag(&facts.tags, CUSTOM_INSTALLER_TAG);
        // A machine that does not respond keeps its recorded version. If it counted as current, the
        // planner would skip its upgrade.
        let (version, schematic) = match (&facts.talos, saved) {
            (Some(talos), _) => (&talos.version, talos.schematic.as_deref()),
            (
                None,
                Some(SavedNode {
                    talos_version: Some(version),
                    schematic,
                    ..
                }),
            ) => (version, schematic.as_deref()),
            _ => (&installation.version, installation.schematic.custom()),
        };
        let (config, accepts_config) =
            self.config_change(facts, version, running.as_ref(), specified.as_ref());
        let has_current_secrets =
            keyring.is_in(&facts.tags) && !journal.unusable.contains(&facts.id);
        let is_new = journal.created.contains_key(&facts.id);
        let lacks_controller = running
            .as_ref()
            .is_some_and(|config| !config.has_external_cloud_provider());
        let machine = planner::Machine {
            id: MachineId(facts.id.clone()),
            kubernetes_name: facts.kubernetes.as_ref().map(|node| node.name.clone()),
            zone: facts.zone.clone(),
            machine_type: facts.machine_type.clone(),
            generation: generation_in(&facts.tags, GENERATION_TAG),
            has_current_secrets,
            power: match facts.talos {
                _ if !facts.is_started || waits(facts, journal) => Power::Stopped,
                None => Power::Silent,
                Some(_) => Power::Responding,
            },
            is_ready: facts
                .kubernetes
                .as_ref()
                .map_or(!self.facts.api_responds && facts.talos.is_some(), |node| {
                    !node.is_down
                }),
            is_unhealthy: facts.is_unhealthy,
            is_drained: facts
                .kubernetes
                .as_ref()
                .is_some_and(|node| node.is_drained),
            is_cordoned: facts
                .kubernetes
                .as_ref()
                .is_some_and(|node| node.is_cordoned),
            repels_pods: facts
                .kubernetes
                .as_ref()
                .is_some_and(|node| node.repels_pods),
            is_verified: saved.is_some_and(|saved| saved.config.is_some())
                && !journal.unverified.contains(&facts.id),
            etcd: facts.etcd.map(|part| {
                if journal.stranded.contains(&facts.id) {
                    Etcd::Stranded
                } else {
                    part
                }
            }),
            talos: semver(version)?,
            has_other_extensions: !installation.schematic.matches(
                spec.cloud(),
                schematic,
                installer,
            ),
            has_pending_installation: facts.was_tagged_in_this_boot(INSTALLS_TAG),
            components: self.components(&node, running.as_ref(), specified.as_ref())?,
            config,
            accepts_config,
            keeps_api_server: node.is_control_plane()
                && config != ConfigChange::None
                && self.keeps_api_server(running.as_ref(), specified.as_ref()),
            changed_addons: specified
                .as_ref()
                .filter(|_| node.is_control_plane())
                .map_or_default(|specified| {
                    self.changed_addons(config, running.as_ref(), specified)
                }),
            has_unconfirmed_config: running.as_ref().is_some_and(MachineConfig::is_unconfirmed),
            // If the config is unknown, assume the least that the user data has. Otherwise, the
            // rotation could advance and cut the node off.
            trust: match &running {
                _ if !keyring.is_rotating() => Trust::New,
                Some(config) => keyring.trust_of(config),
                None if has_current_secrets => Trust::NewAndOld,
                None => Trust::Old,
            },
            accepts_revoked_cas: running
                .as_ref()
                .is_some_and(|it| keyring.has_revoked_cas_in(it)),
            issuer: self.issuer(running.as_ref().filter(|_| node.is_control_plane())),
            needs_initialization: spec.input.cluster.external_cloud_provider
                && !is_new
                && (lacks_controller
                    || facts
                        .kubernetes
                        .as_ref()
                        .is_some_and(|node| node.lacks_provider_id)),
            disk: self.disk(facts),
            has_unused_disk_space: facts.was_tagged_in_this_boot(DISK_TAG),
            has_other_labels: facts
                .kubernetes
                .as_ref()
                .is_some_and(|it| !label_changes(spec, self.prior, &node, &it.labels).is_empty()),
            is_target: facts.is_target,
            node,
        };
        Ok(match &facts.unfinished {
            Some(unfinished) => unfinished.assume_for(machine),
            None => machine,
        })
    }

    /// Returns the config that a machine runs or, if it does not respond, ran last.
    pub(crate) fn running_config(
        &self,
        facts: &MachineFacts,
        specified: Option<&MachineConfig>,
    ) -> Option<MachineConfig> {
        let prior = || specified_config(self.prior?, self.keyring.stored(), facts).ok()?;
        match &facts.talos {
            Some(TalosFacts { config: None, .. }) => prior(),
            Some(_) => facts.config(),
            None => self.journal.configs.get(&facts.id).cloned().or_else(|| {
                let recorded = self.saved_nodes.get(&facts.id)?.config.as_ref()?;
                specified
                    .cloned()
                    .into_iter()
                    .chain(prior())
                    .find(|config| config.fingerprint() == *recorded)
            }),
        }
    }

    fn keeps_api_server(
        &self,
        running: Option<&MachineConfig>,
        specified: Option<&MachineConfig>,
    ) -> bool {
        // The node reverts an unconfirmed config, to one that the plan cannot see.
        let running = running.filter(|it| !it.is_unconfirmed() && !self.keyring.is_rotating());
        running.zip(specified).is_some_and(|(running, specified)| {
            let [running, next] = comparable(self.spec, self.keyring, running, specified);
            running.keeps_api_server_with(&next, self.spec.talos_version())
        })
    }

    /// Returns what it takes to apply the specified config, and whether the running version of
    /// Talos can apply it in this way.
    fn config_change(
        &self,
        facts: &MachineFacts,
        version: &TalosVersion,
        running: Option<&MachineConfig>,
        specified: Option<&MachineConfig>,
    ) -> (ConfigChange, bool) {
        let Some(specified) = specified.filter(|_| !self.spec.keeps_config_of(&facts.node()))
        else {
            return (ConfigChange::None, true);
        };
        let upgraded = version.max(&self.spec.installation_of(facts.pool_name()).version);
        let can_parse = |config: &MachineConfig| {
            version == upgraded || MachineConfig::parse(config.to_yaml(), version).is_ok()
        };
        let Some(running) = running else {
            return (ConfigChange::Unknown, can_parse(specified));
        };
        let [running, next] = &if self.phase == Phase::Running {
            comparable(self.spec, self.keyring, running, specified)
        } else {
            [running, specified].map(|config| self.keyring.with_trust(config.clone(), Trust::New))
        };
        if running.is_equivalent(next, upgraded) {
            // An interrupted apply can have staged another config. Unless the current one is
            // applied again, the node's next reboot would activate that one.
            let has_staged_config = facts
                .talos
                .as_ref()
                .is_some_and(|talos| talos.has_staged_config);
            return (
                if has_staged_config {
                    ConfigChange::InPlace
                } else {
                    ConfigChange::None
                },
                true,
            );
        }
        let reboots = requires_reboot(running, next, upgraded);
        let is_accepted = reboots == requires_reboot(running, next, version) && can_parse(next);
        (
            if reboots {
                ConfigChange::Reboot
            } else if self.phase == Phase::Running && running.evicts_pods_with(next) {
                ConfigChange::Drain
            } else {
                ConfigChange::InPlace
            },
            is_accepted,
        )
    }

    fn components(
        &self,
        node: &NodeName,
        running: Option<&MachineConfig>,
        specified: Option<&MachineConfig>,
    ) -> Result<BTreeMap<planner::Component, planner::Version>, Diagnostic> {
        let version = |component| {
            let other = match running {
                _ if self.phase != Phase::Running => None,
                Some(running) => {
                    other_version(self.spec, running, specified, talos_component(component))
                }
                None => self.prior.map(|prior| prior.kubernetes_version().clone()),
            };
            Ok((
                component,
                semver(other.as_ref().unwrap_or(self.spec.kubernetes_version()))?,
            ))
        };
        let has = |component: &planner::Component| {
            node.is_control_plane() || *component == planner::Component::Kubelet
        };
        planner::Component::ALL
            .into_iter()
            .filter(has)
            .map(version)
            .collect()
    }

    fn issuer(&self, running: Option<&MachineConfig>) -> Issuer {
        let (Some((issuer, _)), Some(running)) = (self.spec.issuers(), running) else {
            return Issuer::Current;
        };
        match running
            .service_account_issuers()
            .iter()
            .position(|other| *other == issuer)
        {
            Some(0) => Issuer::Current,
            Some(_) => Issuer::Accepted,
            None => Issuer::Previous,
        }
    }

    /// Compares a root disk with the spec. Uses the machine's tag, because reading the disks would
    /// cost each refresh another call for each cluster.
    fn disk(&self, facts: &MachineFacts) -> Disk {
        let name = facts.node().to_string();
        let Some(desired) = self.spec.nodes.get(&name) else {
            return Disk::Current;
        };
        let tag = DiskTag::of(&facts.tags);
        let prior = self.prior.and_then(|prior| prior.nodes.get(&name));
        // The state can have a larger size than the tag: an import reads a disk that someone else
        // has grown.
        let size = tag
            .map(|tag| tag.size)
            .max(prior.map(|node| node.disk_size));
        let disk_type = tag
            .map(|tag| tag.disk_type)
            .or(prior.map(|node| node.disk_type.as_str()));
        if size.is_some_and(|size| size < desired.disk_size) {
            Disk::TooSmall
        } else if disk_type.is_some_and(|disk_type| disk_type != desired.disk_type) {
            Disk::Differs
        } else {
            Disk::Current
        }
    }

    fn group(&self, facts: &GroupFacts) -> Result<planner::Group, Diagnostics> {
        let desired = self.spec.groups.get(&facts.pool);
        let revisions = revisions(self.spec, self.keyring, &facts.pool)?;
        let types = desired.map_or_default(|desired| desired.machine_types(self.spec.cloud()));
        let trust = |(revision, machine_type): &(String, String)| {
            revisions
                .get(revision)
                .copied()
                .filter(|_| types.contains(machine_type))
        };
        let settings = |spec: &Spec| {
            let group = spec.groups.get(&facts.pool)?;
            Some((
                group.size,
                group.spot.clone(),
                group.machine_types(spec.cloud()),
                group.node.zones.clone(),
                spec.ingress,
            ))
        };
        Ok(planner::Group {
            pool: facts.pool.clone(),
            zone: facts.zone.clone(),
            size: facts.size,
            max: facts.max,
            has_other_settings: self.prior.and_then(settings) != settings(self.spec),
            launches: revisions.get(&facts.revision).copied(),
            nodes: facts.machines.iter().map(trust).collect(),
        })
    }
}

/// Returns the reserved labels to change on a node. `None` removes a label that only `prior` has.
pub(crate) fn label_changes(
    spec: &Spec,
    prior: Option<&Spec>,
    node: &NodeName,
    existing: &BTreeMap<String, String>,
) -> BTreeMap<String, Option<String>> {
    let name = node.to_string();
    let before = prior
        .and_then(|prior| prior.nodes.get(&name))
        .into_iter()
        .flat_map(reserved);
    let mut labels: BTreeMap<String, Option<String>> =
        before.map(|(key, _)| (key.clone(), None)).collect();
    // An interrupted rotation of the CAs can have left this label, which lets a join token get the
    // node's certificate.
    labels.insert(MAY_REJOIN_LABEL.to_owned(), None);
    labels.extend(
        spec.nodes
            .get(&name)
            .into_iter()
            .flat_map(reserved)
            .map(|(key, value)| (key.clone(), Some(value.clone()))),
    );
    labels.retain(|key, value| existing.get(key) != value.as_ref());
    labels
}
