//! Terraform's type system, named after its Go library [cty](https://github.com/zclconf/go-cty),
//! and its encodings.
//!
//! [`Cty`] is the intermediate form of a value: requests are decoded into it, and then into the
//! provider's structs.

pub(crate) mod json;
pub(crate) mod msgpack;
pub(crate) mod number;
pub(crate) mod refinement;

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};

use number::Number;
use refinement::Refinement;

/// A value of any type.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Cty {
    /// Not set.
    #[default]
    Null,
    /// Known after apply.
    Unknown(Refinement),
    /// A boolean.
    Bool(bool),
    /// A number.
    Number(Number),
    /// A string.
    String(String),
    /// A list, tuple or set. The elements of a set are sorted, so that equal sets compare equal.
    List(Vec<Cty>),
    /// A map or object.
    Map(BTreeMap<String, Cty>),
    /// A value with its type, if the schema allows any type.
    Dynamic(Box<Type>, Box<Cty>),
}

impl Cty {
    /// Creates an unknown value without refinements.
    pub fn unknown() -> Self {
        Self::Unknown(Refinement::none())
    }

    /// Creates an object from the names and values of its attributes.
    pub fn object(attributes: Vec<(&str, Self)>) -> Self {
        Self::Map(by_name(attributes))
    }

    /// Returns whether the value is not set. A dynamic value can be null and still have a type.
    pub fn is_null(&self) -> bool {
        match self {
            Self::Dynamic(_, value) => value.is_null(),
            value => matches!(value, Self::Null),
        }
    }

    /// Returns whether the value itself is unknown. A known collection can contain unknown values.
    pub fn is_unknown(&self) -> bool {
        matches!(self, Self::Unknown(_))
    }

    /// Returns whether the value and everything in it is known.
    pub fn is_wholly_known(&self) -> bool {
        match self {
            Self::Unknown(_) => false,
            Self::Null | Self::Bool(_) | Self::Number(_) | Self::String(_) => true,
            Self::List(elements) => elements.iter().all(Self::is_wholly_known),
            Self::Map(entries) => entries.values().all(Self::is_wholly_known),
            Self::Dynamic(_, value) => value.is_wholly_known(),
        }
    }

    /// Returns the map entry, attribute or block `name`, or null if there is none.
    pub fn get(&self, name: &str) -> &Self {
        match self {
            Self::Map(entries) => entries.get(name).unwrap_or(&Self::Null),
            _ => &Self::Null,
        }
    }

    /// Returns the elements of a list, tuple or set. Other values have none.
    pub(crate) fn elements(&self) -> &[Self] {
        match self {
            Self::List(elements) => elements,
            _ => &[],
        }
    }

    /// Removes all refinements, so that `==` treats any two unknown values as equal.
    #[must_use]
    pub fn without_refinements(&self) -> Self {
        self.replace_unknown(&|| Self::unknown())
    }

    /// Replaces unknown values, which a state cannot contain, with null.
    #[must_use]
    pub fn unknown_as_null(&self) -> Self {
        self.replace_unknown(&|| Self::Null)
    }

    fn replace_unknown(&self, replacement: &impl Fn() -> Self) -> Self {
        match self {
            Self::Unknown(_) => replacement(),
            Self::List(elements) => Self::List(
                elements
                    .iter()
                    .map(|e| e.replace_unknown(replacement))
                    .collect(),
            ),
            Self::Map(entries) => Self::Map(
                entries
                    .iter()
                    .map(|(key, v)| (key.clone(), v.replace_unknown(replacement)))
                    .collect(),
            ),
            Self::Dynamic(ty, value) => {
                Self::Dynamic(ty.clone(), Box::new(value.replace_unknown(replacement)))
            }
            other => other.clone(),
        }
    }
}

/// A type constraint.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Type {
    /// `bool`
    Bool,
    /// `number`
    Number,
    /// `string`
    String,
    /// `any`: the value is sent with its type.
    Dynamic,
    /// `list(…)`
    List(Box<Type>),
    /// `set(…)`
    Set(Box<Type>),
    /// `map(…)`
    Map(Box<Type>),
    /// `tuple([…])`
    Tuple(Vec<Type>),
    /// `object({…})`
    Object(BTreeMap<String, Type>),
}

fn by_name<T>(attributes: Vec<(&str, T)>) -> BTreeMap<String, T> {
    let with_owned_name = |(name, value): (&str, T)| (name.to_owned(), value);
    attributes.into_iter().map(with_owned_name).collect()
}

impl Type {
    /// Creates the type of an object from the names and types of its attributes.
    pub fn object(attributes: Vec<(&str, Self)>) -> Self {
        Self::Object(by_name(attributes))
    }

    /// Encodes the type as schemas do, for example `["map","string"]`.
    pub fn to_json(&self) -> Json {
        match self {
            Self::Bool => json!("bool"),
            Self::Number => json!("number"),
            Self::String => json!("string"),
            Self::Dynamic => json!("dynamic"),
            Self::List(element) => json!(["list", element.to_json()]),
            Self::Set(element) => json!(["set", element.to_json()]),
            Self::Map(element) => json!(["map", element.to_json()]),
            Self::Tuple(elements) => json!([
                "tuple",
                elements.iter().map(Self::to_json).collect::<Vec<_>>()
            ]),
            Self::Object(attributes) => {
                let attributes: serde_json::Map<String, Json> = attributes
                    .iter()
                    .map(|(name, ty)| (name.clone(), ty.to_json()))
                    .collect();
                json!(["object", attributes])
            }
        }
    }

    /// Decodes [`Type::to_json`]. Ignores an object's list of optional attributes, which is not
    /// part of its type.
    pub fn from_json(json: &Json) -> Option<Self> {
        match json {
            Json::String(name) => match name.as_str() {
                "bool" => Some(Self::Bool),
                "number" => Some(Self::Number),
                "string" => Some(Self::String),
                "dynamic" => Some(Self::Dynamic),
                _ => None,
            },
            Json::Array(parts) => {
                let inner = parts.get(1)?;
                match parts.first()?.as_str()? {
                    "list" => Some(Self::List(Box::new(Self::from_json(inner)?))),
                    "set" => Some(Self::Set(Box::new(Self::from_json(inner)?))),
                    "map" => Some(Self::Map(Box::new(Self::from_json(inner)?))),
                    "tuple" => inner
                        .as_array()?
                        .iter()
                        .map(Self::from_json)
                        .collect::<Option<_>>()
                        .map(Self::Tuple),
                    "object" => inner
                        .as_object()?
                        .iter()
                        .map(|(name, ty)| Some((name.clone(), Self::from_json(ty)?)))
                        .collect::<Option<_>>()
                        .map(Self::Object),
                    _ => None,
                }
            }
            _ => None,
        }
    }

    /// Returns whether the type is `any`, or has it in a part.
    pub(crate) fn has_dynamic(&self) -> bool {
        match self {
            Self::Bool | Self::Number | Self::String => false,
            Self::Dynamic => true,
            Self::List(element) | Self::Set(element) | Self::Map(element) => element.has_dynamic(),
            Self::Tuple(elements) => elements.iter().any(Self::has_dynamic),
            Self::Object(attributes) => attributes.values().any(Self::has_dynamic),
        }
    }

    /// Returns the type's name for error messages, with an article.
    pub(crate) fn noun(&self) -> &'static str {
        match self {
            Self::Bool => "a boolean",
            Self::Number => "a number",
            Self::String => "a string",
            Self::Dynamic => "a value",
            Self::List(_) => "a list",
            Self::Set(_) => "a set",
            Self::Map(_) => "a map",
            Self::Tuple(_) => "a tuple",
            Self::Object(_) => "an object",
        }
    }
}
