//! Rules about references: each checks that the objects exist that one type of reference names.

mod collect;
mod existing;

use super::{Checker, Violation, subjects};
use collect::{Reference, collect, other_namespaces};
use existing::ExistingObjects;

/// The type of a reference. Each has a rule of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReferenceType {
    Source,
    Secret,
    ConfigMap,
    ServiceAccount,
    HealthCheck,
    Issuer,
    Gateway,
    PriorityClass,
    StorageClass,
}

/// References to objects that do not exist, in all clusters.
pub(super) type MissingReferences<'c> = Vec<(ReferenceType, Violation<'c>)>;

/// Returns the references of one type whose object does not exist.
pub(super) fn find_missing<'c>(checker: &Checker<'c>, reference_type: ReferenceType) -> Vec<Violation<'c>> {
    let missing = checker.missing_references.get_or_init(|| find_all_missing(checker));
    missing.iter().filter(|(one, _)| *one == reference_type).map(|(_, violation)| violation.clone()).collect()
}

fn find_all_missing<'c>(checker: &Checker<'c>) -> MissingReferences<'c> {
    let mut missing = Vec::new();
    for cluster in checker.context.clusters {
        let existing = ExistingObjects::of(cluster, checker.context.external_objects);
        for subject in subjects(cluster) {
            for (namespace, path) in
                other_namespaces(subject.object).into_iter().filter(|_| cluster.flux.forbids_other_namespaces)
            {
                let message = format!(
                    "refers to the namespace `{namespace}`, and this cluster forbids such references. Use an object in the same namespace."
                );
                missing.push((ReferenceType::Source, checker.violation(subject, &path, message)));
            }
            for reference in collect(subject.object).into_iter().filter(|reference| !reference.name.is_empty()) {
                // A Kustomization with such a source fails to build.
                let is_forbidden = reference.reference_type == ReferenceType::Source
                    && cluster.flux.forbids_other_namespaces
                    && reference.namespace != subject.object.namespace()
                    && !subject.object.is_flux_kustomization();
                // Where a Kustomization fails, the objects that it would add are unknown.
                if !is_forbidden && (!cluster.is_complete() || existing.contains(&reference)) {
                    continue;
                }
                let Reference { reference_type, kind, namespace, name, path, .. } = reference;
                if !is_forbidden && cluster.sources.is_generated(&format!("{kind}/{namespace}/{name}")) {
                    continue;
                }
                let id = if namespace.is_empty() { name } else { format!("{namespace}/{name}") };
                let message = if is_forbidden {
                    format!(
                        "{kind} `{id}` is in another namespace, and this cluster forbids such references. Use a source in the same namespace."
                    )
                } else {
                    format!(
                        "{kind} `{id}` does not exist. Correct the name. If the object is created outside this repository, pass its manifest with `--vars FILE`."
                    )
                };
                missing.push((reference_type, checker.violation(subject, &path, message)));
            }
        }
    }
    missing
}
