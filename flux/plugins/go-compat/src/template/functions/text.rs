//! Functions on texts.

use super::wrong_arguments;
use crate::template::value::{MAX_TEXT, Value, too_large};
use crate::template::{Result, invalid, unsupported};

const NAMES: &[&str] = &[
    "trim",
    "upper",
    "lower",
    "trimAll",
    "trimall",
    "trimSuffix",
    "trimPrefix",
    "contains",
    "hasPrefix",
    "hasSuffix",
    "replace",
    "repeat",
    "trunc",
    "substr",
    "indent",
    "nindent",
    "slugify",
    "split",
    "splitList",
];

pub(super) fn call(name: &str, arguments: &[Value]) -> Option<Result<Value>> {
    use Value::{Bool, Int, Text};
    if !NAMES.contains(&name) {
        return None;
    }
    let text = |text: &str| Ok(Value::text(text));
    Some(match (name, arguments) {
        ("trim", [Text(value)]) => text(value.trim()),
        ("upper", [Text(value)]) => text(&value.to_uppercase()),
        ("lower", [Text(value)]) => text(&value.to_lowercase()),
        ("trimAll" | "trimall", [Text(cut), Text(value)]) => {
            text(value.trim_matches(|letter| cut.contains(letter)))
        }
        ("trimSuffix", [Text(suffix), Text(value)]) => text(value.trim_suffix(suffix.as_str())),
        ("trimPrefix", [Text(prefix), Text(value)]) => text(value.trim_prefix(prefix.as_str())),
        ("contains", [Text(part), Text(value)]) => Ok(Bool(value.contains(part.as_str()))),
        ("hasPrefix", [Text(prefix), Text(value)]) => Ok(Bool(value.starts_with(prefix.as_str()))),
        ("hasSuffix", [Text(suffix), Text(value)]) => Ok(Bool(value.ends_with(suffix.as_str()))),
        ("replace", [Text(old), Text(new), Text(value)]) => {
            limited(value.len().saturating_mul(new.len() + 1), || {
                value.replace(old, new)
            })
        }
        ("repeat", [Int(count), Text(value)]) => {
            let count = usize::try_from(*count).unwrap_or_default();
            limited(value.len().saturating_mul(count), || value.repeat(count))
        }
        ("trunc", [Int(length), Text(value)]) => {
            let count = usize::try_from(length.unsigned_abs()).unwrap_or(usize::MAX);
            substring(value, |all| match count {
                _ if count >= all => (0, all),
                _ if *length < 0 => (all - count, all),
                _ => (0, count),
            })
        }
        ("substr", [Int(start), Int(end), Text(value)]) => substring(value, |all| {
            let end = usize::try_from(*end).unwrap_or(all).min(all);
            (usize::try_from(*start).unwrap_or_default(), end)
        }),
        ("indent", [Int(spaces), Text(value)]) => indent(*spaces, value).map(Text),
        ("nindent", [Int(spaces), Text(value)]) => {
            indent(*spaces, value).map(|value| Text(format!("\n{value}")))
        }
        ("slugify", [Text(value)]) => slugify(value).map(Text),
        ("split", [Text(separator), Text(value)]) => {
            Ok(Value::map(split(value, separator).enumerate().map(
                |(position, part)| (format!("_{position}"), Value::text(part)),
            )))
        }
        ("splitList", [Text(separator), Text(value)]) => {
            Ok(Value::list(split(value, separator).map(Value::text)))
        }
        _ => wrong_arguments(name, arguments),
    })
}

fn limited(length: usize, create: impl FnOnce() -> String) -> Result<Value> {
    if length > MAX_TEXT {
        too_large()
    } else {
        Ok(Value::Text(create()))
    }
}

/// Returns a part of a text. `range` gets the length and returns the positions in bytes.
fn substring(text: &str, range: impl FnOnce(usize) -> (usize, usize)) -> Result<Value> {
    let (start, end) = range(text.len());
    text.get(start..end).map_or_else(
        || unsupported("it cuts a text at an invalid position"),
        |part| Ok(Value::text(part)),
    )
}

/// Go splits a text into its letters if the separator is empty.
fn split<'t>(text: &'t str, separator: &'t str) -> Box<dyn Iterator<Item = &'t str> + 't> {
    if separator.is_empty() {
        return Box::new(
            text.char_indices()
                .map(|(at, letter)| &text[at..at + letter.len_utf8()]),
        );
    }
    Box::new(text.split(separator))
}

fn indent(spaces: i64, text: &str) -> Result<String> {
    let Ok(spaces) = usize::try_from(spaces) else {
        return invalid("an indentation cannot be negative");
    };
    if text
        .matches('\n')
        .count()
        .saturating_add(1)
        .saturating_mul(spaces)
        > MAX_TEXT
    {
        return too_large();
    }
    let pad = " ".repeat(spaces);
    Ok(format!("{pad}{}", text.replace('\n', &format!("\n{pad}"))))
}

/// Returns a label value, like the library `gosimple/slug` with a maximum length of 63.
fn slugify(text: &str) -> Result<String> {
    const MAX_LENGTH: usize = 63;
    if !text.is_ascii() {
        return unsupported("`slugify` is only supported for ASCII texts");
    }
    let mut slug = String::new();
    for letter in text.trim().chars() {
        match letter {
            '"' | '\'' => {}
            '&' => slug.push_str("and"),
            '@' => slug.push_str("at"),
            'a'..='z' | 'A'..='Z' | '0'..='9' | '_' => slug.push(letter.to_ascii_lowercase()),
            _ if slug.ends_with('-') => {}
            _ => slug.push('-'),
        }
    }
    let slug = slug.trim_matches(['-', '_']);
    if slug.len() <= MAX_LENGTH {
        return Ok(slug.to_owned());
    }
    // Cuts between words if there are several.
    let end = slug[..=MAX_LENGTH].rfind('-').unwrap_or(MAX_LENGTH);
    Ok(slug[..end].to_owned())
}
