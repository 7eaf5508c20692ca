//! Checks what the OpenAPI v3 of an API server says about each field.
//!
//! A test generates `fields.txt` from a running server, because the documents that Kubernetes
//! publishes lack the allowed values. Each line has `TYPE.FIELD`, its type and its properties.

use std::collections::{HashMap, HashSet};
use std::sync::LazyLock;

use base64::Engine as _;
use base64::alphabet::STANDARD;
use base64::engine::{GeneralPurpose, GeneralPurposeConfig};
use serde_json::Value;

use super::Condition;
use super::field::Field;

/// Fields that OpenAPI calls required, although the server accepts objects without them.
const NOT_REQUIRED: [&str; 7] = [
    "ISCSIVolumeSource.lun",
    "PodFailurePolicy.rules",
    "HTTPHeader.value",
    "PreferredSchedulingTerm.preference",
    "RoleRef.apiGroup",
    "SleepAction.seconds",
    "Sysctl.value",
];

/// Fields that the server drops without an error: if a feature gate is off, or, for `dataSource`,
/// if it is invalid.
const DROPPED: [&str; 5] = [
    "Lifecycle.stopSignal",
    "PersistentVolumeClaimSpec.dataSource",
    "PodSpec.schedulingGroup",
    "VolumeProjection.clusterTrustBundle",
    "VolumeProjection.podCertificate",
];

/// The fields of each type, by name.
static TYPES: LazyLock<HashMap<&str, HashMap<&str, Definition>>> = LazyLock::new(|| {
    let mut types: HashMap<&str, HashMap<&str, Definition>> = HashMap::new();
    for (owner, name, definition) in include_str!("fields.txt").lines().filter_map(parse) {
        if !DROPPED
            .iter()
            .any(|id| id.split_once('.') == Some((owner, name)))
        {
            types.entry(owner).or_default().insert(name, definition);
        }
    }
    types
});

#[derive(Default)]
struct Definition {
    /// A list starts with `[]`, and a mapping with `{}`.
    type_name: &'static str,
    is_required: bool,
    allowed: Vec<&'static str>,
    /// The fields that identify an item of a list.
    keys: Vec<&'static str>,
    is_set: bool,
    default: Option<&'static str>,
}

fn parse(line: &'static str) -> Option<(&'static str, &'static str, Definition)> {
    let mut words = line.split(' ');
    let id = words.next()?;
    let (owner, name) = id.split_once('.')?;
    let mut definition = Definition {
        type_name: words.next()?,
        ..Definition::default()
    };
    for word in words {
        match word.split_once('=').unwrap_or((word, "")) {
            ("required", _) => definition.is_required = !NOT_REQUIRED.contains(&id),
            ("set", _) => definition.is_set = true,
            ("enum", values) => definition.allowed = values.split(',').collect(),
            ("keys", keys) => definition.keys = keys.split(',').collect(),
            ("default", value) => definition.default = Some(value),
            _ => return None,
        }
    }
    Some((owner, name, definition))
}

/// Checks the fields of a mapping that has the named type.
pub(super) fn check(mapping: &Field<'_>, type_name: &str) {
    let Some(definitions) = TYPES.get(type_name) else {
        return;
    };
    for (name, field) in mapping.entries() {
        if let Some(definition) = definitions.get(name).filter(|_| !field.value.is_null()) {
            check_value(&field, definition.type_name, definition);
        }
    }
    let required = definitions
        .iter()
        .filter(|(_, definition)| definition.is_required);
    let mut required: Vec<&str> = required.map(|(name, _)| *name).collect();
    required.sort_unstable();
    for name in required {
        mapping.key(name).require();
    }
}

fn check_value(field: &Field<'_>, type_name: &str, definition: &Definition) {
    let value = field.value;
    let expect = |is_valid: bool, expected: &str| {
        if !is_valid && !value.is_null() {
            field.refuse_type(&format!("must be {expected}"));
        }
    };
    if let Some(item_type) = type_name.strip_prefix("[]") {
        if !value.is_array() && !value.is_null() {
            return field.refuse_shape("must be a list");
        }
        for item in field.items() {
            check_value(&item, item_type, definition);
        }
        return check_keys(field, item_type, definition);
    }
    if let Some(value_type) = type_name.strip_prefix("{}") {
        if !value.is_object() && !value.is_null() {
            return field.refuse_shape("must be a mapping");
        }
        for (_, entry) in field.entries() {
            check_value(&entry, value_type, definition);
        }
        return;
    }
    if type_name == "int32" {
        field.truncate();
    }
    match type_name {
        "string" | "Time" => {
            expect(value.is_string(), "a string. Quote the value");
            if !definition.allowed.is_empty() {
                field.one_of(&definition.allowed);
            }
        }
        "byte" => expect(
            value.as_str().and_then(decode_base64).is_some(),
            "encoded with base64",
        ),
        "boolean" => expect(value.is_boolean(), "`true` or `false`, without quotes"),
        "int32" | "int64" => expect(value.is_i64(), "an integer, without quotes"),
        "IntOrString" => {
            let is_int32 = value
                .as_i64()
                .is_some_and(|number| i32::try_from(number).is_ok());
            expect(is_int32 || value.is_string(), "an integer or a string");
        }
        "Quantity" => expect(
            field.quantity().is_some(),
            "a quantity, such as `500m`, `512Mi` or `2G`",
        ),
        _ if value.is_object() || value.is_null() => check(field, type_name),
        _ => field.refuse_shape("must be a mapping"),
    }
}

/// Checks that server-side apply can tell the items of a list apart.
fn check_keys(list: &Field<'_>, item_type: &str, definition: &Definition) {
    let keys = &definition.keys;
    if keys.is_empty() && !definition.is_set {
        return;
    }
    let mut seen = HashSet::new();
    for item in list.items() {
        if item.value.is_null() {
            item.record(true, Condition::ServerSideApply, "must not be null");
        }
        let default = |key: &str| Some(Value::from(TYPES.get(item_type)?.get(key)?.default?));
        let part = |key: &&str| item.value.get(key).cloned().or_else(|| default(key));
        let (id, message) = if definition.is_set {
            (item.value.clone(), "duplicate item".to_owned())
        } else {
            let keys_text = keys.join("` and `");
            (
                keys.iter().map(part).collect(),
                format!("duplicate item. A previous item has the same `{keys_text}`"),
            )
        };
        let is_known = item.is_known_text(&id.to_string());
        if !seen.insert(id) {
            // Report at the key. The rules for names report duplicates there too, and a field gets
            // only one refusal.
            let field = keys
                .first()
                .map_or_else(|| item.clone(), |key| item.key(key));
            field.record(is_known, Condition::ServerSideApply, &message);
        }
    }
}

/// Decodes base64 as Go does, which ignores line breaks and unused bits.
pub(super) fn decode_base64(text: &str) -> Option<Vec<u8>> {
    let config = GeneralPurposeConfig::new().with_decode_allow_trailing_bits(true);
    GeneralPurpose::new(&STANDARD, config)
        .decode(text.replace(['\r', '\n'], ""))
        .ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn understands_each_line_of_the_table() {
        for line in include_str!("fields.txt").lines() {
            assert!(parse(line).is_some(), "{line}");
        }
    }
}
