//! Types of scalars without quotes, as in Go's `yaml` library, which Talos uses.

use crate::value::ConfigValue;

use super::Scalar;

pub(super) fn is_null(text: &str) -> bool {
    matches!(text, "" | "~" | "null" | "Null" | "NULL")
}

/// Parses a boolean of YAML's core schema, without the words of YAML 1.1 such as `yes`.
pub(super) fn core_bool(text: &str) -> Option<bool> {
    match text {
        "true" | "True" | "TRUE" => Some(true),
        "false" | "False" | "FALSE" => Some(false),
        _ => None,
    }
}

/// Parses a scalar in a boolean field. There, Go also accepts some words of YAML 1.1, even with
/// quotes.
pub(crate) fn parse_bool_field(scalar: &Scalar) -> Option<bool> {
    let word = match scalar.text.as_str() {
        "y" | "Y" | "yes" | "on" => Some(true),
        "n" | "N" | "no" | "off" => Some(false),
        _ => None,
    };
    word.or_else(|| core_bool(&scalar.text).filter(|_| scalar.plain))
}

/// Returns whether the text is an integer: decimal, `0x`, `0o` or `0b`, with optional underscores.
pub(crate) fn is_integer(text: &str) -> bool {
    let digits = text.trim_prefix(['-', '+']);
    let (digits, radix) = match digits.get(..2) {
        Some("0x") => (&digits[2..], 16),
        Some("0o") => (&digits[2..], 8),
        Some("0b") => (&digits[2..], 2),
        _ => (digits, 10),
    };
    digits.starts_with(|c: char| c.is_digit(radix))
        && digits.chars().all(|c| c == '_' || c.is_digit(radix))
}

/// Returns whether the text is a number.
pub(crate) fn is_number(text: &str) -> bool {
    is_integer(text) || is_float(text)
}

fn is_float(text: &str) -> bool {
    let unsigned = text.trim_prefix(['-', '+']);
    if matches!(unsigned, ".inf" | ".Inf" | ".INF") || matches!(text, ".nan" | ".NaN" | ".NAN") {
        return true;
    }
    // Rust also parses `inf` and `nan`, which are strings in YAML.
    unsigned.starts_with(|c: char| c.is_ascii_digit() || c == '.')
        && unsigned.contains(|c: char| c.is_ascii_digit())
        && unsigned.parse::<f64>().is_ok()
}

/// Converts a scalar in a field of any type. Its text decides the type: `1.30` becomes a number.
pub(crate) fn infer_type(scalar: &Scalar) -> ConfigValue {
    if !scalar.plain {
        return ConfigValue::Text(scalar.text.clone());
    }
    if is_null(&scalar.text) {
        ConfigValue::Null
    } else if let Some(value) = core_bool(&scalar.text) {
        ConfigValue::Bool(value)
    } else if is_number(&scalar.text) {
        ConfigValue::Number(scalar.text.to_string())
    } else {
        ConfigValue::Text(scalar.text.clone())
    }
}
