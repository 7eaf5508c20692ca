//! Rule `syntax`: strings that the API server accepts, but that Flux's controllers cannot parse.

use std::collections::{BTreeMap, BTreeSet};

use inferadb_go_compat::crd::find_syntax_errors;
use inferadb_go_compat::field_path::{parse_path, value_at};

use super::{Checker, Subject, Violation};
use crate::downloads::OciReference;
use crate::kubernetes::object::{FLUX_SOURCE_GROUP, Object};
use crate::secrets::placeholder::PLACEHOLDER;

/// The lists in the `spec` of an applier, and the fields of their items that have CEL.
const EXPRESSIONS: [(&str, &str); 4] = [
    ("healthCheckExprs", "current"),
    ("healthCheckExprs", "failed"),
    ("healthCheckExprs", "inProgress"),
    ("dependsOn", "readyExpr"),
];

pub(super) fn find_errors<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = find_invalid_expressions(checker);
    let has_invalid_digest = |subject: &Subject<'c>| {
        let reference = &subject.object.0["spec"]["ref"];
        subject.object.is(FLUX_SOURCE_GROUP, "OCIRepository")
            && !OciReference::of_source(reference).is_valid()
            && !reference.to_string().contains(PLACEHOLDER)
    };
    for subject in checker.subjects().filter(has_invalid_digest) {
        let message = "`spec.ref.digest` is not a digest, so Flux cannot pull the artifact. Use \
                       `sha256:` and 64 hexadecimal digits.";
        let path = parse_path("spec.ref.digest");
        violations.push(checker.violation(subject, &path, message.to_owned()));
    }
    violations
}

fn find_invalid_expressions<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut expressions = Vec::new();
    for subject in checker.subjects() {
        for field in expression_fields(subject.object) {
            let text = value_at(&subject.object.0, &parse_path(&field)).as_str();
            let text = text.filter(|text| !text.is_empty());
            expressions.extend(text.map(|text| (subject, field, text)));
        }
    }
    if expressions.is_empty() {
        return Vec::new();
    }
    let texts: BTreeSet<&str> = expressions.iter().map(|(.., text)| *text).collect();
    let texts = Vec::from_iter(texts);
    let errors: BTreeMap<_, _> = texts.iter().zip(find_syntax_errors(&texts)).collect();
    let mut violations = Vec::new();
    for (subject, field, text) in expressions {
        match errors.get(&text).copied().flatten() {
            Some(false) => {}
            Some(true) if !text.contains(PLACEHOLDER) => {
                let message =
                    format!("`{field}` is not valid CEL, so Flux stops. Correct the expression.");
                violations.push(checker.violation(subject, &parse_path(&field), message));
            }
            _ => {
                let reason = format!("`{field}` is too large, or has an unknown variable");
                checker.not_checked("syntax", subject.cluster, subject.object, reason);
            }
        }
    }
    violations
}

/// Returns the paths at which an object can have CEL.
fn expression_fields(object: &Object) -> Vec<String> {
    if object.group() == "notification.toolkit.fluxcd.io" {
        return ["spec.resourceFilter", "spec.commitStatusExpr"]
            .map(str::to_owned)
            .into();
    }
    let paths = |(list, field): (&'static str, &'static str)| {
        let length = object.0["spec"][list].as_array().map_or(0, Vec::len);
        (0..length).map(move |index| format!("spec.{list}.{index}.{field}"))
    };
    let fields = EXPRESSIONS.into_iter().filter(|_| object.is_applier());
    fields.flat_map(paths).collect()
}
