//! Generates the code of `#[derive(Arguments)]`.

use proc_macro2::TokenStream;
use quote::quote;
use syn::DeriveInput;

use crate::errors::Errors;
use crate::fields;

pub(crate) fn derive(input: &DeriveInput) -> TokenStream {
    let mut errors = Errors::default();
    let ident = &input.ident;
    let description = fields::doc_comment(&input.attrs);
    if description.is_empty() {
        errors.at(
            ident,
            "add a doc comment, which becomes the function's description",
        );
    }
    let mut parameters = Vec::new();
    let mut reads = Vec::new();
    for field in fields::named_fields(input, &mut errors) {
        let (Some(ident), ty) = (&field.ident, &field.ty) else {
            continue;
        };
        let name = fields::terraform_name(ident);
        let doc = fields::doc_comment(&field.attrs);
        if doc.is_empty() {
            errors.at(
                ident,
                "add a doc comment, which becomes the parameter's description",
            );
        }
        let parameter = quote!(<#ty as ::tf_provider::__private::ParameterField>);
        parameters.push(quote!(#parameter::parameter(#name, #doc)));
        reads.push(quote!(#ident: #parameter::take(&mut arguments, &::tf_provider::path!(#name))?));
    }
    errors.generate_if_empty(|| {
        quote! {
            #[automatically_derived]
            #[allow(clippy::all, clippy::pedantic, unused_variables, unused_mut)]
            impl ::tf_provider::Arguments for #ident {
                fn signature() -> ::tf_provider::__private::Signature {
                    ::tf_provider::__private::Signature {
                        description: ::std::string::String::from(#description),
                        parameters: ::std::vec![#(#parameters),*],
                    }
                }

                fn read(
                    arguments: ::std::vec::Vec<::tf_provider::__private::Cty>,
                ) -> ::std::result::Result<Self, ::tf_provider::__private::Diagnostic> {
                    let mut arguments = ::std::iter::IntoIterator::into_iter(arguments);
                    ::std::result::Result::Ok(Self { #(#reads,)* })
                }
            }
        }
    })
}
