//! A whole plan: the next step, the one after its predicted result, and so on.

use std::collections::BTreeSet;

use crate::departures::Objections;
use crate::identity::Trust;
use crate::observation::{Component, Disk, Issuer, Machine, Observation, Phase, Power, Task};
use crate::refusal::Refusal;
use crate::spec::{PoolName, Spec};
use crate::step::{Action, Step};
use crate::view::View;
use crate::warning::Warning;
use crate::{impact, predict, rules};

/// Limit of the steps for each machine, group and cluster. No valid plan comes near it.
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
    /// Whether it must not begin while the volumes, disruption budgets or holds cannot be read.
    pub needs_workloads: bool,
    /// The budgets that block this step or a later one, if it must not begin while they do.
    pub awaited_budgets: BTreeSet<String>,
    /// The holds that keep it from beginning, by name.
    pub awaited_holds: Objections,
}

/// Plans all steps.
///
/// If one step is refused, the whole plan is. Otherwise, the apply would stop with the cluster half
/// changed.
pub fn plan(spec: &Spec, observed: &Observation) -> Result<Plan, Refusal> {
    let mut result = observed.clone();
    let mut steps = Vec::new();
    let mut first_with_quorum = None;
    let mut budget_checks = Vec::new();
    let parts = 1
        + spec.nodes().count()
        + spec.group_pools.len()
        + observed.machines.len()
        + observed.groups.len();
    while let Some((step, awaited_holds)) = next_step(&View::new(spec, &result))? {
        // If a rule kept choosing a step whose predicted result does not satisfy it, the plan would
        // hang and use up all memory.
        if steps.len() > MAX_STEPS_EACH * parts {
            return Err(Refusal::Endless);
        }
        // A step finds a node by its address, so it could drain, configure or erase another one.
        if steps.is_empty() {
            refuse_misplaced(observed)?;
        }
        // etcd would refuse the evictions and the new Node objects, so the step would time out.
        if observed.is_etcd_full && impact::writes_objects(&step) {
            return Err(Refusal::EtcdFull);
        }
        first_with_quorum = first_with_quorum.or(result.has_quorum().then_some(steps.len()));
        let interrupts_api = interrupts_api(&result, &step);
        let loses_data = impact::delete_local_data(spec, &mut result, &step);
        let is_irreversible = loses_data || is_irreversible(spec, &result, &step);
        let needs_workloads = impact::needs_workloads(&result, &step, is_irreversible);
        budget_checks.push((
            impact::blocking_budgets(&result, &step),
            impact::awaits_budgets(&result, &step, is_irreversible),
        ));
        predict::apply(spec, &mut result, &step, steps.len());
        steps.push(PlannedStep {
            step,
            interrupts_api,
            is_irreversible,
            needs_workloads,
            awaited_budgets: BTreeSet::new(),
            awaited_holds,
        });
    }
    // Backwards, so that each step also awaits the budgets that block later steps. Otherwise, the
    // apply would destroy something and only then run into the budget.
    let mut blocking = BTreeSet::new();
    for (planned, (budgets, awaits)) in steps.iter_mut().zip(budget_checks).rev() {
        blocking.extend(budgets);
        if awaits {
            planned.awaited_budgets.clone_from(&blocking);
        }
    }
    // Without a snapshot, nothing could restore a cluster whose etcd these steps break. It needs a
    // quorum, so it follows the steps that regain one, and precedes all others.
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
                needs_workloads: false,
                awaited_budgets: BTreeSet::new(),
                awaited_holds: Objections::new(),
            },
        );
    }
    let mut warnings = warnings(observed, &View::new(spec, &result));
    warnings.extend(blocking.into_iter().map(Warning::BlockingBudget));
    // Only steps can strand a volume. Without steps, there is nothing to refuse.
    if !steps.is_empty() {
        warnings.extend(lost_volumes(spec, &result)?);
        warnings.extend(lacks_members(observed).then_some(Warning::NoQuorum));
    }
    Ok(Plan {
        warnings: warnings.into_iter().collect(),
        steps,
        result,
    })
}

/// Returns the next step, and the holds that keep it from beginning.
fn next_step(view: &View<'_>) -> Result<Option<(Step, Objections)>, Refusal> {
    Ok(rules::next(view).transpose()?.map(|step| {
        let objections = view.objections_to(&step);
        (step, objections)
    }))
}

fn refuse_misplaced(observed: &Observation) -> Result<(), Refusal> {
    let machines = observed
        .misplaced
        .iter()
        .filter_map(|id| observed.machine(id));
    let nodes: Vec<_> = machines.map(|machine| machine.node.clone()).collect();
    if nodes.is_empty() {
        Ok(())
    } else {
        Err(Refusal::Misplaced(nodes))
    }
}

/// Refuses the loss of volumes, unless the user has accepted it.
///
/// Otherwise, a change of a machine type or a zone could delete a database without notice.
fn lost_volumes(spec: &Spec, result: &Observation) -> Result<Vec<Warning>, Refusal> {
    let (accepted, refused): (Vec<_>, Vec<_>) = impact::stranded_volumes(spec, result)
        .into_iter()
        .partition(|volume| volume.is_loss_accepted);
    if !refused.is_empty() {
        let claims = refused.iter().map(|volume| volume.claim.clone());
        return Err(Refusal::StrandedVolumes(claims.collect()));
    }
    Ok(accepted
        .iter()
        .map(|volume| Warning::LostVolume(volume.claim.clone()))
        .collect())
}

/// Returns whether etcd has no quorum, and a member that runs does not respond.
fn lacks_members(observed: &Observation) -> bool {
    let is_silent = |machine: &Machine| machine.is_voter() && machine.power == Power::Silent;
    observed.phase == Phase::Running
        && !observed.has_quorum()
        && observed.machines.iter().any(is_silent)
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

/// Returns whether a step restarts the only API server. Without this mark, the plan would not
/// announce the outage, and the approval would not limit it.
fn interrupts_api(before: &Observation, step: &Step) -> bool {
    let Step::Nodes {
        action, targets, ..
    } = step
    else {
        return false;
    };
    let restarts = |machine: &Machine| match action {
        Action::Configure(_) => !machine.keeps_api_server,
        Action::SetTrust
        | Action::SetIssuer(_)
        | Action::SetVersion(Component::ApiServer | Component::Kubelet) => true,
        _ => false,
    };
    before.phase == Phase::Running
        && before.voters() == 1
        && targets
            .iter()
            .filter_map(|target| before.machine(&target.id))
            .any(|machine| machine.is_voter() && (action.reboots() || restarts(machine)))
}

/// Returns whether the previous configuration can no longer be applied after a step.
///
/// The plan marks such steps. Otherwise, users would count on a revert that fails.
fn is_irreversible(spec: &Spec, before: &Observation, step: &Step) -> bool {
    let control_plane = || {
        before
            .machines
            .iter()
            .filter(|machine| machine.is_control_plane())
    };
    // The first control-plane machine that stores the new CAs commits the cluster to the rotation.
    let commits_cas = |trust: Trust| {
        trust == Trust::NewAndOld && !control_plane().any(|machine| machine.has_current_secrets)
    };
    match step {
        Step::Create { nodes, .. } => nodes.iter().any(|new| {
            // A newer Talos can bring a newer etcd, and members of etcd are not downgraded.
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
                    Action::UpgradeTalos => machine.talos < *spec.talos_of(&machine.node),
                    Action::Rebuild => {
                        machine.talos.minor < spec.talos_of(&machine.node).minor
                            || commits_cas(target.trust)
                    }
                    Action::SetVersion(component @ Component::ApiServer) => {
                        machine.components.get(component) < Some(&spec.kubernetes)
                    }
                    Action::ChangeDisk => machine.disk == Disk::TooSmall,
                    Action::Remove(_) => spec.lists_machines,
                    action => *action == Action::SetIssuer(Issuer::Current),
                })
        }),
        // On some clouds, a machine that was detached cannot return to its group.
        Step::RollGroups { .. } | Step::RemoveGroups { .. } => !spec.reattaches_machines,
        _ => false,
    }
}

fn warnings(before: &Observation, after: &View<'_>) -> BTreeSet<Warning> {
    let not_repaired = after
        .not_repaired
        .iter()
        .map(|(reason, machine)| Warning::NotRepaired(*reason, machine.node.clone()));
    let mut warnings: BTreeSet<Warning> = not_repaired.collect();
    let has_choice = after
        .spec
        .pools
        .get(&PoolName::ControlPlane)
        .is_some_and(|pool| pool.indexes.len() > 1 && pool.zones.len() > 1);
    for machine in after.all() {
        if !machine.is_unhealthy
            && (!machine.serves() || machine.is_control_plane() != machine.is_healthy_voter())
        {
            warnings.insert(Warning::Down(machine.node.clone()));
        }
        if machine.talos > *after.spec.talos_of(&machine.node) {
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
    let reset = before
        .machines
        .iter()
        .filter(|machine| machine.accepts_revoked_cas);
    warnings.extend(reset.map(|machine| Warning::RevokedCas(machine.node.clone())));
    warnings.extend(before.is_etcd_full.then_some(Warning::EtcdFull));
    warnings.extend(
        (has_workers(before) && !has_workers(after.observed)).then_some(Warning::NoWorkers),
    );
    warnings
}

fn has_workers(observed: &Observation) -> bool {
    observed
        .machines
        .iter()
        .any(|machine| !machine.is_control_plane())
        || observed.groups.iter().any(|group| group.size > 0)
}
