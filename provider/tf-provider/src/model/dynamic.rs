//! Values whose type the configuration decides.

use serde_json::Value as Json;

use super::attributes::composed;
use super::{AttributeValue, wrong_type};
use crate::cty::number::Number;
use crate::cty::{Cty, Type};
use crate::diagnostics::Diagnostic;
use crate::path::Path;

/// A value of any type, like a variable with `type = any`. It cannot be in a collection, or in a
/// list, set or map of blocks.
///
/// The type is part of the value: a list differs from a tuple with the same elements. So replace a
/// value in `read` only if [`Dynamic::to_json`] differs from what the API returns.
///
/// ```
/// use serde_json::json;
/// use tf_provider::Dynamic;
///
/// let document = json!({ "ports": [80, "443"], "owner": null });
/// assert_eq!(Dynamic::from_json(&document).to_json(), Some(document));
/// assert_eq!(Dynamic::new(&7_i64).get::<i64>(), Some(7));
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dynamic {
    ty: Type,
    value: Cty,
}

impl Dynamic {
    /// Wraps a value of an attribute type.
    pub fn new<T: AttributeValue>(value: &T) -> Self {
        Self {
            ty: T::ty(),
            value: value.to_cty(),
        }
    }

    /// Returns the value if `T` can hold it. A tuple fits a `Vec`, and an object fits a map.
    pub fn get<T: AttributeValue>(&self) -> Option<T> {
        T::from_cty(self.value.clone(), &Path::root()).ok()
    }

    /// Converts JSON as Terraform's `jsondecode` does: arrays become tuples.
    pub fn from_json(json: &Json) -> Self {
        let (ty, value) = match json {
            Json::Null => (Type::Dynamic, Cty::Null),
            Json::Bool(value) => (Type::Bool, Cty::Bool(*value)),
            Json::Number(number) => (
                Type::Number,
                Number::parse(&number.to_string()).map_or(Cty::Null, Cty::Number),
            ),
            Json::String(text) => (Type::String, text.to_cty()),
            Json::Array(elements) => {
                let elements = elements.iter().map(Self::from_json);
                let (types, values) = elements.map(|it| (it.ty, it.value)).unzip();
                (Type::Tuple(types), Cty::List(values))
            }
            Json::Object(entries) => {
                let entry = |(key, json): (&String, &Json)| {
                    let Self { ty, value } = Self::from_json(json);
                    ((composed(key), ty), (composed(key), value))
                };
                let (types, values) = entries.iter().map(entry).unzip();
                (Type::Object(types), Cty::Map(values))
            }
        };
        Self { ty, value }
    }

    /// Converts to JSON, or returns `None` if a part is unknown. A number that is no 64-bit integer
    /// becomes the nearest float.
    pub fn to_json(&self) -> Option<Json> {
        to_json(&self.value)
    }
}

fn to_json(value: &Cty) -> Option<Json> {
    match value {
        Cty::Null => Some(Json::Null),
        Cty::Unknown(_) => None,
        Cty::Bool(value) => Some((*value).into()),
        Cty::Number(number) => serde_json::from_str(&number.to_string()).ok(),
        Cty::String(text) => Some(text.as_str().into()),
        Cty::List(elements) => elements.iter().map(to_json).collect(),
        Cty::Map(entries) => entries
            .iter()
            .map(|(key, value)| Some((key.as_str(), to_json(value)?)))
            .collect(),
        Cty::Dynamic(_, value) => to_json(value),
    }
}

impl AttributeValue for Dynamic {
    fn ty() -> Type {
        Type::Dynamic
    }

    fn from_cty(value: Cty, path: &Path) -> Result<Self, Diagnostic> {
        match value {
            Cty::Dynamic(ty, value) => Ok(Self {
                ty: *ty,
                value: *value,
            }),
            _ => Err(wrong_type(path, "a value with its type")),
        }
    }

    fn to_cty(&self) -> Cty {
        // Only null has no type, and go-cty writes it without one.
        if self.ty == Type::Dynamic {
            return self.value.clone();
        }
        Cty::Dynamic(Box::new(self.ty.clone()), Box::new(self.value.clone()))
    }
}
