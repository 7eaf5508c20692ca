//! Messages about objects that do not match a schema. They never contain values, which may be
//! secret.

use inferadb_go_compat::field_path::{PathSegment, format_path};
use jsonschema::error::ValidationErrorKind;
use jsonschema::{ValidationError, Validator};
use serde_json::Value;

use crate::checks::Answer;

/// The number of allowed values to list. The library's own messages list three.
const MAX_LISTED_VALUES: usize = 12;

/// Returns the paths and messages of all mismatches, sorted, each with the server's answer.
///
/// The API server does not use the schemas of its own kinds, and accepts some objects that lack a
/// required field, or have a null or an empty string. If `is_built_in`, these mismatches are left
/// to the rule `api-server`.
pub(super) fn schema_errors(
    schema: &Validator,
    value: &Value,
    is_built_in: bool,
) -> Vec<(String, String, Answer)> {
    let is_left_out = |error: &ValidationError<'_>| {
        is_built_in
            && (error.instance().is_null()
                || matches!(
                    error.kind(),
                    ValidationErrorKind::Required { .. } | ValidationErrorKind::Enum { .. }
                ))
    };
    let error = |error: ValidationError<'_>| {
        let pointer = error.instance_path().to_string();
        (pointer, describe(&error), answer(&error))
    };
    let mut errors: Vec<_> = schema
        .iter_errors(value)
        .filter(|error| !is_left_out(error))
        .map(error)
        .collect();
    errors.sort_by(|one, other| (&one.0, &one.1).cmp(&(&other.0, &other.1)));
    errors
}

/// Server-side apply fails for wrong types and unknown fields before the object is validated.
fn answer(error: &ValidationError<'_>) -> Answer {
    match error.kind() {
        ValidationErrorKind::Type { .. } | ValidationErrorKind::AdditionalProperties { .. } => {
            Answer::Malformed
        }
        _ => Answer::Invalid,
    }
}

fn describe(error: &ValidationError<'_>) -> String {
    if let ValidationErrorKind::Enum { options } = error.kind()
        && let Some(options) = options.as_array()
        && options.len() > 3
    {
        let mut listed: Vec<String> = options
            .iter()
            .take(MAX_LISTED_VALUES)
            .map(Value::to_string)
            .collect();
        if let Some(more) = options
            .len()
            .checked_sub(MAX_LISTED_VALUES)
            .filter(|more| *more > 0)
        {
            listed.push(format!("{more} more"));
        }
        let last = listed.pop().unwrap_or_default();
        return format!("value is not one of {} or {last}", listed.join(", "));
    }
    error.masked().to_string()
}

/// Formats the path of a field for the start of a message.
pub(super) fn field_name(path: &[PathSegment]) -> String {
    if path.is_empty() {
        "the object".to_owned()
    } else {
        format!("`{}`", format_path(path))
    }
}

/// Parses a JSON pointer. Numbers are indices of lists, as no mapping in a manifest has such keys.
pub(in crate::checks) fn parse_pointer(pointer: &str) -> Vec<PathSegment> {
    let parts = pointer
        .split('/')
        .skip(1)
        .map(|part| part.replace("~1", "/").replace("~0", "~"));
    parts
        .map(|part| {
            part.parse()
                .map_or_else(|_| PathSegment::Key(part.clone()), PathSegment::Index)
        })
        .collect()
}
