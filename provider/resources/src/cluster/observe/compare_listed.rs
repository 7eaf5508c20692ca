//! What the answers of listed machines mean for the planner.

use std::collections::BTreeSet;

use clouds::tags::ADDRESS;
use planner::MachineId;
use planner::listed::Presence;

use super::facts::{Facts, MachineFacts};
use super::journal::Journal;
use crate::cluster::spec::cluster::Spec;

/// Returns the machines that may leave without a reset.
pub(super) fn released(spec: &Spec, facts: &Facts) -> BTreeSet<MachineId> {
    let listed = facts
        .machines
        .iter()
        .filter_map(MachineFacts::entry_and_answer);
    listed
        .filter(|(entry, answer)| {
            entry.may_skip_reset(answer, spec.given_up_nodes.contains(&entry.node))
        })
        .map(|(entry, _)| entry.id)
        .collect()
}

/// Returns the machines at whose address another one responds, unless the spec corrects that.
pub(super) fn misplaced(spec: &Spec, facts: &Facts) -> BTreeSet<MachineId> {
    let misplaced = |machine: &MachineFacts| {
        let (entry, answer) = machine.entry_and_answer()?;
        let listed = spec
            .nodes
            .get(&entry.node)
            .and_then(|it| it.listed.as_ref());
        let moves =
            listed.is_some_and(|it| machine.tags.get(ADDRESS) != Some(&it.address.to_string()));
        (entry.presence(answer) == Presence::Misplaced && !moves).then_some(entry.id)
    };
    facts.machines.iter().filter_map(misplaced).collect()
}

/// Returns whether a machine needs its first config, and this apply has not sent that yet.
pub(super) fn waits(machine: &MachineFacts, journal: &Journal) -> bool {
    let presence = machine
        .entry_and_answer()
        .map(|(entry, answer)| entry.presence(answer));
    presence == Some(Presence::Waits) && !journal.unverified.contains(&machine.id)
}
