//! Access to JSON values that may be missing.

use serde_json::Value as Json;

pub(crate) fn text(json: &Json) -> &str {
    json.as_str().unwrap_or_default()
}

pub(crate) fn items(json: &Json) -> &[Json] {
    json.as_array().map_or(&[], Vec::as_slice)
}

pub(crate) fn fields(json: &Json) -> impl Iterator<Item = (&String, &Json)> {
    json.as_object().into_iter().flatten()
}

/// Reads a number, or a string with one. Defaults to 0.
pub(crate) fn number(json: &Json) -> u64 {
    json.as_u64()
        .or_else(|| text(json).parse().ok())
        .unwrap_or_default()
}

/// Replaces fields.
pub(crate) fn merge(object: &mut Json, changes: &Json) {
    for (name, value) in fields(changes) {
        object[name] = value.clone();
    }
}

/// Sets the fields that are missing.
pub(crate) fn set_defaults(object: &mut Json, defaults: &Json) {
    for (name, value) in fields(defaults) {
        if object[name].is_null() {
            object[name] = value.clone();
        }
    }
}
