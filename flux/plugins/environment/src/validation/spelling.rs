//! The other ways to write a value. Those that can only mean one thing are accepted, and the others
//! are named as the cause of a refusal.

use regex::Regex;
use serde_json::Value as Json;

use crate::error::Result;
use crate::settings::{formats, schema, schema_at};
use crate::yaml_edit;

/// Returns the values in the text of an environment's file, each in its usual spelling. It checks
/// no value.
pub fn read_values(file: &str, text: &str) -> Result<Json> {
    let mut values = yaml_edit::parse_strict(file, text)?.to_json();
    respell(schema(), &mut values);
    Ok(values)
}

/// Gives the value for a path of keys its usual spelling.
pub(crate) fn respell_at(path: &[&str], value: &mut Json) {
    respell(schema_at(path), value);
}

fn respell(schema: &Json, value: &mut Json) {
    match value {
        Json::Object(entries) => {
            for (key, value) in entries {
                let known = schema["properties"].get(key);
                respell(known.unwrap_or(&schema["additionalProperties"]), value);
            }
        }
        Json::Array(items) => {
            for item in items {
                respell(&schema["items"], item);
            }
        }
        Json::String(text) => {
            let version = text.trim_prefix(['v', 'V']);
            *text = match schema["pattern"].as_str() {
                Some(formats::TALOS_VERSION) => format!("v{version}"),
                Some(formats::VERSION) => version.to_owned(),
                Some(formats::DOMAIN | formats::HOST) => text.trim_suffix('.').to_ascii_lowercase(),
                Some(formats::NAME_SERVER) => text.to_ascii_lowercase(),
                Some(formats::MIRROR) => text.trim_prefix("https://").trim_suffix('/').to_owned(),
                _ => return,
            };
        }
        _ => {}
    }
}

/// Returns why a text does not match a pattern. It does not quote the text, which can have a token.
pub(super) fn cause(pattern: &str, text: &str) -> String {
    let without = |part: &str| {
        Regex::new(part)
            .ok()
            .map(|part| part.replace_all(text, "$1"))
    };
    let corrections = [
        ("it has a space or a line break", without(r"\s")),
        ("it has capitals", Some(text.to_lowercase().into())),
        ("it starts with a scheme", without("^[a-z]+://")),
        (
            "it lacks `https://`",
            Some(format!("https://{text}").into()),
        ),
        ("it has a user name or a password", without("(//)[^/]*@")),
        ("it has a port", without(":[0-9]+(/|$)")),
        ("it ends with `/`", without("/+$")),
        (
            "it lacks the length of the prefix, such as `/32`",
            Some(format!("{text}/32").into()),
        ),
        (
            "it lacks the patch version",
            Some(format!("{text}.0").into()),
        ),
    ];
    let format = Regex::new(pattern).ok();
    let is_valid = |text: &str| format.as_ref().is_some_and(|format| format.is_match(text));
    if text.is_empty() {
        return "it is empty".to_owned();
    }
    let mut corrections = corrections.into_iter();
    match corrections.find(|(_, corrected)| corrected.as_deref().is_some_and(is_valid)) {
        Some((cause, _)) => cause.to_owned(),
        None => format!("it does not match `{pattern}`"),
    }
}
