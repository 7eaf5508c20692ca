//! The [`Function`] trait.

use crate::diagnostics::Diagnostic;
use crate::model::AttributeValue;
use crate::model::arguments::Arguments;

/// A function that configurations call as `provider::PROVIDER::NAME(…)`. It has no access to the
/// provider's configuration, and must always return the same result for the same arguments.
///
/// ```
/// use tf_provider::{Arguments, Diagnostic, Function, path};
///
/// /// Returns the extension of a file.
/// #[derive(Arguments)]
/// struct Extension {
///     /// Name of the file.
///     name: String,
/// }
///
/// impl Function for Extension {
///     const NAME: &'static str = "extension";
///     type Output = String;
///
///     fn call(self) -> Result<String, Diagnostic> {
///         match self.name.rsplit_once('.') {
///             Some((_, extension)) => Ok(extension.to_owned()),
///             None => Err(Diagnostic::error("The name has no dot").at(path!("name"))),
///         }
///     }
/// }
/// ```
pub trait Function: Arguments + 'static {
    /// Name of the function.
    const NAME: &'static str;

    /// Type of the result.
    type Output: AttributeValue;

    /// Computes the result. All arguments are known. Terraform highlights the argument whose name
    /// is the path of the error.
    fn call(self) -> Result<Self::Output, Diagnostic>;
}
