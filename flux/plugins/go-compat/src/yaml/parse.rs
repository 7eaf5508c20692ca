//! Parses documents.

pub use yaml_events::YamlError;
use yaml_events::{Event, Events, KeyIndex, Limits, Scalar};

use super::node::{Entry, Kind, Node};
use super::scalar;

/// Much larger than any manifest.
const LIMITS: Limits = Limits {
    nodes: 2_000_000,
    depth: 200,
    repeated_bytes: 64 << 20,
};

/// Parses all documents of a text. Leaves out empty documents.
pub fn parse(text: &str) -> Result<Vec<Node>, YamlError> {
    Parser::new(text).documents()
}

/// Parses the first document of a text, like Go's `yaml.Unmarshal`. Returns null if there is none.
pub fn parse_one(text: &str) -> Result<Node, YamlError> {
    Ok(parse(text)?.into_iter().next().unwrap_or(Node {
        line: 1,
        kind: Kind::Null,
    }))
}

/// Returns the line of the first key that its mapping contains twice. Kustomize rejects these,
/// while `parse` accepts them.
pub fn duplicate_key(text: &str) -> Option<usize> {
    let mut parser = Parser::new(text);
    parser.documents().ok()?;
    parser.duplicate_key
}

struct Parser<'t> {
    events: Events<'t>,
    duplicate_key: Option<usize>,
}

impl<'t> Parser<'t> {
    fn new(text: &'t str) -> Self {
        Parser {
            events: Events::new(text, LIMITS),
            duplicate_key: None,
        }
    }

    fn documents(&mut self) -> Result<Vec<Node>, YamlError> {
        let mut documents = Vec::new();
        while let (_, Event::Document) = self.events.next_event()? {
            let document = self.next_node()?;
            if document.kind != Kind::Null {
                documents.push(document);
            }
        }
        Ok(documents)
    }

    fn next_node(&mut self) -> Result<Node, YamlError> {
        let (line, event) = self.events.next_event()?;
        self.node(line, event)
    }

    fn node(&mut self, line: usize, event: Event<'t>) -> Result<Node, YamlError> {
        let kind = match event {
            Event::Scalar(scalar) => {
                resolve(scalar).map_err(|message| YamlError::new(line, message))?
            }
            Event::List => {
                let mut items = Vec::new();
                loop {
                    match self.events.next_event()? {
                        (_, Event::ListEnd) => break Kind::List(items),
                        (line, event) => items.push(self.node(line, event)?),
                    }
                }
            }
            Event::Map => Kind::Map(self.map()?),
            _ => return Err(YamlError::new(line, "missing value")),
        };
        Ok(Node { line, kind })
    }

    fn map(&mut self) -> Result<Vec<Entry>, YamlError> {
        let mut entries: Vec<Entry> = Vec::new();
        let mut keys = KeyIndex::default();
        let mut merged = Vec::new();
        loop {
            let (line, event) = self.events.next_event()?;
            if event == Event::MapEnd {
                break;
            }
            if matches!(&event, Event::Scalar(scalar) if scalar.is_merge_key()) {
                merged.push(self.next_node()?);
                continue;
            }
            let key = match self.node(line, event)?.kind {
                Kind::Text(text) => text,
                Kind::Bool(value) => value.to_string(),
                Kind::Number(value) => value.to_string(),
                Kind::Null => return Err(YamlError::new(line, "a key cannot be null")),
                Kind::List(_) | Kind::Map(_) => {
                    return Err(YamlError::new(line, "a key cannot be a list or mapping"));
                }
            };
            let entry = Entry {
                key,
                line,
                value: self.next_node()?,
            };
            // Like Go's non-strict decoder, the last value replaces earlier ones.
            match keys
                .position(&entries, &entry.key, |entry| &entry.key)
                .and_then(|position| entries.get_mut(position))
            {
                Some(existing) => {
                    self.duplicate_key.get_or_insert(line);
                    *existing = entry;
                }
                None => entries.push(entry),
            }
        }
        for value in merged {
            let line = value.line;
            merge(&mut entries, &mut keys, value)
                .map_err(|message| YamlError::new(line, message))?;
        }
        Ok(entries)
    }
}

fn resolve(scalar: Scalar<'_>) -> Result<Kind, &'static str> {
    match scalar.tag {
        Some("str") => Ok(Kind::Text(scalar.text.into_owned())),
        None if !scalar.plain => Ok(Kind::Text(scalar.text.into_owned())),
        _ => scalar::resolve(&scalar.text),
    }
}

/// Adds the entries of a merge key. Existing entries take precedence.
fn merge(entries: &mut Vec<Entry>, keys: &mut KeyIndex, value: Node) -> Result<(), &'static str> {
    match value.kind {
        Kind::Map(more) => {
            for entry in more {
                if keys
                    .position(entries, &entry.key, |entry| &entry.key)
                    .is_none()
                {
                    entries.push(entry);
                }
            }
            Ok(())
        }
        Kind::List(items) => items
            .into_iter()
            .try_for_each(|item| merge(entries, keys, item)),
        _ => Err("a merge key `<<` requires a mapping"),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn converts_keys_to_text_and_keeps_the_last_duplicate() {
        let node = parse_one("a: 1\nyes: 2\n3: x\na: 4\n").unwrap();
        assert_eq!(node.to_json(), json!({"a": 4, "true": 2, "3": "x"}));
        let Kind::Map(entries) = node.kind else {
            panic!("not a mapping")
        };
        assert_eq!(entries[0].line, 4);
    }

    #[test]
    fn resolves_merge_keys_and_aliases() {
        let node = parse_one("base: &base {a: 1, b: 2}\nnext:\n  <<: *base\n  b: 3\n").unwrap();
        assert_eq!(node.to_json()["next"], json!({"b": 3, "a": 1}));
        let node = parse_one("base: &base {a: 1}\nnext: {!!merge <<: *base}\n").unwrap();
        assert_eq!(node.to_json()["next"], json!({"a": 1}));
    }

    #[test]
    fn errors_have_a_line() {
        assert_eq!(
            parse("a: b\nc: [\n").map_err(|error| error.line >= 2),
            Err(true)
        );
    }
}
