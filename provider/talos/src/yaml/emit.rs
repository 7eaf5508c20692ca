//! Writes YAML.

use yaml_events::{is_explicit_key, write_key};
use zeroize::Zeroizing;

use crate::value::{ConfigValue, Map};

use super::scalar;

/// The indentation of `talosctl`.
const INDENT: usize = 4;

/// Writes documents in block style, with `---` between them.
pub fn emit<'a>(documents: impl IntoIterator<Item = &'a ConfigValue>) -> Zeroizing<String> {
    let documents: Vec<_> = documents.into_iter().collect();
    // A buffer that grows leaves a copy of secrets in memory, so reserve enough from the start.
    let bytes = documents
        .iter()
        .map(|document| estimated_bytes(document, 0))
        .sum();
    let mut out = Zeroizing::new(String::with_capacity(bytes));
    for (index, document) in documents.into_iter().enumerate() {
        if index > 0 {
            out.push_str("---\n");
        }
        match document {
            ConfigValue::Map(map) if !map.is_empty() => write_map(&mut out, map, 0),
            ConfigValue::List(list) if !list.is_empty() => write_list(&mut out, list, 0),
            other => {
                write_inline(&mut out, other, 0);
                out.push('\n');
            }
        }
    }
    out
}

/// Estimates the size of a value as YAML. The estimate is too low only if very many characters need
/// an escape.
pub(crate) fn estimated_bytes(value: &ConfigValue, indent: usize) -> usize {
    const PUNCTUATION: usize = 16;
    // One in eight characters can need an escape.
    let text = |text: &str| text.len() + text.len() / 8 + PUNCTUATION;
    match value {
        ConfigValue::Null | ConfigValue::Bool(_) => PUNCTUATION,
        ConfigValue::Number(number) => text(number),
        ConfigValue::Text(value) => text(value) + value.matches('\n').count() * (indent + INDENT),
        ConfigValue::List(list) => {
            list.iter()
                .map(|item| indent + PUNCTUATION + estimated_bytes(item, indent + INDENT))
                .sum::<usize>()
                + PUNCTUATION
        }
        ConfigValue::Map(map) => {
            let entry = |(key, value): (&str, &ConfigValue)| {
                let lines = if is_explicit_key(key) { 2 } else { 1 };
                lines * indent + text(key) + estimated_bytes(value, indent + INDENT)
            };
            map.iter().map(entry).sum::<usize>() + PUNCTUATION
        }
    }
}

fn write_map(out: &mut String, map: &Map, indent: usize) {
    for (key, value) in map.iter() {
        pad(out, indent);
        write_entry(out, key, value, indent);
    }
}

fn write_entry(out: &mut String, key: &str, value: &ConfigValue, indent: usize) {
    write_key(out, key, indent, write_text);
    match value {
        ConfigValue::Map(map) if !map.is_empty() => {
            out.push('\n');
            write_map(out, map, indent + INDENT);
        }
        ConfigValue::List(list) if !list.is_empty() => {
            out.push('\n');
            write_list(out, list, indent + INDENT);
        }
        other => {
            out.push(' ');
            write_inline(out, other, indent + INDENT);
            out.push('\n');
        }
    }
}

fn write_list(out: &mut String, list: &[ConfigValue], indent: usize) {
    for item in list {
        pad(out, indent);
        out.push_str("- ");
        match item {
            ConfigValue::Map(map) if !map.is_empty() => {
                for (index, (key, value)) in map.iter().enumerate() {
                    if index > 0 {
                        pad(out, indent + 2);
                    }
                    write_entry(out, key, value, indent + 2);
                }
            }
            ConfigValue::List(list) if !list.is_empty() => {
                // A nested list starts on a new line.
                out.push('\n');
                write_list(out, list, indent + INDENT);
            }
            other => {
                write_inline(out, other, indent + 2);
                out.push('\n');
            }
        }
    }
}

/// Writes a value after a colon or dash, without the final line break.
fn write_inline(out: &mut String, value: &ConfigValue, indent: usize) {
    match value {
        ConfigValue::Null => out.push_str("null"),
        ConfigValue::Bool(true) => out.push_str("true"),
        ConfigValue::Bool(false) => out.push_str("false"),
        ConfigValue::Number(number) => out.push_str(number),
        ConfigValue::List(_) => out.push_str("[]"),
        ConfigValue::Map(_) => out.push_str("{}"),
        ConfigValue::Text(text) if indent > 0 && is_block(text) => write_block(out, text, indent),
        ConfigValue::Text(text) => write_text(out, text),
    }
}

/// Returns whether a multi-line string can be written in literal style.
fn is_block(text: &str) -> bool {
    text.trim_end_matches('\n').contains('\n')
        && !text.starts_with([' ', '\t', '\n'])
        && text
            .chars()
            .all(|c| c == '\n' || c == '\t' || is_printable(c))
}

fn write_block(out: &mut String, text: &str, indent: usize) {
    let body = text.trim_end_matches('\n');
    let line_feeds = text.len() - body.len();
    out.push_str(match line_feeds {
        0 => "|-",
        1 => "|",
        _ => "|+",
    });
    for line in body.split('\n') {
        out.push('\n');
        if !line.is_empty() {
            pad(out, indent);
            out.push_str(line);
        }
    }
    for _ in 1..line_feeds {
        out.push('\n');
    }
}

fn write_text(out: &mut String, text: &str) {
    if is_plain(text) {
        out.push_str(text);
        return;
    }
    out.push('"');
    for c in text.chars() {
        match c {
            '"' => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            '\n' => out.push_str("\\n"),
            '\t' => out.push_str("\\t"),
            '\r' => out.push_str("\\r"),
            c if is_printable(c) => out.push(c),
            c => match u32::from(c) {
                code @ 0..=0xff => push_hex(out, 'x', code, 2),
                code @ 0x100..=0xffff => push_hex(out, 'u', code, 4),
                code => push_hex(out, 'U', code, 8),
            },
        }
    }
    out.push('"');
}

fn push_hex(out: &mut String, kind: char, code: u32, digits: u32) {
    out.push('\\');
    out.push(kind);
    for position in (0..digits).rev() {
        let digit = (code >> (4 * position)) & 0xf;
        out.push(char::from_digit(digit, 16).unwrap_or('0'));
    }
}

/// Returns whether a character needs no escape.
fn is_printable(c: char) -> bool {
    matches!(c, ' '..='~' | '\u{a0}'..='\u{2027}' | '\u{202a}'..='\u{d7ff}' | '\u{e000}'..='\u{fefe}' | '\u{ff00}'..='\u{fffd}' | '\u{10000}'..='\u{10ffff}')
}

/// Returns whether a string needs no quotes in YAML 1.1 and 1.2, because it is not a number,
/// boolean, date or null.
fn is_plain(text: &str) -> bool {
    let Some(first) = text.chars().next() else {
        return false;
    };
    let letters = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '/' | '.');
    let inside =
        |c: char| letters(c) || matches!(c, '-' | '+' | '=' | '@' | ':' | ',' | '(' | ')' | '%');
    letters(first)
        && text.chars().all(inside)
        && !text.ends_with(':')
        && !looks_numeric(text)
        && !is_word(text)
}

fn looks_numeric(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_digit() || c == '.')
        && (scalar::is_number(text)
            || text.chars().all(|c| {
                c.is_ascii_hexdigit()
                    || matches!(c, '-' | '+' | '.' | ':' | '_' | 'x' | 'o' | 'T' | 'Z')
            }))
}

fn is_word(text: &str) -> bool {
    const WORDS: [&str; 13] = [
        "true", "false", "yes", "no", "on", "off", "y", "n", "null", ".inf", ".nan", "inf", "nan",
    ];
    WORDS.iter().any(|word| text.eq_ignore_ascii_case(word))
}

fn pad(out: &mut String, indent: usize) {
    out.extend(std::iter::repeat_n(' ', indent));
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::{Node, Value, infer_type, parse};
    use super::*;
    use crate::value::value;

    fn read(node: &Node) -> ConfigValue {
        match &node.value {
            Value::Scalar(scalar) => infer_type(scalar),
            Value::List(items) => ConfigValue::List(items.iter().map(read).collect()),
            Value::Map(entries) => ConfigValue::Map(
                entries
                    .iter()
                    .map(|entry| (entry.key.clone(), read(&entry.value)))
                    .collect(),
            ),
        }
    }

    #[test]
    fn strings_stay_strings() {
        for text in [
            "",
            "yes",
            "No",
            "1.30",
            "0x1f",
            "1_000",
            "1e3",
            ".5",
            "null",
            "~",
            "2024-01-02",
            "12:30:45",
            "- a",
            "a: b",
            "a #b",
            "#a",
            "*a",
            "&a",
            "!a",
            "@a",
            "`a",
            "%a",
            "a:",
            "=",
            "<<",
            "[",
            "{",
            "'",
            "\"",
            "a\tb",
            "a\r\nb",
            " a",
            "a ",
            "\n",
            "a\n",
            "a\nb",
            "a\nb\n",
            "a\nb\n\n",
            "\na\nb",
            " a\nb",
            "\ta\nb",
            "a\n\n  b\n",
            "a\nb ",
            "\u{85}a",
            "\u{feff}a",
            "é",
            "🦀",
            "10.0.0.1",
            "0.0.0.0/0",
            "infinite",
            "inf",
            "+1",
            "-1",
            "08",
            "0o17",
        ] {
            let document = value!({ "k": text, "l": [text, "after"], "m": { "n": text } });
            let out = emit([&document]);
            let documents = parse(&out).unwrap();
            assert_eq!(documents.len(), 1);
            assert!(read(&documents[0]) == document, "{text:?} became\n{}", *out);
        }
    }

    #[test]
    fn keys_can_have_any_length() {
        for key in ["a".repeat(1100), "\0".repeat(300), "\0".repeat(128)] {
            let with_key = |value: ConfigValue| {
                let mut map = Map::new();
                map.insert(key.as_str(), value);
                map.insert("after", ConfigValue::Null);
                ConfigValue::Map(map)
            };
            for text in ["x", "x\ny"] {
                let item = with_key(with_key(text.into()));
                let document = with_key(ConfigValue::List(vec![item]));
                let out = emit([&document]);
                assert!(read(&parse(&out).unwrap()[0]) == document, "{}", *out);
            }
        }
    }

    #[test]
    fn the_buffer_is_large_enough() {
        let manifest = "apiVersion: v1\nkind: Namespace\n".repeat(5_000);
        let document =
            value!({ "a": { "b": [value!({ "c": manifest.as_str() })] }, "d": ["1.30", "yes"] });
        let bytes = estimated_bytes(&document, 0);
        let out = emit([&document]);
        assert!(
            out.len() <= bytes && bytes < 2 * out.len(),
            "{} of {bytes}",
            out.len()
        );
    }

    proptest! {
        #[test]
        fn parses_what_it_writes(texts in prop::collection::vec("\\PC{0,12}|[ \\t\\n\\r:#a-]{0,9}", 1..5)) {
            let mut map = Map::new();
            for text in &texts {
                map.insert(text.as_str(), ConfigValue::text(text.as_str()));
            }
            map.insert("list", ConfigValue::List(texts.iter().map(|t| ConfigValue::List(vec![ConfigValue::text(t.as_str())])).collect()));
            let document = ConfigValue::Map(map);
            let out = emit([&document, &document]);
            let documents = parse(&out).map_err(|e| TestCaseError::fail(format!("{e}\n{}", *out)))?;
            prop_assert_eq!(documents.len(), 2);
            prop_assert!(read(&documents[1]) == document, "{}", *out);
        }
    }
}
