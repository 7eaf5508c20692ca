//! The attribute that runs an acceptance test with Terraform and with OpenTofu.

use proc_macro::TokenStream;
use quote::quote;
use syn::punctuated::Punctuated;
use syn::{Ident, ItemFn, Token, parse_macro_input};

/// Turns `async fn NAME(kind: Kind)` into the tests `NAME::terraform` and `NAME::opentofu`.
///
/// Each option becomes a part of their names, by which `cargo xtask test` selects them:
///
/// | option | meaning |
/// | --- | --- |
/// | `docker` | The test needs a Docker engine. |
/// | `slow` | Only `make test-all` runs the test. |
/// | `smoke` | `make test` runs the test with OpenTofu too. |
#[proc_macro_attribute]
pub fn acceptance(options: TokenStream, function: TokenStream) -> TokenStream {
    let options = parse_macro_input!(options with Punctuated::<Ident, Token![,]>::parse_terminated);
    let function = parse_macro_input!(function as ItemFn);
    if let Some(unknown) = options.iter().find(|option| !["docker", "slow", "smoke"].iter().any(|known| *option == known)) {
        return syn::Error::new(unknown.span(), "expected `docker`, `slow` or `smoke`").into_compile_error().into();
    }

    let name = &function.sig.ident;
    let parents = options.iter().map(|_| quote!(super::));
    let body = quote!(#(#parents)* super::#name);
    let tests = quote! {
        #[tokio::test(flavor = "multi_thread")]
        #[ignore = "needs Terraform and Python"]
        async fn terraform() {
            Box::pin(#body(acceptance_tests::terraform::Kind::Terraform)).await;
        }

        #[tokio::test(flavor = "multi_thread")]
        #[ignore = "needs OpenTofu and Python"]
        async fn opentofu() {
            Box::pin(#body(acceptance_tests::terraform::Kind::OpenTofu)).await;
        }
    };
    let tests = options.iter().rev().fold(tests, |tests, option| quote!(mod #option { #tests }));
    quote!(#function mod #name { #tests }).into()
}
