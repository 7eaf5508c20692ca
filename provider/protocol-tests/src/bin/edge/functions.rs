//! Functions with each kind of parameter.

use serde_json::json;
use tf_provider::{Arguments, Diagnostic, Dynamic, Function, Variadic, path};

/// Adds numbers.
#[derive(Arguments)]
pub(crate) struct Sum {
    /// Largest result, or null.
    limit: Option<u32>,
    /// Numbers to add.
    terms: Variadic<u8>,
}

impl Function for Sum {
    const NAME: &'static str = "sum";
    type Output = u32;

    fn call(self) -> Result<u32, Diagnostic> {
        let sum = self.terms.0.into_iter().map(u32::from).sum();
        if self.limit.is_some_and(|limit| sum > limit) {
            return Err(Diagnostic::error("The sum is too large").at(path!("limit")));
        }
        Ok(sum)
    }
}

/// Puts a value into an object.
#[derive(Arguments)]
pub(crate) struct Wrap {
    /// Any value.
    value: Dynamic,
}

impl Function for Wrap {
    const NAME: &'static str = "wrap";
    type Output = Dynamic;

    fn call(self) -> Result<Dynamic, Diagnostic> {
        Ok(Dynamic::from_json(
            &json!({ "value": self.value.to_json() }),
        ))
    }
}
