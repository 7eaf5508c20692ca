//! Checks labels and annotations. Schemas of custom resources allow any value for them, but the API
//! server only accepts strings.

use inferadb_go_compat::field_path::PathSegment;
use serde_json::Value;

use crate::kubernetes::object::Object;

const FIELDS: [&str; 2] = ["annotations", "labels"];

/// Whether a JSON pointer leads to a field that is checked here.
pub(super) fn is_checked_here(pointer: &str) -> bool {
    FIELDS
        .iter()
        .any(|field| pointer.starts_with(&format!("/metadata/{field}")))
}

/// Returns the invalid fields, each with a message.
pub(super) fn check(object: &Object) -> Vec<(Vec<PathSegment>, String)> {
    let mut violations = Vec::new();
    for field in FIELDS {
        let value = &object.0["metadata"][field];
        let path = [
            PathSegment::Key("metadata".to_owned()),
            PathSegment::Key(field.to_owned()),
        ];
        if !value.is_null() && !value.is_object() {
            violations.push((
                path.to_vec(),
                format!("`metadata.{field}` must be a mapping"),
            ));
        }
        for (key, value) in value.as_object().into_iter().flatten() {
            let value_type = match value {
                // The API server reads null as an empty string.
                Value::String(_) | Value::Null => continue,
                Value::Bool(_) => "a boolean",
                Value::Number(_) => "a number",
                Value::Array(_) => "a list",
                Value::Object(_) => "a mapping",
            };
            let path = [&path[..], &[PathSegment::Key(key.clone())]].concat();
            let message = format!(
                "`{key}` in `metadata.{field}` must be a string, but is {value_type}. Quote the \
                 value. If it comes from a variable, quote the value of the variable twice, as in \
                 `NAME: '\"VALUE\"'`."
            );
            violations.push((path, message));
        }
    }
    violations
}
