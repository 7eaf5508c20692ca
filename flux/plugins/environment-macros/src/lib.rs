//! The attribute `#[keys]`, for the structs of an environment's file, and `built_from!`, for its
//! key `release`.

mod checkout;

use std::path::PathBuf;

use proc_macro::TokenStream;
use quote::{ToTokens as _, quote};
use syn::{Attribute, Error, Field, ItemStruct, parse_macro_input, parse_quote};

/// Requires `#[change(VARIANT)]` on each field that is a key, with a variant of the enum `Change`
/// that is in scope. The value becomes the keyword `x-change` of the key's JSON Schema.
///
/// Put it before `#[derive(JsonSchema)]`.
#[proc_macro_attribute]
pub fn keys(_options: TokenStream, item: TokenStream) -> TokenStream {
    let mut item = parse_macro_input!(item as ItemStruct);
    let declared = item.fields.iter_mut().map(declare);
    let errors: Vec<Error> = declared.filter_map(Result::err).collect();
    let mut output = item.into_token_stream();
    output.extend(errors.iter().map(Error::to_compile_error));
    output.into()
}

/// Expands to the HTTPS URL and the commit of the checkout that is compiled, as an
/// `Option<(&str, &str)>`.
///
/// After a new commit, Cargo compiles only the program that has this macro again. With a build
/// script, it would also compile all tests of that program.
#[proc_macro]
pub fn built_from(_input: TokenStream) -> TokenStream {
    let folder = PathBuf::from(std::env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default());
    let origin = checkout::origin(&folder).map_or_else(
        || quote!(None),
        |(url, commit)| quote!(Some((#url, #commit))),
    );
    let files = checkout::watched_files(&folder);
    let files = files.iter().filter_map(|file| file.to_str());
    // Cargo watches included files. An unnamed constant does not get into the program.
    quote!({ #(const _: &[u8] = include_bytes!(#files);)* #origin }).into()
}

fn declare(field: &mut Field) -> syn::Result<()> {
    let is_declaration = |attribute: &&mut Attribute| attribute.path().is_ident("change");
    if let Some(attribute) = field.attrs.iter_mut().find(is_declaration) {
        let variant = attribute.meta.require_list()?.tokens.clone();
        *attribute = parse_quote!(#[schemars(extend("x-change" = Change::#variant))]);
        return Ok(());
    }
    let is_no_key = |attribute: &Attribute| {
        *attribute == parse_quote!(#[serde(skip)]) || *attribute == parse_quote!(#[serde(flatten)])
    };
    if field.attrs.iter().any(is_no_key) {
        return Ok(());
    }
    Err(Error::new_spanned(
        &field.ident,
        "this key does not say how it may change. Add `#[change(Free)]`, or another variant of `Change`",
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_key_without_a_declaration_is_an_error() {
        let mut item: ItemStruct = parse_quote! {
            struct Keys {
                #[change(Free)]
                declared: u32,
                #[serde(flatten)]
                inner: Other,
                #[serde(default)]
                forgotten: u32,
            }
        };
        let results = item.fields.iter_mut().map(|field| declare(field).is_ok());
        assert_eq!(results.collect::<Vec<_>>(), [true, true, false]);
    }
}
