//! Rule `default-deny`.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{Checker, Violation, subjects};
use crate::field_path::parse_path;
use crate::object::Object;

/// Represents the scope of a cluster-wide policy.
const ALL_NAMESPACES: &str = "";

pub(super) fn find_open_namespaces<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    for cluster in checker.context.clusters.iter().filter(|cluster| cluster.is_complete()) {
        let denied: BTreeSet<&str> = subjects(cluster).filter_map(|subject| default_deny_scope(subject.object)).collect();
        if denied.contains(ALL_NAMESPACES) {
            continue;
        }
        let exceptions: Vec<Vec<&str>> = subjects(cluster).filter_map(|subject| excepted_namespaces(subject.object)).collect();
        let is_open = |name: &str| !denied.contains(name) && exceptions.iter().all(|names| names.contains(&name));
        let namespaces = subjects(cluster).filter(|subject| subject.object.is("", "Namespace"));
        for subject in namespaces.filter(|subject| is_open(subject.object.name())) {
            let message = "has no default-deny policy. Add a NetworkPolicy that selects all pods and allows no ingress.";
            violations.push(checker.violation(subject, &parse_path("metadata.name"), message.to_owned()));
        }
    }
    violations
}

/// Returns the namespace in which a policy denies ingress to all pods by default.
fn default_deny_scope(object: &Object) -> Option<&str> {
    let spec = &object.0["spec"];
    let is_empty = |value: &Value| value.as_object().is_some_and(serde_json::Map::is_empty);
    match (object.group(), object.kind()) {
        ("networking.k8s.io", "NetworkPolicy") => {
            let types = spec["policyTypes"].as_array();
            let has_ingress = types.is_none_or(|types| types.iter().any(|one| one == "Ingress"));
            let allows_none = spec["ingress"].as_array().is_none_or(Vec::is_empty);
            (is_empty(&spec["podSelector"]) && has_ingress && allows_none).then(|| object.namespace())
        }
        ("cilium.io", "CiliumNetworkPolicy") if is_empty(&spec["endpointSelector"]) => Some(object.namespace()),
        ("cilium.io", "CiliumClusterwideNetworkPolicy") if is_empty(&spec["endpointSelector"]) => Some(ALL_NAMESPACES),
        _ => None,
    }
}

/// If a cluster-wide policy denies ingress to all pods except those of some namespaces, returns these namespaces.
fn excepted_namespaces(object: &Object) -> Option<Vec<&str>> {
    let spec = &object.0["spec"];
    let selector = &spec["endpointSelector"];
    let denies_ingress = spec["ingress"].is_array() && spec["enableDefaultDeny"]["ingress"] != false;
    if !object.is("cilium.io", "CiliumClusterwideNetworkPolicy") || !denies_ingress || !selector["matchLabels"].is_null() {
        return None;
    }
    let mut names = Vec::new();
    for expression in selector["matchExpressions"].as_array()? {
        let is_namespace = expression["key"].as_str()?.trim_start_matches("k8s:") == "io.kubernetes.pod.namespace";
        match expression["operator"].as_str()? {
            "Exists" if is_namespace => {}
            "NotIn" if is_namespace => names.extend(expression["values"].as_array()?.iter().filter_map(Value::as_str)),
            _ => return None,
        }
    }
    Some(names)
}
