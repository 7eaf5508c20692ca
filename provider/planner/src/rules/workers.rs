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

/// Taints the workers that go, so that evicted pods avoid them.
///
/// Otherwise, a pod could be evicted again and again, and a workload without a budget could lose
/// all its replicas at once. For example, a pool shrinks from three workers to one. A replica that
/// is evicted from general-1 could move to general-2, beside the only other replica, and the next
/// drain would evict both.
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

/// Removes the machines whose node has a better machine, once that machine takes pods.
///
/// An earlier removal would shrink the pool, and a replacement that never works would cost a
/// working node. For example, general-0 gets a machine type on which the kubelet never becomes
/// ready. The old machine keeps serving, and the user can change the type back.
pub(super) fn remove_replaced(view: &View<'_>) -> Rule {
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

/// Creates the missing workers of the pools in which workers reboot, and replaces their outdated
/// workers that take no pods.
///
/// A missing worker counts towards `max_unavailable`, so the reboots would take the pool below its
/// promised capacity. For example, a pool of three with `max_unavailable = 1` has lost general-2,
/// and gets a new Talos version. Rebooting general-0 now would leave one worker, so general-2 is
/// created first.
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

/// Recreates the lost workers of the pools whose machine config changes, before the other workers
/// get that config.
///
/// The config may be why the workers were lost, and each apply would then break one more. For
/// example, a patch has broken general-0, which was deleted as unhealthy. Its replacement boots
/// with the same patch and fails its verification, so the apply stops before the patch reaches
/// general-1.
pub(super) fn recreate_lost(view: &View<'_>) -> Rule {
    let changes = |pool: &PoolName| {
        view.staying()
            .any(|machine| machine.node.pool == *pool && machine.config != ConfigChange::None)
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

/// Replaces the workers that are both outdated and unhealthy.
///
/// Repairs leave these workers out, because they go anyway. But their regular replacement comes
/// after drains that a workload can block, and the workload may be waiting for this very node. For
/// example, general-2 is dead while its pool gets a new machine type, and the same apply reboots
/// the workers of another pool. A budget can block those drains until the replica from general-2
/// runs again.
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

/// Removes the workers that the spec no longer has.
///
/// `roll` only protects the capacity of a machine's own pool, and a pool that goes needs none. So
/// before a whole pool goes, this rule also waits for the other pools. For example, the user
/// replaces the pool `general` with a pool `apps`. Without the wait, the pods of `general` could be
/// evicted before any worker of `apps` is ready.
pub(super) fn remove_surplus(view: &View<'_>) -> Rule {
    let loses_pool = |machine: &Machine| {
        view.spec
            .pools
            .get(&machine.node.pool)
            .is_none_or(|pool| pool.indexes.is_empty())
    };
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

/// Begins to replace the outdated workers of a pool that `filter` accepts.
///
/// The new machines come first, `max_surge` at a time, so the pool keeps its capacity.
/// `remove_replaced` deletes the old machines afterwards. For example, a pool of three with
/// `max_surge = 1` gets a new machine type. It has three or four machines throughout, and if the
/// cloud has no capacity for the type, all three old workers still serve.
fn replace_some(
    view: &View<'_>,
    name: &PoolName,
    pool: &Pool,
    filter: impl Fn(&Machine) -> bool,
) -> Rule {
    let outdated = going(view, Removal::Outdated)
        .filter(|machine| machine.node.pool == *name && filter(machine));
    // A cloud that rebuilds machines cannot have two machines for one node. The old machines go
    // first, one at a time, because each removal takes capacity away.
    if view.spec.rebuilds_machines {
        return view.roll(Action::Remove(Removal::Outdated), outdated.take(1));
    }
    view.create(
        outdated
            .take(pool.max_surge)
            .map(|machine| machine.node.clone()),
    )
}

/// Adds workers to the ingress load balancer as soon as they are verified.
///
/// A worker leaves the load balancer before it is deleted. If new workers only joined at the end of
/// the apply, the load balancer could run out of targets. For example, when all workers get a new
/// machine type, the ingress would be down from the removal of the last old worker until then.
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
