//! Converts values to CEL like an API server: only fields in the schema are accessible, and the
//! schema decides on their types.

use std::collections::HashMap;
use std::sync::Arc;

use cel::Value;
use cel::objects::{Key, Map};
use serde_json::Value as Json;

use super::engine::Engine;
use super::schema::{Kind, Schema};

/// The value does not match its schema, or has an unsupported format.
pub(super) struct Unsupported;

type Converted = Result<Value, Unsupported>;

/// Converts a value. At the root of an object, `apiVersion`, `kind` and `metadata` are always
/// accessible.
pub(super) fn to_cel(engine: &Engine, schema: &Schema, value: &Json, is_root: bool) -> Converted {
    if value.is_null() {
        return if schema.nullable {
            Ok(Value::Null)
        } else {
            Err(Unsupported)
        };
    }
    match (schema.kind, value) {
        (Kind::Any, value) => Ok(untyped(value)),
        (Kind::Object, Json::Object(map)) => {
            let mut fields = HashMap::new();
            for (name, value) in map {
                let is_root = is_root || schema.embedded;
                if let Some((key, value)) = field(engine, schema, name, value, is_root)? {
                    fields.insert(Key::from(key), value);
                }
            }
            Ok(Value::Map(Map {
                map: Arc::new(fields),
            }))
        }
        (Kind::Array, Json::Array(items)) => {
            let schema = schema.items.as_ref().ok_or(Unsupported)?;
            let items: Result<Vec<Value>, Unsupported> = items
                .iter()
                .map(|item| to_cel(engine, schema, item, false))
                .collect();
            Ok(Value::List(Arc::new(items?)))
        }
        (Kind::Text, Json::String(value)) => text(engine, &schema.format, value),
        (Kind::IntOrString, Json::String(_)) | (Kind::Boolean, Json::Bool(_)) => Ok(untyped(value)),
        (Kind::Integer | Kind::IntOrString, Json::Number(value)) => integer(value).map(Value::Int),
        (Kind::Number, Json::Number(value)) => value.as_f64().map(Value::Float).ok_or(Unsupported),
        _ => Err(Unsupported),
    }
}

/// Converts a field and its name. Returns `None` if rules cannot access it.
fn field(
    engine: &Engine,
    schema: &Schema,
    name: &str,
    value: &Json,
    is_root: bool,
) -> Result<Option<(String, Value)>, Unsupported> {
    if is_root && name == "metadata" {
        let names = ["name", "generateName"]
            .into_iter()
            .filter_map(|name| Some((name, value.get(name)?.as_str()?)));
        let names =
            names.map(|(name, value)| (Key::from(name.to_owned()), Value::from(value.to_owned())));
        return Ok(Some((
            name.to_owned(),
            Value::Map(Map {
                map: Arc::new(names.collect()),
            }),
        )));
    }
    if is_root && (name == "apiVersion" || name == "kind") {
        return Ok(Some((name.to_owned(), untyped(value))));
    }
    if let Some(property) = schema.properties.get(name) {
        let name = escape(name).unwrap_or_else(|| name.to_owned());
        return Ok(Some((name, to_cel(engine, property, value, false)?)));
    }
    match &schema.additional_properties {
        Some(values) if schema.properties.is_empty() => Ok(Some((
            name.to_owned(),
            to_cel(engine, values, value, false)?,
        ))),
        _ => Ok(None),
    }
}

fn text(engine: &Engine, format: &str, value: &str) -> Converted {
    match format {
        "duration" => engine.duration(value).ok_or(Unsupported),
        "date" => engine
            .timestamp(&format!("{value}T00:00:00Z"))
            .ok_or(Unsupported),
        "date-time" => engine.timestamp(value).ok_or(Unsupported),
        "byte" => {
            use base64::Engine as _;
            let bytes = base64::engine::general_purpose::STANDARD
                .decode(value)
                .map_err(|_| Unsupported)?;
            Ok(Value::Bytes(Arc::new(bytes)))
        }
        _ => Ok(Value::from(value.to_owned())),
    }
}

/// Converts a number without a fraction, such as `1` or `1.0`.
fn integer(value: &serde_json::Number) -> Result<i64, Unsupported> {
    let integer = value.as_i64().or_else(|| {
        value
            .as_f64()
            .filter(|value| value.fract() == 0.0)
            .and_then(|value| format!("{value}").parse().ok())
    });
    integer.ok_or(Unsupported)
}

/// Converts data without a schema.
fn untyped(value: &Json) -> Value {
    match value {
        Json::Null => Value::Null,
        Json::Bool(value) => Value::Bool(*value),
        Json::Number(value) => value.as_i64().map_or_else(
            || Value::Float(value.as_f64().unwrap_or_default()),
            Value::Int,
        ),
        Json::String(value) => Value::from(value.clone()),
        Json::Array(items) => Value::List(Arc::new(items.iter().map(untyped).collect())),
        Json::Object(map) => {
            let map = map
                .iter()
                .map(|(key, value)| (Key::from(key.clone()), untyped(value)));
            Value::Map(Map {
                map: Arc::new(map.collect()),
            })
        }
    }
}

/// The keywords of CEL.
const RESERVED: [&str; 21] = [
    "true",
    "false",
    "null",
    "in",
    "as",
    "break",
    "const",
    "continue",
    "else",
    "for",
    "function",
    "if",
    "import",
    "let",
    "loop",
    "package",
    "namespace",
    "return",
    "var",
    "void",
    "while",
];

/// Escapes a field name for use in rules. Returns `None` if rules cannot access the field.
fn escape(name: &str) -> Option<String> {
    if RESERVED.contains(&name) {
        return Some(format!("__{name}__"));
    }
    let mut out = String::with_capacity(name.len());
    let mut rest = name;
    while let Some(letter) = rest.chars().next() {
        let (length, escaped) = match letter {
            '_' if rest.starts_with("__") => (2, "__underscores__"),
            '.' => (1, "__dot__"),
            '-' => (1, "__dash__"),
            '/' => (1, "__slash__"),
            _ if letter == '_' || letter.is_ascii_alphanumeric() => (1, rest.get(..1)?),
            _ => return None,
        };
        out.push_str(escaped);
        rest = rest.get(length..)?;
    }
    Some(out)
}

#[cfg(test)]
mod tests {
    use super::escape;

    #[test]
    fn escapes_field_names_like_kubernetes() {
        let cases = [
            ("name", Some("name")),
            ("namespace", Some("__namespace__")),
            ("a.b/c-d", Some("a__dot__b__slash__c__dash__d")),
            ("a__b", Some("a__underscores__b")),
            ("a___b", Some("a__underscores___b")),
            ("_a", Some("_a")),
            ("$ref", None),
            ("é", None),
        ];
        for (name, escaped) in cases {
            assert_eq!(escape(name).as_deref(), escaped, "{name}");
        }
    }
}
