//! Converts a structural schema to a JSON schema. Unknown fields are errors, as with strict field
//! validation.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

use jsonschema::{Draft, Keyword, ValidationError, Validator};
use serde_json::{Map, Value, json};

use super::formats;
use crate::re2;

/// Keywords with the same meaning in OpenAPI and in JSON Schema.
const COMMON_KEYWORDS: [&str; 11] = [
    "required",
    "enum",
    "minLength",
    "maxLength",
    "minItems",
    "maxItems",
    "minProperties",
    "maxProperties",
    "multipleOf",
    "minimum",
    "maximum",
];

/// Custom keywords for `pattern` and `format`, which behave like in Go.
const PATTERN: &str = "x-inferadb-pattern";
const FORMAT: &str = "x-inferadb-format";

/// Validates objects against the schema of a CustomResourceDefinition.
pub struct SchemaValidator {
    pub validator: Validator,
    unsupported: Unsupported,
}

/// Patterns and formats that could not be checked.
type Unsupported = Arc<Mutex<BTreeSet<String>>>;

impl SchemaValidator {
    /// Creates a validator for an `openAPIV3Schema`. Returns an error message if the schema is
    /// invalid.
    pub(super) fn new(raw: &Value, has_status: bool) -> Result<Self, String> {
        let schema = root(raw, has_status);
        let unsupported = Unsupported::default();
        let mut options = jsonschema::options().with_draft(Draft::Draft202012);
        for keyword in [PATTERN, FORMAT] {
            let unsupported = Arc::clone(&unsupported);
            options = options.with_keyword(keyword, move |_, value, _| {
                let value = value.as_str().unwrap_or_default().to_owned();
                Ok(Box::new(TextKeyword {
                    keyword,
                    value,
                    unsupported: Arc::clone(&unsupported),
                }))
            });
        }
        let validator = options.build(&schema).map_err(|error| error.to_string())?;
        Ok(SchemaValidator {
            validator,
            unsupported,
        })
    }

    /// Returns the patterns and formats that could not be checked since the last call.
    pub fn take_unsupported(&self) -> BTreeSet<String> {
        std::mem::take(
            &mut *self
                .unsupported
                .lock()
                .unwrap_or_else(PoisonError::into_inner),
        )
    }
}

/// `pattern` or `format`.
struct TextKeyword {
    keyword: &'static str,
    value: String,
    unsupported: Unsupported,
}

impl TextKeyword {
    fn matches(&self, value: &Value) -> bool {
        let Some(text) = value.as_str() else {
            return true;
        };
        let matches = if self.keyword == PATTERN {
            re2::matches(&self.value, text)
        } else {
            formats::matches(&self.value, text)
        };
        matches.unwrap_or_else(|| {
            let keyword = if self.keyword == PATTERN {
                "pattern"
            } else {
                "format"
            };
            self.unsupported
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .insert(format!("{keyword}: {}", self.value));
            true
        })
    }
}

impl<'i> Keyword<'i> for TextKeyword {
    fn validate(&self, value: &'i Value) -> Result<(), ValidationError<'i>> {
        if self.matches(value) {
            return Ok(());
        }
        let expected = json!(self.value);
        Err(ValidationError::custom(if self.keyword == PATTERN {
            format!("value does not match {expected}")
        } else {
            format!("value is not a {expected}")
        }))
    }

    fn is_valid(&self, value: &'i Value) -> bool {
        self.matches(value)
    }
}

/// Converts the schema of a whole object. An API server ignores a `status` that is not in the
/// schema.
fn root(raw: &Value, has_status: bool) -> Value {
    let mut schema = node(raw, true);
    let metadata = match &raw["properties"]["metadata"] {
        Value::Null => metadata(),
        schema => json!({"allOf": [metadata(), node(schema, false)]}),
    };
    let properties = schema["properties"].take();
    let mut properties = properties.as_object().cloned().unwrap_or_default();
    let own = [
        ("apiVersion", json!({"type": "string"})),
        ("kind", json!({"type": "string"})),
        ("metadata", metadata),
    ];
    properties.extend(own.map(|(name, schema)| (name.to_owned(), schema)));
    if has_status {
        properties.entry("status").or_insert(Value::Bool(true));
    }
    schema["properties"] = Value::Object(properties);
    schema
}

fn metadata() -> Value {
    let text = json!({"type": "string"});
    let time = json!({"type": ["string", "null"]});
    let texts =
        json!({"type": ["object", "null"], "additionalProperties": {"type": ["string", "null"]}});
    let objects = json!({"type": ["array", "null"], "items": {"type": "object"}});
    json!({
        "type": "object",
        "additionalProperties": false,
        "properties": {
            "name": text, "generateName": text, "namespace": text, "uid": text, "resourceVersion": text, "selfLink": text,
            "generation": {"type": "integer"}, "deletionGracePeriodSeconds": {"type": ["integer", "null"]},
            "creationTimestamp": time, "deletionTimestamp": time, "labels": texts, "annotations": texts,
            "finalizers": {"type": ["array", "null"], "items": text}, "ownerReferences": objects, "managedFields": objects,
        },
    })
}

/// Converts a node. With `strict`, it rejects unknown fields. Parts of `allOf`, `anyOf`, `oneOf`
/// and `not` do not.
fn node(raw: &Value, strict: bool) -> Value {
    let is = |key: &str| raw[key].as_bool() == Some(true);
    let mut out = Map::new();
    for key in COMMON_KEYWORDS {
        if let Some(value) = raw.get(key) {
            out.insert(key.to_owned(), value.clone());
        }
    }
    for (bound, exclusive) in [
        ("minimum", "exclusiveMinimum"),
        ("maximum", "exclusiveMaximum"),
    ] {
        if is(exclusive)
            && let Some(value) = out.remove(bound)
        {
            out.insert(exclusive.to_owned(), value);
        }
    }
    add_type(raw, &mut out);
    if let Some(properties) = raw["properties"].as_object() {
        let converted = properties
            .iter()
            .map(|(name, property)| (name.clone(), node(property, strict)));
        out.insert("properties".to_owned(), Value::Object(converted.collect()));
    }
    for key in ["items", "not"] {
        if raw[key].is_object() {
            out.insert(key.to_owned(), node(&raw[key], strict && key == "items"));
        }
    }
    for key in ["allOf", "anyOf", "oneOf"] {
        if let Some(parts) = raw[key].as_array() {
            out.insert(
                key.to_owned(),
                parts.iter().map(|part| node(part, false)).collect(),
            );
        }
    }
    match &raw["additionalProperties"] {
        values @ Value::Object(_) => {
            out.insert("additionalProperties".to_owned(), node(values, strict));
        }
        Value::Bool(true) => {}
        _ if strict && raw["type"] == "object" && !is("x-kubernetes-preserve-unknown-fields") => {
            out.insert("additionalProperties".to_owned(), Value::Bool(false));
        }
        _ => {}
    }
    if is("x-kubernetes-embedded-resource") {
        add_embedded_resource(&mut out);
    }
    Value::Object(out)
}

/// Adds the keywords that depend on type and format.
fn add_type(raw: &Value, out: &mut Map<String, Value>) {
    let nullable = raw["nullable"].as_bool() == Some(true);
    let mut types: Vec<&str> = if raw["x-kubernetes-int-or-string"].as_bool() == Some(true) {
        vec!["integer", "string"]
    } else {
        raw["type"].as_str().into_iter().collect()
    };
    if nullable && !types.is_empty() {
        types.push("null");
    }
    if nullable && let Some(Value::Array(values)) = out.get_mut("enum") {
        values.push(Value::Null);
    }
    if !types.is_empty() {
        out.insert("type".to_owned(), json!(types));
    }
    if raw["x-kubernetes-list-type"] == "set" {
        out.insert("uniqueItems".to_owned(), Value::Bool(true));
    }
    match (raw["type"].as_str(), raw["format"].as_str()) {
        (Some("integer"), Some("int32")) => {
            let mut bound = |key: &str, value: i32| {
                out.entry(key).or_insert_with(|| json!(value));
            };
            bound("minimum", i32::MIN);
            bound("maximum", i32::MAX);
        }
        (None | Some("string"), Some(format)) => {
            out.insert(FORMAT.to_owned(), json!(format));
        }
        _ => {}
    }
    if let Some(pattern) = raw["pattern"]
        .as_str()
        .filter(|pattern| !pattern.is_empty())
    {
        out.insert(PATTERN.to_owned(), json!(pattern));
    }
}

/// Adds the fields that every Kubernetes object has.
fn add_embedded_resource(out: &mut Map<String, Value>) {
    let mut properties = out
        .get("properties")
        .and_then(Value::as_object)
        .cloned()
        .unwrap_or_default();
    for name in ["apiVersion", "kind"] {
        properties
            .entry(name)
            .or_insert_with(|| json!({"type": "string"}));
    }
    properties.insert("metadata".to_owned(), metadata());
    out.insert("properties".to_owned(), Value::Object(properties));
    let mut required = out
        .get("required")
        .and_then(Value::as_array)
        .cloned()
        .unwrap_or_default();
    required.extend(["apiVersion", "kind"].map(Value::from));
    required.dedup();
    out.insert("required".to_owned(), Value::Array(required));
}
