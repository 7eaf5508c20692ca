//! Parses documents.

pub use yaml_events::YamlError;
use yaml_events::{Event, Events, KeyIndex, Limits, ScalarTag};
use zeroize::Zeroizing;

use super::{Entry, Node, Scalar, Value};

/// Much larger than any machine config.
pub(crate) const LIMITS: Limits = Limits {
    nodes: 500_000,
    depth: 100,
    repeated_bytes: 16 << 20,
};

/// Parses all documents of a text. Leaves out empty documents.
pub fn parse(text: &str) -> Result<Vec<Node>, YamlError> {
    yaml_events::read(text, LIMITS, |events| {
        let mut documents = Vec::new();
        while let (_, Event::Document) = events.next_event()? {
            let document = next_node(events)?;
            if !document.is_null() {
                documents.push(document);
            }
        }
        Ok(documents)
    })
}

fn next_node(events: &mut Events<'_>) -> Result<Node, YamlError> {
    let (line, event) = events.next_event()?;
    node(events, line, event)
}

fn node<'t>(events: &mut Events<'t>, line: usize, event: Event<'t>) -> Result<Node, YamlError> {
    let value = match event {
        Event::Scalar(scalar)
            if scalar.tag == Some(ScalarTag::Binary)
                && scalar.text.contains(char::REPLACEMENT_CHARACTER) =>
        {
            return Err(YamlError::new(line, "`!!binary` must encode UTF-8 text"));
        }
        Event::Scalar(scalar) => Value::Scalar(Scalar {
            plain: match scalar.tag {
                None | Some(ScalarTag::NonSpecific) => scalar.plain,
                Some(tag) => tag == ScalarTag::Typed,
            },
            text: Zeroizing::new(scalar.text.into_owned()),
        }),
        Event::List => {
            let mut items = Vec::new();
            loop {
                match events.next_event()? {
                    (_, Event::ListEnd) => break Value::List(items),
                    (line, event) => items.push(node(events, line, event)?),
                }
            }
        }
        Event::Map => Value::Map(map(events)?),
        _ => return Err(YamlError::new(line, "missing value")),
    };
    Ok(Node { line, value })
}

fn map(events: &mut Events<'_>) -> Result<Vec<Entry>, YamlError> {
    let mut entries: Vec<Entry> = Vec::new();
    let mut keys = KeyIndex::default();
    let mut merged = Vec::new();
    loop {
        let (line, event) = events.next_event()?;
        let key = match event {
            Event::MapEnd => break,
            Event::Scalar(scalar) if scalar.is_merge_key() => {
                merged.push(next_node(events)?);
                continue;
            }
            Event::Scalar(scalar) => scalar.text.into_owned(),
            _ => return Err(YamlError::new(line, "a key cannot be a list or mapping")),
        };
        if let Some(first) = find(&mut keys, &entries, &key) {
            return Err(YamlError::new(
                line,
                format!("duplicate key `{key}`, first used on line {}", first.line),
            ));
        }
        entries.push(Entry {
            key,
            line,
            value: next_node(events)?,
        });
    }
    for value in merged {
        let line = value.line;
        merge(&mut entries, &mut keys, value).map_err(|message| YamlError::new(line, message))?;
    }
    Ok(entries)
}

fn find<'e>(keys: &mut KeyIndex, entries: &'e [Entry], key: &str) -> Option<&'e Entry> {
    keys.position(entries, key, |entry| &entry.key)
        .and_then(|position| entries.get(position))
}

/// Adds the entries of a merge key. Existing entries take precedence.
fn merge(entries: &mut Vec<Entry>, keys: &mut KeyIndex, value: Node) -> Result<(), &'static str> {
    match value.value {
        Value::Map(more) => {
            for entry in more {
                if find(keys, entries, &entry.key).is_none() {
                    entries.push(entry);
                }
            }
            Ok(())
        }
        Value::List(items) => items
            .into_iter()
            .try_for_each(|item| merge(entries, keys, item)),
        Value::Scalar(_) => Err("a merge key `<<` requires a mapping"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(text: &str) -> String {
        match parse(text) {
            Ok(_) => "accepted".to_owned(),
            Err(error) => error.to_string(),
        }
    }

    #[test]
    fn errors_have_a_line() {
        for (text, line) in [
            ("a: 1\nb: [1,\nc: 2\n", "line 2"),
            (
                "a: 1\nb: 2\na: 3\n",
                "line 3: duplicate key `a`, first used on line 1",
            ),
            ("a: 1\n b: 2\n", "line 2"),
            ("a: !!binary /w==\n", "line 1: `!!binary` must encode"),
            ("a: *nowhere\n", "line 1"),
            (
                "? [1, 2]\n: x\n",
                "line 1: a key cannot be a list or mapping",
            ),
        ] {
            assert!(
                message(text).starts_with(line),
                "{text:?}: {}",
                message(text)
            );
        }
    }

    #[test]
    fn reads_what_talos_reads() {
        let documents = parse("a: [cat, -]\nb: !!binary aGk=\nc: !secret null\n").unwrap();
        let text = |key| documents[0].get(key).and_then(Node::scalar);
        assert_eq!((text("b"), text("c")), (Some("hi"), Some("null")));
    }

    #[test]
    fn resolves_aliases_and_merge_keys() {
        let documents =
            parse("base: &b {x: 1, y: 2}\nmore: {<<: *b, x: 3}\n---\n# nothing\n---\nz: ~\n")
                .unwrap();
        assert_eq!(documents.len(), 2);
        let more = documents[0].get("more").unwrap();
        assert_eq!(more.get("x").and_then(Node::scalar), Some("3"));
        assert_eq!(more.get("y").and_then(Node::scalar), Some("2"));
    }
}
