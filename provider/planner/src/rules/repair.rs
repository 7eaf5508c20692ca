//! Machines that are stopped, new, or left in the middle of a change.

use std::ops::ControlFlow::Continue;

use super::guards::Rule;
use super::settings::configure_machines;
use crate::observation::{ConfigChange, Etcd, Issuer, Machine, Power, Task};
use crate::step::Action;
use crate::view::View;

/// Starts the stopped machines that stay.
pub(super) fn start(view: &View<'_>) -> Rule {
    view.together(
        Action::Start,
        view.staying()
            .filter(|machine| machine.power == Power::Stopped),
    )
}

/// Waits until Talos has reverted the network settings that an interrupted apply was trying.
///
/// New network settings first run in Talos' mode `try`, and only become permanent once a new
/// connection has reached the node. A node in that trial seems to have the settings already, so the
/// next change of its config would keep them without that test. For example, an apply is killed
/// while it tries a firewall rule that blocks new connections to the Talos API. Making the rule
/// permanent would lock the provider out of the node.
pub(super) fn await_reverts(view: &View<'_>) -> Rule {
    if view.all().any(|machine| machine.has_unconfirmed_config) {
        view.once(Task::AwaitReverts)
    } else {
        Continue(())
    }
}

/// Gives broken control-plane nodes the specified config, which may be what etcd or the API needs
/// to come back.
///
/// The other changes wait for etcd's quorum, and that wait would time out if a bad config is what
/// keeps etcd down. For example, a patch with a wrong argument for etcd has stopped the only
/// member, and the user has removed the patch again. Without this rule, the corrected config would
/// never reach the node.
pub(super) fn repair_control_plane(view: &View<'_>) -> Rule {
    // The rule only covers nodes that were never seen healthy with their config. On other nodes,
    // the config is not the cause, and a change would add a risk during an outage.
    let is_broken = |machine: &&Machine| {
        let is_down = !machine.is_healthy_voter() || !view.observed.api_responds;
        machine.is_control_plane()
            && machine.responds()
            && !machine.is_verified
            && is_down
            && can_configure(view, machine)
    };
    configure_machines(view, view.staying().filter(is_broken))?;
    // Machines that go are repaired only if the quorum needs them. Without it, they could not even
    // be removed.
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

/// Waits until etcd has a quorum.
///
/// Without a quorum, drains and changes of members would hang. Machines that go count only if the
/// machines that stay are too few. Otherwise, the apply would wait for a broken machine that the
/// user is trying to replace. For example, two of three members do not respond, and the user
/// replaces one of them. The rule waits only for the other, which is enough for a majority.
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
    // If the usable machines can form a majority, wait only for them.
    if responding.len() + expected.len() > half {
        view.contact(&expected)?;
        // Without a quorum, nothing lists the members. A machine that goes or was never verified
        // may not be a member, so the majority may also need the stopped machines that go.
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
    // Otherwise, the quorum needs the members that do not respond. Dead ones are refused.
    view.wait_for(
        view.all()
            .filter(|machine| machine.is_voter() && !machine.responds()),
    )
}

/// Brings the control-plane machines that are new or half changed into service.
///
/// Otherwise, the next step could take a second node down while the first is still out of service.
/// A member that is down or stranded also keeps other machines from joining etcd. For example, a
/// new machine has become a learner that Talos no longer promotes. It would never vote, and would
/// block each later replacement, so it reboots without its etcd data and joins again.
pub(super) fn verify_control_plane(view: &View<'_>) -> Rule {
    let staying = || view.staying().filter(|machine| machine.is_control_plane());
    // etcd accepts no member while another one is down, so the wait for a joining node would time
    // out.
    if staying().any(|machine| !machine.is_voter()) {
        view.wait_for_voters()?;
    }
    // A stranded learner never votes, and keeps all other nodes from joining.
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

/// Verifies the machines that are new, or were left in the middle of a change.
///
/// Machines that already have the specified config come first. If that config breaks them, the
/// apply stops before it breaks any other machine. For example, a patch has kept the kubelet of
/// general-0 from starting, and the apply has failed. general-0 has the config now, so the next
/// apply would otherwise continue with general-1, and each attempt would break one more worker.
fn verify<'a>(view: &View<'a>, machines: impl Iterator<Item = &'a Machine>) -> Rule {
    // A drained node that still has to reboot stays cordoned. Otherwise, pods would return to the
    // node only to be evicted again.
    let is_unfinished = |machine: &&Machine| {
        !machine.is_verified
            || machine.etcd == Some(Etcd::Joining)
            || (machine.is_drained && !view.needs_drain(machine))
    };
    // Dead machines are left to the repairs. Waiting for them would block every other change.
    let unfinished: Vec<&Machine> = machines
        .filter(is_unfinished)
        .filter(|machine| !machine.is_dead())
        .collect();
    view.contact(&unfinished)?;
    // The config may be why a pool has lost a worker, so the replacement tries it first. Otherwise,
    // each apply could break one more worker that serves.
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
    // Until a worker of the pool is healthy with the config, only one worker gets it. Otherwise, a
    // bad config could reach all of them before any is verified.
    let is_proof = |machine: &&Machine| {
        machine.is_verified && machine.serves() && machine.config == ConfigChange::None
    };
    let is_untried = |first: &&Machine| {
        !first.is_control_plane()
            && !view
                .staying()
                .filter(is_proof)
                .any(|machine| machine.node.pool == first.node.pool)
    };
    let first = outdated
        .iter()
        .copied()
        .min_by_key(|machine| (&machine.node.pool, machine.serves(), machine.is_target));
    configure_machines(view, first.filter(is_untried).into_iter())?;
    configure_machines(view, outdated.into_iter())
}

/// Returns whether a machine needs the specified config, and can get it as a repair, earlier than
/// `roll_out` would apply it.
///
/// A repair skips the steps that precede a config in `roll_out`: the new token issuer, the missing
/// nodes and the upgrades. So it is only allowed if it needs none of them. For example, one of
/// three members is down, and the config would reboot a healthy member. That member has to wait,
/// because its reboot would cost etcd its quorum.
fn can_configure(view: &View<'_>, machine: &Machine) -> bool {
    // A machine that others rely on must not reboot before the cluster has its full redundancy.
    // That would cost etcd its quorum, or a pool a worker that serves.
    let is_relied_on = if machine.is_control_plane() {
        let healthy = view.observed.healthy_voters();
        let voters = view.observed.voters();
        machine.is_healthy_voter() && voters > 1 && healthy - 1 <= voters / 2
    } else {
        machine.serves()
    };
    // The config starts the cloud controller manager. It would delete the nodes that are not ready
    // and have no provider ID yet.
    let starts_controller_early =
        machine.needs_initialization && !view.has_completed(Task::InitializeNodes);
    // A node that still runs the old Talos can refuse a config for the new version. The config also
    // has the new token issuer, whose tokens the other API servers may still refuse.
    machine.config != ConfigChange::None
        && machine.accepts_config
        && machine.issuer == Issuer::Current
        && !(machine.pending_change().may_drain() && is_relied_on)
        && !starts_controller_early
}
