//! Quantities, such as `500m` and `2Gi`, from `k8s.io/apimachinery/pkg/api/resource`.

use serde_json::Value;

/// Returns the approximate value of a quantity, or nothing if it is invalid.
pub fn parse_quantity(value: &Value) -> Option<f64> {
    let Some(text) = value.as_str().map(str::trim) else {
        return value.as_f64();
    };
    if text.is_empty() {
        return None;
    }
    let unsigned = text.trim_prefix(['+', '-']);
    let suffix = unsigned.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
    let digits = unsigned.strip_suffix(suffix)?;
    let (exponent, binary_power) = match suffix {
        "n" => (-9, 0),
        "u" => (-6, 0),
        "m" => (-3, 0),
        "" => (0, 0),
        "k" => (3, 0),
        "M" => (6, 0),
        "G" => (9, 0),
        "T" => (12, 0),
        "P" => (15, 0),
        "E" => (18, 0),
        "Ki" => (0, 1),
        "Mi" => (0, 2),
        "Gi" => (0, 3),
        "Ti" => (0, 4),
        "Pi" => (0, 5),
        "Ei" => (0, 6),
        _ => (suffix.strip_prefix(['e', 'E'])?.parse::<i64>().ok()?, 0),
    };
    // One conversion, so that `100m` and `0.1` are equal. A missing number is 0.
    let number: f64 = format!("0{digits}e{exponent}").parse().ok()?;
    let sign = if text.starts_with('-') { -1.0 } else { 1.0 };
    Some(sign * number * 1024_f64.powi(binary_power))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn equal_quantities_have_equal_values() {
        for [one, other] in [
            [json!("700m"), json!(0.7)],
            [json!("1.5Gi"), json!("1536Mi")],
            [json!("1e3"), json!("1k")],
            [json!("+.5"), json!("500m")],
        ] {
            assert!(parse_quantity(&one).is_some(), "{one}");
            assert_eq!(parse_quantity(&one), parse_quantity(&other), "{one}");
        }
        for invalid in ["", "512MB", "1K", "1gi", "1 Gi", "1.2.3", "1e", "--1"] {
            assert_eq!(parse_quantity(&json!(invalid)), None, "{invalid}");
        }
    }
}
