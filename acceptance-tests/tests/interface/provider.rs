//! The provider's attributes and functions, as Terraform sees them.

use serde_json::Value as Json;

use crate::lines::{Lines, NULL, described_default};
use crate::release::Release;

const KINDS: [(&str, &str); 3] = [
    ("resource", "resource_schemas"),
    ("data", "data_source_schemas"),
    ("ephemeral", "ephemeral_resource_schemas"),
];

fn entries(object: &Json) -> impl Iterator<Item = (&String, &Json)> {
    object.as_object().into_iter().flatten()
}

pub(crate) fn add(release: &Release, lines: &mut Lines) {
    let output = release.output("terraform providers schema -json");
    let output: Json = serde_json::from_str(&output).unwrap();
    let (_, schemas) = entries(&output["provider_schemas"]).next().unwrap();
    add_block("provider inferadb", &schemas["provider"]["block"], lines);
    for (kind, field) in KINDS {
        for (name, schema) in entries(&schemas[field]) {
            add_block(&format!("{kind} {name}"), &schema["block"], lines);
        }
    }
    for (name, function) in entries(&schemas["functions"]) {
        let parameters = function["parameters"].as_array().into_iter().flatten();
        let types = Vec::from_iter(parameters.map(|parameter| parameter["type"].to_string()));
        let name = format!("function {name}({})", types.join(", ").replace('"', ""));
        lines.add(&name, None);
        add_type(&name, &function["return_type"], lines);
    }
}

fn add_block(path: &str, block: &Json, lines: &mut Lines) {
    for (name, attribute) in entries(&block["attributes"]) {
        let path = format!("{path}.{name}");
        let default = described_default(attribute["description"].as_str().unwrap_or_default());
        lines.add(&path, (attribute["optional"] == true).then_some(default));
        add_type(&path, &attribute["type"], lines);
        add_block(&path, &attribute["nested_type"], lines);
    }
    for (name, nested) in entries(&block["block_types"]) {
        let path = format!("{path}.{name}");
        lines.add(&path, nested["min_items"].is_null().then_some(NULL));
        add_block(&path, &nested["block"], lines);
    }
}

/// Adds the attributes of the objects in a type such as `["map", ["object", {"id": "string"}]]`.
fn add_type(path: &str, ty: &Json, lines: &mut Lines) {
    if ty[0] == "object" {
        for (name, inner) in entries(&ty[1]) {
            let path = format!("{path}.{name}");
            lines.add(&path, None);
            add_type(&path, inner, lines);
        }
    } else if ty.is_array() {
        add_type(path, &ty[1], lines);
    }
}
