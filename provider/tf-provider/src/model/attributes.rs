//! Attribute types: strings, booleans and collections.

use std::collections::BTreeMap;

use unicode_normalization::UnicodeNormalization;

use super::{AttributeField, AttributeValue, wrong_type};
use crate::cty::{Cty, Type};
use crate::diagnostics::Diagnostic;
use crate::path::Path;
use crate::set::Set;
use crate::value::Value;

/// Returns the text in Unicode's form NFC, to which Terraform converts all strings.
pub(super) fn composed(text: &str) -> String {
    if text.is_ascii() {
        return text.to_owned();
    }
    text.nfc().collect()
}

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
        Cty::String(composed(self))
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
                .map(|(key, entry)| (composed(key), entry.write()))
                .collect(),
        )
    }
}
