//! A cluster that has never been in service. Its nodes change all at once.

use std::ops::ControlFlow::Break;

use super::guards::Rule;
use crate::observation::{ConfigChange, Etcd, Machine, Power, Task};
use crate::step::{Action, Step};
use crate::view::View;

/// Deletes the machines that do not fit the spec, and creates the missing ones.
///
/// The cluster has no workloads yet, so its machines are discarded without a drain, and without
/// leaving etcd. If a control-plane machine has to go after the bootstrap, all machines go, because
/// the other members could be left without a quorum for good. For example, a creation is killed
/// after three members have joined, and the user lowers their `count` to 1. Discarding only two
/// machines would leave one member of three.
pub(super) fn create_machines(view: &View<'_>, may_have_etcd: bool) -> Rule {
    if may_have_etcd && view.going().any(|(machine, _)| machine.is_control_plane()) {
        view.together(Action::Discard, view.all())?;
    }
    view.together(Action::Discard, view.going().map(|(machine, _)| machine))?;
    view.together(
        Action::Start,
        view.all().filter(|machine| machine.power == Power::Stopped),
    )?;
    // The first control-plane node is created alone, because its user data stores the secrets. If
    // only workers existed after a kill, the next apply could not recover their CAs.
    let has_secrets = view.all().any(Machine::is_control_plane);
    view.create(
        view.missing()
            .take(if has_secrets { usize::MAX } else { 1 }),
    )
}

pub(super) fn start_cluster(view: &View<'_>, restores: bool) -> Rule {
    let (control_plane, workers): (Vec<_>, Vec<_>) =
        view.all().partition(|machine| machine.is_control_plane());
    // The control plane gets its config before the bootstrap. Talos creates the objects of inline
    // manifests only once, and would not update objects that came from an outdated config.
    configure(view, &control_plane)?;
    view.once(Task::Bootstrap)?;
    // A lost member or a stranded learner keeps other nodes from joining etcd, so their
    // verification would time out.
    if view.observed.has_quorum() && view.observed.lost_voters + view.observed.lost_learners > 0 {
        return Break(Ok(Step::RemoveLostMembers));
    }
    view.together(
        Action::RejoinEtcd,
        view.all()
            .filter(|machine| machine.etcd == Some(Etcd::Stranded)),
    )?;
    // Workers get the certificates of their Talos API from the control plane. Before it runs, they
    // would not respond.
    configure(view, &workers)?;
    // The restored objects are adapted before the verification, because the old cluster's Node
    // objects can hold the pod CIDR blocks that the new nodes need to become ready.
    if restores {
        view.once(Task::AdaptRestoredObjects)?;
    }
    view.together(
        Action::Verify,
        view.all().filter(|machine| !machine.is_verified),
    )
}

/// Gives these machines the specified config. They can have booted without inline manifests, or
/// with the patches of an interrupted apply.
fn configure<'a>(view: &View<'a>, machines: &[&'a Machine]) -> Rule {
    view.contact(machines)?;
    [
        ConfigChange::InPlace,
        ConfigChange::Reboot,
        ConfigChange::Unknown,
    ]
    .into_iter()
    .try_for_each(|change| {
        view.together(
            Action::Configure(change),
            machines
                .iter()
                .copied()
                .filter(|machine| machine.config == change),
        )
    })
}
