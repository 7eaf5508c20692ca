//! The types in the OpenAPI v3 of a running API server.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use serde_json::{Map, Value};

use crate::live::server_side::api::Api;

/// Types that have their own JSON encoding.
const SCALARS: [&str; 3] = ["IntOrString", "Quantity", "Time"];

/// Fields that only the server and controllers set.
const SERVER_FIELDS: [&str; 9] = [
    "creationTimestamp",
    "deletionGracePeriodSeconds",
    "deletionTimestamp",
    "generation",
    "managedFields",
    "ownerReferences",
    "resourceVersion",
    "selfLink",
    "uid",
];

/// The schemas by the names of their types, without their packages.
pub(super) struct Types(Map<String, Value>);

impl Types {
    /// Reads the documents of the API versions of some objects.
    pub(super) fn read(api: &Api, objects: &[Value]) -> Self {
        let versions: BTreeSet<&str> = objects
            .iter()
            .map(|one| one["apiVersion"].as_str().unwrap())
            .collect();
        let mut types = Map::new();
        for version in versions {
            let root = if version.contains('/') { "apis" } else { "api" };
            let document = api.get(&format!("/openapi/v3/{root}/{version}")).body;
            for (name, schema) in document["components"]["schemas"].as_object().unwrap() {
                types.insert(short(name).to_owned(), schema.clone());
            }
        }
        Types(types)
    }

    /// Returns the fields of a type that people set, with their schemas.
    pub(super) fn fields(&self, name: &str) -> Vec<(&String, &Value)> {
        let schema = self.0.get(name).filter(|_| !SCALARS.contains(&name));
        let all = schema.and_then(|schema| schema["properties"].as_object());
        let is_kind = all.is_some_and(|all| all.contains_key("metadata"));
        let is_of_server = |field: &str| {
            (is_kind && field == "status")
                || (name == "ObjectMeta" && SERVER_FIELDS.contains(&field))
        };
        all.into_iter()
            .flatten()
            .filter(|(field, _)| !is_of_server(field))
            .collect()
    }

    /// Returns `fields.txt` for the kinds of some objects.
    pub(super) fn table(&self, objects: &[Value]) -> String {
        let mut pending: Vec<String> = objects
            .iter()
            .map(|one| one["kind"].as_str().unwrap().to_owned())
            .collect();
        let mut seen = BTreeSet::new();
        let mut lines = BTreeSet::new();
        while let Some(name) = pending.pop() {
            if !seen.insert(name.clone()) {
                continue;
            }
            for (field, schema) in self.fields(&name) {
                let type_name = type_name(schema);
                let mut line = format!("{name}.{field} {type_name}");
                if words(&self.0[&name]["required"]).contains(&field.as_str()) {
                    line.push_str(" required");
                }
                if schema["x-kubernetes-list-type"] == "set" {
                    line.push_str(" set");
                }
                for (property, values) in [
                    ("enum", allowed(schema)),
                    ("keys", words(&schema["x-kubernetes-list-map-keys"])),
                    ("default", Vec::from_iter(schema["default"].as_str())),
                ] {
                    if !values.concat().is_empty() {
                        write!(line, " {property}={}", values.join(",")).unwrap();
                    }
                }
                lines.insert(line + "\n");
                pending.push(
                    type_name
                        .trim_start_matches(['[', ']', '{', '}'])
                        .to_owned(),
                );
            }
        }
        lines.into_iter().collect()
    }
}

/// Returns the type of a field. A list starts with `[]`, and a mapping with `{}`.
pub(super) fn type_name(schema: &Value) -> String {
    if let Some(reference) = schema["$ref"]
        .as_str()
        .or(schema["allOf"][0]["$ref"].as_str())
    {
        return short(reference).to_owned();
    }
    match schema["type"].as_str().unwrap() {
        "array" => format!("[]{}", type_name(&schema["items"])),
        "object" => format!("{{}}{}", type_name(&schema["additionalProperties"])),
        other => schema["format"].as_str().unwrap_or(other).to_owned(),
    }
}

/// Returns the allowed values of a field, or of its items.
pub(super) fn allowed(schema: &Value) -> Vec<&str> {
    let mut values = [words(&schema["enum"]), words(&schema["items"]["enum"])].concat();
    values.retain(|value| !value.is_empty());
    values
}

fn words(list: &Value) -> Vec<&str> {
    list.as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
        .collect()
}

fn short(name: &str) -> &str {
    name.rsplit('.').next().unwrap()
}
