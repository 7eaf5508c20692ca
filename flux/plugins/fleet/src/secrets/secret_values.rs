//! Replaces the values of the user's Secrets (`--vars`) with placeholders as soon as they are read.
//! A repository can substitute, slice, encode and compare a value, so only a value that no build
//! sees is safe from it.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_go_compat::yaml;
use serde_json::Value;

use crate::kubernetes::object::Object;
use crate::secrets::placeholder::PLACEHOLDER;

/// Replaces the values if the object is a Secret.
pub(crate) fn hide(object: &mut Object) {
    if object.kind() != "Secret" {
        return;
    }
    // `kubectl apply` keeps a copy of the data.
    if let Some(annotations) = object
        .0
        .pointer_mut("/metadata/annotations")
        .and_then(Value::as_object_mut)
    {
        annotations.remove("kubectl.kubernetes.io/last-applied-configuration");
    }
    for (key, value) in object
        .0
        .get_mut("stringData")
        .and_then(Value::as_object_mut)
        .into_iter()
        .flatten()
    {
        *value = placeholder(
            key,
            &value
                .as_str()
                .map_or_else(|| value.to_string(), str::to_owned),
        )
        .into();
    }
    for (key, value) in object
        .0
        .get_mut("data")
        .and_then(Value::as_object_mut)
        .into_iter()
        .flatten()
    {
        let text = value.as_str().unwrap_or_default();
        let bytes = STANDARD.decode(text).unwrap_or_else(|_| text.into());
        *value = STANDARD
            .encode(placeholder(key, &String::from_utf8_lossy(&bytes)))
            .into();
    }
}

/// Returns a text that YAML parses as the same type. A YAML or JSON file, such as `values.yaml`,
/// keeps its fields.
fn placeholder(key: &str, text: &str) -> String {
    let is_file = matches!(key.rsplit_once('.'), Some((_, "yaml" | "yml" | "json")));
    match yaml::parse_one(text).map(|node| node.to_json()) {
        _ if text.is_empty() => String::new(),
        Ok(mut value)
            if value.is_boolean() || value.is_number() || (is_file && value.is_object()) =>
        {
            replace(key, &mut value);
            value.to_string()
        }
        _ => for_text(key),
    }
}

fn replace(key: &str, value: &mut Value) {
    match value {
        Value::Null | Value::Bool(_) => {}
        Value::Number(number) => *number = 1.into(),
        Value::String(text) => *text = for_text(key),
        Value::Array(items) => items.iter_mut().for_each(|item| replace(key, item)),
        Value::Object(map) => map.iter_mut().for_each(|(key, item)| replace(key, item)),
    }
}

/// Returns a placeholder that is valid as a name. It includes the key, so that different values
/// stay different.
fn for_text(key: &str) -> String {
    let words = key
        .split(|c: char| !c.is_ascii_alphanumeric())
        .filter(|word| !word.is_empty());
    [PLACEHOLDER]
        .into_iter()
        .chain(words)
        .collect::<Vec<_>>()
        .join("-")
        .to_ascii_lowercase()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn keeps_only_keys_and_types() {
        let mut secret = Object(json!({
            "kind": "Secret",
            "metadata": {"annotations": {"kubectl.kubernetes.io/last-applied-configuration": "hunter2"}},
            "stringData": {"API_TOKEN": "hunter2: x", "PIN": "4711", "ON": "true", "NONE": "", "values.yaml": "db: {user: [me], port: 5}"},
            "data": {"a": STANDARD.encode("hunter2"), "b": "not base64"},
        }));
        hide(&mut secret);
        let expected = json!({
            "kind": "Secret",
            "metadata": {"annotations": {}},
            "stringData": {
                "API_TOKEN": "placeholder-api-token", "PIN": "1", "ON": "true", "NONE": "",
                "values.yaml": r#"{"db":{"user":["placeholder-user"],"port":1}}"#,
            },
            "data": {"a": STANDARD.encode("placeholder-a"), "b": STANDARD.encode("placeholder-b")},
        });
        assert_eq!(secret.0, expected);
    }
}
