//! Parses documents.

use yaml_events::{Event, Events, KeyIndex, Limits, Scalar, ScalarTag};
pub use yaml_events::{YamlError, comments};

use super::node::{Entry, Kind, Node};
use super::scalar;

/// Much larger than any manifest.
const LIMITS: Limits = Limits {
    nodes: 2_000_000,
    depth: 200,
    repeated_bytes: 64 << 20,
};

/// Whose reading of a text counts. They differ in keys and tags.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Dialect {
    /// Kustomize, for manifests. The keys of a mapping win over its merge keys.
    Manifests,
    /// Go's `yaml.Unmarshal`, for `kustomization.yaml` and Helm's values. A merge key replaces the
    /// keys before it.
    Unmarshal,
    /// The plugin, for its own files. Keys stay as they are written, and nothing is dropped.
    Strict,
}

/// Parses all documents of a text, as kustomize reads manifests. Leaves out empty documents.
pub fn parse(text: &str) -> Result<Vec<Node>, YamlError> {
    Ok(read(text, Dialect::Manifests)?.0)
}

/// Parses the first document of a text, like Go's `yaml.Unmarshal`. Returns null if there is none.
pub fn parse_one(text: &str) -> Result<Node, YamlError> {
    Ok(first(read(text, Dialect::Unmarshal)?.0))
}

/// Parses a text that only the plugin reads. A second document, a repeated key and an unknown tag
/// are errors. Keys such as `no` and `2024.10` stay text.
pub fn parse_strict(text: &str) -> Result<Node, YamlError> {
    let (documents, duplicate_key) = read(text, Dialect::Strict)?;
    if let Some(line) = duplicate_key {
        return Err(YamlError::new(line, "this key is set twice. Remove one."));
    }
    if let Some(second) = documents.get(1) {
        let message = "a second document starts here. Remove the `---` before it.";
        return Err(YamlError::new(second.line, message));
    }
    Ok(first(documents))
}

/// Returns the line of the first key that its mapping contains twice. Kustomize rejects these,
/// while `parse` accepts them.
pub fn duplicate_key(text: &str) -> Option<usize> {
    read(text, Dialect::Manifests).ok()?.1
}

fn first(documents: Vec<Node>) -> Node {
    documents.into_iter().next().unwrap_or(Node {
        line: 1,
        kind: Kind::Null,
    })
}

/// Returns the documents, and the line of the first repeated key.
fn read(text: &str, dialect: Dialect) -> Result<(Vec<Node>, Option<usize>), YamlError> {
    yaml_events::read(text, LIMITS, |events| {
        let mut parser = Parser {
            events,
            dialect,
            duplicate_key: None,
        };
        Ok((parser.documents()?, parser.duplicate_key))
    })
    .map_err(|error| no_break_space(text, error.line).unwrap_or(error))
}

/// Text from a web page can have a no-break space where YAML needs a space. No editor shows the
/// difference, and the parser fails in that line or the next one.
fn no_break_space(text: &str, failed_line: usize) -> Option<YamlError> {
    let lines = (1..=failed_line).zip(text.lines());
    let (number, _) = lines
        .skip(failed_line.saturating_sub(2))
        .find(|(_, line)| {
            line.trim_start_matches([' ', '-']).starts_with('\u{a0}') || line.contains(":\u{a0}")
        })?;
    let message = "this line has a no-break space (U+00A0). Replace it with a space.";
    Some(YamlError::new(number, message))
}

struct Parser<'e, 't> {
    events: &'e mut Events<'t>,
    dialect: Dialect,
    duplicate_key: Option<usize>,
}

impl<'t> Parser<'_, 't> {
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
                resolve(scalar, self.dialect).map_err(|message| YamlError::new(line, message))?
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

    fn key(&mut self, line: usize, event: Event<'t>) -> Result<String, YamlError> {
        let kind = match event {
            Event::Scalar(scalar) if self.dialect == Dialect::Strict => {
                Kind::Text(scalar.text.into_owned())
            }
            event => self.node(line, event)?.kind,
        };
        match kind {
            Kind::Text(text) => Ok(text),
            Kind::Bool(value) => Ok(value.to_string()),
            Kind::Number(value) => Ok(value.to_string()),
            Kind::Null if self.dialect == Dialect::Manifests => Ok("null".to_owned()),
            Kind::Null => Err(YamlError::new(line, "a key cannot be null")),
            Kind::List(_) | Kind::Map(_) => {
                Err(YamlError::new(line, "a key cannot be a list or mapping"))
            }
        }
    }

    fn map(&mut self) -> Result<Vec<Entry>, YamlError> {
        let mut mapping = Mapping::default();
        let mut merged = Mapping::default();
        loop {
            let (line, event) = self.events.next_event()?;
            if event == Event::MapEnd {
                break;
            }
            if matches!(&event, Event::Scalar(scalar) if scalar.is_merge_key()) {
                merged.merge(self.next_node()?)?;
                if self.dialect == Dialect::Unmarshal {
                    for entry in std::mem::take(&mut merged).entries {
                        mapping.replace(entry);
                    }
                }
                continue;
            }
            let entry = Entry {
                key: self.key(line, event)?,
                line,
                value: self.next_node()?,
            };
            // Like Go's non-strict decoder, the last value replaces earlier ones.
            if mapping.replace(entry) {
                self.duplicate_key.get_or_insert(line);
            }
        }
        for entry in merged.entries {
            mapping.add_if_new(entry);
        }
        Ok(mapping.entries)
    }
}

fn resolve(scalar: Scalar<'_>, dialect: Dialect) -> Result<Kind, &'static str> {
    let has_type = match (scalar.tag, dialect) {
        (Some(ScalarTag::Unknown), Dialect::Strict) => {
            return Err("unknown tag. If the `!` is part of the value, put the value in quotes.");
        }
        (None, _) | (Some(ScalarTag::NonSpecific), Dialect::Manifests) => scalar.plain,
        (Some(tag), _) => tag == ScalarTag::Typed,
    };
    if has_type {
        scalar::resolve(&scalar.text)
    } else {
        Ok(Kind::Text(scalar.text.into_owned()))
    }
}

/// Entries with distinct keys.
#[derive(Default)]
struct Mapping {
    entries: Vec<Entry>,
    keys: KeyIndex,
}

impl Mapping {
    fn find(&mut self, key: &str) -> Option<&mut Entry> {
        let position = self.keys.position(&self.entries, key, |entry| &entry.key)?;
        self.entries.get_mut(position)
    }

    /// Returns whether the key existed.
    fn replace(&mut self, entry: Entry) -> bool {
        if let Some(existing) = self.find(&entry.key) {
            *existing = entry;
            return true;
        }
        self.entries.push(entry);
        false
    }

    fn add_if_new(&mut self, entry: Entry) {
        if self.find(&entry.key).is_none() {
            self.entries.push(entry);
        }
    }

    /// Adds the value of a merge key. In a list, the earlier mappings win.
    fn merge(&mut self, value: Node) -> Result<(), YamlError> {
        match value.kind {
            Kind::Map(entries) => {
                for entry in entries {
                    self.add_if_new(entry);
                }
                Ok(())
            }
            Kind::List(items) => items.into_iter().try_for_each(|item| self.merge(item)),
            _ => Err(YamlError::new(
                value.line,
                "a merge key `<<` requires a mapping",
            )),
        }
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

    /// The results are those of kustomize 5.8 and Helm 4.2.
    #[test]
    fn a_merge_key_replaces_earlier_keys_except_in_manifests() {
        let text = "m: &m {x: 1}\nv: {x: 2, <<: [*m, {x: 3, z: 4}]}\n";
        assert_eq!(
            parse_one(text).unwrap().to_json()["v"],
            json!({"x": 1, "z": 4})
        );
        assert_eq!(
            parse(text).unwrap()[0].to_json()["v"],
            json!({"x": 2, "z": 4})
        );
    }

    #[test]
    fn only_a_manifest_can_have_a_null_key() {
        assert!(parse("{? }").is_ok() && parse_one("{? }").is_err());
    }

    #[test]
    fn reads_tags_as_helm_does() {
        let text = "[!!binary aGk=, !secret 12, ! 12, !!int '12', !!set {a}, !x ]";
        let expected = json!(["hi", "12", "12", 12, {"a": null}, ""]);
        assert_eq!(parse_one(text).unwrap().to_json(), expected);
    }

    #[test]
    fn a_strict_text_is_read_whole_and_its_keys_stay_text() {
        let node = parse_strict("---\nno: 1\n2024.10: 2\n2024.1: 3\n---\n# end\n").unwrap();
        assert_eq!(node.to_json(), json!({"no": 1, "2024.10": 2, "2024.1": 3}));
        for text in [
            "a: 1\n---\nb: 2\n",
            "a:\n  b: 1\n  b: 2\n",
            "\n\na: !secret b\n",
        ] {
            assert_eq!(parse_strict(text).map_err(|error| error.line), Err(3));
        }
    }

    #[test]
    fn names_a_no_break_space() {
        for text in ["a: b\nc:\u{a0}d\ne: f\n", "# a\nc:\u{a0}d\ne: f\n"] {
            let error = parse(text).unwrap_err();
            assert!(
                error.line == 2 && error.message.contains("no-break"),
                "{error}"
            );
        }
        assert!(parse("a: 'b:\u{a0}c'").is_ok());
    }

    #[test]
    fn errors_have_a_line() {
        assert_eq!(
            parse("a: b\nc: [\n").map_err(|error| error.line >= 2),
            Err(true)
        );
    }
}
