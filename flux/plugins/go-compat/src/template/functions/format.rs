//! Functions that format values.

use super::wrong_arguments;
use crate::template::value::{MAX_TEXT, Value, quote, too_large};
use crate::template::{Result, unsupported};
use crate::yaml;

pub(super) fn call(name: &str, arguments: &[Value]) -> Option<Result<Value>> {
    let result = match (name, arguments) {
        ("quote", values) => join(
            values.iter().filter(|value| **value != Value::Nil),
            |value| Ok(quote(&value.print()?)),
        ),
        ("squote", values) => join(
            values.iter().filter(|value| **value != Value::Nil),
            |value| Ok(format!("'{}'", value.print()?)),
        ),
        ("cat", values) => join(
            values.iter().filter(|value| **value != Value::Nil),
            Value::print,
        ),
        ("toString", [value]) => value.print(),
        ("print", values) => print(values),
        ("printf", [Value::Text(format), values @ ..]) => printf(format, values),
        ("toYaml" | "mustToYaml", [value]) => value.to_json().map(|value| yaml::emit(&value)),
        ("toJson" | "mustToJson", [value]) => to_json(value, false).map(|json| escape_html(&json)),
        ("toRawJson" | "mustToRawJson", [value]) => to_json(value, false),
        ("toPrettyJson" | "mustToPrettyJson", [value]) => {
            to_json(value, true).map(|json| escape_html(&json))
        }
        (
            "toString" | "printf" | "toYaml" | "mustToYaml" | "toJson" | "mustToJson" | "toRawJson"
            | "mustToRawJson" | "toPrettyJson" | "mustToPrettyJson",
            _,
        ) => return Some(wrong_arguments(name, arguments)),
        _ => return None,
    };
    Some(result.map(Value::Text))
}

fn join<'v>(
    values: impl Iterator<Item = &'v Value>,
    format: impl Fn(&Value) -> Result<String>,
) -> Result<String> {
    Ok(values
        .map(format)
        .collect::<Result<Vec<String>>>()?
        .join(" "))
}

/// Adds spaces between values of which neither is a text, like `fmt.Sprint`.
fn print(values: &[Value]) -> Result<String> {
    let mut out = String::new();
    let mut after_text = true;
    for value in values {
        let is_text = matches!(value, Value::Text(_));
        if !after_text && !is_text {
            out.push(' ');
        }
        out.push_str(&value.print()?);
        after_text = is_text;
    }
    Ok(out)
}

/// Supports the verbs `%s`, `%v`, `%d`, `%q`, `%t` and `%%`, with a width.
fn printf(format: &str, values: &[Value]) -> Result<String> {
    let mut out = String::new();
    let mut values = values.iter();
    let mut rest = format;
    while let Some((before, after)) = rest.split_once('%') {
        out.push_str(before);
        let flags = after.len() - after.trim_start_matches(['-', '0']).len();
        let digits = after[flags..].len()
            - after[flags..]
                .trim_start_matches(|letter: char| letter.is_ascii_digit())
                .len();
        let width = after[flags..flags + digits].parse().unwrap_or(0);
        let flags = &after[..flags];
        let verb = after[flags.len() + digits..].chars().next();
        rest = &after[flags.len() + digits + verb.map_or(0, char::len_utf8)..];
        let is_plain = flags.is_empty() && digits == 0;
        if verb == Some('%') && is_plain {
            out.push('%');
            continue;
        }
        let text = match (verb, values.next()) {
            (Some('s' | 'q'), Some(Value::Text(text))) => {
                if verb == Some('q') {
                    quote(text)
                } else {
                    text.clone()
                }
            }
            (Some('v'), Some(value))
            | (Some('d'), Some(value @ (Value::Int(_) | Value::Int64(_))))
            | (Some('t'), Some(value @ Value::Bool(_))) => value.print()?,
            _ => {
                return unsupported(format!(
                    "`printf` with the format `{format}` and these values is not supported"
                ));
            }
        };
        if width > MAX_TEXT {
            return too_large();
        }
        let padding = width.saturating_sub(text.chars().count());
        match flags {
            "" => out.extend(std::iter::repeat_n(' ', padding)),
            "0" if verb == Some('d') && !text.starts_with('-') => {
                out.extend(std::iter::repeat_n('0', padding));
            }
            "-" => {}
            _ => {
                return unsupported(format!(
                    "`printf` with the format `{format}` is not supported"
                ));
            }
        }
        out.push_str(&text);
        if flags == "-" {
            out.extend(std::iter::repeat_n(' ', padding));
        }
    }
    if values.next().is_some() {
        return unsupported("`printf` with more values than its format needs is not supported");
    }
    out.push_str(rest);
    Ok(out)
}

fn to_json(value: &Value, is_pretty: bool) -> Result<String> {
    let value = value.to_json()?;
    Ok(if is_pretty {
        format!("{value:#}")
    } else {
        value.to_string()
    })
}

/// Escapes the characters that Go's encoder escapes for HTML. In JSON, they only occur in strings.
fn escape_html(json: &str) -> String {
    json.replace('&', "\\u0026")
        .replace('<', "\\u003c")
        .replace('>', "\\u003e")
}
