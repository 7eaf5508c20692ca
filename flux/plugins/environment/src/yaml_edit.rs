//! Writes YAML for people, and changes one key in a file that people also edit.

use std::ops::Range;

use inferadb_fleet::error::Error;
use inferadb_go_compat::yaml::{self, Entry, Kind, Node};
use serde_json::{Value as Json, json};

use crate::error::{EnvironmentError, Result};

/// The longest line with a mapping in braces.
const WIDTH: usize = 72;

/// Parses a file that the user writes for the plugin. Nothing in it is dropped.
pub(crate) fn parse_strict(file: &str, text: &str) -> Result<Node> {
    yaml::parse_strict(text).map_err(|error| EnvironmentError::Invalid {
        file: file.to_owned(),
        line: error.line,
        message: format!("invalid YAML: {}", error.message),
    })
}

/// Parses the first document in a file of a release.
pub(crate) fn parse(file: &str, text: &str) -> Result<Node> {
    Ok(yaml::parse_one(text).map_err(|source| Error::Yaml {
        path: file.to_owned(),
        source,
    })?)
}

/// Like [`parse`] for a file with any number of documents.
pub(crate) fn parse_all(file: &str, text: &str) -> Result<Vec<Node>> {
    Ok(yaml::parse(text).map_err(|source| Error::Yaml {
        path: file.to_owned(),
        source,
    })?)
}

/// Returns a value on one line.
pub(crate) fn inline(value: &Json) -> String {
    match value {
        Json::String(text) => scalar(text),
        Json::Array(items) => format!(
            "[{}]",
            items.iter().map(inline).collect::<Vec<_>>().join(", ")
        ),
        Json::Object(entries) if !entries.is_empty() => {
            let pair =
                |(key, value): (&String, &Json)| format!("{}: {}", scalar(key), inline(value));
            format!(
                "{{ {} }}",
                entries.iter().map(pair).collect::<Vec<_>>().join(", ")
            )
        }
        _ => value.to_string(),
    }
}

fn scalar(text: &str) -> String {
    let is_plain = text.starts_with(|c: char| c.is_ascii_alphanumeric())
        && text
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "._-/:@=".contains(c))
        && yaml::parse_one(text).is_ok_and(|node| node.text() == Some(text));
    if is_plain {
        text.to_owned()
    } else {
        json!(text).to_string()
    }
}

/// Returns the lines of a key with its value.
pub(crate) fn entry(key: &str, value: &Json, indent: usize) -> String {
    let start = format!("{}{}:", " ".repeat(indent), scalar(key));
    let line = format!("{start} {}\n", inline(value));
    match value.as_object().filter(|entries| !entries.is_empty()) {
        Some(entries) if line.len() > WIDTH || entries.values().any(Json::is_object) => {
            let lines = entries
                .iter()
                .map(|(key, value)| entry(key, value, indent + 2));
            format!("{start}\n{}", lines.collect::<String>())
        }
        _ => line,
    }
}

/// Sets the value at a path of keys. Null removes the key.
pub(crate) fn set_in(document: &mut Json, path: &[&str], value: &Json) {
    let Some((key, rest)) = path.split_first() else {
        document.clone_from(value);
        return;
    };
    if value.is_null() && document.get(key).is_none() {
        return;
    }
    if !document.is_object() {
        *document = json!({});
    }
    match document.as_object_mut() {
        Some(entries) if value.is_null() && rest.is_empty() => {
            entries.shift_remove(*key);
        }
        _ => set_in(&mut document[key], rest, value),
    }
}

/// Like [`set_in`] for the text of a file. Each comment stays, and so do the lines of each key and
/// each item that keeps its value.
pub(crate) fn set(file: &str, text: &str, path: &[&str], value: &Json) -> Result<String> {
    let document = parse_strict(file, text)?;
    let mut expected = document.to_json();
    set_in(&mut expected, path, value);
    if expected == document.to_json() {
        return Ok(text.to_owned());
    }
    if let Some(Kind::Map(old)) = document.at(path).map(|node| &node.kind)
        && let Some(new) = value.as_object().filter(|new| !new.is_empty())
    {
        let mut keys = new.keys().chain(old.iter().map(|entry| &entry.key));
        return keys.try_fold(text.to_owned(), |text, key| {
            set(file, &text, &[path, &[key]].concat(), &value[key])
        });
    }
    let source = Source {
        lines: text.lines().collect(),
        comments: yaml::comments(text),
    };
    let newline = if text.contains("\r\n") { "\r\n" } else { "\n" };
    // Anchors and unusual layouts can make an edit change more than its key.
    source
        .edit(&document, path, &expected)
        .filter(|text| yaml::parse_strict(text).is_ok_and(|node| node.to_json() == expected))
        .map(|text| text.replace('\n', newline))
        .ok_or_else(|| {
            EnvironmentError::Usage(format!(
                "{file}: cannot change `{}` without changing other values. Edit the file yourself.",
                path.join(".")
            ))
        })
}

/// The text before an edit. Ranges of lines count from 0, while nodes and comments count from 1.
struct Source<'t> {
    lines: Vec<&'t str>,
    comments: Vec<(usize, String)>,
}

impl Source<'_> {
    /// Rewrites the innermost entry on the path that has lines of its own.
    fn edit(&self, mapping: &Node, path: &[&str], expected: &Json) -> Option<String> {
        let (key, rest) = path.split_first()?;
        let Kind::Map(entries) = &mapping.kind else {
            return None;
        };
        let last = entries.iter().max_by_key(|entry| entry.line)?;
        let indent = indent_of(self.lines.get(last.line - 1)?);
        let value = &expected[key];
        let Some(old) = mapping.entry(key) else {
            let end = end_of(&self.lines, last, indent);
            let gap = if indent == 0 { "\n" } else { "" };
            return self.replace(end..end, &format!("{gap}{}", entry(key, value, indent)));
        };
        let (start, end) = (old.line - 1, end_of(&self.lines, old, indent));
        let (content, comment) = self.split_comment(start)?;
        let first = self.lines.get(old.value.line - 1)?.trim_start();
        let is_block = content.ends_with(':') && !first.starts_with(['{', '[']);
        match (&old.value.kind, value) {
            (Kind::Map(_), _) if is_block && !rest.is_empty() && *value != json!({}) => {
                self.edit(&old.value, rest, value)
            }
            (Kind::List(items), Json::Array(new)) if is_block && !new.is_empty() => {
                self.replace(old.line..end, &self.list(items, old.line..end, new)?)
            }
            (_, Json::Null) => self.replace(start..end, &self.comments_in(start..end, indent)),
            _ => {
                let new = entry(key, value, indent).replacen('\n', &format!("{comment}\n"), 1);
                self.replace(
                    start..end,
                    &(self.comments_in(old.line..end, indent) + &new),
                )
            }
        }
    }

    /// Returns the lines of a block list with other items. A comment moves with the item after it.
    fn list(&self, items: &[Node], lines: Range<usize>, new: &[Json]) -> Option<String> {
        let has_dash = |index: &usize| self.lines[*index].trim_start().starts_with('-');
        let indent = indent_of(self.lines.get(lines.clone().find(has_dash)?)?);
        let dashes = lines.clone().filter(has_dash);
        let later = dashes
            .filter(|index| indent_of(self.lines[*index]) == indent)
            .skip(1);
        let end_before = |dash| {
            let last = (lines.start..dash).rfind(|index| has_content(self.lines[*index]));
            last.map_or(dash, |index| index + 1)
        };
        let ends: Vec<usize> = later.map(end_before).chain([lines.end]).collect();
        let starts = std::iter::once(lines.start).chain(ends.iter().copied());
        let ranges = starts.zip(&ends).map(|(start, end)| start..*end);
        let mut old: Vec<_> = items.iter().map(Node::to_json).zip(ranges).collect();
        let mut text = String::new();
        for value in new {
            let lines = match old.iter().position(|(item, _)| item == value) {
                Some(position) => self.join(old.remove(position).1)?,
                None => format!("{}- {}\n", " ".repeat(indent), inline(value)),
            };
            text.push_str(&lines);
        }
        text.extend(
            old.into_iter()
                .map(|(_, lines)| self.comments_in(lines, indent)),
        );
        Some(text)
    }

    fn replace(&self, lines: Range<usize>, new: &str) -> Option<String> {
        Some(self.join(0..lines.start)? + new + &self.join(lines.end..self.lines.len())?)
    }

    fn join(&self, lines: Range<usize>) -> Option<String> {
        let lines = self.lines.get(lines)?.iter();
        Some(lines.flat_map(|line| [*line, "\n"]).collect())
    }

    /// Returns the comments of some lines, each on a line of its own.
    fn comments_in(&self, lines: Range<usize>, indent: usize) -> String {
        let comments = self.comments.iter();
        comments
            .filter(|(line, _)| lines.contains(&(line - 1)))
            .map(|(_, comment)| format!("{}{comment}\n", " ".repeat(indent)))
            .collect()
    }

    /// Splits a line before the spaces that lead to its comment.
    fn split_comment(&self, index: usize) -> Option<(&str, String)> {
        let line = *self.lines.get(index)?;
        let Some((_, comment)) = self.comments.iter().find(|(line, _)| *line == index + 1) else {
            return Some((line.trim_end(), String::new()));
        };
        let before = line.strip_suffix(comment.as_str())?;
        let content = before.trim_end();
        let spaces = " ".repeat((before.len() - content.len()).max(1));
        Some((content, spaces + comment))
    }
}

fn has_content(line: &str) -> bool {
    !line.trim().is_empty() && !line.trim_start().starts_with('#')
}

fn indent_of(line: &str) -> usize {
    line.len() - line.trim_start().len()
}

/// Returns the number of an entry's last line. Comments after that belong to the next entry.
fn end_of(lines: &[&str], entry: &Entry, indent: usize) -> usize {
    lines
        .iter()
        .enumerate()
        .skip(entry.line)
        .filter(|(_, line)| has_content(line))
        .take_while(|(_, line)| {
            let is_marker = line.starts_with("---");
            indent_of(line) > indent
                || (line.trim_start().starts_with(['-', ']', '}']) && !is_marker)
        })
        .last()
        .map_or(entry.line, |(index, _)| index + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_only_the_key() {
        for (old, value, new) in [
            (
                "# c\na:\n  b: x # why\n",
                json!("z"),
                "# c\na:\n  b: z # why\n",
            ),
            (
                "a:\r\n  b: \"x # y\" # why\r\n",
                json!("z"),
                "a:\r\n  b: z # why\r\n",
            ),
            ("a:\n  b: x", json!("1.10"), "a:\n  b: \"1.10\"\n"),
            ("a:\n  b: 'x'\n", json!("x"), "a:\n  b: 'x'\n"),
            (
                "a: {b: 1, c: 2} # why\n",
                json!(3),
                "a: { b: 3, c: 2 } # why\n",
            ),
            ("a:\n  { b: 1 }\n", json!(3), "a: { b: 3 }\n"),
            (
                "a:\n    c: 1\n\n# d\nd: 2\n",
                json!(3),
                "a:\n    c: 1\n    b: 3\n\n# d\nd: 2\n",
            ),
            (
                "a:\n  b:\n  - 1\n  # c\n  c: 2\n",
                Json::Null,
                "a:\n  # c\n  c: 2\n",
            ),
            ("c: 1\n", json!("no"), "c: 1\n\na: { b: \"no\" }\n"),
            ("c: 1\n", Json::Null, "c: 1\n"),
        ] {
            assert_eq!(set("f", old, &["a", "b"], &value).unwrap(), new);
        }
    }

    #[test]
    fn drops_no_comment() {
        let list = "a: # 1\n  # 2\n  - x # 3\n  # 4\n  - z # 5\nb: 1\n";
        for (old, value, new) in [
            (
                list,
                json!(["x", "w", "z"]),
                "a: # 1\n  # 2\n  - x # 3\n  - w\n  # 4\n  - z # 5\nb: 1\n",
            ),
            (
                list,
                json!(["z"]),
                "a: # 1\n  # 4\n  - z # 5\n  # 2\n  # 3\nb: 1\n",
            ),
            (list, json!([]), "# 2\n# 3\n# 4\n# 5\na: [] # 1\nb: 1\n"),
            (list, Json::Null, "# 1\n# 2\n# 3\n# 4\n# 5\nb: 1\n"),
            (
                "a: [ # 1\n  x, # 2\n]\n---\n",
                json!(["z"]),
                "# 2\na: [z] # 1\n---\n",
            ),
            (
                "a:\n  # 1\n  no: 1 # 2\n  c: 2\n",
                json!({"no": 1, "d": 3}),
                "a:\n  # 1\n  no: 1 # 2\n  d: 3\n",
            ),
        ] {
            assert_eq!(set("f", old, &["a"], &value).unwrap(), new);
        }
    }

    #[test]
    fn refuses_to_change_anything_else() {
        for text in ["a: &x\n  b: 1\nc: *x\n", "{a: {b: 1}, c: 2}\n"] {
            assert!(set("f", text, &["a", "b"], &json!(3)).is_err(), "{text}");
        }
    }
}
