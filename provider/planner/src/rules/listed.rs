//! Machines that the user lists. Only their removal from that list lets a step delete them.

use std::ops::ControlFlow::{Break, Continue};

use super::guards::Rule;
use crate::observation::{Machine, Power};
use crate::refusal::Refusal;
use crate::step::Removal;
use crate::view::View;

/// Refuses to replace a machine of a running cluster. Its own disk would be erased for that.
pub(super) fn refuse_replacements(view: &View<'_>) -> Rule {
    let replaced = view
        .going()
        .filter(|(_, reason)| *reason != Removal::Surplus);
    refuse(view, replaced.map(|(machine, _)| machine))
}

/// Refuses to discard a machine that may have a config. The plan of a creation names no reset.
pub(super) fn refuse_discards(view: &View<'_>, may_have_etcd: bool) -> Rule {
    // After the bootstrap, the other machines would go with one of the control plane.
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
