//! Rule `signature-policy`. A policy that matches no image has clean reports, and refuses nothing.

use inferadb_go_compat::field_path::{parse_path, visit_values};
use regex::RegexSet;
use serde_json::Value;

use super::{Checker, Violation, subjects, unknown_origin};
use crate::builder::Cluster;

pub(super) fn find_idle_policies<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    let policies = checker.subjects().filter(|subject| {
        subject
            .object
            .is("policies.kyverno.io", "ImageValidatingPolicy")
    });
    for policy in policies {
        // Without references, it matches every image.
        let references = policy.object.0["spec"]["matchImageReferences"].as_array();
        let Some(references) = references.filter(|references| !references.is_empty()) else {
            continue;
        };
        let Some(patterns) = patterns(references) else {
            let reason = "only globs with `*` and `?` are compared with the images";
            checker.not_checked("signature-policy", policy.cluster, policy.object, reason);
            continue;
        };
        if !has_image(policy.cluster, &patterns) {
            let message = "the policy matches no image of the cluster, so it verifies no signature. \
                           Correct its globs. If the images come from Helm charts, render those.";
            let path = parse_path("spec.matchImageReferences");
            let doubt = unknown_origin(policy.cluster, None);
            violations.push(
                checker
                    .violation(policy, &path, message.to_owned())
                    .unless(doubt.as_deref()),
            );
        }
    }
    violations
}

/// Kyverno compiles globs without separators, so `*` also matches a slash.
fn patterns(references: &[Value]) -> Option<RegexSet> {
    let pattern = |reference: &Value| {
        let glob = reference["glob"]
            .as_str()
            .filter(|glob| !glob.contains(['[', '{', '\\']))?;
        let pattern = regex::escape(glob).replace(r"\*", ".*").replace(r"\?", ".");
        Some(format!("^{pattern}$"))
    };
    RegexSet::new(references.iter().map(pattern).collect::<Option<Vec<_>>>()?).ok()
}

fn has_image(cluster: &Cluster, patterns: &RegexSet) -> bool {
    let mut is_match = false;
    for subject in subjects(cluster) {
        visit_values(&subject.object.0, &mut Vec::new(), &mut |_, value| {
            is_match |= value["image"]
                .as_str()
                .is_some_and(|image| patterns.is_match(image));
        });
    }
    is_match
}
