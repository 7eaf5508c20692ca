//! Rule `active-region`. Two active databases in one environment both accept writes, and nothing
//! merges them.

use std::collections::BTreeMap;

use inferadb_fleet::checks::{Checker, Subject, Violation};
use inferadb_go_compat::field_path::parse_path;

pub(super) fn find_conflicts<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut active: BTreeMap<&str, Vec<Subject<'c>>> = BTreeMap::new();
    for subject in checker.subjects() {
        let object = subject.object;
        let data = &subject.object.0["data"];
        let is_settings = object.is("", "ConfigMap")
            && (object.namespace(), object.name()) == ("flux-system", "cluster-settings");
        if let Some(environment) = data["ENVIRONMENT"]
            .as_str()
            .filter(|_| is_settings && data["DATABASE_ROLE"] == "active")
        {
            active.entry(environment).or_default().push(subject);
        }
    }
    let mut violations = Vec::new();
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
