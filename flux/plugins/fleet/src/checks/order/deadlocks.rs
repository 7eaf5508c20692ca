//! Finds events that can never happen. Flux retries, so an event happens as soon as its
//! requirements are met, in whatever order.

use std::collections::{BTreeMap, VecDeque};

/// `event` cannot happen before one of `any_of` has.
pub(super) struct Requirement<C> {
    pub(super) event: usize,
    pub(super) any_of: Vec<usize>,
    /// What to report if it is part of a cycle.
    pub(super) cause: Option<C>,
}

/// Returns one cause for each cycle, with its events: from one that the requirement waits for to
/// the one that has the requirement. Prefers earlier requirements. Events that only wait for a
/// cycle are not reported. A cycle without any cause counts as resolved.
pub(super) fn find<C>(events: usize, requirements: &[Requirement<C>]) -> Vec<(&C, Vec<usize>)> {
    let without_cause = requirements.iter().filter(|one| one.cause.is_none());
    let plain = waiting(events, &remove_met(events, without_cause.collect()));
    let counts = |one: &&Requirement<C>| one.cause.is_some() || path_back(one, &plain).is_none();
    let mut unmet = remove_met(events, requirements.iter().filter(counts).collect());
    let mut deadlocks = Vec::new();
    loop {
        let waiting = waiting(events, &unmet);
        let mut candidates = unmet.iter().copied();
        let next =
            candidates.find_map(|one| Some((one, one.cause.as_ref()?, path_back(one, &waiting)?)));
        let Some((requirement, cause, cycle)) = next else {
            return deadlocks;
        };
        deadlocks.push((cause, cycle));
        // One fix resolves all requirements between the same events, so they are reported once.
        unmet.retain(|other| {
            (other.event, &other.any_of) != (requirement.event, &requirement.any_of)
        });
        unmet = remove_met(events, unmet);
    }
}

/// Returns, for each event, the events that it waits for.
fn waiting<C>(events: usize, unmet: &[&Requirement<C>]) -> Vec<Vec<usize>> {
    let mut waiting = vec![Vec::new(); events];
    for requirement in unmet {
        waiting[requirement.event].extend(&requirement.any_of);
    }
    waiting
}

/// Lets everything happen that can, and returns the requirements that are still not met.
fn remove_met<C>(events: usize, mut unmet: Vec<&Requirement<C>>) -> Vec<&Requirement<C>> {
    loop {
        let mut is_blocked = vec![false; events];
        for requirement in &unmet {
            is_blocked[requirement.event] = true;
        }
        let before = unmet.len();
        unmet.retain(|requirement| requirement.any_of.iter().all(|event| is_blocked[*event]));
        if unmet.len() == before {
            return unmet;
        }
    }
}

/// Returns the shortest chain of waiting events from what a requirement needs to its own event.
fn path_back<C>(start: &Requirement<C>, waiting: &[Vec<usize>]) -> Option<Vec<usize>> {
    let mut previous: BTreeMap<usize, Option<usize>> =
        start.any_of.iter().map(|event| (*event, None)).collect();
    let mut pending: VecDeque<usize> = start.any_of.iter().copied().collect();
    while let Some(event) = pending.pop_front() {
        if event == start.event {
            let mut path: Vec<usize> =
                std::iter::successors(Some(event), |event| *previous.get(event)?).collect();
            path.reverse();
            return Some(path);
        }
        for next in &waiting[event] {
            previous.entry(*next).or_insert_with(|| {
                pending.push_back(*next);
                Some(event)
            });
        }
    }
    None
}
