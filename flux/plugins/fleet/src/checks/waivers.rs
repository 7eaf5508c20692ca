//! Waivers, which are annotations `waive.inferadb.com/RULE: REASON`, and the rule `waiver`.

use std::collections::BTreeSet;

use inferadb_go_compat::field_path::PathSegment;

use super::references::IN_USE;
use super::{Checker, Violation};
use crate::builder::Cluster;
use crate::kubernetes::object::Object;

const PREFIX: &str = "waive.inferadb.com/";

/// Waivers that applied to a violation, by object and rule.
#[derive(Default)]
pub(super) struct UsedWaivers(BTreeSet<(String, &'static str)>);

impl UsedWaivers {
    /// Returns the reason why a violation is waived, and marks the waiver as used.
    pub(super) fn find(&mut self, rule: &'static str, violation: &Violation<'_>) -> Option<String> {
        [Some(violation.object), violation.release]
            .into_iter()
            .flatten()
            .find_map(|object| {
                let reason = reason(object, rule)?;
                self.0.insert((object.id().to_string(), rule));
                Some(reason.to_owned())
            })
    }
}

fn reason<'o>(object: &'o Object, rule: &str) -> Option<&'o str> {
    object
        .annotation(&format!("{PREFIX}{rule}"))
        .map(str::trim)
        .filter(|reason| !reason.is_empty())
}

pub(super) fn find_invalid<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    // Where something is not checked, a waiver that looks unused may be needed.
    let is_complete = checker.context.clusters.iter().all(Cluster::is_complete);
    let used = &checker.used_waivers.borrow();
    let mut violations = Vec::new();
    for subject in checker.subjects() {
        let object = subject.object;
        let has_no_chart = || {
            object.is_helm_release()
                && !checker
                    .chart_results()
                    .compared
                    .contains(&object.id().to_string())
        };
        for key in object.0["metadata"]["annotations"]
            .as_object()
            .into_iter()
            .flatten()
            .map(|(key, _)| key)
        {
            let Some(id) = key.strip_prefix(PREFIX) else {
                continue;
            };
            let mut doubt = None;
            let message = match checker.context.rules.all.iter().find(|rule| rule.id == id) {
                None => format!(
                    "there is no rule `{id}`. Run `flux inferadb validate --rules` for a list."
                ),
                Some(_) if reason(object, id).is_none() => {
                    format!("the waiver of `{id}` has no reason. Write it into the annotation.")
                }
                Some(rule) if !checker.context.rules.includes(rule) => continue,
                // Only the change that deletes the object shows that the waiver is needed.
                Some(rule) if rule.id == IN_USE => continue,
                Some(rule)
                    if matches!(rule.id, "chart-value" | "chart-schema") && has_no_chart() =>
                {
                    continue;
                }
                Some(rule)
                    if checker.context.has_all_clusters
                        && !used.0.contains(&(object.id().to_string(), rule.id)) =>
                {
                    doubt = (!is_complete)
                        .then_some("Objects that are not rendered may still need it.");
                    format!("the waiver of `{id}` is no longer needed. Remove it.")
                }
                Some(_) => continue,
            };
            let path = ["metadata", "annotations", key].map(|key| PathSegment::Key(key.to_owned()));
            violations.push(checker.violation(subject, &path, message).unless(doubt));
        }
    }
    violations
}
