//! The numbers that steps have in a printed plan. The apply plans again after each step, so it
//! cannot count them.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::spec::NodeName;
use crate::step::{Action, Step};

/// The lines of a printed plan.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Outline {
    /// For each line, the names of its nodes by the kind of step.
    lines: Vec<BTreeMap<String, BTreeSet<String>>>,
}

/// Returns what stays the same if a step is planned again: its kind, and its first node.
fn identify(step: &Step) -> (String, Option<&NodeName>) {
    match step {
        Step::Create { nodes, .. } => {
            let first = nodes.first();
            (
                format!("Create {:?}", first.map(|new| new.trust)),
                first.map(|new| &new.node),
            )
        }
        Step::Nodes {
            action, targets, ..
        } => {
            let first = targets.first();
            let kind = match action {
                Action::Configure(_) => "Configure".to_owned(),
                _ => format!("{action:?} {:?}", first.map(|target| target.trust)),
            };
            (kind, first.map(|target| &target.node))
        }
        Step::ApplyGroups { pool, trust, .. } => (format!("ApplyGroups {pool} {trust:?}"), None),
        Step::SetTargets(_) => ("SetTargets".to_owned(), None),
        Step::Announce(_) => ("Announce".to_owned(), None),
        _ => (format!("{step:?}"), None),
    }
}

impl Outline {
    pub(crate) fn add_line<'a>(
        &mut self,
        steps: impl Iterator<Item = &'a Step>,
        nodes: &BTreeSet<String>,
    ) {
        let kinds: BTreeSet<String> = steps.map(|step| identify(step).0).collect();
        self.lines.push(
            kinds
                .into_iter()
                .map(|kind| (kind, nodes.clone()))
                .collect(),
        );
    }

    /// Returns the number of the last line, or 1 if there is none.
    pub fn total(&self) -> usize {
        self.lines.len().max(1)
    }

    /// Returns the number of a step that follows one with the number `current`. Waits and other
    /// steps without a line keep that number.
    pub fn number(&self, step: &Step, current: usize) -> usize {
        let (kind, node) = identify(step);
        let has_node =
            |nodes: &BTreeSet<String>| node.is_none_or(|node| nodes.contains(&node.to_string()));
        (1..)
            .zip(&self.lines)
            .find(|(number, line)| *number >= current && line.get(&kind).is_some_and(has_node))
            .map_or(current, |(number, _)| number)
    }
}
