//! The policies, workloads and namespaces of a cluster, before and after a change.

use std::collections::{BTreeMap, BTreeSet};

use super::kinds::{self, is_policy};
use super::policy::{SECRET_VALUES, Spec, has_secret};
use super::selector::Labels;
use super::workloads::{Workload, namespace_labels};
use super::{Notes, Versions};
use crate::secrets::decoys::MASK;

/// Something before and after the change. It is `None` where it does not exist.
pub(super) type Both<T> = [Option<T>; 2];

pub(super) struct Policy {
    pub(super) title: String,
    pub(super) specs: [Vec<Spec>; 2],
    /// Includes changes to what is not evaluated.
    pub(super) has_changed: bool,
}

pub(super) struct NamedWorkload {
    pub(super) kind: String,
    pub(super) name: String,
    pub(super) versions: Both<Workload>,
}

#[derive(Default)]
pub(super) struct Inventory {
    pub(super) policies: Vec<Policy>,
    /// By namespace. Without those that use the host network.
    pub(super) workloads: BTreeMap<String, Vec<NamedWorkload>>,
    /// The labels of all namespaces that have a Namespace, a policy or a workload.
    pub(super) namespaces: BTreeMap<String, Both<Labels>>,
}

impl Inventory {
    pub(super) fn new(
        objects: &[Versions<'_>],
        new_namespaces: &BTreeSet<&str>,
        notes: &mut Notes,
    ) -> Self {
        let mut inventory = Inventory::default();
        for object in objects {
            let id = object.id;
            let [before, after] = object.values();
            let Some(newest) = after.or(before) else {
                continue;
            };
            let is_masked = |key: &str| {
                [before, after]
                    .iter()
                    .flatten()
                    .any(|value| has_secret(&value["metadata"][key]))
            };
            let visible = |key: &str, text: &str| {
                if is_masked(key) {
                    MASK.to_owned()
                } else {
                    text.to_owned()
                }
            };
            let namespace = visible("namespace", &id.namespace);
            let name = visible("name", &id.name);
            let title = format!(
                "{} {}",
                id.kind,
                if namespace.is_empty() {
                    name.clone()
                } else {
                    format!("{namespace}/{name}")
                }
            );
            let is_namespace = id.group.is_empty() && id.kind == "Namespace";
            if is_masked("namespace")
                || (is_namespace && is_masked("name"))
                || has_secret(&newest["kind"])
            {
                notes.not_evaluated(SECRET_VALUES, &title);
                continue;
            }
            let namespace = if namespace.is_empty() {
                "default"
            } else {
                namespace.as_str()
            };
            if is_namespace {
                if is_masked("labels") && before != after {
                    notes.not_evaluated(SECRET_VALUES, &title);
                }
                let labels = before
                    .map(namespace_labels)
                    .or_else(|| (!new_namespaces.contains(name.as_str())).then(Labels::new));
                inventory
                    .namespaces
                    .insert(name, [labels, after.map(namespace_labels)]);
                continue;
            }
            if !id.namespace.is_empty() || !id.kind.contains("Cluster") {
                inventory
                    .namespaces
                    .entry(namespace.to_owned())
                    .or_insert_with(|| [Some(Labels::new()), Some(Labels::new())]);
            }
            if is_policy(&id.kind) {
                inventory.add_policy(object, namespace, title, notes);
                continue;
            }
            let versions = [before, after].map(|value| value.and_then(Workload::parse));
            if versions[0] != versions[1]
                && versions
                    .iter()
                    .flatten()
                    .any(|workload| workload.has_secret)
            {
                notes.not_evaluated(SECRET_VALUES, &title);
            }
            match versions
                .each_ref()
                .map(|version| version.as_ref().map(|workload| workload.uses_host_network))
            {
                [None | Some(false), Some(true)] => {
                    notes.add(format!(
                        "{title} now uses the host network, so it has the access of nodes"
                    ));
                }
                [Some(true), Some(false)] => {
                    notes.add(format!(
                        "{title} no longer uses the host network, so policies apply to it"
                    ));
                }
                [Some(true), _] => {}
                _ => {
                    let workload = NamedWorkload {
                        kind: id.kind.clone(),
                        name,
                        versions,
                    };
                    inventory
                        .workloads
                        .entry(namespace.to_owned())
                        .or_default()
                        .push(workload);
                }
            }
        }
        inventory
    }

    fn add_policy(
        &mut self,
        object: &Versions<'_>,
        namespace: &str,
        title: String,
        notes: &mut Notes,
    ) {
        let values = object.values();
        let [before, after] = values.map(|value| {
            value.map_or(Ok(Vec::new()), |value| {
                kinds::parse(object.id, namespace, value)
            })
        });
        let [old_fields, new_fields] =
            values.map(|value| value.map(|value| (&value["spec"], &value["specs"])));
        let has_changed = old_fields != new_fields;
        let before = before.unwrap_or_default();
        // If the new policy is invalid, the cluster keeps enforcing the old one.
        let after = after.unwrap_or_else(|reason| {
            if has_changed {
                notes.add(format!(
                    "{title} is invalid and does not take effect: {reason}"
                ));
            }
            before.clone()
        });
        self.policies.push(Policy {
            title,
            specs: [before, after],
            has_changed,
        });
    }

    /// Whether anything changes that access depends on. A new image, for example, does not count.
    pub(super) fn has_changed(&self) -> bool {
        self.policies.iter().any(|policy| policy.has_changed)
            || self
                .namespaces
                .values()
                .any(|[before, after]| before != after)
            || self
                .workloads
                .values()
                .flatten()
                .any(|workload| workload.versions[0] != workload.versions[1])
    }

    /// Returns the specs of both sides.
    pub(super) fn specs(&self) -> impl Iterator<Item = &Spec> {
        self.policies
            .iter()
            .flat_map(|policy| policy.specs.iter().flatten())
    }
}
