//! Converts Kubernetes' OpenAPI v2 document to one JSON schema for each kind. Unknown fields are
//! errors, as with strict field validation.

use serde_json::{Map, Value, json};

use super::folder::{Files, relative_path};
use crate::error::Result;
use crate::http::failed;

/// Bounds the size of a schema, as references can multiply it. A CronJob has about 2,000.
const MAX_NODES: usize = 50_000;

/// Returns the schemas as `GROUP/KIND_VERSION.json`.
pub(crate) fn json_schemas(url: &str, document: &[u8]) -> Result<Files> {
    let document: Value = serde_json::from_slice(document)
        .map_err(|error| failed(url, &format!("invalid JSON: {error}")))?;
    let definitions = &document["definitions"];
    let mut files = Files::new();
    for (name, definition) in definitions.as_object().into_iter().flatten() {
        // Skip the types that are in every API group, such as options and watch events.
        let Some([id]) = definition["x-kubernetes-group-version-kind"]
            .as_array()
            .map(Vec::as_slice)
        else {
            continue;
        };
        let [group, kind, version] =
            ["group", "kind", "version"].map(|field| id[field].as_str().unwrap_or_default());
        if kind.ends_with("List") {
            continue;
        }
        let file = format!("{}_{version}.json", kind.to_ascii_lowercase());
        let path = relative_path(if group.is_empty() { "core" } else { group }, &file);
        let mut converter = Converter {
            definitions,
            parents: vec![name],
            nodes: 0,
        };
        let schema = converter.convert(definition, true);
        let path = path
            .filter(|_| converter.nodes < MAX_NODES)
            .ok_or_else(|| failed(url, &format!("invalid definition `{name}`")))?;
        files.insert(path, schema.to_string().into_bytes());
    }
    if files.is_empty() {
        return Err(failed(url, "the document defines no kinds"));
    }
    Ok(files)
}

struct Converter<'d> {
    definitions: &'d Value,
    /// The definitions that are being converted.
    parents: Vec<&'d str>,
    nodes: usize,
}

impl<'d> Converter<'d> {
    /// Returns a schema without references. What is not required can be null.
    fn convert(&mut self, schema: &'d Value, is_required: bool) -> Value {
        self.nodes += 1;
        if let Some(reference) = schema["$ref"].as_str() {
            let name = reference.trim_start_matches("#/definitions/");
            // The schema in a CustomResourceDefinition contains itself.
            if self.parents.contains(&name) || self.parents.len() > 32 || self.nodes >= MAX_NODES {
                return json!({});
            }
            self.parents.push(name);
            let converted = self.convert(&self.definitions[name], is_required);
            self.parents.pop();
            return converted;
        }
        let mut types = match schema["type"].as_str() {
            Some(_) if schema["format"] == "int-or-string" => vec!["string", "integer"],
            Some(_)
                if self
                    .parents
                    .last()
                    .is_some_and(|name| name.ends_with(".resource.Quantity")) =>
            {
                vec!["string", "number"]
            }
            Some(one) => vec![one],
            None => return json!({}),
        };
        types.extend((!is_required).then_some("null"));
        let mut converted =
            json!({"type": if let [one] = types[..] { json!(one) } else { json!(types) }});
        for keyword in ["required", "enum"]
            .into_iter()
            .filter(|keyword| schema[keyword].is_array())
        {
            converted[keyword] = schema[keyword].clone();
        }
        for keyword in ["items", "additionalProperties"]
            .into_iter()
            .filter(|keyword| schema[keyword].is_object())
        {
            converted[keyword] = self.convert(&schema[keyword], true);
        }
        if let Some(properties) = schema["properties"].as_object() {
            let is_required = |name: &str| {
                schema["required"]
                    .as_array()
                    .into_iter()
                    .flatten()
                    .any(|required| required == name)
            };
            let properties = properties
                .iter()
                .map(|(name, property)| (name.clone(), self.convert(property, is_required(name))));
            converted["properties"] = Value::Object(properties.collect::<Map<_, _>>());
            converted["additionalProperties"] = json!(false);
        }
        converted
    }
}
