//! Rules `variable-unused` and `variable-secret`. Variables without a value are build failures.

use std::collections::{BTreeMap, BTreeSet};

use inferadb_go_compat::field_path::{PathSegment, value_at, visit_values};

use super::{Checker, Subject, Violation};
use crate::render::variables;

/// The kind, namespace and name of a ConfigMap or Secret.
type Source<'c> = (&'c str, &'c str, &'c str);

pub(super) fn find_unused<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    // A cluster that is not selected may use the variable.
    if !checker.context.has_all_clusters {
        return Vec::new();
    }
    let mut used: BTreeMap<Source<'_>, BTreeSet<&str>> = BTreeMap::new();
    let mut doubts: BTreeMap<Source<'_>, String> = BTreeMap::new();
    for kustomization in checker
        .context
        .clusters
        .iter()
        .flat_map(|cluster| &cluster.kustomizations)
    {
        for reference in variables::references(kustomization.spec()) {
            let source = (
                reference.kind,
                kustomization.object.namespace(),
                reference.name,
            );
            let variables = kustomization
                .outcome
                .iter()
                .flat_map(|built| &built.used_variables);
            used.entry(source)
                .or_default()
                .extend(variables.map(String::as_str));
            if !kustomization.is_complete() {
                doubts.entry(source).or_insert_with(|| {
                    format!(
                        "{}, which is not fully rendered, may use it.",
                        kustomization.title()
                    )
                });
            }
        }
    }
    let mut violations = Vec::new();
    for subject in checker
        .subjects()
        .filter(|subject| subject.object.group().is_empty())
    {
        let object = subject.object;
        let source = (object.kind(), object.namespace(), object.name());
        let Some(used) = used.get(&source) else {
            continue;
        };
        for field in ["data", "stringData"] {
            let names = object.0[field]
                .as_object()
                .into_iter()
                .flatten()
                .map(|(name, _)| name);
            for name in names.filter(|name| !used.contains(name.as_str())) {
                let path = [field, name].map(|key| PathSegment::Key(key.to_owned()));
                let message = format!("variable `{name}` is not used in any cluster. Remove it.");
                violations.push(
                    checker
                        .violation(subject, &path, message)
                        .unless(doubts.get(&source).map(String::as_str)),
                );
            }
        }
    }
    violations
}

pub(super) fn find_exposed_secrets<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    for cluster in checker.context.clusters {
        for applier in &cluster.kustomizations {
            let Ok(built) = &applier.outcome else {
                continue;
            };
            for (object, decoy) in built.objects.iter().zip(&built.decoys) {
                let Some(decoy) = decoy.as_ref().filter(|_| !object.is("", "Secret")) else {
                    continue;
                };
                let subject = Subject {
                    cluster,
                    applier,
                    object,
                };
                visit_values(&object.0, &mut Vec::new(), &mut |path, value| {
                    if !value.is_object() && !value.is_array() && value != value_at(decoy, path) {
                        let message = "a variable from a Secret is substituted into this object, so the \
                             secret value is exposed in plain text. Replace the variable with a \
                             reference to a Secret, such as `secretKeyRef` or `valuesFrom`.";
                        violations.push(checker.violation(subject, path, message.to_owned()));
                    }
                });
            }
        }
    }
    violations
}
