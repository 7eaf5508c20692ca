//! The traits behind `#[derive(Arguments)]`.

use std::vec::IntoIter;

use super::{AttributeField, AttributeValue};
use crate::cty::Cty;
use crate::diagnostics::Diagnostic;
use crate::path::Path;
use crate::schema::{Parameter, Signature};
use crate::value::Value;

/// The arguments of a [`Function`](crate::Function). Implemented by `#[derive(Arguments)]`.
pub trait Arguments: Sized {
    /// Returns the description and the parameters.
    #[doc(hidden)]
    fn signature() -> Signature;

    /// Decodes the arguments, which Terraform has checked against the signature.
    #[doc(hidden)]
    fn read(arguments: Vec<Cty>) -> Result<Self, Diagnostic>;
}

/// The last parameter of a function, which takes any number of arguments.
#[derive(Clone, Debug, PartialEq)]
pub struct Variadic<T>(pub Vec<T>);

/// The type of a field that is a parameter.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be the type of a parameter",
    note = "use an attribute type such as `String`, `Option<T>` to allow null, or `Variadic<T>`"
)]
pub trait ParameterField: Sized {
    /// Returns the parameter's part of the signature.
    fn parameter(name: &'static str, description: &'static str) -> Parameter;

    /// Decodes the next arguments. `path` is used in errors.
    fn take(arguments: &mut IntoIter<Cty>, path: &Path) -> Result<Self, Diagnostic>;
}

#[diagnostic::do_not_recommend]
impl<T: AttributeValue> ParameterField for T {
    fn parameter(name: &'static str, description: &'static str) -> Parameter {
        Parameter {
            name,
            description,
            ty: T::ty(),
            allows_null: false,
            is_variadic: false,
        }
    }

    fn take(arguments: &mut IntoIter<Cty>, path: &Path) -> Result<Self, Diagnostic> {
        T::from_cty(arguments.next().unwrap_or_default(), path)
    }
}

impl<T: AttributeValue> ParameterField for Option<T> {
    fn parameter(name: &'static str, description: &'static str) -> Parameter {
        Parameter {
            allows_null: true,
            ..T::parameter(name, description)
        }
    }

    fn take(arguments: &mut IntoIter<Cty>, path: &Path) -> Result<Self, Diagnostic> {
        Value::<T>::read(arguments.next().unwrap_or_default(), path).map(Value::into_known)
    }
}

impl<T: ParameterField> ParameterField for Variadic<T> {
    fn parameter(name: &'static str, description: &'static str) -> Parameter {
        Parameter {
            is_variadic: true,
            ..T::parameter(name, description)
        }
    }

    fn take(arguments: &mut IntoIter<Cty>, path: &Path) -> Result<Self, Diagnostic> {
        let mut values = Vec::new();
        while !arguments.as_slice().is_empty() {
            values.push(T::take(arguments, &path.clone().element(values.len()))?);
        }
        Ok(Self(values))
    }
}
