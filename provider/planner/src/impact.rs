//! What steps do to the workloads.

use std::collections::BTreeSet;

use crate::observation::{Group, Machine, Observation, Phase, Task};
use crate::spec::{PoolName, Spec};
use crate::step::{Action, NewNode, Removal, Step};
use crate::workloads::{Affinity, Host, Volume};

/// Returns whether a step evicts the pods of a machine.
fn drains(before: &Observation, step: &Step, host: &Host) -> bool {
    match (step, host) {
        (
            Step::Nodes {
                action, targets, ..
            },
            Host::Named(id),
        ) => targets.iter().any(|target| {
            target.id == *id
                && (action.deletes() || (action.drains() && before.drains_for_reboot(&target.node)))
        }),
        (
            Step::RollGroups {
                pool: rolled,
                trust: specified,
            },
            Host::Launched { pool, zone, trust },
        ) => {
            let is_emptied =
                |group: &Group| (&group.pool, &group.zone, group.max) == (pool, zone, 0);
            rolled == pool && (*trust != Some(*specified) || before.groups.iter().any(is_emptied))
        }
        (
            Step::RemoveGroups {
                pool: removed,
                zones,
            },
            Host::Launched { pool, zone, trust },
        ) => removed == pool && (zones.contains(zone) || trust.is_none()),
        _ => false,
    }
}

/// Returns whether a step may delete the local volumes of a machine.
///
/// A group that shrinks can lose any of its machines, so all of them count. Otherwise, a plan could
/// accept a step that deletes a local volume. For example, the maximum of a group drops from three
/// nodes to two, and one node has a local volume. The plan cannot know which node goes, so it
/// counts the volume as lost.
fn may_wipe(spec: &Spec, before: &Observation, step: &Step, host: &Host) -> bool {
    match (step, host) {
        (
            Step::Nodes {
                action, targets, ..
            },
            Host::Named(id),
        ) => action.wipes() && targets.iter().any(|target| target.id == *id),
        (Step::RollGroups { pool: rolled, .. }, Host::Launched { pool, zone, .. })
            if rolled == pool =>
        {
            let shrinks = before.groups.iter().any(|group| {
                (&group.pool, &group.zone) == (pool, zone)
                    && spec
                        .limits(pool, zone)
                        .is_some_and(|limits| group.size > limits.max)
            });
            shrinks || drains(before, step, host)
        }
        _ => drains(before, step, host),
    }
}

/// Removes the machines that a step wipes from the hosts of the local volumes. Returns whether a
/// volume loses its last host.
pub(crate) fn delete_local_data(spec: &Spec, observed: &mut Observation, step: &Step) -> bool {
    let mut volumes = std::mem::take(&mut observed.workloads.volumes);
    let mut loses_data = false;
    for volume in &mut volumes {
        if let Affinity::Local(hosts) = &mut volume.affinity
            && !hosts.is_empty()
        {
            hosts.retain(|host| !may_wipe(spec, observed, step, host));
            loses_data |= hosts.is_empty();
        }
    }
    observed.workloads.volumes = volumes;
    loses_data
}

/// Returns the volumes that have no node after all steps.
///
/// The plan refuses to strand a volume, unless the user accepts its loss. A local volume is deleted
/// with its machine. Any other volume keeps its data, but its pod stays pending. For example, a
/// pool shrinks from three workers to two, and loses its only worker in the zone of a database's
/// volume. A group that can grow counts as a node, because the autoscaler launches one for a
/// pending pod.
pub(crate) fn stranded_volumes<'a>(spec: &Spec, result: &'a Observation) -> Vec<&'a Volume> {
    let mut places: BTreeSet<(PoolName, &String)> = result
        .machines
        .iter()
        .map(|machine| (machine.node.pool.clone(), &machine.zone))
        .collect();
    for (name, pool) in &spec.group_pools {
        let zones = pool.zones.iter().filter(|(_, limits)| limits.max > 0);
        places.extend(zones.map(|(zone, _)| (PoolName::Workers(name.clone()), zone)));
    }
    let has_node = |(pool, zone): &(PoolName, Option<String>)| {
        places.iter().any(|(other_pool, other_zone)| {
            other_pool == pool && zone.as_ref().is_none_or(|zone| zone == *other_zone)
        })
    };
    let volumes = result.workloads.volumes.iter();
    volumes
        .filter(|volume| match &volume.affinity {
            Affinity::Local(hosts) => hosts.is_empty(),
            Affinity::Pools(pools) => !pools.iter().any(has_node),
        })
        .collect()
}

/// Returns the names of the budgets at which a step would stop.
pub(crate) fn blocking_budgets(before: &Observation, step: &Step) -> BTreeSet<String> {
    let budgets = before.workloads.budgets.iter();
    budgets
        .filter(|budget| budget.hosts.iter().any(|host| drains(before, step, host)))
        .map(|budget| budget.name.clone())
        .collect()
}

/// Returns whether a step evicts running pods, and so can be blocked by a workload.
///
/// Missing nodes are added before such a step, because the workload may be waiting for them.
/// Creating the replacement of a control-plane node counts too. For example, the replacement joins
/// three members as the fourth, and a budget then blocks the drain of the old machine. etcd would
/// be left with four members, which tolerate no more failures than three.
pub(crate) fn needs_evictions(before: &Observation, step: &Step) -> bool {
    let is_ready = |id| before.machine(id).is_some_and(|machine| machine.is_ready);
    match step {
        Step::Create { nodes, .. } => nodes
            .iter()
            .any(|new| new.node.is_control_plane() && new.replaces.as_ref().is_some_and(is_ready)),
        Step::Nodes {
            action, targets, ..
        } => {
            (action.drains() || action.deletes())
                && targets.iter().any(|target| is_ready(&target.id))
        }
        Step::RollGroups { .. } | Step::RemoveGroups { .. } | Step::Task(Task::RestartPods) => true,
        _ => false,
    }
}

/// Returns whether workloads can hold a step back because it cannot be undone.
///
/// A missing node is created even if it brings a newer etcd. Otherwise, a workload could keep the
/// cluster from regaining its redundancy.
fn waits_as_irreversible(before: &Observation, step: &Step, is_irreversible: bool) -> bool {
    is_irreversible && (before.rotates_cas || !matches!(step, Step::Create { .. }))
}

/// Returns whether a step has to wait while a budget blocks this step or a later one.
///
/// Otherwise, an apply that is known to fail would first destroy something, or pass its point of no
/// return. For example, a budget allows no eviction from general-2, and the plan upgrades Talos on
/// all nodes. Without the wait, the apply would upgrade the control plane, which cannot be undone,
/// and then fail at general-2. With the wait, the user can still go back.
pub(crate) fn awaits_budgets(before: &Observation, step: &Step, is_irreversible: bool) -> bool {
    // Once a machine has the new CAs, the rotation has to be completed. While the API servers use
    // different CAs, no pod can verify all of them, so waiting would prolong that outage.
    let is_past_return = before.rotates_cas
        && before
            .machines
            .iter()
            .any(|machine| machine.has_current_secrets);
    match step {
        Step::Create { .. } if is_past_return => false,
        Step::Create { .. } => {
            needs_evictions(before, step) || waits_as_irreversible(before, step, is_irreversible)
        }
        Step::Nodes {
            action, targets, ..
        } => targets.iter().any(|target| {
            // Only steps on nodes that serve wait. The budget may itself be waiting for a node that
            // is down or drained, and then neither would ever continue.
            let is_in_use = before.machine(&target.id).is_some_and(Machine::serves);
            // Holding this removal back would leave a rotation half done, or etcd with an even
            // number of members, which tolerates no more failures than one member fewer.
            let completes_change = target.node.is_control_plane()
                && (is_past_return || before.voters().is_multiple_of(2));
            let destroys = matches!(action, Action::Remove(_)) && !completes_change;
            is_in_use && (is_irreversible || destroys)
        }),
        Step::RollGroups { .. } | Step::RemoveGroups { .. } => true,
        _ => false,
    }
}

/// Returns whether an action on a machine has to wait for the user's health checks.
///
/// A node can be ready long before a storage system has rebuilt its replicas. For example,
/// general-0 is back from its reboot, but Longhorn is still copying a volume to it from general-1.
/// Rebooting general-1 now could take the only complete replica down.
pub(crate) fn awaits_health_checks(
    before: &Observation,
    action: Action,
    machine: &Machine,
) -> bool {
    let takes_down = match action {
        Action::Remove(Removal::Replaced) => !machine.is_control_plane(),
        Action::Remove(_) => true,
        other => other.drains(),
    };
    takes_down && is_in_service(before, machine)
}

/// Returns whether the replacement of a machine has to wait for the user's health checks.
///
/// For a control-plane node, the creation waits instead of the removal. Otherwise, a failing check
/// would leave etcd with an even number of members.
pub(crate) fn replacement_awaits_health_checks(before: &Observation, replaced: &Machine) -> bool {
    replaced.is_control_plane() && is_in_service(before, replaced)
}

/// Returns whether a machine is in service. Only such machines wait for health checks.
///
/// A check may itself be waiting for a node that is down or drained, and the repair of a member of
/// etcd adds redundancy. For example, a storage system reports a degraded volume because general-2
/// is dead. If the replacement of general-2 waited for that check, it would never begin.
fn is_in_service(before: &Observation, machine: &Machine) -> bool {
    let serves = if machine.is_control_plane() {
        machine.serves() && machine.is_healthy_voter()
    } else {
        // Without the Kubernetes API, no worker looks ready, so each worker that responds counts.
        machine.serves() || (machine.responds() && !before.api_responds)
    };
    serves && before.phase == Phase::Running
}

/// Returns whether a step has to wait until the workloads can be read.
///
/// If the workloads cannot be read, the observation has no volumes and no budgets. So the step
/// could delete a local volume, or pass a point of no return before a blocked drain. For example,
/// the request for the volumes fails while a pool gets a new machine type. The plan sees nothing to
/// refuse, and would delete the worker that has a database's only disk.
pub(crate) fn needs_workloads(before: &Observation, step: &Step, is_irreversible: bool) -> bool {
    let leads_to_deletion = match step {
        // A drain waits for the API. If the API was only down during the observation, the removal
        // would continue although nobody has seen the volumes. A broken member of etcd is not
        // drained while the API is down, and so does not wait. That includes a stranded learner,
        // because it may be the replacement that brings the API back.
        Step::Nodes {
            action, targets, ..
        } if action.wipes() => targets
            .iter()
            .filter_map(|target| before.machine(&target.id))
            .any(|machine| before.drains_for_removal(machine)),
        Step::RollGroups { .. } | Step::RemoveGroups { .. } => true,
        // If the apply only stopped at the removal of the old machine, etcd would be left with an
        // even number of members. That removal waits even if the old machine is not ready.
        Step::Create { nodes, .. } => {
            let adds_member = |new: &NewNode| new.node.is_control_plane() && new.replaces.is_some();
            before.api_responds && nodes.iter().any(adds_member)
        }
        _ => false,
    };
    let commits = waits_as_irreversible(before, step, is_irreversible);
    // Without the API, an irreversible step goes ahead, because an upgrade of the control plane may
    // be what brings the API back.
    before.phase == Phase::Running && (leads_to_deletion || (commits && before.api_responds))
}

/// Returns whether a step has to change Kubernetes objects, which a full etcd refuses.
pub(crate) fn writes_objects(step: &Step) -> bool {
    match step {
        Step::Nodes {
            action, targets, ..
        } => {
            let has_workers = targets.iter().any(|target| !target.node.is_control_plane());
            action.deletes()
                || (action.drains() && has_workers)
                || matches!(action, Action::SetVersion(_))
        }
        Step::Create { .. } | Step::RollGroups { .. } | Step::RemoveGroups { .. } => true,
        _ => false,
    }
}
