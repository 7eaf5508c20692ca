//! Generates the code of `#[derive(Model)]`.

use proc_macro2::TokenStream;
use quote::quote;
use syn::DeriveInput;

use crate::errors::Errors;
use crate::fields::{self, ModelField};

pub(crate) fn derive(input: &DeriveInput) -> TokenStream {
    let mut errors = Errors::default();
    let fields = fields::named_fields(input, &mut errors);
    let fields: Vec<ModelField> = fields
        .into_iter()
        .filter_map(|field| fields::model_field(field, &mut errors))
        .collect();
    let description = fields::doc_comment(&input.attrs);
    if description.is_empty() {
        errors.at(
            &input.ident,
            "add a doc comment, which becomes the block's description",
        );
    }
    errors.generate_if_empty(|| generate(input, &fields, &description))
}

fn generate(input: &DeriveInput, fields: &[ModelField], description: &str) -> TokenStream {
    let ident = &input.ident;
    let schema = fields.iter().map(ModelField::schema);
    let read = fields.iter().map(ModelField::read);
    let write = fields.iter().map(ModelField::write);
    let validate = fields.iter().map(ModelField::validate);
    let names = fields.iter().map(|field| &field.name);
    let timeouts = fields.iter().any(ModelField::is_timeouts).then(|| {
        quote! {
            fn timeouts_block(&self) -> &::tf_provider::Value<::tf_provider::Timeouts> {
                &self.timeouts
            }
        }
    });
    quote! {
        #[automatically_derived]
        #[allow(clippy::all, clippy::pedantic, unused_variables, unused_mut)]
        impl ::tf_provider::__private::BlockValue for #ident {
            const NESTING: ::tf_provider::__private::Nesting = ::tf_provider::__private::Nesting::Single;

            fn schema() -> ::tf_provider::__private::Block {
                let mut block = ::tf_provider::__private::Block {
                    description: ::std::string::String::from(#description),
                    ..::std::default::Default::default()
                };
                #(#schema)*
                block
            }

            fn from_cty(
                value: ::tf_provider::__private::Cty,
                path: &::tf_provider::__private::Path,
            ) -> ::std::result::Result<Self, ::tf_provider::__private::Diagnostic> {
                let mut reader = ::tf_provider::__private::ObjectReader::new(value, path)?;
                ::std::result::Result::Ok(Self { #(#read,)* })
            }

            fn to_cty(&self) -> ::tf_provider::__private::Cty {
                ::tf_provider::__private::Cty::object(::std::vec![#(#write,)*])
            }

            fn absent() -> ::tf_provider::Value<Self> {
                ::tf_provider::Value::Null
            }

            fn validate(
                &self,
                path: &::tf_provider::__private::Path,
                diagnostics: &mut ::tf_provider::__private::Diagnostics,
            ) {
                #(#validate)*
            }
        }

        #[automatically_derived]
        impl ::tf_provider::Model for #ident {
            const FIELDS: &'static [&'static str] = &[#(#names),*];
            #timeouts
        }
    }
}

#[cfg(test)]
mod tests {
    use proc_macro2::TokenTree;
    use syn::parse_quote;

    use super::*;

    /// Returns the compile errors.
    fn errors(input: &DeriveInput) -> Vec<String> {
        fn literals(tokens: TokenStream, errors: &mut Vec<String>) {
            for token in tokens {
                match token {
                    TokenTree::Group(group) => literals(group.stream(), errors),
                    TokenTree::Literal(literal) => {
                        errors.push(
                            syn::parse_str::<syn::LitStr>(&literal.to_string())
                                .unwrap()
                                .value(),
                        );
                    }
                    TokenTree::Ident(_) | TokenTree::Punct(_) => {}
                }
            }
        }
        let tokens = derive(input);
        assert!(
            tokens.to_string().contains("compile_error"),
            "no errors: {tokens}"
        );
        let mut errors = Vec::new();
        literals(tokens, &mut errors);
        errors
    }

    #[test]
    fn reports_all_errors_at_once() {
        let input = parse_quote! {
            struct Bad {
                /// Documented.
                undeclared: Value<String>,
                #[attr(required)]
                undocumented: Value<String>,
                /// Documented.
                #[attr(sensitive)]
                only_sensitive: Value<String>,
                /// Documented.
                #[attr(required, computed)]
                conflicting: Value<String>,
                /// Documented.
                #[attr(optional, requiredd)]
                misspelled: Value<String>,
                #[block(sensitive)]
                block: Value<Other>,
                /// Documented.
                #[attr(optional)]
                #[block]
                both: Value<String>,
            }
        };
        assert_eq!(
            errors(&input),
            [
                "add either `#[attr(…)]` or `#[block]`",
                "add a doc comment, which becomes the attribute's description",
                "add `required`, `optional`, `computed`, `optional, computed` or `default = …`",
                "`required` cannot be combined with `optional`, `computed` or `default`",
                "unknown option: expected `required`, `optional`, `computed`, `sensitive`, \
                 `stable`, `write_only`, `identity`, `null_elements`, \
                 `requires_replace`, `default = …`, `validate = …` or `deprecated = \"…\"`",
                "unknown option: expected `requires_replace`, `validate = …`, `key = \"…\"`, \
                     `min_items = …` or `max_items = …`",
                "add either `#[attr(…)]` or `#[block]`",
                "add a doc comment, which becomes the block's description",
            ]
        );
    }

    #[test]
    fn rejects_enums_tuple_structs_and_generics() {
        let missing_doc = "add a doc comment, which becomes the block's description";
        assert_eq!(
            errors(&parse_quote! { enum Either { A, B } }),
            ["use a struct: Terraform has no enums", missing_doc]
        );
        assert_eq!(
            errors(&parse_quote! { struct Pair(String, String); }),
            ["name the fields after their attributes", missing_doc]
        );
        assert_eq!(
            errors(&parse_quote! { #[doc = " Documented."] struct Generic<T> { } }),
            ["type parameters are not supported, because a schema has a fixed type"]
        );
    }

    #[test]
    fn rejects_options_that_contradict_each_other() {
        for (options, start) in [
            (quote!(optional, stable), "`stable` needs"),
            (quote!(optional, computed, write_only), "a `write_only`"),
            (
                quote!(required, write_only, requires_replace),
                "a `write_only`",
            ),
            (quote!(required, identity), "an `identity`"),
            (quote!(computed, identity, sensitive), "an `identity`"),
        ] {
            let errors = errors(&parse_quote! {
                #[doc = " Documented."]
                struct Bad {
                    #[doc = " Documented."]
                    #[attr(#options)]
                    name: Value<String>,
                }
            });
            assert!(
                matches!(&errors[..], [error] if error.starts_with(start)),
                "{errors:?}"
            );
        }
    }

    #[test]
    fn rejects_attr_without_options() {
        let input = parse_quote! {
            #[doc = " Documented."]
            struct Bad {
                #[doc = " Documented."]
                #[attr]
                name: Value<String>,
            }
        };
        assert_eq!(
            errors(&input),
            ["add `required`, `optional`, `computed`, `optional, computed` or `default = …`"]
        );
    }

    #[test]
    fn joins_the_lines_of_each_paragraph() {
        let input: DeriveInput = parse_quote! {
            #[doc = " First line,"]
            #[doc = " second line"]
            #[doc = " 3 of them."]
            #[doc = ""]
            #[doc = " Another paragraph:"]
            #[doc = " - an item"]
            #[doc = " - another"]
            #[doc = ""]
            #[doc = " ```hcl"]
            #[doc = " a = 1"]
            #[doc = " b = 2"]
            #[doc = " ```"]
            #[doc = " After it."]
            #[doc = "   indented"]
            struct Good;
        };
        assert_eq!(
            fields::doc_comment(&input.attrs),
            "First line, second line 3 of them.\n\nAnother paragraph:\n- an item\n- another\n\n```hcl\na = 1\nb = 2\n```\nAfter \
             it.\n  indented"
        );
    }
}
