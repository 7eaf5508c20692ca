//! Terraform files. Edits replace parts of the text, so that comments and formatting stay as they
//! are.

use std::ops::Range;
use std::path::Path;

use hcl_edit::Span;
use hcl_edit::expr::{Expression, Object, ObjectKey};
use hcl_edit::structure::{Block, Body, Structure};
use inferadb_fleet::error::{Error, Result};
use inferadb_fleet::repository::tree::path_on_disk;

use super::error::RegionError;

pub(super) struct HclFile {
    pub(super) path: String,
    pub(super) text: String,
    pub(super) body: Body,
}

impl HclFile {
    pub(super) fn read(root: &Path, path: &str) -> Result<Self> {
        let file = path_on_disk(root, path)?;
        let text =
            std::fs::read_to_string(&file).map_err(|source| Error::Read { path: file, source })?;
        Self::parse(path, text)
    }

    pub(super) fn parse(path: &str, text: String) -> Result<Self> {
        let body =
            hcl_edit::parser::parse_body(&text).map_err(|error| RegionError::InvalidHcl {
                path: path.to_owned(),
                line: error.location().line(),
                message: error.message().to_owned(),
            })?;
        Ok(HclFile {
            path: path.to_owned(),
            text,
            body,
        })
    }

    /// Returns the error for something that the file should contain.
    pub(super) fn missing(&self, what: impl Into<String>) -> Error {
        RegionError::UnexpectedHcl {
            path: self.path.clone(),
            what: what.into(),
        }
        .into()
    }

    /// Returns the position of an element in the text.
    pub(super) fn span_of(&self, element: &impl Span) -> Result<Range<usize>> {
        element
            .span()
            .filter(|span| self.text.get(span.clone()).is_some())
            .ok_or_else(|| self.missing("positions"))
    }

    /// Returns the value of an attribute if it is an object.
    pub(super) fn object(&self, attribute: &str) -> Option<&Object> {
        self.body.get_attribute(attribute)?.value.as_object()
    }

    /// Returns the top-level blocks of a type, such as `module`.
    pub(super) fn blocks<'h>(&'h self, block_type: &'h str) -> impl Iterator<Item = &'h Block> {
        self.body
            .iter()
            .filter_map(Structure::as_block)
            .filter(move |block| block.ident.as_str() == block_type)
    }

    /// Returns the default of a variable.
    pub(super) fn default_of(&self, variable: &str) -> Option<&Expression> {
        let block = self
            .blocks("variable")
            .find(|block| label(block) == Some(variable))?;
        Some(&block.body.get_attribute("default")?.value)
    }
}

/// Returns the first label of a block.
pub(super) fn label(block: &Block) -> Option<&str> {
    block
        .labels
        .first()
        .map(hcl_edit::structure::BlockLabel::as_str)
}

/// Returns the name of an object's entry, unless it is computed.
pub(super) fn key_name(key: &ObjectKey) -> Option<&str> {
    match key {
        ObjectKey::Ident(ident) => Some(ident.as_str()),
        ObjectKey::Expression(expression) => expression.as_str(),
    }
}

pub(super) fn entries(object: &Object) -> impl Iterator<Item = (&str, &Expression)> {
    object
        .iter()
        .filter_map(|(key, value)| Some((key_name(key)?, value.expr())))
}

/// Returns the value of an object's entry if it is a string.
pub(super) fn string_entry<'o>(object: &'o Object, key: &str) -> Option<&'o str> {
    entries(object).find(|(name, _)| *name == key)?.1.as_str()
}

/// Replaces ranges of a text, which must not overlap.
pub(super) fn replace_ranges(text: &str, mut edits: Vec<(Range<usize>, String)>) -> String {
    edits.sort_by_key(|(range, _)| range.start);
    let mut out = text.to_owned();
    for (range, new) in edits.into_iter().rev() {
        out.replace_range(range, &new);
    }
    out
}
