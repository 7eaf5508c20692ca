//! Finds the network access that a change opens or closes, with the semantics of Cilium 1.20.
//!
//! `inventory` reads policies and workloads, `endpoints` lists what can connect, `access` evaluates
//! the pairs that can change, and `summary` names them. The test `network_equality` compares the
//! results with Cilium's own code.

mod access;
mod cilium;
mod default_deny;
mod endpoints;
mod inventory;
mod kinds;
mod kubernetes;
mod policy;
mod ports;
mod problem;
mod queries;
mod selector;
mod summary;
mod workloads;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::kubernetes::object::{Object, ObjectId};
use access::Group;
pub(crate) use default_deny::DefaultDeny;
use endpoints::Endpoint;
use inventory::Inventory;
pub use queries::{admits_api_server, admits_ingress, reaches_api_server, selects_pods};

/// Lines of a summary for each effect.
const MAX_LINES: usize = 20;
/// Limits the evaluation to a few seconds.
const MAX_STEPS: usize = 100_000_000;

/// An object in the cluster before and after the change. Values from Secrets must be masked.
pub(crate) struct Versions<'o> {
    pub(crate) id: &'o ObjectId,
    pub(crate) values: [Option<Cow<'o, Value>>; 2],
}

impl Versions<'_> {
    fn values(&self) -> [Option<&Value>; 2] {
        self.values.each_ref().map(Option::as_deref)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Effect {
    Opens,
    Closes,
}

impl Effect {
    pub(crate) fn label(self) -> &'static str {
        match self {
            Effect::Opens => "opens",
            Effect::Closes => "closes",
        }
    }

    /// Returns the side on which the connection is allowed: 0 before the change, 1 after it.
    fn side(self) -> usize {
        usize::from(self == Effect::Opens)
    }
}

pub(crate) struct AccessChange {
    pub(crate) effect: Effect,
    pub(crate) from: String,
    pub(crate) to: String,
    pub(crate) ports: String,
}

#[derive(Default)]
pub(crate) struct Report {
    pub(crate) changes: Vec<AccessChange>,
    /// What `changes` does not show.
    pub(crate) notes: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Detail {
    Summary,
    EachConnection,
}

/// Whether access can depend on an object.
pub(crate) fn is_relevant(object: &Object) -> bool {
    kinds::is_policy(object.kind())
        || object.is("", "Namespace")
        || workloads::pod_template(&object.0).is_some()
}

/// Compares the relevant objects of a cluster. `new_namespaces` are those that had no pods before
/// the change.
pub(crate) fn compare(
    objects: &[Versions<'_>],
    new_namespaces: &BTreeSet<&str>,
    detail: Detail,
) -> Report {
    if !objects
        .iter()
        .any(|object| kinds::is_policy(&object.id.kind))
    {
        return Report::default();
    }
    let mut notes = Notes::default();
    let inventory = Inventory::new(objects, new_namespaces, &mut notes);
    for policy in &inventory.policies {
        let features = policy.specs.iter().flatten().flat_map(|spec| {
            spec.ingress
                .unsupported
                .iter()
                .chain(&spec.egress.unsupported)
        });
        // An ambiguous label selects pods, so it can affect any connection that the change touches.
        let matters = |feature: &&&str| {
            policy.has_changed
                || (**feature == selector::AMBIGUOUS_LABEL && inventory.has_changed())
        };
        features
            .filter(matters)
            .for_each(|feature| notes.not_evaluated(feature, &policy.title));
    }
    let mut changes = Vec::new();
    if inventory.has_changed() {
        match find_changes(&inventory, detail, &mut notes) {
            Ok(found) => changes = found,
            Err(TooLarge) => {
                notes.add("not evaluated: the cluster has too many workloads or rules".to_owned());
            }
        }
    }
    Report {
        changes,
        notes: notes.into_lines(detail),
    }
}

fn find_changes(
    inventory: &Inventory,
    detail: Detail,
    notes: &mut Notes,
) -> Result<Vec<AccessChange>, TooLarge> {
    let mut budget = Budget(MAX_STEPS);
    let endpoints = endpoints::find(inventory, &mut budget)?;
    let groups = access::compare(inventory, &endpoints, &mut budget, notes)?;
    if detail == Detail::EachConnection {
        return Ok(each_connection(&groups, &endpoints));
    }
    let mut changes = Vec::new();
    for groups in groups.chunk_by(|one, other| one.effect == other.effect) {
        changes.extend(groups.iter().take(MAX_LINES).map(|group| AccessChange {
            effect: group.effect,
            from: summary::describe(&endpoints, &group.sources, group.effect.side()),
            to: summary::describe(&endpoints, &group.destinations, group.effect.side()),
            ports: group.ports.clone(),
        }));
        if let Some(next) = groups.get(MAX_LINES) {
            let label = next.effect.label();
            let count = groups.len();
            notes.add(format!(
                "{MAX_LINES} of {count} \"{label}\" lines are shown. To see all, pass \
                 --connections"
            ));
        }
    }
    Ok(changes)
}

fn each_connection(groups: &[Group], endpoints: &[Endpoint]) -> Vec<AccessChange> {
    let mut connections = BTreeMap::new();
    for group in groups {
        for from in &group.sources {
            connections.extend(
                group
                    .destinations
                    .iter()
                    .map(|to| ((group.effect, *from, *to), &group.ports)),
            );
        }
    }
    let name = |index: usize| endpoints[index].name.clone();
    let change = |((effect, from, to), ports): (_, &String)| AccessChange {
        effect,
        from: name(from),
        to: name(to),
        ports: ports.clone(),
    };
    connections.into_iter().map(change).collect()
}

#[derive(Default)]
struct Notes {
    lines: Vec<String>,
    /// The objects that use each feature.
    not_evaluated: BTreeMap<&'static str, BTreeSet<String>>,
}

impl Notes {
    fn add(&mut self, line: String) {
        self.lines.push(line);
    }

    fn not_evaluated(&mut self, feature: &'static str, title: &str) {
        self.not_evaluated
            .entry(feature)
            .or_default()
            .insert(title.to_owned());
    }

    fn into_lines(mut self, detail: Detail) -> Vec<String> {
        for (feature, titles) in self.not_evaluated {
            let titles: Vec<String> = titles.into_iter().collect();
            let titles = if detail == Detail::Summary {
                summary::list(&titles)
            } else {
                titles.join(", ")
            };
            self.lines
                .push(format!("not evaluated: {feature} in {titles}"));
        }
        self.lines
    }
}

/// The remaining steps. The work grows with the square of the input, which anybody who opens a pull
/// request controls.
struct Budget(usize);

struct TooLarge;

impl Budget {
    fn spend(&mut self, steps: usize) -> Result<(), TooLarge> {
        self.0 = self.0.checked_sub(steps).ok_or(TooLarge)?;
        Ok(())
    }
}
