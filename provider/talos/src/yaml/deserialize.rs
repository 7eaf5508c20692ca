//! Reads typed values from nodes. As in Go, the type of a field decides that of its scalar, so a
//! hexadecimal ID such as `12e4` stays a string.
//!
//! A streaming deserializer would be compiled again for each type, with its whole parser.

use serde::de::value::{Error, MapDeserializer, SeqDeserializer};
use serde::de::{DeserializeOwned, Deserializer, Error as _, IntoDeserializer, Visitor};

use super::{Node, Value, infer_type, parse};
use crate::value::ConfigValue;

/// Reads a text with exactly one document. The error can quote the text.
pub fn deserialize<T: DeserializeOwned>(text: &str) -> Result<T, Error> {
    match parse(text).map_err(Error::custom)?.as_slice() {
        [document] => T::deserialize(document),
        documents => Err(Error::invalid_length(documents.len(), &"one document")),
    }
}

impl<'de> IntoDeserializer<'de> for &'de Node {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

impl<'de> Deserializer<'de> for &'de Node {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match &self.value {
            Value::List(_) => self.deserialize_seq(visitor),
            Value::Map(_) => self.deserialize_map(visitor),
            Value::Scalar(scalar) => match infer_type(scalar) {
                ConfigValue::Null => visitor.visit_unit(),
                ConfigValue::Bool(value) => visitor.visit_bool(value),
                ConfigValue::Number(digits) => {
                    let number = digits.parse::<serde_json::Number>();
                    let value = number.and_then(|number| number.deserialize_any(visitor));
                    value.map_err(Error::custom)
                }
                _ => visitor.visit_str(&scalar.text),
            },
        }
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let items = match &self.value {
            Value::List(items) => items.as_slice(),
            _ if self.is_null() => &[],
            _ => return Err(mismatch(self, "a list")),
        };
        visitor.visit_seq(SeqDeserializer::new(items.iter()))
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_map(MapDeserializer::new(entries(self)?))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &str,
        _: &[&str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.deserialize_map(visitor)
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_str(text(self)?)
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_str(visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &str,
        _: &[&str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_enum(text(self)?.into_deserializer())
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.is_null() {
            visitor.visit_none()
        } else {
            visitor.visit_some(self)
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_unit()
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char bytes byte_buf unit unit_struct tuple
        tuple_struct identifier
    }
}

fn entries(node: &Node) -> Result<impl Iterator<Item = (&str, &Node)>, Error> {
    let entries = match &node.value {
        Value::Map(entries) => entries.as_slice(),
        _ if node.is_null() => &[],
        _ => return Err(mismatch(node, "a mapping")),
    };
    Ok(entries.iter().map(|it| (it.key.as_str(), &it.value)))
}

fn text(node: &Node) -> Result<&str, Error> {
    let text = node.scalar().filter(|_| !node.is_null());
    text.ok_or_else(|| mismatch(node, "a string"))
}

fn mismatch(node: &Node, expected: &str) -> Error {
    let actual = node.value_type();
    Error::custom(format!(
        "line {}: expected {expected}, not {actual}",
        node.line
    ))
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;

    #[derive(Debug, Default, PartialEq, Deserialize)]
    #[serde(default)]
    struct Spec {
        id: String,
        port: Option<u16>,
        ready: bool,
        peers: Vec<Spec>,
    }

    #[test]
    fn the_field_decides_the_type_of_a_scalar() {
        for id in ["12e4", "123e456789012345", "0012", "1.30", "true"] {
            let text = format!("id: {id}\nother: {id}");
            assert_eq!(deserialize::<Spec>(&text).unwrap().id, id);
        }
    }

    #[test]
    fn null_is_an_empty_collection_as_in_go() {
        let peers = |text| deserialize::<Spec>(text).unwrap().peers;
        assert_eq!(peers("peers: null"), []);
        assert_eq!(peers("peers: [null]"), [Spec::default()]);
    }

    #[test]
    fn agrees_with_the_streaming_deserializer() {
        for text in [
            "{}",
            "{id: a, port: 443, ready: true, peers: [{id: b}]}",
            "port: null",
            "id: null",
            "id: [a]",
            "port: 65536",
            "ready: maybe",
            "peers: a",
            "id: a\n---\nid: b",
        ] {
            let expected = serde_saphyr::from_str::<Spec>(text).ok();
            assert_eq!(deserialize(text).ok(), expected, "{text}");
        }
    }
}
