//! Access to JSON values that may be missing.

use serde_json::Value as Json;

/// Reads a string. Defaults to an empty one.
pub fn text(json: &Json) -> &str {
    json.as_str().unwrap_or_default()
}

/// Reads an array. Defaults to an empty one.
pub fn items(json: &Json) -> &[Json] {
    json.as_array().map_or(&[], Vec::as_slice)
}

/// Reads an object. Defaults to an empty one.
pub fn fields(json: &Json) -> impl Iterator<Item = (&String, &Json)> {
    json.as_object().into_iter().flatten()
}

/// Reads a number, or a string with one. Defaults to 0.
pub fn number(json: &Json) -> u64 {
    json.as_u64()
        .or_else(|| text(json).parse().ok())
        .unwrap_or_default()
}

/// Replaces fields.
pub fn merge(object: &mut Json, changes: &Json) {
    for (name, value) in fields(changes) {
        object[name] = value.clone();
    }
}

/// Sets the fields that are missing.
pub fn set_defaults(object: &mut Json, defaults: &Json) {
    for (name, value) in fields(defaults) {
        if object[name].is_null() {
            object[name] = value.clone();
        }
    }
}
