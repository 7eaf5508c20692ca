//! Parses the options in `#[attr(…)]` and `#[block(…)]`.

use syn::meta::ParseNestedMeta;
use syn::{Attribute, Expr, Lit, LitInt, LitStr, Path};

use crate::errors::Errors;

/// The options of a field.
#[derive(Default)]
pub(crate) struct Options {
    pub(crate) required: bool,
    pub(crate) optional: bool,
    pub(crate) computed: bool,
    pub(crate) sensitive: bool,
    pub(crate) requires_replace: bool,
    pub(crate) stable: bool,
    pub(crate) write_only: bool,
    pub(crate) identity: bool,
    pub(crate) null_elements: bool,
    pub(crate) key: Option<LitStr>,
    pub(crate) default: Option<Expr>,
    pub(crate) validators: Vec<Path>,
    pub(crate) deprecated: Option<LitStr>,
    pub(crate) min_items: Option<LitInt>,
    pub(crate) max_items: Option<LitInt>,
}

/// What a field represents.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Attribute,
    Block,
}

impl Options {
    pub(crate) fn parse(attribute: &Attribute, kind: Kind, errors: &mut Errors) -> Self {
        let mut options = Self::default();
        if matches!(attribute.meta, syn::Meta::Path(_)) {
            if kind == Kind::Attribute {
                errors.at(attribute, ADD_REQUIRED_OPTIONAL_OR_COMPUTED);
            }
            return options;
        }
        let parsed = attribute.parse_nested_meta(|meta| options.parse_option(&meta, kind));
        match parsed {
            Err(error) => errors.push(error),
            Ok(()) if kind == Kind::Attribute => options.check_who_sets_value(attribute, errors),
            Ok(()) => {}
        }
        options
    }

    fn parse_option(&mut self, meta: &ParseNestedMeta<'_>, kind: Kind) -> syn::Result<()> {
        let name = meta.path.get_ident().map_or_default(ToString::to_string);
        match (kind, name.as_str()) {
            (Kind::Attribute, "required") => self.required = true,
            (Kind::Attribute, "optional") => self.optional = true,
            (Kind::Attribute, "computed") => self.computed = true,
            (Kind::Attribute, "sensitive") => self.sensitive = true,
            (Kind::Attribute, "stable") => self.stable = true,
            (Kind::Attribute, "write_only") => self.write_only = true,
            (Kind::Attribute, "identity") => self.identity = true,
            (Kind::Attribute, "null_elements") => self.null_elements = true,
            (Kind::Block, "key") => self.key = Some(meta.value()?.parse()?),
            (Kind::Attribute, "default") => self.default = Some(meta.value()?.parse()?),
            (Kind::Attribute, "deprecated") => self.deprecated = Some(meta.value()?.parse()?),
            (Kind::Block, "min_items") => self.min_items = Some(meta.value()?.parse()?),
            (Kind::Block, "max_items") => self.max_items = Some(meta.value()?.parse()?),
            (_, "validate") => self.validators.push(meta.value()?.parse()?),
            (_, "requires_replace") => self.requires_replace = true,
            (Kind::Attribute, _) => {
                return Err(meta.error(
                    "unknown option: expected `required`, `optional`, `computed`, `sensitive`, \
                     `stable`, `write_only`, `identity`, `null_elements`, \
                     `requires_replace`, `default = …`, `validate = …` or `deprecated = \"…\"`",
                ));
            }
            (Kind::Block, _) => {
                return Err(meta.error(
                    "unknown option: expected `requires_replace`, `validate = …`, `key = \"…\"`, \
                     `min_items = …` or `max_items = …`",
                ));
            }
        }
        Ok(())
    }

    /// Checks the options that say who sets an attribute: the configuration, the provider or both.
    fn check_who_sets_value(&self, attribute: &Attribute, errors: &mut Errors) {
        if !(self.required || self.optional || self.computed || self.default.is_some()) {
            errors.at(attribute, ADD_REQUIRED_OPTIONAL_OR_COMPUTED);
        }
        if self.required && (self.optional || self.computed || self.default.is_some()) {
            errors.at(
                attribute,
                "`required` cannot be combined with `optional`, `computed` or `default`",
            );
        }
        let has_default = self.default.is_some();
        if self.stable && (!self.computed || has_default) {
            errors.at(attribute, "`stable` needs `computed`, without `default`");
        }
        if self.write_only
            && (self.computed || has_default || self.requires_replace || self.identity)
        {
            errors.at(
                attribute,
                "a `write_only` value is not stored, so it cannot be combined with `computed`, \
                 `default`, `requires_replace` or `identity`",
            );
        }
        let can_change = (self.required || self.optional || has_default) && !self.requires_replace;
        if self.identity && (can_change || self.sensitive) {
            errors.at(
                attribute,
                "an `identity` is public and never changes: it cannot be `sensitive`, and needs \
                 `requires_replace` unless it is only `computed`",
            );
        }
    }

    /// Returns the default as an expression of the attribute's type.
    pub(crate) fn default_value(&self) -> Option<proc_macro2::TokenStream> {
        self.default.as_ref().map(|default| match default {
            Expr::Lit(literal) if matches!(literal.lit, Lit::Str(_)) => {
                quote::quote!(::std::string::String::from(#literal))
            }
            default => quote::quote!(#default),
        })
    }
}

const ADD_REQUIRED_OPTIONAL_OR_COMPUTED: &str =
    "add `required`, `optional`, `computed`, `optional, computed` or `default = …`";
