//! Makes two spellings of the same value equal, as the API server does before it compares them.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_go_compat::built_in::parse_quantity;
use serde_json::{Map, Value, json};

use crate::kubernetes::object::Object;

/// Defaults that manifests often state in some revisions only, wherever the field is.
const DEFAULTS: &[(&str, &str)] = &[
    ("enableServiceLinks", "true"),
    ("hostIPC", "false"),
    ("hostNetwork", "false"),
    ("hostPID", "false"),
    ("preemptionPolicy", "PreemptLowerPriority"),
    ("readOnly", "false"),
    ("restartPolicy", "Always"),
    ("stdin", "false"),
    ("stdinOnce", "false"),
    ("terminationGracePeriodSeconds", "30"),
    ("tty", "false"),
    ("volumeMode", "Filesystem"),
    ("kind", "PersistentVolumeClaim"),
    ("apiVersion", "v1"),
    ("protocol", "TCP"),
    ("dnsPolicy", "ClusterFirst"),
    ("schedulerName", "default-scheduler"),
    ("terminationMessagePath", "/dev/termination-log"),
    ("terminationMessagePolicy", "File"),
    ("defaultMode", "420"),
    ("expirationSeconds", "3600"),
    ("failureThreshold", "3"),
    ("initialDelaySeconds", "0"),
    ("periodSeconds", "10"),
    ("scheme", "HTTP"),
    ("successThreshold", "1"),
    ("timeoutSeconds", "1"),
];

/// The fields that are a quantity, or a mapping of quantities.
const QUANTITIES: [&str; 5] = ["divisor", "limits", "overhead", "requests", "sizeLimit"];

/// Reads JSON, or a string without quotes.
pub(super) fn parse_default(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_else(|_| json!(text))
}

/// Returns a value without empty parts and defaults, or nothing if it is empty.
pub(super) fn normalize(value: &Value) -> Option<Value> {
    without(value, &[])
}

/// Like `normalize`, but also removes the fields with some names.
pub(super) fn without(value: &Value, left_out: &[&str]) -> Option<Value> {
    match value {
        Value::Null => None,
        Value::String(text) if text.is_empty() => None,
        Value::Array(items) if items.is_empty() => None,
        Value::Array(items) => Some(
            items
                .iter()
                .map(|item| without(item, left_out).unwrap_or_default())
                .collect(),
        ),
        Value::Object(map) => {
            let kept = map.iter().filter(|(key, value)| {
                !left_out.contains(&key.as_str()) && !is_default(key, value, map)
            });
            let field = |(key, value): (&String, &Value)| {
                let value = without(value, left_out)?;
                let is_quantity = QUANTITIES.contains(&key.as_str());
                Some((
                    key.clone(),
                    if is_quantity {
                        as_numbers(&value)
                    } else {
                        value
                    },
                ))
            };
            let map: Map<_, _> = kept.filter_map(field).collect();
            (!map.is_empty()).then_some(Value::Object(map))
        }
        other => Some(other.clone()),
    }
}

/// Returns the `data` of a Secret after the server has copied `stringData` over it.
pub(super) fn secret_data(secret: &Object) -> BTreeMap<&String, String> {
    let entries = |field: &str| {
        let entries = secret.0[field].as_object().into_iter().flatten();
        entries.map(|(key, value)| (key, value.as_str().unwrap_or_default()))
    };
    let data = entries("data").map(|(key, text)| (key, text.replace(['\r', '\n'], "")));
    let encoded = entries("stringData").map(|(key, text)| (key, STANDARD.encode(text)));
    data.chain(encoded).collect()
}

fn is_default(key: &str, value: &Value, parent: &Map<String, Value>) -> bool {
    if key == "imagePullPolicy" {
        let image = parent
            .get("image")
            .and_then(Value::as_str)
            .unwrap_or_default();
        let is_latest = image.ends_with(":latest")
            || !image
                .rsplit('/')
                .next()
                .is_some_and(|name| name.contains(':'));
        return value == if is_latest { "Always" } else { "IfNotPresent" };
    }
    DEFAULTS
        .iter()
        .any(|(name, default)| *name == key && *value == parse_default(default))
}

fn as_numbers(quantities: &Value) -> Value {
    match quantities {
        Value::Object(map) => map
            .iter()
            .map(|(key, value)| (key.clone(), as_numbers(value)))
            .collect(),
        value => parse_quantity(value).map_or_else(|| value.clone(), Value::from),
    }
}
