//! Attribute types: primitives and collections.

use std::collections::BTreeMap;

use super::{AttributeField, AttributeValue, wrong_type};
use crate::cty::number::Number;
use crate::cty::{Cty, Type};
use crate::diagnostics::Diagnostic;
use crate::path::Path;
use crate::set::Set;
use crate::value::Value;

impl AttributeValue for String {
    fn ty() -> Type {
        Type::String
    }

    fn from_cty(value: Cty, path: &Path) -> Result<Self, Diagnostic> {
        match value {
            Cty::String(text) => Ok(text),
            _ => Err(wrong_type(path, Type::String.noun())),
        }
    }

    fn to_cty(&self) -> Cty {
        Cty::String(self.clone())
    }
}

impl AttributeValue for bool {
    fn ty() -> Type {
        Type::Bool
    }

    fn from_cty(value: Cty, path: &Path) -> Result<Self, Diagnostic> {
        match value {
            Cty::Bool(value) => Ok(value),
            _ => Err(wrong_type(path, Type::Bool.noun())),
        }
    }

    fn to_cty(&self) -> Cty {
        Cty::Bool(*self)
    }
}

impl AttributeValue for i64 {
    fn ty() -> Type {
        Type::Number
    }

    fn from_cty(value: Cty, path: &Path) -> Result<Self, Diagnostic> {
        match value {
            Cty::Number(number) => number.as_i64().ok_or_else(|| {
                Diagnostic::error(format!("`{path}` is not an integer"))
                    .detail(format!("Expected a 64-bit integer, got {number}."))
                    .at(path.clone())
            }),
            _ => Err(wrong_type(path, Type::Number.noun())),
        }
    }

    fn to_cty(&self) -> Cty {
        Cty::Number(Number::Integer(*self))
    }
}

impl AttributeValue for f64 {
    fn ty() -> Type {
        Type::Number
    }

    fn from_cty(value: Cty, path: &Path) -> Result<Self, Diagnostic> {
        let Cty::Number(number) = value else {
            return Err(wrong_type(path, Type::Number.noun()));
        };
        let float = number.as_f64();
        // Terraform rejects a plan in which a configured number was rounded.
        if Number::from_f64(float).as_ref() == Some(&number) {
            return Ok(float);
        }
        Err(Diagnostic::error(format!("`{path}` has too many digits"))
            .detail(format!(
                "Expected a 64-bit floating-point number, got {number}."
            ))
            .at(path.clone()))
    }

    fn to_cty(&self) -> Cty {
        // Terraform has no NaN.
        Number::from_f64(*self).map_or(Cty::Null, Cty::Number)
    }
}

impl<T: AttributeValue> AttributeValue for Vec<Value<T>> {
    fn ty() -> Type {
        Type::List(Box::new(T::ty()))
    }

    fn from_cty(value: Cty, path: &Path) -> Result<Self, Diagnostic> {
        let Cty::List(elements) = value else {
            return Err(wrong_type(path, "a list"));
        };
        elements
            .into_iter()
            .enumerate()
            .map(|(index, element)| AttributeField::read(element, &path.clone().element(index)))
            .collect()
    }

    fn to_cty(&self) -> Cty {
        Cty::List(self.iter().map(AttributeField::write).collect())
    }
}

impl<T: AttributeValue + PartialEq> AttributeValue for Set<T> {
    fn ty() -> Type {
        Type::Set(Box::new(T::ty()))
    }

    fn from_cty(value: Cty, path: &Path) -> Result<Self, Diagnostic> {
        let Cty::List(elements) = value else {
            return Err(wrong_type(path, "a set"));
        };
        Self::decode(elements, |element| {
            <Value<T> as AttributeField>::read(element, path)
        })
    }

    fn to_cty(&self) -> Cty {
        let mut elements: Vec<Cty> = self.iter().map(AttributeField::write).collect();
        elements.sort();
        Cty::List(elements)
    }
}

impl<T: AttributeValue> AttributeValue for BTreeMap<String, Value<T>> {
    fn ty() -> Type {
        Type::Map(Box::new(T::ty()))
    }

    fn from_cty(value: Cty, path: &Path) -> Result<Self, Diagnostic> {
        let Cty::Map(entries) = value else {
            return Err(wrong_type(path, "a map"));
        };
        entries
            .into_iter()
            .map(|(key, entry)| {
                let entry = AttributeField::read(entry, &path.clone().element(&key))?;
                Ok((key, entry))
            })
            .collect()
    }

    fn to_cty(&self) -> Cty {
        Cty::Map(
            self.iter()
                .map(|(key, entry)| (key.clone(), entry.write()))
                .collect(),
        )
    }
}
