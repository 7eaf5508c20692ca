//! Reads YAML as a sequence of events.
//!
//! The Terraform provider and the Flux plugin build their own trees from it, because Talos and
//! Kubernetes do not agree on the types of scalars. This crate does what is the same for both: it
//! replaces aliases with the nodes that they refer to, limits the size and depth of a document, and
//! rejects unknown tags. Create [`Events`] and call [`Events::next_event`] until it returns
//! [`Event::End`].
//!
//! Both also have their own writers, which share only [`write_key`].

#![cfg_attr(test, allow(clippy::unwrap_used, reason = "tests"))]

mod key_index;
mod written_keys;

use std::borrow::Cow;
use std::collections::HashMap;
use std::ops::Range;

use granit_parser::{Options, Parser, ScalarStyle, StrInput, Tag};

pub use key_index::KeyIndex;
pub use written_keys::{is_explicit_key, write_key};

/// A part of a text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event<'t> {
    /// The start of a document. Its root node follows.
    Document,
    /// A scalar.
    Scalar(Scalar<'t>),
    /// The start of a sequence. Its items follow.
    List,
    /// The end of a sequence.
    ListEnd,
    /// The start of a mapping. A key and a value follow for each entry.
    Map,
    /// The end of a mapping.
    MapEnd,
    /// The end of the text.
    End,
}

/// A scalar whose type is not yet known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Scalar<'t> {
    /// The text after unescaping.
    pub text: Cow<'t, str>,
    /// Whether it is neither quoted nor a block, so that it can be a number, a boolean or null.
    pub plain: bool,
    /// The tag without `!!`, such as `str`.
    pub tag: Option<&'static str>,
}

impl Scalar<'_> {
    /// Returns whether this is a merge key (`<<`), which adds the entries of another mapping.
    pub fn is_merge_key(&self) -> bool {
        self.plain && self.tag.is_none() && self.text == "<<"
    }
}

/// The limits for a text.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// The maximum number of nodes. Aliases of aliases can create billions of nodes from a short
    /// text.
    pub nodes: usize,
    /// The maximum number of nested lists and mappings.
    pub depth: usize,
    /// The maximum size of the text that aliases repeat, in bytes. A few aliases of a long text can
    /// fill the memory.
    pub repeated_bytes: usize,
}

/// Why a text is not valid YAML.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {message}")]
pub struct YamlError {
    /// The line, counted from 1.
    pub line: usize,
    /// The error. It does not contain values of the text, which may be secret.
    pub message: String,
}

impl YamlError {
    /// Creates an error.
    pub fn new(line: usize, message: impl Into<String>) -> Self {
        YamlError {
            line,
            message: message.into(),
        }
    }
}

/// An event with its line.
type Located<'t> = (usize, Event<'t>);

/// The events of a text.
pub struct Events<'t> {
    parser: Parser<'t, StrInput<'t>>,
    limits: Limits,
    nodes: usize,
    depth: usize,
    repeated_bytes: usize,
    /// The events of the document's anchored nodes.
    recorded: Vec<Located<'t>>,
    /// The position of each anchored node in `recorded`.
    anchors: HashMap<usize, Range<usize>>,
    /// Anchored nodes that are not complete. Inner ones come last.
    incomplete: Vec<Anchored>,
    /// The remaining events of an alias, as positions in `recorded`.
    alias: Range<usize>,
}

struct Anchored {
    anchor: usize,
    depth: usize,
    /// The position of the first event in `recorded`.
    start: usize,
}

impl<'t> Events<'t> {
    /// Starts to read a text.
    pub fn new(text: &'t str, limits: Limits) -> Self {
        let mut options = Options::default();
        options.set_emit_comments(false);
        Events {
            parser: Parser::new_from_str_with_options(text, options),
            limits,
            nodes: 0,
            depth: 0,
            repeated_bytes: 0,
            recorded: Vec::new(),
            anchors: HashMap::new(),
            incomplete: Vec::new(),
            alias: 0..0,
        }
    }

    /// Returns the next event and its line.
    pub fn next_event(&mut self) -> Result<(usize, Event<'t>), YamlError> {
        let (line, event, anchor) = match self.repeat_event()? {
            Some((line, event)) => (line, event, 0),
            None => self.parse_event()?,
        };
        match event {
            Event::Scalar(_) | Event::List | Event::Map => {
                self.nodes += 1;
                if self.nodes > self.limits.nodes {
                    return Err(YamlError::new(line, "the document is too large"));
                }
                if self.depth > self.limits.depth {
                    return Err(YamlError::new(line, "the document is nested too deeply"));
                }
            }
            Event::ListEnd | Event::MapEnd => self.depth -= 1,
            Event::Document | Event::End => return Ok((line, event)),
        }
        if anchor != 0 {
            self.incomplete.push(Anchored {
                anchor,
                depth: self.depth,
                start: self.recorded.len(),
            });
        }
        if !self.incomplete.is_empty() {
            self.recorded.push((line, event.clone()));
        }
        if matches!(event, Event::List | Event::Map) {
            self.depth += 1;
        } else if let Some(complete) = self
            .incomplete
            .pop_if(|anchored| anchored.depth == self.depth)
        {
            self.anchors
                .insert(complete.anchor, complete.start..self.recorded.len());
        }
        Ok((line, event))
    }

    /// Parses an event. Returns it with its line and anchor (0 for none).
    fn parse_event(&mut self) -> Result<(usize, Event<'t>, usize), YamlError> {
        use granit_parser::Event as Parsed;
        loop {
            let (event, span) = match self.parser.next() {
                Some(Ok(event)) => event,
                Some(Err(error)) => {
                    return Err(YamlError::new(error.marker().line(), error.info()));
                }
                None => return Ok((0, Event::End, 0)),
            };
            let line = span.start.line();
            return Ok(match event {
                Parsed::StreamEnd { .. } => (line, Event::End, 0),
                Parsed::DocumentStart { .. } => {
                    self.anchors.clear();
                    self.recorded.clear();
                    (line, Event::Document, 0)
                }
                Parsed::Scalar {
                    value: text,
                    style,
                    anchor_id: anchor,
                    tag,
                    ..
                } => {
                    // `!!merge <<` is a merge key too.
                    let is_merge_key =
                        text == "<<" && tag.as_ref().is_some_and(|tag| is_core_type(tag, "merge"));
                    let tag = if is_merge_key {
                        None
                    } else {
                        core_tag(tag.as_deref(), line)?
                    };
                    (
                        line,
                        Event::Scalar(Scalar {
                            text,
                            plain: matches!(style, ScalarStyle::Plain { .. }),
                            tag,
                        }),
                        anchor,
                    )
                }
                Parsed::SequenceStart { anchor_id, tag, .. } => {
                    core_tag(tag.as_deref(), line)?;
                    (line, Event::List, anchor_id)
                }
                Parsed::MappingStart { anchor_id, tag, .. } => {
                    core_tag(tag.as_deref(), line)?;
                    (line, Event::Map, anchor_id)
                }
                Parsed::SequenceEnd { .. } => (line, Event::ListEnd, 0),
                Parsed::MappingEnd { .. } => (line, Event::MapEnd, 0),
                Parsed::Alias { anchor_id, .. } => {
                    let event = self.start_alias(anchor_id, line)?;
                    (line, event, 0)
                }
                _ => continue,
            });
        }
    }

    /// Returns the first event of an anchored node. [`Self::repeat_event`] returns the others.
    fn start_alias(&mut self, anchor: usize, line: usize) -> Result<Event<'t>, YamlError> {
        self.alias = self.anchors.get(&anchor).cloned().unwrap_or_default();
        match self.repeat_event()? {
            Some((_, event)) => Ok(event),
            None => Err(YamlError::new(
                line,
                "an alias cannot be part of the node that it refers to",
            )),
        }
    }

    /// Returns the next event of the current alias.
    fn repeat_event(&mut self) -> Result<Option<Located<'t>>, YamlError> {
        let Some((line, event)) = self
            .alias
            .next()
            .and_then(|position| self.recorded.get(position))
        else {
            return Ok(None);
        };
        if let Event::Scalar(scalar) = event {
            self.repeated_bytes += scalar.text.len();
            if self.repeated_bytes > self.limits.repeated_bytes {
                return Err(YamlError::new(
                    *line,
                    "the document is too large, because aliases repeat this text too often",
                ));
            }
        }
        Ok(Some((*line, event.clone())))
    }
}

fn is_core_type(tag: &Tag, name: &str) -> bool {
    tag.suffix_in_namespace("tag:yaml.org,2002:").as_deref() == Some(name)
}

/// Returns the name of a tag of the core schema. Rejects other tags.
fn core_tag(tag: Option<&Tag>, line: usize) -> Result<Option<&'static str>, YamlError> {
    const CORE: [&str; 7] = ["str", "int", "float", "bool", "null", "map", "seq"];
    let Some(tag) = tag else { return Ok(None) };
    let known = CORE
        .into_iter()
        .find(|name| tag.core_suffix() == Some(name));
    known
        .map(Some)
        .ok_or_else(|| YamlError::new(line, format!("unknown tag `{}`", tag.original())))
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMITS: Limits = Limits {
        nodes: 1000,
        depth: 20,
        repeated_bytes: 10_000,
    };

    /// Returns the events of a text as words, or the error.
    fn read(text: &str) -> String {
        let mut events = Events::new(text, LIMITS);
        let mut out = Vec::new();
        loop {
            match events.next_event() {
                Ok((_, Event::End)) => return out.join(" "),
                Ok((line, Event::Scalar(scalar))) => out.push(format!("{line}:{}", scalar.text)),
                Ok((_, event)) => out.push(format!("{event:?}")),
                Err(error) => return error.to_string(),
            }
        }
    }

    #[test]
    fn returns_nodes_with_their_lines() {
        assert_eq!(
            read("a: [1,\n 2]\n---\nb"),
            "Document Map 1:a List 1:1 2:2 ListEnd MapEnd Document 4:b"
        );
    }

    #[test]
    fn replaces_aliases() {
        assert_eq!(
            read("a: &a\n  b: &b [x]\n  c: *b\nd: *a\n"),
            "Document Map 1:a Map 2:b List 2:x ListEnd 3:c List 2:x ListEnd MapEnd \
             4:d Map 2:b List 2:x ListEnd 3:c List 2:x ListEnd MapEnd MapEnd"
        );
        assert_eq!(
            read("&k a: 1\n*k : 2\n"),
            "Document Map 1:a 1:1 2:a 2:2 MapEnd"
        );
    }

    #[test]
    fn rejects_invalid_texts() {
        for (text, message) in [
            (
                "a: &a [*a]\n",
                "line 1: an alias cannot be part of the node that it refers to",
            ),
            ("a:\n  !!binary aGk=\n", "line 2: unknown tag `!!binary`"),
            ("a: *nowhere\n", "line 1: "),
            ("a: 1\n b: 2\n", "line 2: "),
            (
                &format!("{}{}", "[".repeat(30), "]".repeat(30)),
                "line 1: the document is nested too deeply",
            ),
        ] {
            assert!(read(text).starts_with(message), "{text:?}: {}", read(text));
        }
    }

    #[test]
    fn rejects_aliases_that_create_too_many_nodes() {
        let mut text = "a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n".to_owned();
        for i in 1..12 {
            let list = vec![format!("*a{}", i - 1); 10].join(", ");
            text = format!("{text}a{i}: &a{i} [{list}]\n");
        }
        assert!(read(&text).ends_with("the document is too large"));
    }

    #[test]
    fn rejects_aliases_that_repeat_too_much_text() {
        let text = format!("a: &a \"{}\"\nb: [*a, *a, *a]\n", "x".repeat(4_000));
        assert_eq!(
            read(&text),
            "line 1: the document is too large, because aliases repeat this text too often"
        );
        assert!(read(&text.replace("*a, *a, *a", "*a, *a")).ends_with("ListEnd MapEnd"));
    }
}
