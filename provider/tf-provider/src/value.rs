//! Values that can be null or unknown.

use crate::cty::refinement::Refinement;
use crate::diagnostics::Diagnostic;

/// An attribute or block value in a configuration, plan or state. In a plan, any value can be
/// unknown until apply.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Value<T> {
    /// Not set.
    #[default]
    Null,
    /// Known after apply.
    Unknown(Refinement),
    /// Set and known.
    Known(T),
}

impl<T> Value<T> {
    /// Creates an unknown value without refinements.
    pub fn unknown() -> Self {
        Self::Unknown(Refinement::none())
    }

    /// Returns the value if it is known.
    pub fn known(&self) -> Option<&T> {
        match self {
            Self::Known(value) => Some(value),
            Self::Null | Self::Unknown(_) => None,
        }
    }

    /// Returns a value that must be known here, such as a required attribute in a state or in an
    /// applied plan. The error reports a bug, and names the attribute.
    pub fn require(&self, attribute: &str) -> Result<&T, Diagnostic> {
        self.known().ok_or_else(|| {
            let problem = if self.is_null() { "null" } else { "unknown" };
            Diagnostic::error(format!("`{attribute}` is {problem}"))
                .detail("The provider needs its value.")
                .bug()
        })
    }

    /// Returns a mutable reference to the value if it is known.
    pub fn known_mut(&mut self) -> Option<&mut T> {
        match self {
            Self::Known(value) => Some(value),
            Self::Null | Self::Unknown(_) => None,
        }
    }

    /// Converts into the value if it is known.
    pub fn into_known(self) -> Option<T> {
        match self {
            Self::Known(value) => Some(value),
            Self::Null | Self::Unknown(_) => None,
        }
    }

    /// Converts into the value if it is known, and into `default` otherwise.
    pub fn known_or(self, default: T) -> T {
        self.into_known().unwrap_or(default)
    }

    /// Returns whether the value is not set.
    pub fn is_null(&self) -> bool {
        matches!(self, Self::Null)
    }

    /// Returns whether the value is known only after apply.
    pub fn is_unknown(&self) -> bool {
        matches!(self, Self::Unknown(_))
    }

    /// Returns whether the value is set and known.
    pub fn is_known(&self) -> bool {
        matches!(self, Self::Known(_))
    }

    /// Converts from `&Value<T>` to `Value<&T>`.
    pub fn as_ref(&self) -> Value<&T> {
        match self {
            Self::Null => Value::Null,
            Self::Unknown(refinement) => Value::Unknown(refinement.clone()),
            Self::Known(value) => Value::Known(value),
        }
    }

    /// Applies `f` to a known value. An unknown value keeps only its "not null" refinement.
    pub fn map<U>(self, f: impl FnOnce(T) -> U) -> Value<U> {
        match self {
            Self::Null => Value::Null,
            Self::Unknown(refinement) => Value::Unknown(Refinement {
                not_null: refinement.not_null,
                ..Refinement::none()
            }),
            Self::Known(value) => Value::Known(f(value)),
        }
    }

    /// Applies `f`, which can return null or unknown, to a known value. An unknown value loses all
    /// refinements.
    pub fn and_then<U>(self, f: impl FnOnce(T) -> Value<U>) -> Value<U> {
        match self {
            Self::Null => Value::Null,
            Self::Unknown(_) => Value::unknown(),
            Self::Known(value) => f(value),
        }
    }

    /// Takes the value and leaves null in its place.
    #[must_use]
    pub fn take(&mut self) -> Self {
        std::mem::take(self)
    }
}

impl Value<String> {
    /// Returns the string if it is known.
    pub fn as_str(&self) -> Option<&str> {
        self.known().map(String::as_str)
    }

    /// Formats the value for a message, with Terraform's words for null and unknown.
    pub fn display(&self) -> &str {
        match self {
            Self::Null => "null",
            Self::Unknown(_) => "(known after apply)",
            Self::Known(text) => text.as_str(),
        }
    }
}

impl<T> From<T> for Value<T> {
    fn from(value: T) -> Self {
        Self::Known(value)
    }
}

impl<T> From<Option<T>> for Value<T> {
    fn from(value: Option<T>) -> Self {
        value.map_or(Self::Null, Self::Known)
    }
}

impl From<&str> for Value<String> {
    fn from(text: &str) -> Self {
        Self::Known(text.to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_values_are_errors_with_the_name_of_the_attribute() {
        let summary = |value: Value<String>| value.require("id").unwrap_err().summary().to_owned();
        assert_eq!(summary(Value::Null), "`id` is null");
        assert_eq!(summary(Value::unknown()), "`id` is unknown");
    }

    #[test]
    fn only_map_promises_that_the_result_is_not_null() {
        let name = Value::<String>::Unknown(Refinement::not_null().with_prefix("x-"));
        assert_eq!(
            name.clone().map(|name| name.len()),
            Value::Unknown(Refinement::not_null())
        );
        assert_eq!(
            name.and_then(|name| Value::<usize>::from(name.find('-'))),
            Value::unknown()
        );
    }
}
