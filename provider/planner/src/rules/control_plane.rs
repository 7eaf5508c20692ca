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
/// would time out instead of advising a restore.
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
/// etcd accepts no new member while one is down, so their replacements could not join.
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

/// Adds members before it removes any. In the other order, etcd would have less redundancy
/// meanwhile, and a single member would lose the cluster's data.
pub(super) fn resize_and_replace(view: &View<'_>) -> Rule {
    create_missing(view)?;
    // One replacement at a time, so that a new machine that fails leaves the others untouched.
    let outdated = view
        .going_as(Removal::Outdated)
        .find(|machine| machine.is_control_plane());
    // Such a cloud cannot have two machines for one node, so the old one has to go first.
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

fn create(view: &View<'_>, nodes: Vec<NodeName>) -> Rule {
    if nodes.is_empty() {
        return Continue(());
    }
    // Once all members have a newer etcd, an older one cannot join. The new machine would never
    // vote, and the apply would time out.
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

/// Removes a healthy member, the one with the highest index first.
fn remove(view: &View<'_>, reason: Removal) -> Rule {
    let Some(machine) = view
        .going_as(reason)
        .filter(|machine| machine.is_control_plane())
        .last()
    else {
        return Continue(());
    };
    // Removing a healthy member while another one is down would leave etcd one failure closer to
    // losing its quorum.
    view.wait_for_voters()?;
    view.roll(Action::Remove(reason), [machine])
}
