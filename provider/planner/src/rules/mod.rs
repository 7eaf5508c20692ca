//! The order of all changes. A rule looks at the cluster and either chooses the next step or
//! passes. So each rule can rely on those above it having nothing left to do.

mod control_plane;
mod creation;
mod groups;
mod guards;
mod recovery;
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
    creation::create_machines(view, may_have_etcd)?;
    creation::start_cluster(view, restores)?;
    workers::set_targets(view)?;
    groups::apply(view)?;
    groups::roll(view)?;
    groups::remove(view)?;
    clean_up(view)
}

fn update(view: &View<'_>) -> Rule {
    control_plane::refuse_lost_quorum(view)?;
    versions::refuse_skew(view)?;
    recovery::start(view)?;
    // Reverts come before the reboots and removals that would make them impossible.
    versions::revert_installations(view)?;
    recovery::repair_control_plane(view)?;
    let change = change(view);
    if change.is_break() {
        recovery::wait_for_quorum(view)?;
    }
    change
}

/// The steps that need etcd's quorum.
fn change(view: &View<'_>) -> Rule {
    versions::revert_kubernetes(view)?;

    // Finish what is half done, so that only one thing is at risk at a time.
    control_plane::remove_broken(view)?;
    recovery::verify_control_plane(view)?;
    workers::remove_broken(view)?;
    recovery::verify_workers(view)?;
    workers::add_targets(view)?;

    // A workload can block an eviction for days, and may be waiting for another node.
    let next = roll_out(view);
    if let Break(Ok(step)) = &next
        && (needs_evictions(view.observed, step) || !view.observed.workloads.budgets.is_empty())
    {
        add_nodes(view)?;
    }
    next
}

/// Adds redundancy and capacity ahead of its turn.
fn add_nodes(view: &View<'_>) -> Rule {
    let addition = next_addition(view);
    if addition.is_break() {
        settings::enable_integration(view)?;
        settings::trust_new_machines(view)?;
        versions::prepare_for_talos(view)?;
        versions::resume_upgrade(view)?;
    }
    addition
}

fn next_addition(view: &View<'_>) -> Rule {
    control_plane::create_missing(view)?;
    view.create(view.missing())?;
    workers::replace_unhealthy(view)?;
    groups::grow(view)
}

fn roll_out(view: &View<'_>) -> Rule {
    workers::remove_unhealthy(view)?;
    control_plane::remove_replaced(view)?;
    workers::remove_replaced(view)?;

    // What new machines expect of the existing ones.
    settings::enable_integration(view)?;
    settings::set_trust(view)?;
    versions::prepare_for_talos(view)?;
    versions::resume_upgrade(view)?;

    // Full redundancy before anything reboots.
    control_plane::resize_and_replace(view)?;
    workers::restore_capacity(view)?;

    // Changes in place, only of machines that stay. A disk grows first, because any reboot makes
    // Talos use it.
    settings::change_disks(view)?;
    versions::upgrade_talos(view)?;
    versions::upgrade_kubernetes(view)?;
    settings::configure_control_plane(view)?;
    workers::recreate_lost(view)?;
    settings::configure(view)?;

    // New workers start with the specified versions, and serve before the old ones go.
    groups::apply(view)?;
    workers::create_missing(view)?;
    workers::remove_surplus(view)?;
    workers::replace(view)?;
    groups::roll(view)?;
    groups::remove(view)?;
    workers::set_targets(view)?;
    clean_up(view)
}

fn clean_up(view: &View<'_>) -> Rule {
    if view.observed.has_leftovers {
        view.once(Task::CleanUp)
    } else {
        Continue(())
    }
}
