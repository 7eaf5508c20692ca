//! Progress lines, warnings about what blocks a step, and the names of nodes in messages.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, PoisonError};

use talos::lifecycle::Blocker;
use tf_provider::{Diagnostic, Diagnostics};

use super::run::Observed;
use crate::cluster::access::machines::talos_address;

/// The names that nodes have in the plan, by their addresses and their names in Kubernetes.
pub(crate) struct Names(BTreeMap<String, String>);

impl Names {
    pub(crate) fn of(observed: &Observed) -> Self {
        let aliases = observed.nodes().into_iter().flat_map(|node| {
            let in_kubernetes = node
                .facts
                .kubernetes
                .as_ref()
                .map(|object| object.name.clone());
            let aliases = [
                talos_address(node.machine),
                in_kubernetes,
                Some(node.machine.id.clone()),
            ];
            aliases
                .into_iter()
                .flatten()
                .map(move |alias| (alias, node.name()))
        });
        Self(aliases.filter(|(alias, name)| alias != name).collect())
    }

    /// Replaces each alias in backticks with the node's name. With `explains`, the first mention
    /// also has the alias in parentheses, for use with `talosctl` and `kubectl`.
    fn insert_into(&self, text: &str, explains: bool) -> String {
        let mut explained = BTreeSet::new();
        let mut result = String::new();
        for part in text.split_inclusive('`') {
            let quoted = part.strip_suffix('`').filter(|_| result.ends_with('`'));
            match quoted.and_then(|alias| self.0.get_key_value(alias)) {
                Some((alias, name)) if explains && explained.insert(alias) => {
                    result.extend([name, "` (", alias, ")"]);
                }
                Some((_, name)) => result.extend([name, "`"]),
                None => result.push_str(part),
            }
        }
        result
    }

    pub(crate) fn in_errors(&self, errors: Diagnostics) -> Diagnostics {
        let rename = |error: Diagnostic| {
            let detail = self.insert_into(error.detail_text(), true);
            error.detail(detail)
        };
        errors.into_iter().map(rename).collect()
    }
}

/// Where an apply is, in the numbers of its plan.
#[derive(Clone, Copy)]
pub(crate) struct Position<'a> {
    /// `REGION/NAME`, because the clusters of several regions can have the same name.
    pub(crate) cluster: &'a str,
    pub(crate) step: usize,
    pub(crate) total: usize,
    pub(crate) names: &'a Names,
}

impl Position<'_> {
    /// Logs `Activity` or `Activity: status`. `make quickstart` and the Flux plugin find these
    /// lines by their target. `subject` is empty for the whole cluster.
    pub(crate) fn report(self, subject: &str, line: &str) {
        tracing::info!(target: provider_requests::PROGRESS_TARGET, "{}", self.format(subject, line));
    }

    fn format(self, subject: &str, line: &str) -> String {
        let mut line = self.names.insert_into(line, false);
        if let Some(first) = line.get_mut(..1) {
            first.make_ascii_lowercase();
        }
        let text = line.split_once(": ").map_or_else(
            || line.clone(),
            |(activity, status)| format!("{activity} ({status})"),
        );
        let separator = if subject.is_empty() { "" } else { ": " };
        let Self {
            cluster,
            step,
            total,
            ..
        } = self;
        format!("{cluster}: step {step} of {total}: {subject}{separator}{text}")
    }
}

/// Logs each failure that blocks a step once, with the next step for the user.
pub(crate) struct Warnings<'a> {
    position: Position<'a>,
    is_on_docker: bool,
    reported: Mutex<BTreeSet<String>>,
}

impl<'a> Warnings<'a> {
    pub(crate) fn new(position: Position<'a>, is_on_docker: bool) -> Self {
        Self {
            position,
            is_on_docker,
            reported: Mutex::default(),
        }
    }

    pub(crate) fn report(&self, blocker: &Blocker) {
        let mut reported = self.reported.lock().unwrap_or_else(PoisonError::into_inner);
        if reported.insert(blocker.key()) {
            tracing::warn!(
                target: provider_requests::BLOCKER_TARGET,
                "{}: {}. {}",
                self.position.cluster,
                self.position.names.insert_into(&blocker.to_string(), false),
                blocker.advice(self.is_on_docker)
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_call_nodes_by_their_names() {
        let names = &Names([("10.0.0.3".to_owned(), "general-0".to_owned())].into());
        let position = Position {
            cluster: "nyc1/blue",
            step: 7,
            total: 19,
            names,
        };
        assert_eq!(
            position.format("general-0", "Draining: 2 pods left"),
            "nyc1/blue: step 7 of 19: general-0: draining (2 pods left)"
        );
        let error = names.insert_into("`10.0.0.3` and `10.0.0.30`, then `10.0.0.3`", true);
        assert_eq!(
            error,
            "`general-0` (10.0.0.3) and `10.0.0.30`, then `general-0`"
        );
    }
}
