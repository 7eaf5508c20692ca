//! Machines that the user lists. Only their removal from that list lets a step delete them.

use std::ops::ControlFlow::{Break, Continue};

use super::guards::Rule;
use crate::observation::{Machine, Power};
use crate::refusal::Refusal;
use crate::step::Removal;
use crate::view::View;

/// Refuses to replace a listed machine of a running cluster.
///
/// A cloud replaces a machine with a new one. A listed machine could only take its own place, after
/// a reset that erases the data of its pods. For example, control-plane-1 has left etcd, and cannot
/// join again as it is. On a cloud, the planner would delete it and create another. Here, the user
/// has to ask for the reset, by removing the machine's block.
pub(super) fn refuse_replacements(view: &View<'_>) -> Rule {
    let replaced = view
        .going()
        .filter(|(_, reason)| *reason != Removal::Surplus);
    refuse(view, replaced.map(|(machine, _)| machine))
}

/// Refuses to discard a listed machine that may already have a config.
///
/// Such a machine has the cluster's secrets, so it cannot just be forgotten. It needs a reset, and
/// the plan of a creation names none. For example, a creation is killed after it has installed
/// general-0, and the user then removes that machine's block. The user has to finish the creation
/// with the block, or destroy the cluster.
pub(super) fn refuse_discards(view: &View<'_>, may_have_etcd: bool) -> Rule {
    // After the bootstrap, discarding a control-plane machine would discard all other machines too,
    // as `creation::create_machines` explains.
    let is_harmless = |machine: &Machine| {
        machine.power == Power::Stopped && !(may_have_etcd && machine.is_control_plane())
    };
    let going = view.going().map(|(machine, _)| machine);
    refuse(view, going.filter(|machine| !is_harmless(machine)))
}

fn refuse<'a>(view: &View<'a>, machines: impl Iterator<Item = &'a Machine>) -> Rule {
    let machines = machines.filter(|_| view.spec.lists_machines);
    let nodes: Vec<_> = machines.map(|machine| machine.node.clone()).collect();
    if nodes.is_empty() {
        Continue(())
    } else {
        Break(Err(Refusal::NeedsReset(nodes)))
    }
}
