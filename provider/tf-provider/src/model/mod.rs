//! The traits behind `#[derive(Model)]` and `#[derive(Object)]`, which map Rust types to schemas
//! and values.
//!
//! An attribute is a field of type [`Value<T>`](crate::Value) where `T` is an [`AttributeValue`]; a
//! nested block is one where `T` is a [`BlockValue`]. The modules `attributes` and `blocks`
//! implement these traits for primitives and collections.

pub(crate) mod arguments;
mod attributes;
pub(crate) mod blocks;
pub(crate) mod custom;
pub(crate) mod dynamic;
mod numbers;

use std::collections::BTreeMap;

use crate::cty::{Cty, Type};
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::path::Path;
use crate::schema::{Block, NestedBlock, Nesting};
use crate::timeouts::Timeouts;
use crate::value::Value;

/// A struct that represents a block. Implemented by `#[derive(Model)]`.
///
/// Fields that cannot be null or unknown do not compile:
///
/// ```compile_fail,E0277
/// # use tf_provider::Model;
/// /// A disk.
/// #[derive(Model, Clone, Debug, PartialEq)]
/// struct Disk {
///     /// Name.
///     #[attr(required)]
///     name: String,
/// }
/// ```
///
/// Neither do types that Terraform does not have:
///
/// ```compile_fail,E0277
/// # use tf_provider::{Model, Value};
/// /// A disk.
/// #[derive(Model, Clone, Debug, PartialEq)]
/// struct Disk {
///     /// Size in GB.
///     #[attr(required)]
///     size: Value<char>,
/// }
/// ```
///
/// Nested blocks must be models:
///
/// ```compile_fail,E0277
/// # use tf_provider::{Model, Value};
/// /// A disk.
/// #[derive(Model, Clone, Debug, PartialEq)]
/// struct Disk {
///     /// Partitions.
///     #[block]
///     partition: Value<Vec<String>>,
/// }
/// ```
///
/// Only lists and sets of blocks can have `min_items` and `max_items`:
///
/// ```compile_fail,E0080
/// # use tf_provider::{Model, Timeouts, Value};
/// /// A disk.
/// #[derive(Model, Clone, Debug, PartialEq)]
/// struct Disk {
///     #[block(min_items = 1)]
///     timeouts: Value<Timeouts>,
/// }
/// ```
pub trait Model: BlockValue + PartialEq {
    /// Names of the attributes and nested blocks.
    #[doc(hidden)]
    const FIELDS: &'static [&'static str];

    /// Returns the block `timeouts`, or null if the model has none.
    #[doc(hidden)]
    fn timeouts_block(&self) -> &Value<Timeouts> {
        &Value::Null
    }
}

/// The type inside an attribute's [`Value`]: a primitive, a collection of values, or a struct with
/// `#[derive(Object)]`.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not an attribute type",
    note = "use `String`, `bool`, an integer, `f64`, `Number`, `Dynamic`, `Vec<Value<T>>`, \
            `Set<T>`, `BTreeMap<String, Value<T>>`, a struct with `#[derive(Object)]` or a \
            `CustomType`"
)]
pub trait AttributeValue: Sized + Clone + Send + Sync + 'static {
    /// Returns the Terraform type.
    fn ty() -> Type;

    /// Decodes a known value. `path` is used in errors.
    fn from_cty(value: Cty, path: &Path) -> Result<Self, Diagnostic>;

    /// Encodes the value.
    fn to_cty(&self) -> Cty;
}

/// The type of a field that is an attribute: [`Value<T>`](crate::Value).
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be the type of an `#[attr]` field",
    note = "an attribute can be null or unknown: write `Value<T>` instead of `T` or `Option<T>`"
)]
pub trait AttributeField: Sized {
    /// The type inside the [`Value`].
    type Inner: AttributeValue;

    /// Decodes the field. `path` is used in errors.
    fn read(value: Cty, path: &Path) -> Result<Self, Diagnostic>;

    /// Encodes the field.
    fn write(&self) -> Cty;

    /// See [`Attribute::normalize`](crate::schema::Attribute::normalize).
    fn normalize(value: &Cty) -> Option<Cty> {
        let field = Self::read(value.clone(), &Path::root()).ok()?;
        Some(field.write())
    }
}

impl<T: AttributeValue> AttributeField for Value<T> {
    type Inner = T;

    fn read(value: Cty, path: &Path) -> Result<Self, Diagnostic> {
        match value {
            Cty::Null => Ok(Self::Null),
            Cty::Unknown(refinement) => Ok(Self::Unknown(refinement)),
            Cty::Dynamic(_, value) if value.is_null() || value.is_unknown() => {
                <Self as AttributeField>::read(*value, path)
            }
            value => T::from_cty(value, path).map(Self::Known),
        }
    }

    fn write(&self) -> Cty {
        match self {
            Self::Null => Cty::Null,
            Self::Unknown(refinement) => Cty::Unknown(refinement.clone()),
            Self::Known(value) => value.to_cty(),
        }
    }
}

/// A type that represents blocks. A top-level block is a [`Model`]. Nested blocks can also be a
/// `Vec`, [`Set`](crate::Set), `BTreeMap` or [`GroupBlock`](crate::GroupBlock) of models.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a block type",
    note = "use a struct with `#[derive(Model)]`, or `Vec<M>`, `Set<M>`, `BTreeMap<String, M>` \
            or `GroupBlock<M>` of one"
)]
pub trait BlockValue: Sized + Clone + Send + Sync + 'static {
    /// How blocks of the same name are collected.
    const NESTING: Nesting;

    /// Returns the schema of each block.
    fn schema() -> Block;

    /// Decodes a known value. `path` is used in errors.
    fn from_cty(value: Cty, path: &Path) -> Result<Self, Diagnostic>;

    /// Encodes the value.
    fn to_cty(&self) -> Cty;

    /// Returns the value that represents an omitted block. It depends on the [`Nesting`].
    fn absent() -> Value<Self>;

    /// Runs the validators of all known attributes and blocks.
    fn validate(&self, path: &Path, diagnostics: &mut Diagnostics);
}

/// Decodes the value of a block.
pub(crate) fn decode<M: BlockValue>(value: Cty) -> Result<M, Diagnostics> {
    M::from_cty(value, &Path::root()).map_err(Into::into)
}

/// The type of a field that is a nested block: [`Value<T>`](crate::Value).
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be the type of a `#[block]` field",
    note = "a block can be absent or unknown: write `Value<T>` instead of `T` or `Option<T>`"
)]
pub trait BlockField: Sized {
    /// The type inside the [`Value`].
    type Inner: BlockValue;

    /// Decodes the field. `path` is used in errors.
    fn read(value: Cty, path: &Path) -> Result<Self, Diagnostic>;

    /// Encodes the field.
    fn write(&self) -> Cty;

    /// Runs the validators of all known attributes and blocks.
    fn validate(&self, path: &Path, diagnostics: &mut Diagnostics);

    /// Returns the schema of the nested block.
    fn nested() -> NestedBlock {
        NestedBlock {
            block: Self::Inner::schema(),
            nesting: Self::Inner::NESTING,
            min_items: 0,
            max_items: 0,
            requires_replace: false,
            key: None,
        }
    }
}

impl<T: BlockValue> BlockField for Value<T> {
    type Inner = T;

    fn read(value: Cty, path: &Path) -> Result<Self, Diagnostic> {
        match value {
            Cty::Null => Ok(T::absent()),
            Cty::Unknown(refinement) => Ok(Self::Unknown(refinement)),
            value => T::from_cty(value, path).map(Self::Known),
        }
    }

    fn write(&self) -> Cty {
        match self {
            Self::Null => T::absent()
                .into_known()
                .map_or(Cty::Null, |value| value.to_cty()),
            Self::Unknown(refinement) => Cty::Unknown(refinement.clone()),
            Self::Known(value) => value.to_cty(),
        }
    }

    fn validate(&self, path: &Path, diagnostics: &mut Diagnostics) {
        if let Self::Known(value) = self {
            value.validate(path, diagnostics);
        }
    }
}

/// Decodes an object field by field. Used by the derive macros.
#[derive(Debug)]
pub struct ObjectReader<'a> {
    entries: BTreeMap<String, Cty>,
    path: &'a Path,
}

impl<'a> ObjectReader<'a> {
    /// Starts decoding `value`, the object at `path`.
    pub fn new(value: Cty, path: &'a Path) -> Result<Self, Diagnostic> {
        match value {
            Cty::Map(entries) => Ok(Self { entries, path }),
            _ => Err(wrong_type(path, "an object")),
        }
    }

    /// Decodes the attribute `name`, or null if the object lacks it.
    pub fn read_attribute<F: AttributeField>(&mut self, name: &str) -> Result<F, Diagnostic> {
        let value = self.entries.remove(name).unwrap_or_default();
        F::read(value, &self.path.clone().attribute(name))
    }

    /// Decodes the nested block `name`.
    pub fn read_block<F: BlockField>(&mut self, name: &str) -> Result<F, Diagnostic> {
        let value = self.entries.remove(name).unwrap_or_default();
        F::read(value, &self.path.clone().attribute(name))
    }
}

/// Runs a validator if the attribute is known. Used by the derive macros.
pub fn run_validator<T>(
    value: &Value<T>,
    validator: impl FnOnce(&T) -> Result<(), String>,
    path: &Path,
    diagnostics: &mut Diagnostics,
) {
    if let Value::Known(known) = value
        && let Err(message) = validator(known)
    {
        diagnostics.push(invalid(path, message));
    }
}

fn invalid(path: &Path, message: String) -> Diagnostic {
    Diagnostic::error(format!("Invalid `{path}`"))
        .detail(message)
        .at(path.clone())
}

fn wrong_type(path: &Path, expected: &str) -> Diagnostic {
    Diagnostic::error(format!("`{path}` has the wrong type"))
        .detail(format!("Expected {expected}."))
        .at(path.clone())
}
