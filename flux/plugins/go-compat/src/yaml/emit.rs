//! Writes YAML like `sigs.k8s.io/yaml`, with sorted keys, so that equal objects have equal text.

use std::fmt::Write as _;

use serde_json::{Map, Value};

use super::json::emit_json;
use super::scalar;

/// Returns a document as YAML. It ends with a line feed.
pub fn emit(value: &Value) -> String {
    let mut out = String::new();
    match value {
        Value::Object(map) if !map.is_empty() => object(&mut out, map, 0, false),
        Value::Array(items) if !items.is_empty() => list(&mut out, items, 0, false),
        other => {
            leaf(&mut out, other, 1);
            out.push('\n');
        }
    }
    out
}

fn indent(out: &mut String, depth: usize) {
    out.extend(std::iter::repeat_n("  ", depth));
}

fn object(out: &mut String, map: &Map<String, Value>, depth: usize, inline: bool) {
    let mut entries: Vec<(&String, &Value)> = map.iter().collect();
    entries.sort_by_key(|(key, _)| *key);
    for (position, (key, value)) in entries.into_iter().enumerate() {
        if position > 0 || !inline {
            indent(out, depth);
        }
        yaml_events::write_key(out, key, 2 * depth, |out, key| text(out, key, None));
        entry_value(out, value, depth);
    }
}

fn entry_value(out: &mut String, value: &Value, depth: usize) {
    match value {
        Value::Object(map) if !map.is_empty() => {
            out.push('\n');
            object(out, map, depth + 1, false);
        }
        // Lists have the indentation of their key.
        Value::Array(items) if !items.is_empty() => {
            out.push('\n');
            list(out, items, depth, false);
        }
        other => {
            out.push(' ');
            leaf(out, other, depth + 1);
            out.push('\n');
        }
    }
}

fn list(out: &mut String, items: &[Value], depth: usize, inline: bool) {
    for (position, item) in items.iter().enumerate() {
        if position > 0 || !inline {
            indent(out, depth);
        }
        out.push_str("- ");
        match item {
            Value::Object(map) if !map.is_empty() => object(out, map, depth + 1, true),
            Value::Array(items) if !items.is_empty() => list(out, items, depth + 1, true),
            other => {
                leaf(out, other, depth + 1);
                out.push('\n');
            }
        }
    }
}

fn leaf(out: &mut String, value: &Value, depth: usize) {
    match value {
        Value::String(value) => text(out, value, Some(depth)),
        Value::Array(_) => out.push_str("[]"),
        Value::Object(_) => out.push_str("{}"),
        other => {
            let _ = write!(out, "{other}");
        }
    }
}

/// Writes a string: plain if possible, as a block if it has several lines, and quoted otherwise.
fn text(out: &mut String, value: &str, block: Option<usize>) {
    if let Some(depth) = block
        && is_block(value)
    {
        out.push_str(match value.len() - value.trim_end_matches('\n').len() {
            0 => "|-",
            1 => "|",
            _ => "|+",
        });
        for line in value.trim_suffix('\n').split('\n') {
            out.push('\n');
            if !line.is_empty() {
                indent(out, depth);
                out.push_str(line);
            }
        }
    } else if is_plain(value) {
        out.push_str(value);
    } else if value.chars().all(is_printable) && !is_typed(value) {
        // Single-quoted scalars have no escape sequences. `go-yaml` only uses them for texts that
        // cannot be read as another type.
        out.push('\'');
        out.push_str(&value.replace('\'', "''"));
        out.push('\'');
    } else {
        out.push_str(&emit_json(&Value::String(value.to_owned())));
    }
}

fn is_block(value: &str) -> bool {
    value.contains('\n')
        && !value.starts_with([' ', '\n', '\t'])
        && value
            .trim_end_matches('\n')
            .chars()
            .all(|letter| letter == '\n' || is_printable(letter))
        && !value.lines().any(|line| line.ends_with(' '))
}

/// Whether `go-yaml` writes a string without quotes. In a template, that decides the type of the
/// result.
fn is_plain(value: &str) -> bool {
    let Some(first) = value.chars().next() else {
        return false;
    };
    let is_indicator = match first {
        '?' | ':' | '-' => value.len() == 1 || value[1..].starts_with(' '),
        _ => " #,[]{}&*!|>'\"%@`".contains(first),
    };
    !is_indicator
        && !value.ends_with([' ', ':'])
        && !value
            .as_bytes()
            .windows(2)
            .any(|pair| matches!(pair, b": " | b" #"))
        && !value.starts_with("---")
        && !value.starts_with("...")
        && value.chars().all(is_printable)
        && !is_typed(value)
        && value != "<<"
        && value != "="
}

/// Whether a text without quotes would have another type.
fn is_typed(value: &str) -> bool {
    value.is_empty() || scalar::is_special(value) || is_timestamp(value)
}

/// Whether a text is a date, which may have a time.
fn is_timestamp(value: &str) -> bool {
    // Rules out most texts.
    if value.as_bytes().get(4) != Some(&b'-') {
        return false;
    }
    let (date, time) = value.split_once(['T', 't', ' ']).unwrap_or((value, "0:0"));
    let parts: Vec<&str> = date.split('-').collect();
    let is_number =
        |text: &&str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    parts.len() == 3
        && parts[0].len() == 4
        && parts.iter().all(is_number)
        && parts[1..].iter().all(|part| part.len() <= 2)
        && time.contains(':')
        && time.starts_with(|letter: char| letter.is_ascii_digit())
}

fn is_printable(letter: char) -> bool {
    letter >= ' '
        && !('\u{7f}'..'\u{a0}').contains(&letter)
        && !matches!(
            letter,
            '\u{feff}' | '\u{2028}' | '\u{2029}' | '\u{fffe}' | '\u{ffff}'
        )
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;
    use crate::yaml::parse_one;

    #[test]
    fn sorts_keys_and_does_not_indent_lists() {
        let value = json!({"b": [{"y": 1, "x": "yes"}, [1, "2"]], "a": "one\ntwo\n", "c": {}});
        assert_eq!(
            emit(&value),
            "a: |\n  one\n  two\nb:\n- x: \"yes\"\n  \"y\": 1\n- - 1\n  - \"2\"\nc: {}\n"
        );
    }

    fn assert_is_read_back(value: &Value) {
        let text = emit(value);
        let read = parse_one(&text).map(|node| node.to_json());
        assert_eq!(read.as_ref(), Ok(value), "{text}");
    }

    #[test]
    fn escapes_characters_that_json_allows_but_yaml_does_not() {
        for letter in "\u{7f}\u{85}\u{9f}\u{2028}\u{2029}\u{feff}\u{fffe}\u{ffff}".chars() {
            let value = json!({ format!("a{letter}"): format!("/l{letter}*") });
            assert!(!emit(&value).contains(letter), "{letter:?}");
            assert_is_read_back(&value);
        }
    }

    #[test]
    fn keys_can_have_any_length() {
        for key in ["a".repeat(1100), "\0".repeat(200), "\0".repeat(128)] {
            for value in [json!("x"), json!("x\ny"), json!([1]), json!({ &key: 1 })] {
                assert_is_read_back(&json!({ &key: value, "z": [{ &key: value, "z": 1 }] }));
            }
        }
    }

    fn values() -> impl Strategy<Value = Value> {
        let leaf = prop_oneof![
            Just(Value::Null),
            any::<bool>().prop_map(Value::Bool),
            any::<i64>().prop_map(Value::from),
            "[ -~\n\té\u{2028}]{0,12}".prop_map(Value::String),
            "(yes|no|0x1|1e3|null|~|- a|a: b|a #b|\\$\\{X\\}|---|\\*a|&a|!a|%a|@a|`a|\\?|: |1:2|<<|=)".prop_map(Value::String),
        ];
        leaf.prop_recursive(3, 24, 4, |inner| {
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..4).prop_map(Value::Array),
                prop::collection::btree_map("[ -~]{1,6}", inner, 0..4)
                    .prop_map(|map| Value::Object(map.into_iter().collect())),
            ]
        })
    }

    proptest! {
        #[test]
        fn emitted_values_parse_to_themselves(value in values()) {
            let text = emit(&value);
            prop_assert_eq!(parse_one(&text).map(|node| node.to_json()), Ok(value), "{}", text);
        }
    }
}
