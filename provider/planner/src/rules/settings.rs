//! Changes in place other than versions: machine configs, CAs, token issuers, disks and labels.

use std::ops::ControlFlow::Continue;

use super::guards::Rule;
use crate::identity::Trust;
use crate::observation::{ConfigChange, Disk, Issuer, Machine, Task};
use crate::rotation::Rotation;
use crate::step::Action;
use crate::view::View;

/// Moves the API servers to the specified issuer of service-account tokens, in two rounds.
///
/// All API servers accept the new issuer before one uses it. Otherwise, they would refuse each
/// other's tokens and cut off the CNI (kubernetes/kops#13818). For example, a cluster with three
/// API servers turns on `cloud_integration`. In a single round, a pod could get a token from the
/// first server, and be refused by the other two.
pub(super) fn enable_integration(view: &View<'_>) -> Rule {
    for issuer in [Issuer::Accepted, Issuer::Current] {
        view.roll(
            Action::SetIssuer(issuer),
            view.all().filter(|machine| machine.issuer < issuer),
        )?;
    }
    if view.all().any(|machine| machine.needs_initialization) {
        view.once(Task::InitializeNodes)
    } else {
        Continue(())
    }
}

fn has_new_control_plane(view: &View<'_>) -> bool {
    matches!(
        view.rotation,
        Rotation::ReplacingWorkers | Rotation::Dropping
    )
}

/// Runs the part of a rotation without which no new machine can join.
pub(super) fn trust_new_machines(view: &View<'_>) -> Rule {
    if has_new_control_plane(view) {
        view.once(Task::RestartSystemPods)
    } else {
        set_trust(view)
    }
}

/// Gives the existing machines the CAs that the current stage of a rotation needs, and restarts the
/// pods that know only the old CA.
///
/// Every node must accept the new CAs before any node uses them, and the old CAs stay until nothing
/// depends on them. Otherwise, nodes and pods would be cut off from the API. For example, a worker
/// that accepts only the old CA could not verify the API server of a replaced control-plane node.
/// The module `rotation` has the stages.
pub(super) fn set_trust(view: &View<'_>) -> Rule {
    // These tasks run before the control plane drops the old CAs. After that, a resumed apply could
    // not tell that they are due, and pods would stay cut off from the API.
    if has_new_control_plane(view) {
        view.once(Task::RestartSystemPods)?;
        view.once(Task::RestartPods)?;
        if view.spec.takes_snapshots {
            view.once(Task::SnapshotWithNewCas)?;
        }
    }
    let differs = |machine: &&Machine| {
        // A failed worker with the old secrets is replaced. Waiting for it would block the
        // rotation.
        let is_given_up = machine.is_failed_worker() && !machine.has_current_secrets;
        machine.trust != view.trust_of(machine) && !is_given_up
    };
    // The control plane changes first. Otherwise, workers would keep accepting the old credentials,
    // as the module `rotation` explains.
    view.roll(
        Action::SetTrust,
        view.all()
            .filter(|machine| machine.is_control_plane())
            .filter(differs),
    )?;
    view.roll(Action::SetTrust, view.staying().filter(differs))?;
    // A worker that goes must accept the new CAs too. Otherwise, it would lose its connection to
    // the new control plane before it is drained.
    view.roll(
        Action::SetTrust,
        view.all()
            .filter(|machine| machine.trust == Trust::Old && machine.responds()),
    )
}

pub(super) fn change_disks(view: &View<'_>) -> Rule {
    view.roll(
        Action::ChangeDisk,
        view.staying()
            .filter(|machine| machine.disk != Disk::Current),
    )
}

/// Returns the machines that stay, except for dead ones whose config is unknown.
///
/// Such a machine may need no change at all, but would block the changes of all others.
fn configurable<'a>(view: &View<'a>) -> impl Iterator<Item = &'a Machine> {
    view.staying()
        .filter(|machine| !machine.is_dead() || machine.config != ConfigChange::Unknown)
}

pub(super) fn configure_control_plane(view: &View<'_>) -> Rule {
    configure_machines(
        view,
        configurable(view).filter(|machine| machine.is_control_plane()),
    )
}

pub(super) fn configure(view: &View<'_>) -> Rule {
    configure_machines(view, configurable(view))?;
    view.together(
        Action::Label,
        view.staying().filter(|machine| machine.has_other_labels),
    )
}

/// Configures the first of these machines that needs it, and the other machines of its pool that
/// need the same kind of change.
///
/// Machines that are down come first, so that a config that repairs them is applied before a
/// healthy machine reboots. For example, a bad patch has broken general-1, and the user has
/// corrected the patch. If general-0 rebooted first, both workers would be down at once.
pub(super) fn configure_machines<'a>(
    view: &View<'a>,
    machines: impl Iterator<Item = &'a Machine>,
) -> Rule {
    let outdated: Vec<&Machine> = machines
        .filter(|machine| machine.pending_change() != ConfigChange::None)
        .collect();
    let first = outdated.iter().min_by_key(|machine| {
        (
            &machine.node.pool,
            machine.is_healthy_voter(),
            machine.serves(),
        )
    });
    let Some(change) = first.map(|machine| machine.pending_change()) else {
        return Continue(());
    };
    view.roll(
        Action::Configure(change),
        outdated
            .into_iter()
            .filter(|machine| machine.pending_change() == change),
    )
}
