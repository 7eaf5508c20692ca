//! Writes YAML for people, and changes one key in a file that people also edit.

use inferadb_fleet::error::Error;
use inferadb_go_compat::yaml::{self, Entry, Kind, Node};
use serde_json::{Value as Json, json};

use crate::error::{EnvironmentError, Result};

/// The longest line with a mapping in braces.
const WIDTH: usize = 72;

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

/// Like [`set_in`] for the text of a file. All other lines stay as they are.
pub(crate) fn set(file: &str, text: &str, path: &[&str], value: &Json) -> Result<String> {
    let document = parse(file, text)?;
    let mut expected = document.to_json();
    set_in(&mut expected, path, value);
    if expected == document.to_json() {
        return Ok(text.to_owned());
    }
    let lines: Vec<&str> = text.lines().collect();
    let newline = if text.contains("\r\n") { "\r\n" } else { "\n" };
    // Anchors and unusual layouts can make an edit change more than its key.
    edit(&lines, &document, path, &expected)
        .filter(|text| yaml::parse_one(text).is_ok_and(|node| node.to_json() == expected))
        .map(|text| text.replace('\n', newline))
        .ok_or_else(|| {
            EnvironmentError::Usage(format!(
                "{file}: cannot change `{}` without changing other values. Edit the file yourself.",
                path.join(".")
            ))
        })
}

/// Rewrites the innermost entry on the path that has lines of its own.
fn edit(lines: &[&str], mapping: &Node, path: &[&str], expected: &Json) -> Option<String> {
    let (key, rest) = path.split_first()?;
    let Kind::Map(entries) = &mapping.kind else {
        return None;
    };
    let last = entries.last()?;
    let indent = indent_of(lines.get(last.line - 1)?);
    let value = &expected[key];
    let mut new = if value.is_null() {
        String::new()
    } else {
        entry(key, value, indent)
    };
    let (start, end) = if let Some(old) = mapping.entry(key) {
        let (content, comment) = split_comment(lines.get(old.line - 1)?);
        let is_block = content.ends_with(':')
            && matches!(old.value.kind, Kind::Map(_))
            && !lines.get(old.value.line - 1)?.trim_start().starts_with('{');
        if is_block && !rest.is_empty() && *value != json!({}) {
            return edit(lines, &old.value, rest, value);
        }
        new = new.replacen('\n', &format!("{comment}\n"), 1);
        (old.line - 1, end_of(lines, old, indent))
    } else {
        if indent == 0 {
            new.insert(0, '\n');
        }
        let end = end_of(lines, last, indent);
        (end, end)
    };
    let join = |lines: &[&str]| {
        lines
            .iter()
            .map(|line| format!("{line}\n"))
            .collect::<String>()
    };
    Some(join(lines.get(..start)?) + &new + &join(lines.get(end..)?))
}

fn indent_of(line: &str) -> usize {
    line.len() - line.trim_start().len()
}

fn split_comment(line: &str) -> (&str, &str) {
    let mut starts = line.match_indices(" #").map(|(index, _)| index);
    let start = starts.find(|index| yaml::parse_one(&line[..*index]).is_ok());
    let content = line[..start.unwrap_or(line.len())].trim_end();
    line.split_at(content.len())
}

/// Returns the number of an entry's last line. Comments after that belong to the next entry.
fn end_of(lines: &[&str], entry: &Entry, indent: usize) -> usize {
    lines
        .iter()
        .enumerate()
        .skip(entry.line)
        .filter(|(_, line)| !line.trim().is_empty() && !line.trim_start().starts_with('#'))
        .take_while(|(_, line)| {
            indent_of(line) > indent || line.trim_start().starts_with(['-', ']', '}'])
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
    fn refuses_to_change_anything_else() {
        for text in ["a: &x\n  b: 1\nc: *x\n", "{a: {b: 1}, c: 2}\n"] {
            assert!(set("f", text, &["a", "b"], &json!(3)).is_err(), "{text}");
        }
    }
}
