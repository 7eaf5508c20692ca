//! Generates the code of `#[derive(Object)]`.

use proc_macro2::TokenStream;
use quote::quote;
use syn::DeriveInput;

use crate::errors::Errors;
use crate::fields;

pub(crate) fn derive(input: &DeriveInput) -> TokenStream {
    let mut errors = Errors::default();
    let fields = fields::named_fields(input, &mut errors);
    errors.generate_if_empty(|| {
        let ident = &input.ident;
        let idents: Vec<_> = fields
            .iter()
            .filter_map(|field| field.ident.as_ref())
            .collect();
        let names: Vec<_> = idents
            .iter()
            .map(|ident| fields::terraform_name(ident))
            .collect();
        let types: Vec<_> = fields.iter().map(|field| &field.ty).collect();
        quote! {
            #[automatically_derived]
            #[allow(clippy::all, clippy::pedantic, unused_variables, unused_mut)]
            impl ::tf_provider::__private::AttributeValue for #ident {
                fn ty() -> ::tf_provider::__private::Type {
                    ::tf_provider::__private::Type::object(::std::vec![#((
                        #names,
                        <<#types as ::tf_provider::__private::AttributeField>::Inner
                            as ::tf_provider::__private::AttributeValue>::ty(),
                    ),)*])
                }

                fn from_cty(
                    value: ::tf_provider::__private::Cty,
                    path: &::tf_provider::__private::Path,
                ) -> ::std::result::Result<Self, ::tf_provider::__private::Diagnostic> {
                    let mut reader = ::tf_provider::__private::ObjectReader::new(value, path)?;
                    ::std::result::Result::Ok(Self { #(#idents: reader.read_attribute(#names)?,)* })
                }

                fn to_cty(&self) -> ::tf_provider::__private::Cty {
                    ::tf_provider::__private::Cty::object(::std::vec![#((
                        #names,
                        ::tf_provider::__private::AttributeField::write(&self.#idents),
                    ),)*])
                }
            }
        }
    })
}
