//! Parses and writes YAML like Talos.
//!
//! [`parse`] returns nodes with their lines. Scalars stay untyped, because their type depends on
//! the field: `1.30` is a string in a string field, and a number elsewhere.

mod deserialize;
mod emit;
mod parse;
mod scalar;

pub use deserialize::deserialize;
pub use emit::emit;
pub(crate) use emit::estimated_bytes;
pub(crate) use parse::LIMITS;
pub use parse::{YamlError, parse};
pub(crate) use scalar::{infer_type, is_integer, is_number, parse_bool_field};

use zeroize::Zeroizing;

/// A YAML node.
#[derive(Clone)]
pub struct Node {
    /// The line where it starts, from 1.
    pub line: usize,
    /// The value.
    pub value: Value,
}

/// The value of a node.
#[derive(Clone)]
pub enum Value {
    /// An untyped scalar.
    Scalar(Scalar),
    /// A list.
    List(Vec<Node>),
    /// A mapping in its original order.
    Map(Vec<Entry>),
}

/// An untyped scalar.
#[derive(Clone)]
pub struct Scalar {
    /// The text after unescaping.
    pub text: Zeroizing<String>,
    /// Whether it has no quotes, so that it can be a number, a boolean or null.
    pub plain: bool,
}

/// A key and its value.
#[derive(Clone)]
pub struct Entry {
    /// The key.
    pub key: String,
    /// The line of the key, from 1.
    pub line: usize,
    /// The value.
    pub value: Node,
}

impl Node {
    /// Returns whether this is `null`, `~` or empty.
    pub fn is_null(&self) -> bool {
        matches!(&self.value, Value::Scalar(scalar) if scalar.is_null())
    }

    /// Returns the value of a key if this is a mapping.
    pub fn get(&self, key: &str) -> Option<&Node> {
        match &self.value {
            Value::Map(entries) => entries
                .iter()
                .find(|entry| entry.key == key)
                .map(|entry| &entry.value),
            _ => None,
        }
    }

    /// Returns the text of a scalar of any type.
    pub fn scalar(&self) -> Option<&str> {
        match &self.value {
            Value::Scalar(scalar) => Some(&scalar.text),
            _ => None,
        }
    }

    /// Returns the type of the value for messages.
    pub fn value_type(&self) -> &'static str {
        match &self.value {
            Value::Scalar(scalar) => scalar.value_type(),
            Value::List(_) => "a list",
            Value::Map(_) => "a mapping",
        }
    }
}

impl Scalar {
    fn is_null(&self) -> bool {
        self.plain && scalar::is_null(&self.text)
    }

    fn value_type(&self) -> &'static str {
        if !self.plain {
            "a quoted string"
        } else if self.is_null() {
            "null"
        } else if scalar::core_bool(&self.text).is_some() {
            "a boolean"
        } else if is_number(&self.text) {
            "a number"
        } else {
            "a string"
        }
    }
}
