//! Turns the JSON schemas of the built-in kinds back into Kubernetes' OpenAPI v2 document.

use serde_json::{Map, Value, json};
use test_support::folders::schema_files;

const QUANTITY: &str = "io.k8s.apimachinery.pkg.api.resource.Quantity";

pub(crate) fn document() -> Value {
    let mut definitions = Map::new();
    definitions.insert(QUANTITY.to_owned(), json!({"type": "string"}));
    for schema in schema_files("k8s") {
        let (kind, version) = schema.name.split_once('_').unwrap();
        let group = if schema.group == "core" {
            ""
        } else {
            &schema.group
        };
        let mut definition = convert(&serde_json::from_str(&schema.read()).unwrap());
        definition["x-kubernetes-group-version-kind"] =
            json!([{"group": group, "kind": kind, "version": version}]);
        definitions.insert(format!("{}.{version}.{kind}", schema.group), definition);
    }
    json!({"swagger": "2.0", "definitions": definitions})
}

/// In OpenAPI v2, a value has one type, which is not `null`.
fn convert(schema: &Value) -> Value {
    let mut converted = match types(schema)[..] {
        [one] => json!({"type": one}),
        ["string", "integer"] => json!({"type": "string", "format": "int-or-string"}),
        ["string", "number"] => json!({"$ref": format!("#/definitions/{QUANTITY}")}),
        [] => json!({}),
        _ => panic!("unexpected types in {schema}"),
    };
    if let Some(required) = schema.get("required") {
        converted["required"] = required.clone();
    }
    for keyword in ["items", "additionalProperties"] {
        if schema[keyword].is_object() {
            converted[keyword] = convert(&schema[keyword]);
        }
    }
    for (name, property) in schema["properties"].as_object().into_iter().flatten() {
        converted["properties"][name] = convert(property);
    }
    converted
}

fn types(schema: &Value) -> Vec<&str> {
    let mut names: Vec<&str> = match (&schema["oneOf"], &schema["type"]) {
        (Value::Array(choices), _) => choices.iter().flat_map(types).collect(),
        (_, Value::Array(names)) => names.iter().filter_map(Value::as_str).collect(),
        (_, name) => name.as_str().into_iter().collect(),
    };
    names.retain(|name| *name != "null");
    names
}
