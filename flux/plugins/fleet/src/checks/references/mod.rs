//! Rules about references: each checks that the objects exist that one type of reference names.

mod collect;
mod deleted;
mod existing;
mod keys;

use std::collections::BTreeSet;

use serde_json::Value;

use super::{Checker, Subject, Violation, subjects, unknown_origin};
use crate::builder::Applier;
use crate::error::Error;
use crate::kubernetes::object::Object;
use crate::secrets::placeholder::PLACEHOLDER;
use collect::other_namespaces;
pub(super) use collect::{Reference, collect};
pub(crate) use deleted::Previous;
pub(super) use deleted::{IN_USE, find_deleted};
use existing::ExistingObjects;
pub(super) use keys::find_missing_keys;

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
    /// Only checked if a change deletes the object.
    Further,
}

impl ReferenceType {
    fn rule(self) -> &'static str {
        match self {
            ReferenceType::Source => "source",
            ReferenceType::Secret => "secret",
            ReferenceType::ConfigMap => "config-map",
            ReferenceType::ServiceAccount => "service-account",
            ReferenceType::HealthCheck => "health-check",
            ReferenceType::Issuer => "issuer",
            ReferenceType::Gateway => "gateway",
            ReferenceType::PriorityClass => "priority-class",
            ReferenceType::StorageClass => "storage-class",
            ReferenceType::Further => IN_USE,
        }
    }
}

/// References to objects that do not exist, in all clusters.
pub(super) type MissingReferences<'c> = Vec<(ReferenceType, Violation<'c>)>;

/// Returns the references of one type whose object does not exist.
pub(super) fn find_missing<'c>(
    checker: &Checker<'c>,
    reference_type: ReferenceType,
) -> Vec<Violation<'c>> {
    let missing = checker
        .missing_references
        .get_or_init(|| find_all_missing(checker));
    missing
        .iter()
        .filter(|(one, _)| *one == reference_type)
        .map(|(_, violation)| violation.clone())
        .collect()
}

fn find_all_missing<'c>(checker: &Checker<'c>) -> MissingReferences<'c> {
    let rules = checker.context.rules;
    let mut missing = Vec::new();
    for cluster in checker.context.clusters {
        let existing = ExistingObjects::of(cluster, checker.context);
        // Most Kustomizations of a cluster share their variables, so each object is reported once.
        let mut missing_variables = BTreeSet::new();
        for subject in subjects(cluster) {
            for (namespace, path) in other_namespaces(subject.object)
                .into_iter()
                .filter(|_| cluster.flux.forbids_other_namespaces)
            {
                let message = format!(
                    "refers to the namespace `{namespace}`, and this cluster forbids such \
                     references. Use an object in the same namespace."
                );
                missing.push((
                    ReferenceType::Source,
                    checker.violation(subject, &path, message),
                ));
            }
            for reference in collect(subject.object)
                .into_iter()
                .filter(|reference| !reference.name.is_empty())
                .filter(|reference| rules.includes_id(reference.reference_type.rule()))
            {
                if let Some(violation) = check(checker, subject, &reference, &existing)
                    && (!reference.is_for_variables()
                        || missing_variables.insert(violation.message.clone()))
                {
                    missing.push((reference.reference_type, violation));
                }
            }
        }
    }
    missing
}

fn check<'c>(
    checker: &Checker<'c>,
    subject: Subject<'c>,
    reference: &Reference,
    existing: &ExistingObjects,
) -> Option<Violation<'c>> {
    let Subject {
        cluster, object, ..
    } = subject;
    let Reference {
        reference_type,
        kind,
        namespace,
        name,
        path,
        ..
    } = reference;
    let id = if namespace.is_empty() {
        name.clone()
    } else {
        format!("{namespace}/{name}")
    };
    let is_source = *reference_type == ReferenceType::Source;
    // A Kustomization with such a source fails to build.
    if is_source
        && cluster.flux.forbids_other_namespaces
        && namespace != object.namespace()
        && !object.is_flux_kustomization()
    {
        let message = format!(
            "{kind} `{id}` is in another namespace, and this cluster forbids such references. \
             Use a source in the same namespace."
        );
        return Some(checker.violation(subject, path, message));
    }
    if existing.contains(reference)
        || cluster.sources.is_generated(&format!("{kind}/{id}"))
        || is_settled_by_build(checker, subject, reference)
    {
        return None;
    }
    if name.contains(PLACEHOLDER)
        && cluster
            .appliers()
            .flat_map(Applier::gaps)
            .any(Error::is_about_variables)
    {
        checker.not_checked(
            reference_type.rule(),
            cluster,
            object,
            format!("only the cluster knows the name of a {kind}"),
        );
        return None;
    }
    if *reference_type == ReferenceType::Secret && has_hook_for_secrets(subject.applier, namespace)
    {
        let reason = format!("a hook of its chart may create the Secret `{id}`");
        checker.not_checked(reference_type.rule(), cluster, object, reason);
        return None;
    }
    let message = format!(
        "{kind} `{id}` does not exist. Correct the name. If the object is created outside this \
         repository, pass its manifest with `--vars FILE`."
    );
    Some(
        checker
            .violation(subject, path, message)
            .unless(unknown_origin(cluster, is_source.then_some(object)).as_deref()),
    )
}

/// Whether a release has a hook that may create Secrets in a namespace, as those that generate the
/// certificates of webhooks do.
fn has_hook_for_secrets(applier: &Applier, namespace: &str) -> bool {
    let allows = |rule: &Value, key: &str, wanted: &str| {
        let mut values = rule[key].as_array().into_iter().flatten();
        values.any(|value| value == wanted || value == "*")
    };
    let creates_secrets = |role: &Object| {
        let mut rules = role.0["rules"].as_array().into_iter().flatten();
        rules.any(|rule| allows(rule, "resources", "secrets") && allows(rule, "verbs", "create"))
    };
    applier.is_release()
        && applier.objects().iter().any(|object| {
            object.annotation("helm.sh/hook").is_some()
                && ["", namespace].contains(&object.namespace())
                && creates_secrets(object)
        })
}

/// Whether the build of a Kustomization has reported that the object is missing, or was given the
/// variables that it would have.
fn is_settled_by_build(checker: &Checker<'_>, subject: Subject<'_>, reference: &Reference) -> bool {
    let Some(applier) = subject
        .cluster
        .kustomizations
        .iter()
        .find(|applier| applier.object.id() == subject.object.id())
    else {
        return false;
    };
    let is_for_variables = reference.is_for_variables();
    match &applier.outcome {
        Ok(built) => {
            is_for_variables
                && checker
                    .context
                    .external
                    .variables
                    .iter()
                    .any(|(name, _)| built.used_variables.contains(name))
        }
        Err(Error::NoSource(_)) => reference.reference_type == ReferenceType::Source,
        Err(Error::NoVariables { name, .. }) => is_for_variables && *name == reference.name,
        Err(_) => false,
    }
}
