//! Rule `api-server`: what the API server checks besides a schema. It needs no downloads.

use inferadb_go_compat::built_in::{self, Condition, Refusal};
use inferadb_go_compat::field_path::{PathSegment, parse_path, value_at};
use serde_json::Value;

use super::messages::field_name;
use super::tolerated;
use crate::checks::{Answer, Checker, Subject, Violation};
use crate::render::resource_set::copy_source;
use crate::secrets::sops;

const RULE: &str = "api-server";

/// Checks an object, except for the fields in `reported`, which already have a finding.
pub(super) fn check<'c>(
    checker: &Checker<'c>,
    subject: Subject<'c>,
    reported: &[Vec<PathSegment>],
) -> Vec<Violation<'c>> {
    let Subject {
        cluster,
        applier,
        object,
    } = subject;
    // Flux skips this object, so the API server never sees it.
    if applier.object.is_flux_kustomization() && object.is_ignored_by_flux() {
        return Vec::new();
    }
    let minor = checker.context.settings.kubernetes_minor(&cluster.name);
    let is_strict = checker.context.rules.is_strict;
    let doubt = (minor > built_in::MINOR).then_some(
        "The cluster has a newer Kubernetes than this plugin knows, which may accept it.",
    );
    // Flux documents `ssa: merge` for patching objects that something else has installed.
    let is_patch = object.has_flux_setting("ssa", "merge");
    // Flux Operator adds the keys that the type of a Secret requires.
    let is_copy = copy_source(object).is_some();
    // The placeholders of encrypted numbers and booleans look like real values.
    let has_unknown_numbers = object.annotation(sops::ANNOTATION).is_some();
    let uses_lookup = applier
        .outcome
        .as_ref()
        .is_ok_and(|built| built.uses_lookup);
    let refusals = built_in::validate(&object.0, minor, &|value| {
        tolerated::is_unknown(value, is_strict)
    });
    let mut violations = Vec::new();
    for Refusal {
        path,
        message,
        condition,
        is_invalid,
    } in refusals
    {
        if reported.iter().any(|field| path.starts_with(field)) {
            continue;
        }
        let field = field_name(&path);
        if condition == Condition::Unknown
            || has_unknown_numbers
            || (is_copy && path == parse_path("type"))
        {
            let reason = format!("only the cluster knows whether {field} is valid");
            checker.not_checked(RULE, cluster, object, reason);
            continue;
        }
        if is_patch && value_at(&object.0, &path).is_null() {
            checker.not_checked(
                RULE,
                cluster,
                object,
                format!("the existing object may have {field}"),
            );
            continue;
        }
        if uses_lookup && is_blank(&object.0, &path) {
            let reason = format!("its chart may fill {field} with the result of `lookup`");
            checker.not_checked(RULE, cluster, object, reason);
            continue;
        }
        let answer = if is_invalid {
            Answer::Invalid
        } else {
            Answer::Malformed
        };
        let violation = checker
            .violation(subject, &path, format!("{field}: {message}."))
            .refused(answer)
            .unless(doubt.or(is_patch.then_some("The object that it patches may resolve that.")));
        // Releases that an older Flux has installed keep using client-side apply.
        let may_work = condition == Condition::ServerSideApply && applier.is_release();
        violations.push(if may_work {
            violation.strict()
        } else {
            violation
        });
    }
    violations
}

/// Returns whether a template has written a field's key, but nothing as its value.
fn is_blank(object: &Value, path: &[PathSegment]) -> bool {
    let Some((PathSegment::Key(key), parent)) = path.split_last() else {
        return false;
    };
    let value = value_at(object, parent).get(key);
    value.is_some_and(|value| value.is_null() || value == "")
}
