//! The blocks of the provider: every kind of attribute and nested block.

use std::collections::BTreeMap;

use tf_provider::{GroupBlock, Model, Object, Set, Timeouts, Value};

/// Keeps notes in a directory.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct Config {
    /// Path of the directory. It must exist.
    #[attr(required)]
    pub(crate) directory: Value<String>,
}

/// A note, stored as a file.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct Note {
    /// Name of the file.
    #[attr(required, requires_replace, validate = validate_name)]
    pub(crate) name: Value<String>,
    /// Content of the note.
    #[attr(optional, computed, default = "empty")]
    pub(crate) text: Value<String>,
    /// Number of copies.
    #[attr(optional)]
    pub(crate) copies: Value<i64>,
    /// Tags of the note.
    #[attr(optional)]
    pub(crate) tags: Value<BTreeMap<String, Value<String>>>,
    /// Price of the note.
    #[attr(optional)]
    pub(crate) price: Value<f64>,
    /// Keywords for searches.
    #[attr(optional)]
    pub(crate) keywords: Value<Set<String>>,
    /// Related notes.
    #[attr(optional)]
    pub(crate) related: Value<Vec<Value<Link>>>,
    /// Password of the note.
    #[attr(optional, sensitive)]
    pub(crate) password: Value<String>,
    /// Path of the file.
    #[attr(computed, stable)]
    pub(crate) id: Value<String>,
    /// Number of times that the note was written.
    #[attr(computed)]
    pub(crate) revision: Value<i64>,
    /// Lines of the note by number.
    #[attr(computed)]
    pub(crate) lines: Value<BTreeMap<String, Value<Line>>>,
    /// Readers of the note by name.
    #[block]
    pub(crate) reader: Value<BTreeMap<String, Reader>>,
    /// Footnotes.
    #[block]
    pub(crate) footnote: Value<Vec<Footnote>>,
    /// Highlighted passages.
    #[block(max_items = 3)]
    pub(crate) highlight: Value<Set<Highlight>>,
    /// Layout of the note.
    #[block]
    pub(crate) layout: Value<GroupBlock<Layout>>,
    /// Subject of the note.
    #[block]
    pub(crate) subject: Value<Subject>,
    /// Timeouts of operations.
    #[block]
    pub(crate) timeouts: Value<Timeouts>,
}

fn validate_name(name: &str) -> Result<(), String> {
    if !name.is_empty() && name.chars().all(|c| c.is_ascii_lowercase() || c == '-') {
        return Ok(());
    }
    Err(format!(
        "`{name}` contains characters other than lowercase letters and hyphens."
    ))
}

/// A line of a note.
#[derive(Object, Clone, Debug, PartialEq)]
pub(crate) struct Line {
    pub(crate) text: Value<String>,
    pub(crate) length: Value<i64>,
}

/// A link to another note.
#[derive(Object, Clone, Debug, PartialEq)]
pub(crate) struct Link {
    pub(crate) note: Value<String>,
    pub(crate) reason: Value<String>,
}

/// A reader of a note.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct Reader {
    /// When the access ends.
    #[attr(optional, computed, default = "never")]
    pub(crate) until: Value<String>,
    /// Number of the reader.
    #[attr(computed)]
    pub(crate) number: Value<i64>,
}

/// A footnote.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct Footnote {
    /// Content of the footnote.
    #[attr(required)]
    pub(crate) text: Value<String>,
    /// Number of the footnote.
    #[attr(computed)]
    pub(crate) number: Value<i64>,
}

/// A highlighted passage.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct Highlight {
    /// Color of the passage.
    #[attr(required)]
    pub(crate) color: Value<String>,
    /// Side of the page.
    #[attr(default = "left")]
    pub(crate) side: Value<String>,
}

/// The layout of a note.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct Layout {
    /// Width in characters.
    #[attr(optional)]
    pub(crate) width: Value<i64>,
    /// Whether the page is rotated.
    #[attr(optional)]
    pub(crate) rotated: Value<bool>,
}

/// The subject of a note.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct Subject {
    /// Title of the subject.
    #[attr(required, requires_replace)]
    pub(crate) title: Value<String>,
}

/// Counts notes.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct Count {
    /// Counts only notes whose name has this prefix.
    #[attr(optional, computed, default = "")]
    pub(crate) prefix: Value<String>,
    /// Number of notes.
    #[attr(computed)]
    pub(crate) number: Value<i64>,
}

/// A draft of a note, which exists while it is open.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct Draft {
    /// Name of the file.
    #[attr(required, validate = validate_name)]
    pub(crate) name: Value<String>,
    /// Content of the draft.
    #[attr(default = "empty")]
    pub(crate) text: Value<String>,
    /// Path of the file.
    #[attr(computed, sensitive)]
    pub(crate) path: Value<String>,
}
