//! Reads YAML as a sequence of events.
//!
//! The Terraform provider and the Flux plugin build their own trees from it, because Talos and
//! Kubernetes do not agree on the types of scalars. This crate does what is the same for both: it
//! replaces aliases with the nodes that they refer to, limits the size and depth of a document, and
//! accepts what `go-yaml` accepts. Start with [`read`].
//!
//! Both also have their own writers, which share only [`write_key`].

#![cfg_attr(test, allow(clippy::unwrap_used, reason = "tests"))]

mod go_syntax;
mod key_index;
mod written_keys;

use std::borrow::Cow;
use std::collections::HashMap;
use std::ops::Range;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use granit_parser::{ErrorKind, Options, Parser, ScalarStyle, StrInput, Tag};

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
    /// What its tag says about its type.
    pub tag: Option<ScalarTag>,
}

/// The meaning of a scalar's tag to `go-yaml`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScalarTag {
    /// `!!str`.
    Text,
    /// `!!int`, `!!float`, `!!bool` or `!!null`. The text has its type even in quotes.
    Typed,
    /// `!!binary`. The text is decoded, with replacement characters for what is not UTF-8.
    Binary,
    /// `!`, which makes a string in version 2 of `go-yaml`, and means nothing in later versions.
    NonSpecific,
    /// Any other tag, such as `!secret`. The scalar is a string.
    Unknown,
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

/// Calls `build`, which calls [`Events::next_event`] until that returns [`Event::End`]. If the text
/// has forms that only `go-yaml` accepts, `build` starts a second time.
pub fn read<T>(
    text: &str,
    limits: Limits,
    build: impl Fn(&mut Events<'_>) -> Result<T, YamlError>,
) -> Result<T, YamlError> {
    build(&mut Events::new(text, limits)).or_else(|error| match go_syntax::rewrite(text) {
        Some(text) => build(&mut Events::new(&text, limits)),
        None => Err(error),
    })
}

/// Returns each comment of a valid text with its line. A comment starts with its `#`.
pub fn comments(text: &str) -> Vec<(usize, String)> {
    let rewritten = go_syntax::rewrite(text);
    let events = parser_for(rewritten.as_deref().map_or(text, String::as_str), true);
    let comment = |(event, span): (granit_parser::Event<'_>, granit_parser::Span)| match event {
        granit_parser::Event::Comment { value, .. } => {
            Some((span.start.line(), format!("#{value}")))
        }
        _ => None,
    };
    events.map_while(Result::ok).filter_map(comment).collect()
}

fn parser_for(text: &str, has_comments: bool) -> Parser<'_, StrInput<'_>> {
    let mut options = Options::default();
    options.set_emit_comments(has_comments);
    Parser::new_from_str_with_options(text, options)
}

impl<'t> Events<'t> {
    fn new(text: &'t str, limits: Limits) -> Self {
        Events {
            parser: parser_for(text, false),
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
                    let limit = self.limits.nodes;
                    let message = format!("the text has more than {limit} keys and values");
                    return Err(YamlError::new(line, message));
                }
                if self.depth > self.limits.depth {
                    return Err(self.too_deep(line));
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

    fn too_deep(&self, line: usize) -> YamlError {
        let limit = self.limits.depth;
        YamlError::new(
            line,
            format!("the document is nested too deeply: the limit is {limit} levels"),
        )
    }

    /// Parses an event. Returns it with its line and anchor (0 for none).
    fn parse_event(&mut self) -> Result<(usize, Event<'t>, usize), YamlError> {
        use granit_parser::Event as Parsed;
        loop {
            let (event, span) = match self.parser.next() {
                Some(Ok(event)) => event,
                // The parser looks ahead, so it can reach its own, higher limit first.
                Some(Err(error)) if *error.kind() == ErrorKind::RecursionLimitExceeded => {
                    return Err(self.too_deep(error.marker().line()));
                }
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
                    let tag = tag.and_then(|tag| meaning_of(&tag));
                    let text = match tag {
                        Some(ScalarTag::Binary) => decode_binary(&text, line)?.into(),
                        _ => text,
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
                // `go-yaml` ignores the tags of collections.
                Parsed::SequenceStart { anchor_id, .. } => (line, Event::List, anchor_id),
                Parsed::MappingStart { anchor_id, .. } => (line, Event::Map, anchor_id),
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
                let limit = self.limits.repeated_bytes;
                return Err(YamlError::new(
                    *line,
                    format!("aliases repeat more than {limit} bytes of text"),
                ));
            }
        }
        Ok(Some((*line, event.clone())))
    }
}

fn meaning_of(tag: &Tag) -> Option<ScalarTag> {
    match tag.suffix_in_namespace("tag:yaml.org,2002:").as_deref() {
        // `!!merge <<` is the same as `<<`.
        Some("merge") => None,
        Some("str") => Some(ScalarTag::Text),
        Some("int" | "float" | "bool" | "null") => Some(ScalarTag::Typed),
        Some("binary") => Some(ScalarTag::Binary),
        _ if tag.original() == "!" => Some(ScalarTag::NonSpecific),
        _ => Some(ScalarTag::Unknown),
    }
}

fn decode_binary(text: &str, line: usize) -> Result<String, YamlError> {
    let bytes = STANDARD.decode(text.replace(['\r', '\n'], ""));
    let bytes = bytes.map_err(|_| YamlError::new(line, "`!!binary` requires base64"))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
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
        let words = super::read(text, LIMITS, |events| {
            let mut out = Vec::new();
            loop {
                match events.next_event()? {
                    (_, Event::End) => return Ok(out.join(" ")),
                    (line, Event::Scalar(scalar)) => out.push(format!("{line}:{}", scalar.text)),
                    (_, event) => out.push(format!("{event:?}")),
                }
            }
        });
        words.unwrap_or_else(|error| error.to_string())
    }

    #[test]
    fn reads_what_only_go_accepts() {
        for (text, valid) in [
            (
                "ä: [cat, -]\nb: {c: -, d: [-,-]}",
                "ä: [cat, '-']\nb: {c: '-', d: ['-','-']}",
            ),
            (
                "a: \"x\"# c\nb: [y]#c\nc: |#c\n  z\n",
                "a: x\nb: [y]\nc: |\n  z\n",
            ),
            (r#"a: "it\'s \\' \" \'""#, r#"a: "it's \\' \" '""#),
            (
                "a:\n  b: [\n\tx,\n\t{y: z,\n\t},\n\t]\n",
                "a:\n  b: [\n   x,\n   {y: z,\n   },\n   ]\n",
            ),
            ("a: !!binary |\n  aG\n  k=\n", "a:\n  hi\n"),
            ("a: !secret b\nc: !!set {}", "a: b\nc: {}"),
        ] {
            assert!(read(valid).starts_with("Document"), "{valid:?}");
            assert_eq!(read(text), read(valid), "{text:?}");
        }
    }

    #[test]
    fn finds_comments() {
        let found = comments("# a\nb: ['# no', -] # c\nd: |\n  # no\n");
        assert_eq!(found, [(1, "# a".to_owned()), (2, "# c".to_owned())]);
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
            ("a:\n  !!binary a\n", "line 2: `!!binary` requires base64"),
            ("a:\n\tb: [-]\n", "line 2: "),
            ("a: [-]\nb: \"\\q\" # \\'\n", "line 2: "),
            (
                &"[".repeat(300),
                "line 1: the document is nested too deeply",
            ),
            ("a: *nowhere\n", "line 1: "),
            ("a: 1\n b: 2\n", "line 2: "),
            (
                &format!("{}{}", "[".repeat(30), "]".repeat(30)),
                "line 1: the document is nested too deeply: the limit is 20 levels",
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
        assert!(read(&text).ends_with("more than 1000 keys and values"));
    }

    #[test]
    fn rejects_aliases_that_repeat_too_much_text() {
        let text = format!("a: &a \"{}\"\nb: [*a, *a, *a]\n", "x".repeat(4_000));
        assert_eq!(
            read(&text),
            "line 1: aliases repeat more than 10000 bytes of text"
        );
        assert!(read(&text.replace("*a, *a, *a", "*a, *a")).ends_with("ListEnd MapEnd"));
    }
}
