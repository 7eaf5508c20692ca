//! Composes the values of a release like helm-controller: first `valuesFrom` in order, then
//! `values`, which takes precedence. A `targetPath` sets a single value in what was merged before.

use inferadb_go_compat::field_path::PathSegment;
use inferadb_go_compat::yaml;
use serde_json::Value;

use super::go_value::{GoValue, Map, map_from_json, merge};
use super::strvals;
use crate::error::{Error, Result};
use crate::render::variables::ConfigStore;
use crate::secrets::placeholder::PLACEHOLDER;
use crate::secrets::{decoys, sops};

#[derive(Debug)]
pub(crate) struct ComposedValues {
    pub(crate) values: Value,
    /// The values that are integers, which only `targetPath` creates. Numbers in YAML are floats.
    pub(crate) integers: Vec<(Vec<PathSegment>, i64)>,
    /// Whether any come from a Secret.
    pub(crate) has_secrets: bool,
    /// Whether any are placeholders for values that SOPS encrypted.
    pub(crate) has_placeholders: bool,
}

/// Whether to use the values in Secrets, or decoys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SecretValues {
    Real,
    Decoys,
}

/// Composes the values for the `spec` of a release.
pub(crate) fn compose_values(
    spec: &Value,
    namespace: &str,
    config: &ConfigStore,
    secrets: SecretValues,
) -> Result<ComposedValues> {
    let inline = spec["values"]
        .as_object()
        .map_or_else(GoValue::map, map_from_json);
    let mut result = GoValue::map();
    let mut has_secrets = false;
    let mut has_placeholders = false;
    for reference in spec["valuesFrom"].as_array().into_iter().flatten() {
        let text = |field: &str| reference[field].as_str().filter(|text| !text.is_empty());
        let kind = text("kind").unwrap_or_default();
        let name = text("name").unwrap_or_default();
        let key = text("valuesKey").unwrap_or("values.yaml");
        let is_optional = reference["optional"] == true;
        let invalid = |reason: &str| {
            Error::Values(format!(
                "{kind} `{namespace}/{name}`, key `{key}`: {reason}"
            ))
        };
        if !matches!(kind, "ConfigMap" | "Secret") {
            return Err(invalid("values can only come from a ConfigMap or Secret"));
        }
        let Some(data) = config.data(kind, namespace, name) else {
            if is_optional {
                continue;
            }
            return Err(Error::NotRendered(format!(
                "its values come from {kind} `{namespace}/{name}`, which does not exist in this \
                 repository. Correct the name. If the object exists only in the cluster, add it \
                 with `--vars`."
            )));
        };
        let Some(variable) = data.get(key) else {
            if is_optional {
                continue;
            }
            return Err(invalid("the key does not exist"));
        };
        has_secrets |= variable.secret;
        has_placeholders |= variable.value.contains(PLACEHOLDER);
        let use_decoy = variable.secret && secrets == SecretValues::Decoys;
        if let Some(path) = text("targetPath") {
            result = merge(&result, &inline);
            let value = if use_decoy {
                decoys::for_text(&variable.value)
            } else {
                variable.value.clone()
            };
            let is_literal = reference["literal"] == true;
            set(&result, path, &value, is_literal)
                .map_err(|reason| invalid(&format!("cannot set `{path}`: {reason}")))?;
            continue;
        }
        if variable.value.trim().starts_with(sops::PLACEHOLDER) {
            return Err(Error::NotRendered(format!(
                "key `{key}` of {kind} `{namespace}/{name}` is encrypted with SOPS"
            )));
        }
        if variable.secret && variable.value.starts_with(PLACEHOLDER) {
            return Err(Error::NotRendered(format!(
                "key `{key}` of {kind} `{namespace}/{name}` is hidden. Only keys that end in \
                 `.yaml` keep their fields."
            )));
        }
        let parsed = yaml::parse_one(&variable.value).map_err(|error| {
            // The message may quote the value.
            let reason = if variable.secret {
                format!("line {}", error.line)
            } else {
                error.to_string()
            };
            invalid(&format!("invalid YAML: {reason}"))
        })?;
        match parsed.to_json() {
            Value::Null => {}
            Value::Object(mut map) => {
                if use_decoy {
                    map.values_mut().for_each(decoys::replace_all);
                }
                result = merge(&result, &map_from_json(&map));
            }
            _ => return Err(invalid("the value is not a mapping")),
        }
    }
    let result = GoValue::Map(merge(&result, &inline));
    let mut integers = Vec::new();
    let values = result.to_json(&mut Vec::new(), &mut integers);
    has_placeholders |= values.to_string().contains(PLACEHOLDER);
    Ok(ComposedValues {
        values,
        integers,
        has_secrets,
        has_placeholders,
    })
}

/// Sets the value at a path. A value in quotes becomes a string without the quotes. A literal value
/// is not parsed.
fn set(
    into: &Map,
    path: &str,
    value: &str,
    is_literal: bool,
) -> std::result::Result<(), &'static str> {
    if is_literal {
        let mut escaped = String::with_capacity(value.len());
        for c in value.chars() {
            if matches!(c, '\\' | ',' | '[' | ']' | '{' | '}') {
                escaped.push('\\');
            }
            escaped.push(c);
        }
        return strvals::set(&format!("{path}={escaped}"), into, true);
    }
    let is_quoted = ['\'', '"']
        .into_iter()
        .any(|quote| value.starts_with(quote) && value.ends_with(quote));
    let value = if is_quoted {
        value.trim_matches(['\'', '"'])
    } else {
        value
    };
    strvals::set(&format!("{path}={value}"), into, is_quoted)
}

/// Returns whether Helm compares the values with the chart's schema in an install, and in an upgrade.
pub(crate) fn schema_validation(spec: &Value) -> [bool; 2] {
    ["install", "upgrade"].map(|action| spec[action]["disableSchemaValidation"] != true)
}
