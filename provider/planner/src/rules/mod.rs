//! The order of all changes. A rule looks at the cluster and either chooses the next step or
//! passes. So each rule can rely on the rules above it having nothing left to do.
//!
//! This file explains the order. Each rule explains what it protects, and `guards` has the limits
//! that all rules share. A machine *stays* or *goes*, as `view` has decided.

mod addons;
mod announcements;
mod control_plane;
mod creation;
mod groups;
mod guards;
mod listed;
mod repair;
mod settings;
mod versions;
mod workers;

use std::ops::ControlFlow::{Break, Continue};

use self::guards::Rule;
use crate::impact::needs_evictions;
use crate::observation::{Phase, Task};
use crate::refusal::Refusal;
use crate::step::Step;
use crate::view::View;

/// Returns the next step, or `None` if the cluster is as specified.
pub(crate) fn next(view: &View<'_>) -> Option<Result<Step, Refusal>> {
    match view.observed.phase {
        Phase::Creating {
            restores,
            may_have_etcd,
        } => create(view, restores, may_have_etcd),
        Phase::Running => update(view),
    }
    .break_value()
}

fn create(view: &View<'_>, restores: bool, may_have_etcd: bool) -> Rule {
    listed::refuse_discards(view, may_have_etcd)?;
    addons::mark(view)?;
    creation::create_machines(view, may_have_etcd)?;
    creation::start_cluster(view, restores)?;
    // An interrupted creation can have installed the add-ons with other settings.
    addons::update(view)?;
    // A listed machine can have booted another image than the specified one. Its upgrade follows
    // the start of the cluster, because Talos upgrades only once etcd runs.
    if view.spec.lists_machines {
        versions::upgrade_talos(view)?;
    }
    workers::set_targets(view)?;
    groups::apply(view)?;
    groups::roll(view)?;
    groups::remove(view)?;
    announcements::conclude(view)?;
    clean_up(view)
}

fn update(view: &View<'_>) -> Rule {
    // First, because each later step would change a cluster that cannot reach its spec.
    control_plane::refuse_lost_quorum(view)?;
    versions::refuse_skew(view)?;
    listed::refuse_replacements(view)?;
    // Before any control-plane machine gets a config, or is replaced.
    addons::mark(view)?;
    // Before any wait, because a holder keeps emptying the announced nodes meanwhile.
    announcements::withdraw(view)?;
    // Before any wait, because a stopped machine never responds, and may be needed for the quorum.
    repair::start(view)?;
    // Before any change of a config, which would make settings permanent that nobody has tested.
    repair::await_reverts(view)?;
    // A node with a reverted installation on its disk would start it in any reboot, and Talos is
    // never downgraded. So the revert precedes all reboots.
    versions::revert_installations(view)?;
    // Before the wait for the quorum, which would time out if a bad config is what keeps etcd down.
    repair::repair_control_plane(view)?;
    let change = change(view);
    // Without a quorum, drains and changes of members would hang. A cluster that needs no step does
    // not wait, so that an outage alone plans no update.
    if change.is_break() {
        repair::wait_for_quorum(view)?;
    }
    // Here, so that no rule can take a node away unannounced.
    if let Break(Ok(step)) = &change {
        announcements::precede(view, step)?;
    }
    change
}

/// The steps that need etcd's quorum.
fn change(view: &View<'_>) -> Rule {
    // Before any removal: once the last old API server is gone, the upgrade cannot be reverted.
    versions::revert_kubernetes(view)?;

    // Finish what is half done. Otherwise, the next step would take a second node down while the
    // first one is still out of service.
    control_plane::remove_broken(view)?;
    repair::verify_control_plane(view)?;
    let repair = repair_workers(view);
    // A worker's repair can wait for the volumes, or for a node that never becomes healthy. etcd
    // must not lack a member meanwhile.
    if repair.is_break() && prepare_for_new_nodes(view).is_continue() {
        control_plane::create_missing(view)?;
    }
    repair?;
    // Before old workers go. Otherwise, the load balancer could run out of targets.
    workers::add_targets(view)?;

    // Nodes are added before any eviction. A workload can block an eviction for days, and may
    // itself be waiting for a missing node, which would then never be created.
    let next = roll_out(view);
    if let Break(Ok(step)) = &next {
        let evicts = needs_evictions(view.observed, step);
        let holds = view.observed.holds.as_ref();
        let may_be_held =
            holds.is_some_and(|holds| !holds.holders.is_empty()) && view.taken_by(step).is_some();
        if evicts || may_be_held || !view.observed.workloads.budgets.is_empty() {
            add_nodes(view)?;
        }
        if evicts {
            workers::repel_pods(view)?;
        }
    }
    next
}

fn repair_workers(view: &View<'_>) -> Rule {
    workers::remove_broken(view)?;
    repair::verify_workers(view)
}

/// Adds redundancy and capacity earlier than `roll_out` would.
fn add_nodes(view: &View<'_>) -> Rule {
    let addition = next_addition(view);
    if addition.is_break() {
        prepare_for_new_nodes(view)?;
    }
    addition
}

/// The rules that precede new machines in `roll_out` too. A machine could not join a cluster that
/// lacks its token issuer, its CAs or a Kubernetes version that its Talos supports.
fn prepare_for_new_nodes(view: &View<'_>) -> Rule {
    settings::enable_integration(view)?;
    settings::trust_new_machines(view)?;
    versions::prepare_for_talos(view)?;
    versions::resume_upgrade(view)
}

fn next_addition(view: &View<'_>) -> Rule {
    control_plane::create_missing(view)?;
    view.create(view.missing())?;
    workers::replace_unhealthy(view)?;
    groups::grow(view)
}

fn roll_out(view: &View<'_>) -> Rule {
    // Complete the replacements that have begun. Otherwise, more would begin, beyond `max_surge`.
    workers::remove_unhealthy(view)?;
    control_plane::remove_replaced(view)?;
    workers::remove_replaced(view)?;

    // New machines boot with the specified token issuer, CAs and Talos. They could not join before
    // the existing machines are ready for those.
    settings::enable_integration(view)?;
    settings::set_trust(view)?;
    versions::prepare_for_talos(view)?;
    versions::resume_upgrade(view)?;

    // Full redundancy before anything reboots. Otherwise, a reboot would add to the nodes that are
    // already missing.
    control_plane::resize_and_replace(view)?;
    workers::restore_capacity(view)?;

    // Changes in place, only of machines that stay. A disk grows first, because Talos uses the new
    // space after any reboot. In the other order, the node would reboot twice.
    settings::change_disks(view)?;
    versions::upgrade_talos(view)?;
    versions::upgrade_kubernetes(view)?;
    settings::configure_control_plane(view)?;
    // The control plane generates the objects, and workers can need them to become ready.
    addons::update(view)?;
    workers::recreate_lost(view)?;
    settings::configure(view)?;
    workers::attract_pods(view)?;

    // New workers come after the upgrades, so that they need none themselves. They come before the
    // removals, so that evicted pods have somewhere to run.
    groups::apply(view)?;
    workers::create_missing(view)?;
    workers::remove_surplus(view)?;
    workers::replace(view)?;
    groups::roll(view)?;
    groups::remove(view)?;
    workers::set_targets(view)?;
    announcements::conclude(view)?;
    clean_up(view)
}

fn clean_up(view: &View<'_>) -> Rule {
    if view.observed.has_leftovers {
        view.once(Task::CleanUp)
    } else {
        Continue(())
    }
}
