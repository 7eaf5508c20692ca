//! Reads the fields of models and objects, and generates the code for each field of a model.

use proc_macro2::TokenStream;
use quote::quote;
use syn::ext::IdentExt;
use syn::{Attribute, Data, DeriveInput, Expr, ExprLit, Field, Fields, Ident, Lit, Meta, Type};

use crate::errors::Errors;
use crate::options::{Kind, Options};

/// A field of a model.
pub(crate) struct ModelField {
    pub(crate) ident: Ident,
    /// Name in Terraform.
    pub(crate) name: String,
    pub(crate) ty: Type,
    pub(crate) doc: String,
    pub(crate) kind: Kind,
    pub(crate) options: Options,
}

/// Returns the fields of a struct with named fields and without type parameters.
pub(crate) fn named_fields<'a>(input: &'a DeriveInput, errors: &mut Errors) -> Vec<&'a Field> {
    if !input.generics.params.is_empty() {
        errors.at(
            &input.generics,
            "type parameters are not supported, because a schema has a fixed type",
        );
    }
    match &input.data {
        Data::Struct(data) => match &data.fields {
            Fields::Named(fields) => return fields.named.iter().collect(),
            Fields::Unnamed(fields) => errors.at(fields, "name the fields after their attributes"),
            Fields::Unit => return Vec::new(),
        },
        Data::Enum(data) => errors.at(data.enum_token, "use a struct: Terraform has no enums"),
        Data::Union(data) => errors.at(data.union_token, "use a struct: Terraform has no unions"),
    }
    Vec::new()
}

/// Reads a field of a model.
pub(crate) fn model_field(field: &Field, errors: &mut Errors) -> Option<ModelField> {
    let ident = field.ident.clone()?;
    let declarations: Vec<(&Attribute, Kind)> = field
        .attrs
        .iter()
        .filter_map(|attribute| {
            if attribute.path().is_ident("attr") {
                Some((attribute, Kind::Attribute))
            } else if attribute.path().is_ident("block") {
                Some((attribute, Kind::Block))
            } else {
                None
            }
        })
        .collect();
    let [(declaration, kind)] = declarations.as_slice() else {
        errors.at(&ident, "add either `#[attr(…)]` or `#[block]`");
        return None;
    };
    let options = Options::parse(declaration, *kind, errors);
    let doc = doc_comment(&field.attrs);
    if doc.is_empty() && *kind == Kind::Attribute {
        errors.at(
            &ident,
            "add a doc comment, which becomes the attribute's description",
        );
    }
    Some(ModelField {
        name: terraform_name(&ident),
        ident,
        ty: field.ty.clone(),
        doc,
        kind: *kind,
        options,
    })
}

/// Returns the name of the field in Terraform.
pub(crate) fn terraform_name(ident: &Ident) -> String {
    ident.unraw().to_string()
}

/// Returns the doc comment as Markdown, with each paragraph on one line.
pub(crate) fn doc_comment(attributes: &[Attribute]) -> String {
    let lines: Vec<String> = attributes
        .iter()
        .filter(|attribute| attribute.path().is_ident("doc"))
        .filter_map(|attribute| match &attribute.meta {
            Meta::NameValue(doc) => match &doc.value {
                Expr::Lit(ExprLit {
                    lit: Lit::Str(text),
                    ..
                }) => Some(text.value()),
                _ => None,
            },
            _ => None,
        })
        .flat_map(|text| {
            text.split('\n')
                .map(|line| line.trim_prefix(' ').to_owned())
                .collect::<Vec<_>>()
        })
        .collect();
    let mut text = String::new();
    let mut previous = "";
    let mut is_in_code_block = false;
    for line in &lines {
        let is_fence = line.trim_start().starts_with("```");
        let is_prose = !is_in_code_block && !is_fence;
        text.push(if is_prose && continues_paragraph(previous, line) {
            ' '
        } else {
            '\n'
        });
        text.push_str(line);
        if is_fence {
            is_in_code_block = !is_in_code_block;
        }
        previous = line;
    }
    text.trim().to_owned()
}

/// Returns whether `line` continues the paragraph of the line before it, and does not start a list
/// item, table row or similar.
fn continues_paragraph(previous: &str, line: &str) -> bool {
    let starts_with_any =
        |line: &str, marks: &[&str]| marks.iter().any(|mark| line.starts_with(mark));
    let after_digits = line.trim_start_matches(|c: char| c.is_ascii_digit());
    let is_numbered =
        after_digits.len() < line.len() && starts_with_any(after_digits, &[". ", ") "]);
    !previous.is_empty()
        && !starts_with_any(previous, &["#", "|", "```"])
        && !previous.ends_with("  ")
        && !line.is_empty()
        && !is_numbered
        && !starts_with_any(line, &[" ", "\t", "#", "|", ">", "- ", "* ", "+ "])
}

impl ModelField {
    /// Generates statements that add the field to the schema `block`.
    pub(crate) fn schema(&self) -> TokenStream {
        let Self {
            name,
            ty,
            doc,
            options,
            ..
        } = self;
        let requires_replace = options.requires_replace;
        if self.kind == Kind::Block {
            let set_description = (!doc.is_empty())
                .then(|| quote!(nested.block.description = ::std::string::String::from(#doc);));
            let min_items = options.min_items.iter();
            let max_items = options.max_items.iter();
            let key = options.key.iter();
            // Terraform would reject the schema of the whole provider.
            let check_nesting = (options.min_items.is_some() || options.max_items.is_some() || options.key.is_some()).then(|| {
                quote! {
                    const _: () = ::std::assert!(
                        ::std::matches!(
                            <<#ty as ::tf_provider::__private::BlockField>::Inner as ::tf_provider::__private::BlockValue>::NESTING,
                            ::tf_provider::__private::Nesting::List | ::tf_provider::__private::Nesting::Set
                        ),
                        "`key`, `min_items` and `max_items` need a `Vec` or `Set` of blocks"
                    );
                }
            });
            return quote! {
                #check_nesting
                let mut nested = <#ty as ::tf_provider::__private::BlockField>::nested();
                #set_description
                nested.requires_replace = #requires_replace;
                #(nested.min_items = #min_items;)*
                #(nested.max_items = #max_items;)*
                #(nested.key = ::std::option::Option::Some(#key);)*
                block.blocks.insert(::std::string::String::from(#name), nested);
            };
        }
        let Options {
            required,
            sensitive,
            write_only,
            identity,
            null_elements,
            ..
        } = *options;
        // If it became unknown, every update would replace the resource or lose its identity.
        let stable = options.stable || requires_replace || identity;
        let has_default = options.default.is_some();
        let optional = options.optional || has_default;
        let computed = options.computed || has_default;
        let default = if let Some(value) = options.default_value() {
            let inner = quote!(<#ty as ::tf_provider::__private::AttributeField>::Inner);
            quote!(::std::option::Option::Some({
                let default: #inner = #value;
                ::tf_provider::__private::AttributeValue::to_cty(&default)
            }))
        } else {
            quote!(::std::option::Option::None)
        };
        let deprecated = if let Some(message) = &options.deprecated {
            quote!(::std::option::Option::Some(::std::string::String::from(#message)))
        } else {
            quote!(::std::option::Option::None)
        };
        quote! {
            let default = #default;
            block.attributes.insert(::std::string::String::from(#name), ::tf_provider::__private::Attribute {
                ty: <<#ty as ::tf_provider::__private::AttributeField>::Inner as ::tf_provider::__private::AttributeValue>::ty(),
                description: ::tf_provider::__private::description(
                    #doc,
                    ::std::option::Option::as_ref(&default),
                    #requires_replace,
                ),
                required: #required,
                optional: #optional,
                computed: #computed,
                sensitive: #sensitive,
                deprecated: #deprecated,
                requires_replace: #requires_replace,
                default,
                stable: #stable,
                write_only: #write_only,
                identity: #identity,
                null_elements: #null_elements,
                normalize: <#ty as ::tf_provider::__private::AttributeField>::normalize,
            });
        }
    }

    /// Returns whether this is the framework's block `timeouts`.
    pub(crate) fn is_timeouts(&self) -> bool {
        let ty = &self.ty;
        self.name == "timeouts" && quote!(#ty).to_string().ends_with(" Timeouts >")
    }

    /// Generates the field of a struct expression, decoded with `reader`.
    pub(crate) fn read(&self) -> TokenStream {
        let Self { ident, name, .. } = self;
        match self.kind {
            Kind::Attribute => quote!(#ident: reader.read_attribute(#name)?),
            Kind::Block => quote!(#ident: reader.read_block(#name)?),
        }
    }

    /// Generates a map entry with the encoded field.
    pub(crate) fn write(&self) -> TokenStream {
        let Self { ident, name, .. } = self;
        match self.kind {
            Kind::Attribute => quote! {
                (#name, ::tf_provider::__private::AttributeField::write(&self.#ident))
            },
            Kind::Block => quote! {
                (#name, ::tf_provider::__private::BlockField::write(&self.#ident))
            },
        }
    }

    /// Generates statements that run the field's validators.
    pub(crate) fn validate(&self) -> TokenStream {
        let Self {
            ident,
            name,
            options,
            ..
        } = self;
        let validators = &options.validators;
        let nested = (self.kind == Kind::Block).then(|| {
            quote! {
                ::tf_provider::__private::BlockField::validate(&self.#ident, &path.clone().attribute(#name), diagnostics);
            }
        });
        quote! {
            #(::tf_provider::__private::run_validator(
                &self.#ident,
                |value| #validators(value),
                &path.clone().attribute(#name),
                diagnostics,
            );)*
            #nested
        }
    }
}
