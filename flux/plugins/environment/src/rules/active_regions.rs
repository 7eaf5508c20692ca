//! Rule `active-region`. Two active databases in one environment both accept writes, and nothing
//! merges them.

use std::collections::BTreeMap;

use inferadb_fleet::checks::{Checker, Subject, Violation};
use inferadb_go_compat::field_path::parse_path;
use serde_json::json;

use crate::names::CLUSTER_STATE;

pub(super) fn find_conflicts<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    let mut active: BTreeMap<&str, Vec<Subject<'c>>> = BTreeMap::new();
    let values = |key: &'static str| {
        checker.subjects().filter_map(move |subject| {
            let object = subject.object;
            let is_settings = object.is("", "ConfigMap")
                && object.namespace() == "flux-system"
                && ["cluster-settings", CLUSTER_STATE].contains(&object.name());
            let value = object.0["data"][key].as_str().filter(|_| is_settings)?;
            Some((subject, value))
        })
    };
    let environments: BTreeMap<&str, &str> = values("ENVIRONMENT")
        .map(|(subject, name)| (subject.cluster.name.as_str(), name))
        .collect();
    for (subject, role) in values("DATABASE_ROLE") {
        if let Some(&environment) = environments.get(subject.cluster.name.as_str()) {
            violations.extend(find_other_role(checker, subject, environment, role));
            if role == "active" {
                active.entry(environment).or_default().push(subject);
            }
        }
    }
    for (environment, mut settings) in active {
        settings.dedup_by_key(|subject| &subject.cluster.name);
        let names: Vec<&str> = settings
            .iter()
            .map(|subject| subject.cluster.name.as_str())
            .collect();
        for subject in settings.iter().filter(|_| names.len() > 1) {
            let message = format!(
                "environment `{environment}` has more than one active region: {}. Their \
                 databases would diverge. Run `flux inferadb init {environment}` to restore the \
                 roles.",
                names.join(", ")
            );
            violations.push(checker.violation(
                *subject,
                &parse_path("data.DATABASE_ROLE"),
                message,
            ));
        }
    }
    violations
}

/// Finds a layer that the cluster of these settings builds for another role than its own.
fn find_other_role<'c>(
    checker: &Checker<'c>,
    settings: Subject<'c>,
    environment: &str,
    role: &str,
) -> Option<Violation<'c>> {
    let other = if role == "active" {
        "standby"
    } else {
        "active"
    };
    let component = json!(format!("../roles/{other}"));
    let mut subjects = checker.subjects();
    subjects.find_map(|layer| {
        let components = layer.object.0["spec"]["components"].as_array()?;
        if layer.cluster.name != settings.cluster.name || !components.contains(&component) {
            return None;
        }
        let message = format!(
            "this layer is for the role `{other}`, but the cluster's role is `{role}`. A commit \
             moves no data. Run `flux inferadb init {environment}` to restore the roles, and \
             `flux inferadb failover` to change them."
        );
        Some(checker.violation(layer, &parse_path("spec.components"), message))
    })
}
