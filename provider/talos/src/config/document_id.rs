//! What tells the documents of a config apart.

use crate::schema::{self, Schema};
use crate::value::ConfigValue;
use crate::version::TalosVersion;
use crate::yaml::Node;

/// Identifies a document within a config.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct DocumentId {
    /// Empty for the main document.
    pub(crate) kind: String,
    /// Empty if a config can have only one document of this kind.
    name: String,
}

impl DocumentId {
    /// Returns the ID of a document that was decoded for this Talos version.
    pub(crate) fn new(document: &ConfigValue, version: &TalosVersion) -> Self {
        Self::of_document(document, Schema::new(version.minor()))
    }

    /// Returns the start of the paths of its settings. Empty for the main document.
    pub(super) fn path(&self) -> String {
        match self.name.as_str() {
            "" => self.kind.clone(),
            name => format!("{}[{name}]", self.kind),
        }
    }

    pub(crate) fn of_node(node: &Node, schema: Schema) -> Self {
        let kind = schema::type_meta(node).kind.to_owned();
        let name = node.get("name").and_then(Node::scalar).unwrap_or_default();
        Self::of_kind_and_name(kind, name, schema)
    }

    pub(crate) fn of_document(document: &ConfigValue, schema: Schema) -> Self {
        let kind = document.text_at(&["kind"]).unwrap_or_default().to_owned();
        Self::of_kind_and_name(
            kind,
            document.text_at(&["name"]).unwrap_or_default(),
            schema,
        )
    }

    fn of_kind_and_name(kind: String, name: &str, schema: Schema) -> Self {
        let named = schema.kind(&kind).is_some_and(|kind| kind.named);
        let name = if named {
            name.to_owned()
        } else {
            String::new()
        };
        Self { kind, name }
    }
}

impl std::fmt::Display for DocumentId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match (self.kind.as_str(), self.name.as_str()) {
            ("", _) => f.write_str("main document (with `machine` and `cluster`)"),
            (kind, "") => write!(f, "document `{kind}`"),
            (kind, name) => write!(f, "document `{kind}` named `{name}`"),
        }
    }
}
