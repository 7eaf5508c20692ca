//! Machines that are stopped, new, or left in the middle of a change.

use std::ops::ControlFlow::Continue;

use super::guards::Rule;
use super::settings::configure_machines;
use crate::observation::{ConfigChange, Etcd, Issuer, Machine, Power, Task};
use crate::step::Action;
use crate::view::View;

pub(super) fn start(view: &View<'_>) -> Rule {
    view.together(
        Action::Start,
        view.staying()
            .filter(|machine| machine.power == Power::Stopped),
    )
}

/// Gives broken control-plane nodes the specified config, which may be what etcd or the API needs
/// to come back.
pub(super) fn repair_control_plane(view: &View<'_>) -> Rule {
    let is_broken = |machine: &&Machine| {
        let is_down = !machine.is_healthy_voter() || !view.observed.api_responds;
        machine.is_control_plane()
            && machine.responds()
            && !machine.is_verified
            && is_down
            && can_configure(view, machine)
    };
    configure_machines(view, view.staying().filter(is_broken))?;
    if view.observed.has_quorum() {
        return Continue(());
    }
    configure_machines(
        view,
        view.all()
            .filter(is_broken)
            .filter(|machine| machine.is_voter()),
    )
}

/// Waits for enough members. Those that go count only if the others are too few.
pub(super) fn wait_for_quorum(view: &View<'_>) -> Rule {
    if view.observed.has_quorum() {
        return Continue(());
    }
    let is_usable = |machine: &&Machine| machine.is_voter() && !machine.is_dead();
    let responding: Vec<&Machine> = view
        .all()
        .filter(is_usable)
        .filter(|machine| machine.responds())
        .collect();
    let expected: Vec<&Machine> = view
        .staying()
        .filter(is_usable)
        .filter(|machine| !machine.responds())
        .collect();
    let half = view.observed.voters() / 2;
    // A machine that responds may not be a member, least of all one that goes or was never
    // verified.
    if responding.len() + expected.len() > half {
        view.contact(&expected)?;
        if view
            .staying()
            .filter(is_usable)
            .filter(|machine| machine.is_verified)
            .count()
            <= half
        {
            view.together(
                Action::Start,
                view.all()
                    .filter(is_usable)
                    .filter(|machine| machine.power == Power::Stopped),
            )?;
        }
        view.together(
            Action::Verify,
            view.staying()
                .filter(is_usable)
                .filter(|machine| !machine.is_healthy_voter()),
        )?;
        view.together(
            Action::Verify,
            responding
                .into_iter()
                .filter(|machine| !machine.is_healthy_voter()),
        )?;
    }
    view.wait_for(
        view.all()
            .filter(|machine| machine.is_voter() && !machine.responds()),
    )
}

pub(super) fn verify_control_plane(view: &View<'_>) -> Rule {
    let staying = || view.staying().filter(|machine| machine.is_control_plane());
    // etcd accepts no member while another one is down.
    if staying().any(|machine| !machine.is_voter()) {
        view.wait_for_voters()?;
    }
    view.roll(
        Action::RejoinEtcd,
        staying().filter(|machine| machine.etcd == Some(Etcd::Stranded)),
    )?;
    verify(view, staying())
}

pub(super) fn verify_workers(view: &View<'_>) -> Rule {
    verify(
        view,
        view.staying().filter(|machine| !machine.is_control_plane()),
    )
}

/// Machines that already have the specified config come first. If it breaks them, no other machine
/// gets it.
fn verify<'a>(view: &View<'a>, machines: impl Iterator<Item = &'a Machine>) -> Rule {
    let is_unfinished = |machine: &&Machine| {
        !machine.is_verified
            || machine.etcd == Some(Etcd::Joining)
            || (machine.is_drained && !view.needs_reboot(machine))
    };
    let unfinished: Vec<&Machine> = machines
        .filter(is_unfinished)
        .filter(|machine| !machine.is_dead())
        .collect();
    view.contact(&unfinished)?;
    // The config may be why a pool has lost a worker. Its replacement tries it first.
    let short: Vec<_> = view
        .lost()
        .filter(|node| !node.is_control_plane())
        .map(|node| &node.pool)
        .collect();
    let is_due = |machine: &&Machine| {
        can_configure(view, machine) && !(machine.serves() && short.contains(&&machine.node.pool))
    };
    let (outdated, current): (Vec<_>, Vec<_>) = unfinished.into_iter().partition(is_due);
    view.together(Action::Verify, current)?;
    // Until a worker of its pool is healthy with that config, one goes ahead alone.
    let is_proof = |machine: &&Machine| {
        machine.is_verified && machine.serves() && machine.config == ConfigChange::None
    };
    let is_untried = |first: &&Machine| {
        !first.is_control_plane()
            && !view
                .staying()
                .filter(is_proof)
                .any(|it| it.node.pool == first.node.pool)
    };
    let first = outdated
        .iter()
        .copied()
        .min_by_key(|machine| (&machine.node.pool, machine.serves(), machine.is_target));
    configure_machines(view, first.filter(is_untried).into_iter())?;
    configure_machines(view, outdated.into_iter())
}

/// Returns whether a machine needs the specified config, and can get it before its turn.
fn can_configure(view: &View<'_>, machine: &Machine) -> bool {
    // A worker that serves is not broken, and a reboot has to wait for full redundancy.
    let is_relied_on = if machine.is_control_plane() {
        let healthy = view.observed.healthy_voters();
        let voters = view.observed.voters();
        machine.is_healthy_voter() && voters > 1 && healthy - 1 <= voters / 2
    } else {
        machine.serves()
    };
    // The cloud controller manager must not start while nodes lack what it finds them by.
    let starts_controller_early =
        machine.needs_initialization && !view.has_completed(Task::InitializeNodes);
    machine.config != ConfigChange::None
        && machine.accepts_config
        && machine.issuer == Issuer::Current
        && !(machine.pending_change().may_reboot() && is_relied_on)
        && !starts_controller_early
}
