//! The ways in which a program can print the value of a Secret.

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use serde_json::Value;
use zeroize::Zeroizing;

use super::patterns::Patterns;
use crate::clients::kubernetes::Object;

/// Keys whose values are public.
const PUBLIC_KEYS: &[&str] = &["ca.crt", "tls.crt", "known_hosts", "namespace"];
/// Shorter values are words such as `git` or `true`, and replacing them would make logs unreadable.
const SHORTEST_VALUE: usize = 6;
/// Longer values are files, of which only parts are searched for.
const LONGEST_VALUE: usize = 8192;
/// In a file, only words of at least this length are treated as possible secrets.
const SHORTEST_WORD: usize = 16;

pub(super) fn of_secrets(secrets: &[Object]) -> Vec<Zeroizing<Vec<u8>>> {
    let mut values = Vec::new();
    for secret in secrets {
        let keys = secret.0["data"]
            .as_object()
            .into_iter()
            .flat_map(|data| data.keys());
        values.extend(
            keys.filter(|key| !PUBLIC_KEYS.contains(&key.as_str()))
                .filter_map(|key| secret.secret_value(key)),
        );
    }
    values
}

pub(super) fn spellings(
    values: &[Zeroizing<Vec<u8>>],
    patterns: &Patterns,
) -> Vec<Zeroizing<String>> {
    let mut spellings = Vec::new();
    for value in values {
        let parts = std::str::from_utf8(value).map_or_default(|text| parts(text, patterns));
        let values = parts
            .iter()
            .map(|part| part.as_bytes())
            .chain([value.as_slice()]);
        spellings.extend(
            values
                .filter(|value| (SHORTEST_VALUE..=LONGEST_VALUE).contains(&value.len()))
                .flat_map(encodings),
        );
    }
    spellings.sort_by(|a, b| a.as_str().cmp(b));
    spellings.dedup();
    spellings
}

/// Returns the parts of a value that are secrets by themselves, such as the lines of a key or the
/// password in a config file.
fn parts(text: &str, patterns: &Patterns) -> Vec<Zeroizing<String>> {
    let words = text.split(|c: char| c.is_whitespace() || matches!(c, '"' | '\''));
    let words = words.filter(|word| {
        word.len() >= SHORTEST_WORD
            && word.contains(|c: char| c.is_ascii_digit() || c.is_uppercase())
    });
    let found = patterns
        .find(text)
        .into_iter()
        .filter_map(|range| text.get(range));
    words
        .chain(found)
        .chain([text.trim()])
        .map(|part| Zeroizing::new(part.to_owned()))
        .collect()
}

fn encodings(value: &[u8]) -> Vec<Zeroizing<String>> {
    let mut encodings = vec![STANDARD.encode(value), hex::encode(value)];
    // In the middle of other data, Base64 depends on the position. Characters that share bits with
    // their neighbors are left out.
    for (offset, skipped) in [(0, 0), (1, 2), (2, 3)] {
        let shifted = Zeroizing::new([&[0; 2][..offset], value].concat());
        for engine in [STANDARD_NO_PAD, URL_SAFE_NO_PAD] {
            encodings.extend(
                engine
                    .encode(&*shifted)
                    .get(skipped..shifted.len() * 4 / 3)
                    .map(str::to_owned),
            );
        }
    }
    if let Ok(text) = std::str::from_utf8(value) {
        let quoted = Value::from(text).to_string();
        let json = quoted.get(1..quoted.len() - 1).unwrap_or_default();
        let go_json = json
            .replace('&', r"\u0026")
            .replace('<', r"\u003c")
            .replace('>', r"\u003e");
        let escape = |byte: &u8| match byte {
            b'-' | b'.' | b'_' | b'~' | b'0'..=b'9' | b'A'..=b'Z' | b'a'..=b'z' => {
                char::from(*byte).to_string()
            }
            _ => format!("%{byte:02X}"),
        };
        let url: String = value.iter().map(escape).collect();
        encodings.extend([
            text.to_owned(),
            json.to_owned(),
            go_json,
            url.replace("%20", "+"),
            url,
        ]);
    }
    encodings.into_iter().map(Zeroizing::new).collect()
}
