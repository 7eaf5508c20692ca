//! Rules `duplicate-object` and `namespace`.

use std::collections::{BTreeMap, BTreeSet};

use inferadb_go_compat::field_path::parse_path;
use serde_json::Value;

use super::{Checker, Subject, Violation, subjects, unknown_origin};
use crate::builder::Cluster;
use crate::helm::ReleaseId;
use crate::kubernetes::object::Object;
use crate::kubernetes::scopes::{Scope, Scopes};
use crate::secrets::placeholder::PLACEHOLDER;

/// Namespaces that Kubernetes creates.
pub(super) const BUILT_IN_NAMESPACES: [&str; 4] =
    ["default", "kube-system", "kube-public", "kube-node-lease"];

pub(super) fn find_conflicts<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    for cluster in checker.context.clusters {
        violations.extend(find_shared_releases(checker, cluster));
        for (id, appliers) in cluster.conflicting_objects() {
            let Some((first, others)) = appliers.split_first() else {
                continue;
            };
            for applier in others {
                let Some(object) = applier.objects().iter().find(|object| object.id() == id) else {
                    continue;
                };
                if id.to_string().contains(PLACEHOLDER) {
                    checker.not_checked(
                        "duplicate-object",
                        cluster,
                        object,
                        "only the cluster knows its name",
                    );
                    continue;
                }
                let message = format!(
                    "applied by both {} and {}, which overwrite each other. Remove it from one \
                     of them.",
                    first.title(),
                    applier.title()
                );
                let violation = checker.violation(
                    Subject {
                        cluster,
                        applier,
                        object,
                    },
                    &parse_path("metadata.name"),
                    message,
                );
                let first = first.objects().iter().find(|object| object.id() == id);
                let is_equal = first.is_some_and(|first| content(first) == content(object));
                violations.push(if is_equal {
                    violation.strict()
                } else {
                    violation
                });
            }
        }
    }
    violations
}

/// Finds HelmReleases that manage the same Helm release.
fn find_shared_releases<'c>(checker: &Checker<'c>, cluster: &'c Cluster) -> Vec<Violation<'c>> {
    let mut owners: BTreeMap<(String, ReleaseId), &Object> = BTreeMap::new();
    let mut violations = Vec::new();
    for subject in subjects(cluster).filter(|subject| subject.object.is_helm_release()) {
        let object = subject.object;
        let release = ReleaseId::of(object);
        let name = release.to_string();
        let target = subject.applier.spec()["kubeConfig"].to_string();
        let first = *owners.entry((target, release)).or_insert(object);
        if first.id() == object.id() {
            continue;
        }
        if name.contains(PLACEHOLDER) {
            let reason = "only the cluster knows the name of its release";
            checker.not_checked("duplicate-object", cluster, object, reason);
            continue;
        }
        let message = format!(
            "{} also manages the Helm release {name}. Each upgrades it to its own chart, so Helm \
             deletes the objects of the other. Give one of them another `releaseName`.",
            first.id()
        );
        let violation = checker.violation(subject, &parse_path("spec.releaseName"), message);
        // Suspending the old one is how a HelmRelease is renamed without an uninstall.
        let is_suspended = [first, object]
            .iter()
            .any(|one| one.0["spec"]["suspend"] == true);
        violations.push(if is_suspended {
            violation.strict()
        } else {
            violation
        });
    }
    violations
}

/// Returns what matters of an object that several Kustomizations apply. Its labels and its origin
/// depend on the Kustomization.
fn content(object: &Object) -> Value {
    let mut content = object.0.clone();
    if let Some(metadata) = content["metadata"].as_object_mut() {
        metadata.remove("labels");
        if let Some(annotations) = metadata
            .get_mut("annotations")
            .and_then(Value::as_object_mut)
        {
            annotations.remove("config.kubernetes.io/origin");
            if annotations.is_empty() {
                metadata.remove("annotations");
            }
        }
    }
    content
}

pub(super) fn find_missing_namespaces<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    for cluster in checker.context.clusters {
        let scopes = Scopes::from_definitions(subjects(cluster).map(|subject| subject.object));
        let has_none = |object: &Object| {
            object.namespace().is_empty() && scopes.of(object) == Scope::Namespace
        };
        for subject in subjects(cluster).filter(|subject| has_none(subject.object)) {
            let message = "has no namespace, so Flux cannot apply it. Set `metadata.namespace`, \
                           or `targetNamespace` of its Kustomization.";
            violations.push(checker.violation(
                subject,
                &parse_path("metadata.name"),
                message.to_owned(),
            ));
        }
        let origin = unknown_origin(cluster, None);
        violations.extend(
            find_unknown_namespaces(checker, cluster)
                .into_iter()
                .map(|violation| violation.unless(origin.as_deref())),
        );
    }
    violations
}

fn find_unknown_namespaces<'c>(checker: &Checker<'c>, cluster: &'c Cluster) -> Vec<Violation<'c>> {
    // Objects for another cluster need a namespace there.
    let local =
        || subjects(cluster).filter(|subject| !subject.applier.spec()["kubeConfig"].is_object());
    let roots = cluster
        .kustomizations
        .iter()
        .filter(|applier| applier.parent.is_none());
    let mut namespaces: BTreeSet<&str> = BUILT_IN_NAMESPACES.into();
    namespaces.extend(roots.map(|root| root.object.namespace()));
    for object in local()
        .map(|subject| subject.object)
        .chain(&checker.context.external.objects)
    {
        let spec = &object.0["spec"];
        if object.is("", "Namespace") {
            namespaces.insert(object.name());
        } else if object.is_helm_release() && spec["install"]["createNamespace"] == true {
            namespaces.insert(
                spec["targetNamespace"]
                    .as_str()
                    .unwrap_or(object.namespace()),
            );
        }
    }
    let mut violations = Vec::new();
    for subject in local() {
        for (namespace, path) in required_namespaces(subject.object)
            .filter(|(namespace, _)| !namespaces.contains(namespace))
        {
            if namespace.contains(PLACEHOLDER) {
                checker.not_checked(
                    "namespace",
                    cluster,
                    subject.object,
                    "only the cluster knows its namespace",
                );
                continue;
            }
            let message = format!(
                "namespace `{namespace}` does not exist. Correct the name, or add a Namespace. \
                 If the object is created outside this repository, pass its manifest with `--vars \
                 FILE`."
            );
            violations.push(
                checker
                    .violation(subject, &parse_path(path), message)
                    .strict(),
            );
        }
    }
    violations
}

/// Returns the namespaces that must exist before an object is applied, with the fields that name
/// them.
fn required_namespaces(object: &Object) -> impl Iterator<Item = (&str, &'static str)> {
    let is_release = object.is_helm_release();
    let spec = &object.0["spec"];
    let of_release = [
        ("targetNamespace", "spec.targetNamespace"),
        ("storageNamespace", "spec.storageNamespace"),
    ]
    .into_iter()
    .filter(move |_| is_release && !spec["kubeConfig"].is_object())
    .map(move |(field, path)| (spec[field].as_str().unwrap_or_default(), path));
    let own = std::iter::once((object.namespace(), "metadata.namespace"));
    own.chain(of_release)
        .filter(|(namespace, _)| !namespace.is_empty())
}
