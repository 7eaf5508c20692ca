//! Encodings, hashes and regular expressions.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest as _, Sha256};

use super::wrong_arguments;
use crate::re2;
use crate::template::value::Value;
use crate::template::{Result, unsupported};

pub(super) fn call(name: &str, arguments: &[Value]) -> Option<Result<Value>> {
    use Value::Text;
    Some(match (name, arguments) {
        ("b64enc", [Text(text)]) => Ok(Value::Text(STANDARD.encode(text))),
        ("b64dec", [Text(text)]) => match STANDARD.decode(text).map(String::from_utf8) {
            Ok(Ok(decoded)) => Ok(Text(decoded)),
            _ => unsupported("`b64dec` is only supported for valid texts"),
        },
        ("sha256sum", [Text(text)]) => Ok(Value::Text(hex::encode(Sha256::digest(text)))),
        ("adler32sum", [Text(text)]) => Ok(Value::Text(adler32(text).to_string())),
        ("fromJson" | "mustFromJson", [Text(text)]) => match serde_json::from_str(text) {
            Ok(value) => Ok(floats(Value::from_json(&value))),
            Err(_) => unsupported(format!("`{name}` is only supported for valid JSON")),
        },
        ("regexMatch" | "mustRegexMatch", [Text(pattern), Text(text)]) => {
            with_regex(pattern, |regex| Value::Bool(regex.is_match(text)))
        }
        ("regexFind" | "mustRegexFind", [Text(pattern), Text(text)]) => {
            with_regex(pattern, |regex| {
                Value::text(regex.find(text).map_or("", |matched| matched.as_str()))
            })
        }
        (
            "regexReplaceAll" | "mustRegexReplaceAll",
            [Text(pattern), Text(text), Text(replacement)],
        ) => with_regex(pattern, |regex| {
            Value::text(regex.replace_all(text, replacement.as_str()))
        }),
        (
            "regexReplaceAllLiteral" | "mustRegexReplaceAllLiteral",
            [Text(pattern), Text(text), Text(replacement)],
        ) => with_regex(pattern, |regex| {
            Value::text(regex.replace_all(text, regex::NoExpand(replacement)))
        }),
        (
            "b64enc"
            | "b64dec"
            | "sha256sum"
            | "adler32sum"
            | "fromJson"
            | "mustFromJson"
            | "regexMatch"
            | "mustRegexMatch"
            | "regexFind"
            | "mustRegexFind"
            | "regexReplaceAll"
            | "mustRegexReplaceAll"
            | "regexReplaceAllLiteral"
            | "mustRegexReplaceAllLiteral",
            _,
        ) => wrong_arguments(name, arguments),
        _ => return None,
    })
}

fn with_regex(pattern: &str, apply: impl FnOnce(&regex::Regex) -> Value) -> Result<Value> {
    match re2::compile(pattern) {
        // The translated pattern has no named groups.
        Some(regex) if !pattern.contains("(?P<") && !pattern.contains("(?<") => Ok(apply(&regex)),
        _ => unsupported(format!(
            "the regular expression `{pattern}` is not supported"
        )),
    }
}

/// Go's JSON decoder turns all numbers into floats.
fn floats(value: Value) -> Value {
    match value {
        #[expect(clippy::cast_precision_loss, reason = "Go loses the same digits")]
        Value::Int64(number) => Value::Float(number as f64),
        Value::List(items) => Value::list(items.iter().cloned().map(floats)),
        Value::Map(map) => Value::map(
            map.iter()
                .map(|(key, item)| (key.clone(), floats(item.clone()))),
        ),
        other => other,
    }
}

/// The checksum that Flux Operator uses for the IDs of inputs.
pub fn adler32(text: &str) -> u32 {
    const MODULUS: u32 = 65521;
    let (low, high) = text.bytes().fold((1, 0), |(low, high), byte| {
        let low = (low + u32::from(byte)) % MODULUS;
        (low, (high + low) % MODULUS)
    });
    high << 16 | low
}
