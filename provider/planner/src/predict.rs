//! What a cluster looks like after a step has succeeded.

use std::collections::{BTreeMap, HashSet};

use holds::Announcement;
use semver::Version;

use crate::addon::Addons;
use crate::identity::MachineId;
use crate::observation::{
    Component, ConfigChange, Disk, Etcd, Group, Issuer, Machine, Observation, Power,
};
use crate::spec::Spec;
use crate::step::{Action, NewNode, Step, Target};

/// Applies a step to an observation. `number` makes the IDs of the predicted machines unique.
pub(crate) fn apply(spec: &Spec, observed: &mut Observation, step: &Step, number: usize) {
    observed.has_leftovers = true;
    observed.lagging_addons = observed.outdated_addons();
    match step {
        Step::Create { nodes, kubernetes } => {
            observed.machines.extend(
                nodes
                    .iter()
                    .filter_map(|node| new_machine(spec, node, kubernetes, number)),
            );
        }
        Step::Nodes {
            action, targets, ..
        } if action.deletes() => {
            for machine in observed.machines.extract_if(.., |machine| {
                targets.iter().any(|target| target.id == machine.id)
            }) {
                if *action != Action::Discard {
                    observed.former_zones.insert(machine.node, machine.zone);
                }
            }
        }
        Step::Nodes {
            action, targets, ..
        } => {
            let targets: BTreeMap<_, _> =
                targets.iter().map(|target| (&target.id, target)).collect();
            for machine in &mut observed.machines {
                if let Some(target) = targets.get(&machine.id) {
                    change(spec, machine, *action, target);
                }
            }
            observed.api_responds |= *action == Action::Verify;
        }
        Step::RemoveLostMembers => {
            observed.lost_voters = 0;
            observed.lost_learners = 0;
        }
        Step::SetTargets(targets) => {
            let targets: HashSet<&MachineId> = targets.iter().collect();
            for machine in &mut observed.machines {
                machine.is_target = targets.contains(&machine.id);
            }
        }
        Step::ApplyGroups { pool, sizes, trust } => {
            for (zone, size) in sizes {
                let old = observed
                    .groups
                    .extract_if(.., |group| group.pool == *pool && group.zone == *zone)
                    .last();
                let (size, mut nodes) = old.map_or((*size, Vec::new()), |group| {
                    (group.size.max(*size), group.nodes)
                });
                nodes.resize(nodes.len().max(size as usize), Some(*trust));
                let pool = pool.clone();
                let zone = zone.clone();
                observed.groups.push(Group {
                    max: spec.limits(&pool, &zone).map_or(size, |limits| limits.max),
                    pool,
                    zone,
                    size,
                    has_other_settings: false,
                    launches: Some(*trust),
                    nodes,
                });
            }
        }
        Step::RollGroups { pool, trust } => {
            observed.detached.remove(pool);
            for group in observed
                .groups
                .iter_mut()
                .filter(|group| group.pool == *pool)
            {
                if let Some(limits) = spec.limits(pool, &group.zone) {
                    group.size = group.size.min(limits.max);
                    group.nodes = vec![Some(*trust); group.size as usize];
                }
            }
        }
        Step::RemoveGroups { pool, zones } => {
            observed.detached.remove(pool);
            observed
                .groups
                .retain(|group| group.pool != *pool || !zones.contains(&group.zone));
        }
        Step::Announce(pools) => {
            if let Some(holds) = &mut observed.holds {
                holds.announcement = Some(Announcement {
                    id: format!("of step {number}"),
                    pools: pools.clone(),
                });
            }
        }
        Step::Task(task) => drop(observed.completed.insert(*task)),
    }
}

fn change(spec: &Spec, machine: &mut Machine, action: Action, target: &Target) {
    match action {
        Action::Start => {
            machine.power = Power::Silent;
            machine.is_verified = false;
            machine.is_unhealthy = false;
        }
        Action::Contact => machine.power = Power::Responding,
        Action::Verify => {
            machine.is_verified = true;
            machine.has_other_labels = false;
            return_to_service(machine);
        }
        Action::Configure(_) => {
            machine.config = ConfigChange::None;
            machine.changed_addons.clear();
            machine.trust = target.trust;
        }
        Action::SetVersion(component) => drop(
            machine
                .components
                .insert(component, spec.kubernetes.clone()),
        ),
        Action::SetTrust => machine.trust = target.trust,
        Action::SetIssuer(issuer) => machine.issuer = issuer,
        Action::Label => machine.has_other_labels = false,
        Action::RepelPods(repels) => machine.repels_pods = repels,
        Action::ChangeDisk => {
            machine.has_unused_disk_space |= machine.disk == Disk::TooSmall;
            machine.disk = Disk::Current;
        }
        Action::UpgradeTalos => {
            machine.talos = (&machine.talos).max(spec.talos_of(&machine.node)).clone();
            machine.has_other_extensions = false;
            machine.accepts_config = true;
        }
        Action::Rebuild => {
            machine.talos = spec.talos_of(&machine.node).clone();
            machine.accepts_config = true;
            machine.has_current_secrets = target.trust.has_new_keys();
        }
        Action::KeepInstallation => machine.has_pending_installation = false,
        Action::RejoinEtcd => machine.etcd = Some(Etcd::Joining),
        Action::Remove(_) | Action::Discard => {}
    }
    if action.reboots() {
        machine.has_unused_disk_space = false;
        machine.has_pending_installation = false;
    }
    if action.drains() && (machine.is_voter() || !machine.is_control_plane()) {
        return_to_service(machine);
    }
}

fn return_to_service(machine: &mut Machine) {
    machine.is_ready = true;
    machine.is_drained = false;
    machine.is_unhealthy = false;
    machine.etcd = machine.etcd.map(|_| Etcd::Voter);
}

fn new_machine(spec: &Spec, new: &NewNode, kubernetes: &Version, number: usize) -> Option<Machine> {
    let node = &new.node;
    let pool = spec.pool_of(&new.node)?;
    let components = Component::ALL
        .into_iter()
        .filter(|component| node.is_control_plane() || *component == Component::Kubelet);
    Some(Machine {
        id: MachineId(format!("{node} of step {number}")),
        node: node.clone(),
        kubernetes_name: None,
        zone: new.zone.clone(),
        machine_type: pool.machine_type.clone(),
        generation: pool.generation(node.index),
        has_current_secrets: new.trust.has_new_keys(),
        power: Power::Silent,
        is_ready: false,
        is_unhealthy: false,
        is_drained: false,
        is_cordoned: false,
        repels_pods: false,
        is_verified: false,
        etcd: node.is_control_plane().then_some(Etcd::Joining),
        talos: spec.talos_of(node).clone(),
        has_other_extensions: false,
        has_pending_installation: false,
        components: components
            .map(|component| (component, kubernetes.clone()))
            .collect(),
        config: ConfigChange::None,
        accepts_config: true,
        keeps_api_server: false,
        changed_addons: Addons::new(),
        has_unconfirmed_config: false,
        trust: new.trust,
        accepts_revoked_cas: false,
        issuer: Issuer::Current,
        needs_initialization: false,
        disk: Disk::Current,
        has_unused_disk_space: false,
        has_other_labels: false,
        is_target: false,
    })
}
