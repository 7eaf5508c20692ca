//! The derive macros of `tf-provider`, which re-exports them.

mod errors;
mod fields;
mod model;
mod object;
mod options;

use proc_macro::TokenStream;
use syn::{DeriveInput, parse_macro_input};

/// Implements `Model` for a struct that represents a block: of a resource, data source or provider,
/// or a nested block.
///
/// Doc comments become descriptions, in Markdown. The default of an attribute and
/// `requires_replace` are added to its description. Each field has the type `Value<…>` and one of
/// these attributes:
///
/// - `#[attr(…)]` declares an attribute. It needs `required`, `optional`, `computed`,
///   `optional, computed`, or `default = …`, which implies `optional, computed`. Other options:
///   - `sensitive` hides the value in Terraform's output.
///   - `requires_replace` replaces the resource when the value changes.
///   - `validate = function` calls a `fn(&T) -> Result<(), String>` with known values. Can be
///     repeated.
///   - `deprecated = "…"` shows a message that says what to use instead.
/// - `#[block]` declares a nested block. The type in `Value<…>` sets how many there can be: `M` for
///   at most one, `Vec<M>` for a list, `Set<M>` for a set, `BTreeMap<String, M>` for labelled
///   blocks, `GroupBlock<M>` for one that is never null. Options:
///   - `requires_replace` replaces the resource when a block is added or removed.
///   - `validate = function`, as for attributes.
///   - `min_items = …` and `max_items = …` limit the number of blocks in a list or set.
#[proc_macro_derive(Model, attributes(attr, block))]
pub fn model(input: TokenStream) -> TokenStream {
    model::derive(&parse_macro_input!(input as DeriveInput)).into()
}

/// Implements `AttributeValue` for a struct, which becomes an object type. Each field has the type
/// `Value<…>`.
#[proc_macro_derive(Object)]
pub fn object(input: TokenStream) -> TokenStream {
    object::derive(&parse_macro_input!(input as DeriveInput)).into()
}
