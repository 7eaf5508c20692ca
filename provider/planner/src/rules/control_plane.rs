//! The members of etcd.

use std::ops::ControlFlow::{Break, Continue};

use super::guards::Rule;
use crate::refusal::Refusal;
use crate::spec::NodeName;
use crate::step::{Action, Removal, Step};
use crate::view::View;

/// Refuses a cluster in which at most half of etcd's members still have a machine.
///
/// etcd needs a quorum to add or remove a member. New machines would never join, and the apply
/// would time out instead of advising a restore. For example, somebody has terminated two of three
/// control-plane instances. The last member cannot remove the other two from etcd, so creating two
/// new machines would repair nothing.
pub(super) fn refuse_lost_quorum(view: &View<'_>) -> Rule {
    let members = view.observed.voters();
    let existing = members - view.observed.lost_voters;
    if existing > members / 2 {
        Continue(())
    } else {
        Break(Err(Refusal::LostQuorum { existing, members }))
    }
}

/// Removes the members that have no machine, and the control-plane machines that go and are not
/// healthy voters. Then removes an unhealthy machine that still votes.
///
/// etcd accepts no new member while one is down, so the replacements could not join. That is why a
/// broken member goes before its replacement comes, unlike a healthy one. For example, the instance
/// of control-plane-1 was terminated, but etcd still lists its member. The rule removes that
/// member, which leaves two of two, and the new machine can join as the third.
pub(super) fn remove_broken(view: &View<'_>) -> Rule {
    if view.observed.lost_voters + view.observed.lost_learners > 0 {
        return Break(Ok(Step::RemoveLostMembers));
    }
    if let Some((machine, reason)) = view
        .going()
        .find(|(machine, _)| machine.is_control_plane() && !machine.is_healthy_voter())
    {
        view.roll(Action::Remove(reason), [machine])?;
    }
    remove(view, Removal::Unhealthy)
}

pub(super) fn remove_replaced(view: &View<'_>) -> Rule {
    remove(view, Removal::Replaced)
}

pub(super) fn create_missing(view: &View<'_>) -> Rule {
    create(
        view,
        view.missing().filter(NodeName::is_control_plane).collect(),
    )
}

/// Brings the control plane to its specified size and machines, and adds members before it removes
/// any.
///
/// In the other order, etcd would have less redundancy meanwhile, and a single member would lose
/// the cluster's data. For example, the only control-plane node gets another machine type. The new
/// machine joins as a second member and copies the data, and only then does `remove_replaced`
/// delete the old machine.
pub(super) fn resize_and_replace(view: &View<'_>) -> Rule {
    create_missing(view)?;
    // Only one machine is replaced at a time, so that a new machine that fails leaves the others
    // untouched.
    let outdated = view
        .going_as(Removal::Outdated)
        .find(|machine| machine.is_control_plane());
    // A cloud that rebuilds machines cannot have two machines for one node. So the old machine has
    // to go first.
    if view.spec.rebuilds_machines {
        remove(view, Removal::Outdated)?;
    } else {
        create(
            view,
            outdated
                .map(|machine| machine.node.clone())
                .into_iter()
                .collect(),
        )?;
    }
    remove(view, Removal::Surplus)
}

/// Creates control-plane machines, once they are able to join etcd.
///
/// A machine that cannot join never votes, and the apply would time out. It cannot join while
/// another member is down, or if all members have a newer etcd. For example, somebody has upgraded
/// all members to Talos v1.14 with `talosctl`, and the spec still has v1.13. A new machine would
/// boot v1.13, so the rule refuses to create it.
fn create(view: &View<'_>, nodes: Vec<NodeName>) -> Rule {
    if nodes.is_empty() {
        return Continue(());
    }
    // Once all members have a newer etcd, a machine with an older etcd cannot join.
    let oldest = view
        .all()
        .filter(|machine| machine.is_voter())
        .min_by_key(|machine| &machine.talos);
    if let Some(machine) = oldest.filter(|machine| machine.talos.minor > view.spec.talos.minor) {
        return Break(Err(Refusal::TalosSkew(
            machine.node.clone(),
            machine.talos.clone(),
        )));
    }
    // etcd accepts no new member while another one is down.
    view.wait_for_voters()?;
    view.create(nodes)
}

/// Removes one control-plane machine that goes for this reason, the one with the highest index.
///
/// The removal waits until all members are healthy, because it would otherwise leave etcd one
/// failure closer to losing its quorum. For example, a control plane shrinks from five members to
/// three while control-plane-0 is down. Removing two healthy members would leave two of three, and
/// the next failure would stop the Kubernetes API.
fn remove(view: &View<'_>, reason: Removal) -> Rule {
    let Some(machine) = view
        .going_as(reason)
        .filter(|machine| machine.is_control_plane())
        .last()
    else {
        return Continue(());
    };
    view.wait_for_voters()?;
    view.roll(Action::Remove(reason), [machine])
}
