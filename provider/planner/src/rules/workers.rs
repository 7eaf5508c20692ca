//! Creating, replacing and deleting the workers that have names.

use std::ops::ControlFlow::{Break, Continue};

use super::guards::Rule;
use crate::observation::{ConfigChange, Disk, Machine, Power};
use crate::spec::{Pool, PoolName};
use crate::step::{Action, Removal, Step};
use crate::view::{Fate, View};

fn going<'a>(view: &View<'a>, reason: Removal) -> impl Iterator<Item = &'a Machine> {
    view.going_as(reason)
        .filter(|machine| !machine.is_control_plane())
}

/// Removes the unhealthy machines whose pods Kubernetes has already given up.
///
/// They take no capacity away and cannot block a drain, so they need not wait for new nodes.
pub(super) fn remove_broken(view: &View<'_>) -> Rule {
    view.roll(
        Action::Remove(Removal::Unhealthy),
        going(view, Removal::Unhealthy).filter(|machine| !machine.is_ready),
    )
}

pub(super) fn remove_unhealthy(view: &View<'_>) -> Rule {
    view.roll(
        Action::Remove(Removal::Unhealthy),
        going(view, Removal::Unhealthy),
    )
}

/// Keeps evicted pods off the workers that go. Otherwise, a pod could be evicted again and again,
/// and a workload without a budget could lose all its replicas at once.
pub(super) fn repel_pods(view: &View<'_>) -> Rule {
    let leaving = view.going().map(|(machine, _)| machine).filter(|machine| {
        !machine.is_control_plane() && machine.is_schedulable() && !machine.repels_pods
    });
    view.together(Action::RepelPods(true), leaving.filter(|_| can_taint(view)))
}

/// Lets pods return to the workers whose removal was reverted.
pub(super) fn attract_pods(view: &View<'_>) -> Rule {
    let tainted = view.staying().filter(|machine| machine.repels_pods);
    view.together(
        Action::RepelPods(false),
        tainted.filter(|_| can_taint(view)),
    )
}

fn can_taint(view: &View<'_>) -> bool {
    view.observed.api_responds && !view.observed.is_etcd_full
}

/// Removes the machines whose node has a better machine.
pub(super) fn remove_replaced(view: &View<'_>) -> Rule {
    // Until the better machine takes pods, the removal would shrink the pool, and a replacement
    // that never works would cost a working node.
    let serving = going(view, Removal::Replaced).filter(|machine| machine.is_schedulable());
    view.wait_until_schedulable(
        serving
            .filter_map(|machine| view.machine_of(&machine.node))
            .filter(|better| !better.is_schedulable()),
    )?;
    view.roll(
        Action::Remove(Removal::Replaced),
        going(view, Removal::Replaced),
    )
}

/// Fills the gaps of the pools in which workers reboot. Otherwise, the gaps would use up
/// `max_unavailable`.
pub(super) fn restore_capacity(view: &View<'_>) -> Rule {
    view.worker_pools().try_for_each(|(name, pool)| {
        let reboots =
            |machine: &Machine| view.needs_drain(machine) || machine.disk == Disk::TooSmall;
        if !view
            .staying()
            .any(|machine| machine.node.pool == *name && reboots(machine))
        {
            return Continue(());
        }
        view.create(view.missing().filter(|node| node.pool == *name))?;
        replace_some(view, name, pool, |machine| !machine.is_schedulable())
    })
}

/// Recreates the lost workers of pools whose machine config changes. That config may be why they
/// were lost, and each apply would then break one more.
pub(super) fn recreate_lost(view: &View<'_>) -> Rule {
    let changes = |pool: &PoolName| {
        view.staying()
            .any(|it| it.node.pool == *pool && it.config != ConfigChange::None)
    };
    view.create(view.lost().filter(|node| changes(&node.pool)).cloned())
}

/// Creates the workers that are missing, and replaces outdated ones that are down.
pub(super) fn create_missing(view: &View<'_>) -> Rule {
    view.create(view.missing())?;
    view.worker_pools().try_for_each(|(name, pool)| {
        replace_some(view, name, pool, |machine| !machine.is_schedulable())
    })
}

/// Replaces the workers that are both outdated and unhealthy. Repairs leave them out, because they
/// go anyway.
pub(super) fn replace_unhealthy(view: &View<'_>) -> Rule {
    // Failed machines that have a replacement go first. Otherwise, more than `max_surge` nodes
    // could have two machines.
    view.roll(
        Action::Remove(Removal::Replaced),
        going(view, Removal::Replaced).filter(|machine| !machine.is_ready),
    )?;
    // A node has at most two machines. The cloud would refuse a third one.
    let has_twin =
        |machine: &Machine| going(view, Removal::Replaced).any(|other| other.node == machine.node);
    view.worker_pools().try_for_each(|(name, pool)| {
        replace_some(view, name, pool, |machine| {
            machine.is_unhealthy && !machine.is_ready && !has_twin(machine)
        })
    })
}

pub(super) fn remove_surplus(view: &View<'_>) -> Rule {
    let loses_pool = |machine: &Machine| {
        view.spec
            .pools
            .get(&machine.node.pool)
            .is_none_or(|pool| pool.indexes.is_empty())
    };
    // `roll` only protects the capacity of a machine's own pool, and a pool that goes needs none.
    // Without this wait, its pods could be evicted before any other pool has room.
    if let Some(machine) =
        going(view, Removal::Surplus).find(|machine| machine.serves() && loses_pool(machine))
    {
        view.wait_for_capacity(&machine.node.pool)?;
    }
    view.roll(
        Action::Remove(Removal::Surplus),
        going(view, Removal::Surplus),
    )
}

pub(super) fn replace(view: &View<'_>) -> Rule {
    view.worker_pools()
        .try_for_each(|(name, pool)| replace_some(view, name, pool, |_| true))
}

fn replace_some(
    view: &View<'_>,
    name: &PoolName,
    pool: &Pool,
    filter: impl Fn(&Machine) -> bool,
) -> Rule {
    let outdated = going(view, Removal::Outdated)
        .filter(|machine| machine.node.pool == *name && filter(machine));
    // Such a cloud cannot have two machines for one node. The old one goes first, one at a time,
    // because each removal takes capacity away.
    if view.spec.rebuilds_machines {
        return view.roll(Action::Remove(Removal::Outdated), outdated.take(1));
    }
    view.create(
        outdated
            .take(pool.max_surge)
            .map(|machine| machine.node.clone()),
    )
}

/// Registers workers as soon as they are verified.
pub(super) fn add_targets(view: &View<'_>) -> Rule {
    if view.spec.ingress {
        set_targets(view)
    } else {
        Continue(())
    }
}

pub(super) fn set_targets(view: &View<'_>) -> Rule {
    let should_be_target = |(machine, fate): &(&Machine, Fate)| {
        // An unverified worker may not handle requests yet, and load balancers refuse stopped
        // machines. Existing targets stay even if they go, because they still carry traffic.
        let is_new = *fate == Fate::Stays && machine.is_verified && machine.power != Power::Stopped;
        view.spec.ingress && !machine.is_control_plane() && (machine.is_target || is_new)
    };
    if view
        .machines
        .iter()
        .all(|entry| entry.0.is_target == should_be_target(entry))
    {
        return Continue(());
    }
    let targets = view.machines.iter().filter(|entry| should_be_target(entry));
    Break(Ok(Step::SetTargets(
        targets.map(|(machine, _)| machine.id.clone()).collect(),
    )))
}
