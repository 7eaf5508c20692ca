//! The keys of an environment's file, from the JSON Schema that `init` has written.

use serde_json::Value as Json;

use crate::lines::{Lines, described_default};
use crate::release::Release;

pub(crate) fn add(release: &Release, lines: &mut Lines) {
    let schema = release.output("cat environments/schema.json");
    add_below("", &serde_json::from_str(&schema).unwrap(), lines);
}

/// `*` stands for the names in a mapping. The items of a list have the path of the list.
fn add_below(path: &str, schema: &Json, lines: &mut Lines) {
    let below = |key: &str| format!("{path}.{key}").trim_start_matches('.').to_owned();
    let required = schema["required"].as_array().map_or(&[][..], Vec::as_slice);
    for (key, property) in schema["properties"].as_object().into_iter().flatten() {
        let default = match &property["default"] {
            Json::Null => {
                described_default(property["description"].as_str().unwrap_or_default()).to_owned()
            }
            Json::String(text) => text.clone(),
            value => value.to_string(),
        };
        let is_optional = !required.iter().any(|name| name == key);
        let name = format!("key {}", below(key));
        lines.add(&name, is_optional.then_some(&default));
        add_below(&below(key), property, lines);
    }
    for value in schema["enum"].as_array().into_iter().flatten() {
        let value = value.to_string().replace('"', "");
        lines.add(&format!("key {path} takes {value}"), None);
    }
    if schema["additionalProperties"].is_object() {
        add_below(&below("*"), &schema["additionalProperties"], lines);
    }
    if schema["items"].is_object() {
        add_below(path, &schema["items"], lines);
    }
}
