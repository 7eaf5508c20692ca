//! Values in templates, and how Go prints them.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::rc::Rc;

use serde_json::Number;

use super::{Result, invalid, unsupported};
use crate::yaml;

/// The maximum length of a text in bytes.
pub(super) const MAX_TEXT: usize = 16 << 20;

/// A value, like Go's `any`. Lists and maps are shared, as Go shares them.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "the types of Go")]
pub enum Value {
    Nil,
    Bool(bool),
    /// The type `int`, which constants have.
    Int(i64),
    /// The type `int64`, which integers in inputs have. Go does not accept one in place of the
    /// other.
    Int64(i64),
    Float(f64),
    Text(String),
    List(Rc<Vec<Value>>),
    Map(Rc<BTreeMap<String, Value>>),
    /// A value that only the cluster has, with its description.
    Unknown(String),
}

impl Value {
    pub(super) fn text(text: impl Into<String>) -> Self {
        Value::Text(text.into())
    }

    pub(super) fn list(items: impl IntoIterator<Item = Value>) -> Self {
        Value::List(Rc::new(items.into_iter().collect()))
    }

    /// Creates a map.
    pub fn map(entries: impl IntoIterator<Item = (String, Value)>) -> Self {
        Value::Map(Rc::new(entries.into_iter().collect()))
    }

    /// Converts a value like the JSON decoder of Kubernetes, which distinguishes integers from
    /// floats.
    pub fn from_json(value: &serde_json::Value) -> Self {
        match value {
            serde_json::Value::Null => Value::Nil,
            serde_json::Value::Bool(value) => Value::Bool(*value),
            serde_json::Value::Number(number) => number.as_i64().map_or_else(
                || Value::Float(number.as_f64().unwrap_or_default()),
                Value::Int64,
            ),
            serde_json::Value::String(text) => Value::Text(text.clone()),
            serde_json::Value::Array(items) => Value::list(items.iter().map(Value::from_json)),
            serde_json::Value::Object(map) => Value::map(
                map.iter()
                    .map(|(key, item)| (key.clone(), Value::from_json(item))),
            ),
        }
    }

    pub(super) fn to_json(&self) -> Result<serde_json::Value> {
        Ok(match self {
            Value::Nil => serde_json::Value::Null,
            Value::Bool(value) => (*value).into(),
            Value::Int(value) | Value::Int64(value) => (*value).into(),
            Value::Float(value) => yaml::number_from_float(*value)
                .map_or(serde_json::Value::Null, |number: Number| number.into()),
            Value::Text(text) => text.clone().into(),
            Value::List(items) => {
                serde_json::Value::Array(items.iter().map(Value::to_json).collect::<Result<_>>()?)
            }
            Value::Map(map) => {
                let entries = map
                    .iter()
                    .map(|(key, item)| Ok((key.clone(), item.to_json()?)));
                serde_json::Value::Object(entries.collect::<Result<_>>()?)
            }
            Value::Unknown(description) => return unknown(description),
        })
    }

    /// Whether a condition holds for the value.
    pub(super) fn is_true(&self) -> Result<bool> {
        Ok(match self {
            Value::Nil => false,
            Value::Bool(value) => *value,
            Value::Int(value) | Value::Int64(value) => *value != 0,
            Value::Float(value) => *value != 0.0,
            Value::Text(text) => !text.is_empty(),
            Value::List(items) => !items.is_empty(),
            Value::Map(map) => !map.is_empty(),
            Value::Unknown(description) => return unknown(description),
        })
    }

    pub(super) fn type_name(&self) -> &'static str {
        match self {
            Value::Nil => "nil",
            Value::Bool(_) => "bool",
            Value::Int(_) => "int",
            Value::Int64(_) => "int64",
            Value::Float(_) => "float64",
            Value::Text(_) => "string",
            Value::List(_) => "list",
            Value::Map(_) => "map",
            Value::Unknown(_) => "unknown",
        }
    }

    /// Formats the value like Go's verb `%v`.
    pub(super) fn print(&self) -> Result<String> {
        let mut out = String::new();
        self.print_to(&mut out)?;
        Ok(out)
    }

    fn print_to(&self, out: &mut String) -> Result<()> {
        if out.len() > MAX_TEXT {
            return too_large();
        }
        match self {
            Value::Nil => out.push_str("<nil>"),
            Value::Bool(value) => _ = write!(out, "{value}"),
            Value::Int(value) | Value::Int64(value) => _ = write!(out, "{value}"),
            Value::Float(value) => out.push_str(&print_float(*value)),
            Value::Text(text) => out.push_str(text),
            Value::List(items) => {
                out.push('[');
                for (position, item) in items.iter().enumerate() {
                    out.push_str(if position > 0 { " " } else { "" });
                    item.print_to(out)?;
                }
                out.push(']');
            }
            Value::Map(map) => {
                out.push_str("map[");
                for (position, (key, item)) in map.iter().enumerate() {
                    let _ = write!(out, "{}{key}:", if position > 0 { " " } else { "" });
                    item.print_to(out)?;
                }
                out.push(']');
            }
            Value::Unknown(description) => return unknown(description),
        }
        Ok(())
    }
}

pub(super) fn unknown<T>(description: &str) -> Result<T> {
    unsupported(format!(
        "it needs {description}, which only the cluster knows"
    ))
}

pub(super) fn too_large<T>() -> Result<T> {
    unsupported("its result is too large")
}

/// Returns the value of a map's key. A missing key is an error.
pub(super) fn field(value: &Value, name: &str) -> Result<Value> {
    match value {
        Value::Map(map) => match map.get(name) {
            Some(Value::Unknown(description)) => unknown(description),
            Some(value) => Ok(value.clone()),
            None => invalid(format!("there is no input or key `{name}`")),
        },
        Value::Unknown(description) => unknown(description),
        other => invalid(format!("a {} has no key `{name}`", other.type_name())),
    }
}

/// Formats a float like `strconv.FormatFloat(value, 'g', -1, 64)`.
fn print_float(value: f64) -> String {
    if !value.is_finite() {
        return if value.is_nan() {
            "NaN".to_owned()
        } else {
            format!("{}Inf", if value > 0.0 { "+" } else { "-" })
        };
    }
    let scientific = format!("{value:e}");
    let (mantissa, exponent) = scientific.split_once('e').unwrap_or((&scientific, "0"));
    let exponent: i32 = exponent.parse().unwrap_or_default();
    if (-4..6).contains(&exponent) {
        return value.to_string();
    }
    format!(
        "{mantissa}e{}{:02}",
        if exponent < 0 { '-' } else { '+' },
        exponent.abs()
    )
}

/// Quotes a text like Go's verb `%q`.
pub(super) fn quote(text: &str) -> String {
    let mut out = String::with_capacity(text.len() + 2);
    out.push('"');
    for letter in text.chars() {
        match letter {
            '"' | '\\' => out.extend(['\\', letter]),
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            '\x07' => out.push_str("\\a"),
            '\x08' => out.push_str("\\b"),
            '\x0b' => out.push_str("\\v"),
            '\x0c' => out.push_str("\\f"),
            ' '..='~' => out.push(letter),
            _ if letter.is_ascii() => _ = write!(out, "\\x{:02x}", u32::from(letter)),
            _ if letter.is_alphanumeric() || letter.escape_debug().count() == 1 => out.push(letter),
            _ if u32::from(letter) > 0xffff => _ = write!(out, "\\U{:08x}", u32::from(letter)),
            _ => _ = write!(out, "\\u{:04x}", u32::from(letter)),
        }
    }
    out.push('"');
    out
}
