//! A whole plan: the next step, the one after its predicted result, and so on.

use std::collections::BTreeSet;

use crate::observation::{Component, Disk, Issuer, Machine, Observation, Phase, Task, Trust};
use crate::refusal::Refusal;
use crate::spec::{PoolName, Spec};
use crate::step::{Action, Step};
use crate::view::View;
use crate::warning::Warning;
use crate::{predict, rules};

/// No machine, group or cluster needs this many steps of its own.
const MAX_STEPS_EACH: usize = 40;

/// The steps that take a cluster to its spec if nothing else happens to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// In order. Empty if the cluster is as specified, apart from `warnings`.
    pub steps: Vec<PlannedStep>,
    /// The cluster after all steps.
    pub result: Observation,
    /// Sorted.
    pub warnings: Vec<Warning>,
}

/// A step with its consequences.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlannedStep {
    /// The step.
    pub step: Step,
    /// Whether the Kubernetes API may be down meanwhile, because its only server restarts.
    pub interrupts_api: bool,
    /// Whether the previous configuration can no longer be applied afterwards.
    pub is_irreversible: bool,
}

/// Plans all steps. If one of them is refused, none is taken.
pub fn plan(spec: &Spec, observed: &Observation) -> Result<Plan, Refusal> {
    let mut result = observed.clone();
    let mut steps = Vec::new();
    let mut first_with_quorum = None;
    let parts = 1
        + spec.nodes().count()
        + spec.group_pools.len()
        + observed.machines.len()
        + observed.groups.len();
    while let Some(step) = rules::next(&View::new(spec, &result)).transpose()? {
        if steps.len() > MAX_STEPS_EACH * parts {
            return Err(Refusal::Endless);
        }
        first_with_quorum = first_with_quorum.or(result.has_quorum().then_some(steps.len()));
        let interrupts_api = interrupts_api(&result, &step);
        let is_irreversible = is_irreversible(spec, &result, &step);
        predict::apply(spec, &mut result, &step, steps.len());
        steps.push(PlannedStep {
            step,
            interrupts_api,
            is_irreversible,
        });
    }
    let needs_snapshot = spec.takes_snapshots
        && !observed.completed.contains(&Task::Snapshot)
        && steps.iter().any(|planned| planned.risk_to_etcd().is_some());
    if let Some(position) = first_with_quorum.filter(|_| needs_snapshot) {
        steps.insert(
            position,
            PlannedStep {
                step: Step::Task(Task::Snapshot),
                interrupts_api: false,
                is_irreversible: false,
            },
        );
    }
    Ok(Plan {
        warnings: warnings(observed, &View::new(spec, &result)),
        steps,
        result,
    })
}

impl PlannedStep {
    /// Returns the name of the change if a snapshot of etcd should precede it.
    pub fn risk_to_etcd(&self) -> Option<&'static str> {
        let Step::Nodes {
            action, targets, ..
        } = &self.step
        else {
            return None;
        };
        match action {
            _ if !targets.iter().any(|target| target.node.is_control_plane()) => None,
            Action::UpgradeTalos | Action::Rebuild => Some("upgrade of Talos"),
            Action::SetVersion(Component::ApiServer) => Some("upgrade of Kubernetes"),
            Action::Remove(_) => Some("removal of control-plane nodes"),
            _ => None,
        }
    }
}

fn interrupts_api(before: &Observation, step: &Step) -> bool {
    let Step::Nodes {
        action, targets, ..
    } = step
    else {
        return false;
    };
    let restarts = matches!(
        action,
        Action::Configure(_)
            | Action::SetTrust
            | Action::SetIssuer(_)
            | Action::SetVersion(Component::ApiServer | Component::Kubelet)
    );
    before.phase == Phase::Running
        && before.voters() == 1
        && (restarts || action.reboots())
        && targets
            .iter()
            .any(|target| before.machine(&target.id).is_some_and(Machine::is_voter))
}

fn is_irreversible(spec: &Spec, before: &Observation, step: &Step) -> bool {
    let control_plane = || {
        before
            .machines
            .iter()
            .filter(|machine| machine.is_control_plane())
    };
    let commits_cas = |trust: Trust| {
        trust == Trust::NewAndOld && !control_plane().any(|machine| machine.has_current_secrets)
    };
    match step {
        Step::Create { nodes, .. } => nodes.iter().any(|new| {
            let is_newer = new.node.is_control_plane()
                && control_plane().any(|machine| machine.talos.minor < spec.talos.minor);
            is_newer || commits_cas(new.trust)
        }),
        Step::Nodes {
            action, targets, ..
        } => targets.iter().any(|target| {
            before
                .machine(&target.id)
                .is_some_and(|machine| match action {
                    Action::UpgradeTalos => machine.talos < spec.talos,
                    Action::Rebuild => {
                        machine.talos.minor < spec.talos.minor || commits_cas(target.trust)
                    }
                    Action::SetVersion(component @ Component::ApiServer) => {
                        machine.components.get(component) < Some(&spec.kubernetes)
                    }
                    Action::ChangeDisk => machine.disk == Disk::TooSmall,
                    action => *action == Action::SetIssuer(Issuer::Current),
                })
        }),
        _ => false,
    }
}

fn warnings(before: &Observation, after: &View<'_>) -> Vec<Warning> {
    let not_repaired = after
        .not_repaired
        .iter()
        .map(|(reason, machine)| Warning::NotRepaired(*reason, machine.node.clone()));
    let mut warnings: BTreeSet<Warning> = not_repaired.collect();
    let has_choice = after
        .spec
        .pools
        .get(&PoolName::ControlPlane)
        .is_some_and(|pool| pool.count > 1 && pool.zones.len() > 1);
    for machine in after.all() {
        if !machine.is_unhealthy
            && (!machine.serves() || machine.is_control_plane() != machine.is_healthy_voter())
        {
            warnings.insert(Warning::Down(machine.node.clone()));
        }
        if machine.talos > after.spec.talos {
            warnings.insert(Warning::NewerTalos(
                machine.node.clone(),
                machine.talos.clone(),
            ));
        }
        let in_zone = || {
            after
                .all()
                .filter(|other| other.is_voter() && other.zone == machine.zone)
                .count()
        };
        if has_choice && machine.is_voter() && in_zone() > after.observed.voters() / 2 {
            warnings.insert(Warning::MajorityInZone(machine.zone.clone()));
        }
    }
    let had_workers = zones_with_workers(before);
    let has_workers = zones_with_workers(after.observed);
    let can_scale_up = |zone: &str| {
        after
            .spec
            .group_pools
            .values()
            .any(|pool| pool.zones.get(zone).is_some_and(|it| it.max > 0))
    };
    let emptied = had_workers
        .difference(&has_workers)
        .filter(|zone| !can_scale_up(zone));
    warnings.extend(emptied.map(|zone| Warning::ZoneWithoutWorkers((*zone).clone())));
    warnings
        .extend((has_workers.is_empty() && !had_workers.is_empty()).then_some(Warning::NoWorkers));
    warnings.into_iter().collect()
}

fn zones_with_workers(observed: &Observation) -> BTreeSet<&String> {
    let named = observed
        .machines
        .iter()
        .filter(|machine| !machine.is_control_plane())
        .map(|machine| &machine.zone);
    named
        .chain(
            observed
                .groups
                .iter()
                .filter(|group| group.size > 0)
                .map(|group| &group.zone),
        )
        .collect()
}
