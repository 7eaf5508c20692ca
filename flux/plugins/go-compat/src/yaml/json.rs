//! Writes JSON for programs that read it with a YAML parser.

use std::fmt::Write as _;

use serde_json::Value;

/// YAML 1.2, section 7.4.2: the colon must follow within 1024 characters of the key's start.
const MAX_IMPLICIT_KEY: usize = 1024;

/// Returns JSON that is also valid YAML, which requires escapes for more characters. A key that is
/// too long for YAML gets a `?`, and then the text is no longer JSON.
pub fn emit_json(value: &Value) -> String {
    let mut out = String::new();
    write_value(&mut out, value);
    out
}

fn write_value(out: &mut String, value: &Value) {
    match value {
        Value::Object(map) => {
            out.push('{');
            for (position, (key, value)) in map.iter().enumerate() {
                out.extend((position > 0).then_some(','));
                let start = out.len();
                write_scalar(out, &key.as_str().into());
                if out.len() - start > MAX_IMPLICIT_KEY {
                    out.insert_str(start, "? ");
                }
                out.push(':');
                write_value(out, value);
            }
            out.push('}');
        }
        Value::Array(items) => {
            out.push('[');
            for (position, item) in items.iter().enumerate() {
                out.extend((position > 0).then_some(','));
                write_value(out, item);
            }
            out.push(']');
        }
        scalar => write_scalar(out, scalar),
    }
}

fn write_scalar(out: &mut String, scalar: &Value) {
    for c in scalar.to_string().chars() {
        match c {
            '\u{7f}'..='\u{9f}'
            | '\u{2028}'
            | '\u{2029}'
            | '\u{feff}'
            | '\u{fffe}'
            | '\u{ffff}' => {
                let _ = write!(out, "\\u{:04x}", u32::from(c));
            }
            c => out.push(c),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::yaml::parse_one;

    #[test]
    fn writes_json_unless_a_key_is_too_long() {
        let value = json!({ "a".repeat(1022): [1, null, { "b": "\n" }], "c": {}, "d": [] });
        assert_eq!(emit_json(&value), value.to_string());
    }

    #[test]
    fn keys_can_have_any_length() {
        let near_the_limit = (1020..1026).map(|length| "a".repeat(length));
        for key in near_the_limit.chain(["\0".repeat(200), "\u{85}".repeat(200)]) {
            let value = json!({ &key: 1, "z": [{ "a": 1, &key: { &key: "x" } }] });
            let read = parse_one(&emit_json(&value)).map(|node| node.to_json());
            assert_eq!(read, Ok(value));
        }
    }
}
