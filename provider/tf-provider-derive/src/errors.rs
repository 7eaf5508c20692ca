//! Collects errors, so that the compiler reports all of them at once.

use proc_macro2::TokenStream;

/// The errors so far.
#[derive(Default)]
pub(crate) struct Errors(Option<syn::Error>);

impl Errors {
    pub(crate) fn push(&mut self, error: syn::Error) {
        match &mut self.0 {
            Some(first) => first.combine(error),
            None => self.0 = Some(error),
        }
    }

    /// Adds an error at the location of `tokens`.
    pub(crate) fn at(&mut self, tokens: impl quote::ToTokens, message: impl std::fmt::Display) {
        self.push(syn::Error::new_spanned(tokens, message));
    }

    /// Returns the result of `generate` if there are no errors. Otherwise, returns the errors as
    /// code for the compiler.
    pub(crate) fn generate_if_empty(self, generate: impl FnOnce() -> TokenStream) -> TokenStream {
        match self.0 {
            Some(error) => error.into_compile_error(),
            None => generate(),
        }
    }
}
