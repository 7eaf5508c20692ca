//! The derive macros of `inferadb-tf-provider`, which re-exports them.

mod arguments;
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
///   - `deprecated = "…"` shows a warning that says what to use instead.
///   - `stable` keeps a computed value known in the plan of an update. Use it for IDs and other
///     values that an update does not change. `requires_replace` and `identity` imply it.
///   - `write_only` passes the value to plans, creates and updates, but never stores it. A new
///     value alone causes no update, so add an attribute for its version.
///   - `identity` makes the value part of the resource's identity, which imports and list resources
///     use.
///   - `null_elements` allows null in the attribute's lists and sets.
/// - `#[block]` declares a nested block. The type in `Value<…>` sets how many there can be: `M` for
///   at most one, `Vec<M>` for a list, `Set<M>` for a set, `BTreeMap<String, M>` for labelled
///   blocks, `GroupBlock<M>` for one that is never null. Options:
///   - `requires_replace` replaces the resource when a block is added or removed.
///   - `validate = function`, as for attributes.
///   - `min_items = …` and `max_items = …` limit the number of blocks in a list or set.
///   - `key = "…"` names the required attribute that identifies a block in a list or set. Without
///     it, a changed block counts as new, and its `stable` values become unknown.
///
/// A block `timeouts` of the type `Timeouts` sets the timeouts of a resource.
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

/// Implements `Arguments` for a struct whose fields are the parameters of a function, in their
/// order. Doc comments become descriptions.
///
/// A field has an attribute type without `Value`, such as `String`. `Option<T>` allows null, and
/// the last field can be `Variadic<T>`.
#[proc_macro_derive(Arguments)]
pub fn arguments(input: TokenStream) -> TokenStream {
    arguments::derive(&parse_macro_input!(input as DeriveInput)).into()
}
