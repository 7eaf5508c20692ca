//! Decodes the arguments of a [`Function`], and encodes its result.

use crate::cty::{Cty, Type};
use crate::diagnostics::Diagnostic;
use crate::function::Function;
use crate::model::AttributeValue;
use crate::schema::Signature;

/// A [`Function`] without its type. Create it with [`function()`].
#[derive(Debug)]
pub struct ErasedFunction {
    pub(crate) name: &'static str,
    pub(crate) signature: Signature,
    pub(crate) output: Type,
    pub(crate) call: fn(Vec<Cty>) -> Result<Cty, Diagnostic>,
}

/// Wraps a function for [`Provider::functions`](crate::Provider::functions).
pub fn function<F: Function>() -> ErasedFunction {
    ErasedFunction {
        name: F::NAME,
        signature: F::signature(),
        output: F::Output::ty(),
        call: |arguments| Ok(F::read(arguments)?.call()?.to_cty()),
    }
}
