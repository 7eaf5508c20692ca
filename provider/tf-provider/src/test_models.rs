//! Models that unit tests share.

use std::collections::BTreeMap;

use crate::{GroupBlock, Model, Set, Value};

/// A block with every kind of attribute and nested block.
#[derive(Model, Clone, Debug, PartialEq, Default)]
pub(crate) struct Everything {
    /// An optional attribute.
    #[attr(optional, requires_replace)]
    pub(crate) optional: Value<String>,
    /// An optional and computed attribute.
    #[attr(optional, computed)]
    pub(crate) optional_computed: Value<String>,
    /// An attribute with a default.
    #[attr(default = 7)]
    pub(crate) with_default: Value<i64>,
    /// A computed attribute.
    #[attr(computed)]
    pub(crate) computed: Value<String>,
    /// A single block.
    #[block(requires_replace)]
    pub(crate) single: Value<Nested>,
    /// A group block.
    #[block]
    pub(crate) group: Value<GroupBlock<Nested>>,
    /// A list of blocks.
    #[block]
    pub(crate) list: Value<Vec<Nested>>,
    /// A set of blocks.
    #[block]
    pub(crate) set: Value<Set<Nested>>,
    /// A map of blocks.
    #[block]
    pub(crate) map: Value<BTreeMap<String, Nested>>,
}

/// A nested block.
#[derive(Model, Clone, Debug, PartialEq, Default)]
pub(crate) struct Nested {
    /// A required attribute.
    #[attr(required, requires_replace)]
    pub(crate) key: Value<String>,
    /// A computed attribute.
    #[attr(computed)]
    pub(crate) computed: Value<String>,
}

/// Returns a nested block as configured.
pub(crate) fn configured(key: &str) -> Nested {
    Nested {
        key: key.into(),
        computed: Value::Null,
    }
}

/// Returns a nested block as applied.
pub(crate) fn applied(key: &str, computed: &str) -> Nested {
    Nested {
        key: key.into(),
        computed: computed.into(),
    }
}
