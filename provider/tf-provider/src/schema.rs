//! Schemas: the attributes and nested blocks of a block. They are sent to Terraform and used for
//! planning.

use std::collections::BTreeMap;

use crate::cty::{Cty, Type};
use crate::path::Path;

/// The schema of a block: of a resource, data source or provider, or a nested block.
#[derive(Clone, Debug, Default)]
pub struct Block {
    /// Description in Markdown.
    pub description: String,
    /// Attributes by name.
    pub attributes: BTreeMap<String, Attribute>,
    /// Nested blocks by name.
    pub blocks: BTreeMap<String, NestedBlock>,
}

/// The schema of an attribute.
#[derive(Clone, Debug)]
pub struct Attribute {
    /// Type of the value.
    pub ty: Type,
    /// Description in Markdown.
    pub description: String,
    /// Whether the configuration must set the attribute.
    pub required: bool,
    /// Whether the configuration can set the attribute.
    pub optional: bool,
    /// Whether the provider sets the attribute if the configuration does not.
    pub computed: bool,
    /// Whether Terraform hides the value in its output.
    pub sensitive: bool,
    /// Deprecation message: what to use instead.
    pub deprecated: Option<String>,
    /// Whether a change replaces the resource.
    pub requires_replace: bool,
    /// Value if the configuration does not set the attribute.
    pub default: Option<Cty>,
    /// Whether a computed value keeps its prior value in the plan of an update.
    pub stable: bool,
    /// Whether the value is in no plan and no state.
    pub write_only: bool,
    /// Whether the value is part of the resource's identity.
    pub identity: bool,
    /// Whether the configuration can have null elements in lists and sets.
    pub null_elements: bool,
    /// Converts a value to the attribute's Rust type and back. Two values mean the same if that
    /// makes them equal. Returns `None` if the type cannot hold the value.
    pub normalize: fn(&Cty) -> Option<Cty>,
}

/// The signature of a function.
#[derive(Clone, Debug)]
pub struct Signature {
    /// Description in Markdown. Its first paragraph is the summary.
    pub description: String,
    /// Parameters in their order.
    pub parameters: Vec<Parameter>,
}

/// A parameter of a function.
#[derive(Clone, Debug)]
pub struct Parameter {
    /// Name in errors and in the documentation.
    pub name: &'static str,
    /// Description in Markdown.
    pub description: &'static str,
    /// Type of each argument.
    pub ty: Type,
    /// Whether an argument can be null.
    pub allows_null: bool,
    /// Whether the parameter takes all remaining arguments.
    pub is_variadic: bool,
}

/// The schema of a nested block.
#[derive(Clone, Debug)]
pub struct NestedBlock {
    /// Schema of each block.
    pub block: Block,
    /// How blocks of this name are collected.
    pub nesting: Nesting,
    /// Minimum number of blocks, for lists and sets.
    pub min_items: i64,
    /// Maximum number of blocks, for lists and sets. 0 means any number.
    pub max_items: i64,
    /// Whether adding or removing a block replaces the resource.
    pub requires_replace: bool,
    /// The attribute that identifies a block in a list or set.
    pub key: Option<&'static str>,
}

/// How nested blocks of the same name are collected into a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Nesting {
    /// At most one block. Null if there is none.
    Single,
    /// At most one block. An object with null attributes if there is none.
    Group,
    /// A list of blocks. Empty if there is none.
    List,
    /// A set of blocks. Empty if there is none.
    Set,
    /// A map of blocks by label. Empty if there is none.
    Map,
}

/// Appends the default and the effect of a change to a description, because the protocol has no
/// fields for them.
pub fn description(text: &str, default: Option<&Cty>, requires_replace: bool) -> String {
    let default = default.map(|value| format!("Defaults to `{}`.", format_default(value)));
    let replace = requires_replace.then(|| "A change replaces the resource.".to_owned());
    let parts = [
        Some(text.to_owned()).filter(|text| !text.is_empty()),
        default,
        replace,
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join(" ")
}

/// Formats a default as an HCL expression, but strings without quotes.
fn format_default(value: &Cty) -> String {
    match value {
        Cty::String(text) if !text.is_empty() => text.clone(),
        value => format_hcl(value),
    }
}

fn format_hcl(value: &Cty) -> String {
    match value {
        Cty::Null => "null".to_owned(),
        // Defaults are always known.
        Cty::Unknown(_) => "(known after apply)".to_owned(),
        Cty::Bool(value) => value.to_string(),
        Cty::Number(number) => number.to_string(),
        Cty::String(text) => format!("{text:?}"),
        Cty::List(elements) => format!(
            "[{}]",
            elements
                .iter()
                .map(format_hcl)
                .collect::<Vec<_>>()
                .join(", ")
        ),
        Cty::Map(entries) if entries.is_empty() => "{}".to_owned(),
        Cty::Map(entries) => {
            let entries: Vec<String> = entries
                .iter()
                .map(|(key, value)| format!("{key} = {}", format_hcl(value)))
                .collect();
            format!("{{ {} }}", entries.join(", "))
        }
        Cty::Dynamic(_, value) => format_hcl(value),
    }
}

impl Block {
    /// Returns the type of the block's value.
    pub fn ty(&self) -> Type {
        let attributes = self
            .attributes
            .iter()
            .map(|(name, attribute)| (name.clone(), attribute.ty.clone()));
        let blocks = self
            .blocks
            .iter()
            .map(|(name, nested)| (name.clone(), nested.ty()));
        Type::Object(attributes.chain(blocks).collect())
    }

    /// Returns the value of an empty block.
    pub fn empty(&self) -> Cty {
        let attributes = self.attributes.keys().map(|name| (name.clone(), Cty::Null));
        let blocks = self
            .blocks
            .iter()
            .map(|(name, nested)| (name.clone(), nested.absent()));
        Cty::Map(attributes.chain(blocks).collect())
    }

    /// Returns the attributes that form the identity of a resource.
    pub(crate) fn identity(&self) -> Self {
        let mut attributes = self.attributes.clone();
        attributes.retain(|_, attribute| attribute.identity);
        Self {
            attributes,
            ..Self::default()
        }
    }

    /// Adds the attributes and blocks that `value` lacks, as null or empty collections.
    pub(crate) fn fill_missing(&self, value: Cty) -> Cty {
        let Cty::Map(mut entries) = value else {
            return value;
        };
        let mut filled = BTreeMap::new();
        for name in self.attributes.keys() {
            filled.insert(name.clone(), entries.remove(name).unwrap_or_default());
        }
        for (name, nested) in &self.blocks {
            let value = match (nested.nesting, entries.remove(name)) {
                (_, None | Some(Cty::Null)) => nested.absent(),
                (Nesting::Single | Nesting::Group, Some(value)) => nested.block.fill_missing(value),
                (Nesting::List | Nesting::Set, Some(Cty::List(blocks))) => Cty::List(
                    blocks
                        .into_iter()
                        .map(|block| nested.block.fill_missing(block))
                        .collect(),
                ),
                (Nesting::Map, Some(Cty::Map(blocks))) => Cty::Map(
                    blocks
                        .into_iter()
                        .map(|(label, block)| (label, nested.block.fill_missing(block)))
                        .collect(),
                ),
                (_, Some(other)) => other,
            };
            filled.insert(name.clone(), value);
        }
        Cty::Map(filled)
    }
}

impl NestedBlock {
    /// Returns the blocks in `value` with their paths. Blocks in a set have the path of the set.
    pub(crate) fn blocks<'v>(&self, value: &'v Cty, path: &Path) -> Vec<(Path, &'v Cty)> {
        match (self.nesting, value) {
            (Nesting::List, Cty::List(blocks)) => (0_usize..)
                .map(|index| path.clone().element(index))
                .zip(blocks)
                .collect(),
            (Nesting::Set, Cty::List(blocks)) => {
                blocks.iter().map(|block| (path.clone(), block)).collect()
            }
            (Nesting::Map, Cty::Map(blocks)) => blocks
                .iter()
                .map(|(label, block)| (path.clone().element(label), block))
                .collect(),
            (_, Cty::Map(_)) if *value != self.absent() => vec![(path.clone(), value)],
            _ => Vec::new(),
        }
    }

    /// Returns the type of the value that collects all blocks of this name.
    pub fn ty(&self) -> Type {
        let block = self.block.ty();
        match self.nesting {
            Nesting::Single | Nesting::Group => block,
            Nesting::List => Type::List(Box::new(block)),
            Nesting::Set => Type::Set(Box::new(block)),
            Nesting::Map => Type::Map(Box::new(block)),
        }
    }

    /// Returns the value that represents an omitted block: null, an empty collection, or an object
    /// with null attributes.
    pub fn absent(&self) -> Cty {
        match self.nesting {
            Nesting::Single => Cty::Null,
            Nesting::Group => self.block.empty(),
            Nesting::List | Nesting::Set => Cty::List(Vec::new()),
            Nesting::Map => Cty::Map(BTreeMap::new()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn descriptions_end_with_the_default() {
        let text = |text: &str| Cty::String(text.to_owned());
        let describe = |default: Cty| description("A size.", Some(&default), false);
        assert_eq!(describe(Cty::Bool(false)), "A size. Defaults to `false`.");
        assert_eq!(describe(Cty::Number(3.into())), "A size. Defaults to `3`.");
        assert_eq!(describe(text("gp3")), "A size. Defaults to `gp3`.");
        assert_eq!(describe(text("")), "A size. Defaults to `\"\"`.");
        assert_eq!(
            describe(Cty::List(vec![text("a"), text("b")])),
            "A size. Defaults to `[\"a\", \"b\"]`."
        );
        assert_eq!(
            describe(Cty::Map(BTreeMap::new())),
            "A size. Defaults to `{}`."
        );
        assert_eq!(
            describe(Cty::Map([("a".to_owned(), Cty::Bool(true))].into())),
            "A size. Defaults to `{ a = true }`."
        );
    }

    #[test]
    fn descriptions_say_if_a_change_replaces_the_resource() {
        let default = Cty::Bool(true);
        assert_eq!(description("A size.", None, false), "A size.");
        assert_eq!(
            description("A size.", None, true),
            "A size. A change replaces the resource."
        );
        assert_eq!(
            description("A size.", Some(&default), true),
            "A size. Defaults to `true`. A change replaces the resource."
        );
        assert_eq!(
            description("", Some(&default), false),
            "Defaults to `true`."
        );
    }
}
