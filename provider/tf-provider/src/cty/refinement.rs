//! Refinements: what is known about an unknown value.

use super::number::Number;

/// What is known about an unknown value. Terraform uses refinements in plans: if an unknown string
/// cannot be null, `x == null` is known to be false.
///
/// Only refinements that apply to the value's type are sent: `prefix` for strings, `minimum` and
/// `maximum` for numbers, the lengths for collections.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Refinement {
    /// The value is not null.
    pub not_null: bool,
    /// Prefix of the string.
    pub prefix: Option<String>,
    /// Lower bound of the number.
    pub minimum: Option<Bound>,
    /// Upper bound of the number.
    pub maximum: Option<Bound>,
    /// Minimum number of elements of the collection.
    pub minimum_length: Option<u64>,
    /// Maximum number of elements of the collection.
    pub maximum_length: Option<u64>,
}

/// A lower or upper bound of a number.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Bound {
    /// The limit.
    pub value: Number,
    /// Whether the number can be equal to the limit.
    pub inclusive: bool,
}

impl Refinement {
    /// Creates a refinement that says nothing.
    pub fn none() -> Self {
        Self::default()
    }

    /// Creates a refinement that excludes null.
    pub fn not_null() -> Self {
        Self {
            not_null: true,
            ..Self::default()
        }
    }

    /// Returns whether the refinement says nothing.
    pub fn is_none(&self) -> bool {
        *self == Self::default()
    }

    /// Adds a prefix for strings.
    #[must_use]
    pub fn with_prefix(mut self, prefix: impl Into<String>) -> Self {
        self.prefix = Some(prefix.into());
        self
    }
}
