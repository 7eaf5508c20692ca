//! Terraform's `number` type: decimal numbers of any precision.

use std::cmp::Ordering;
use std::fmt;

/// A number of any precision. Each variant is one of the protocol's encodings. A number always uses
/// the first variant that can represent it, so equal numbers have the same variant.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Number {
    /// A 64-bit integer.
    Integer(i64),
    /// The bits of a 64-bit float. Used only if it holds the number exactly and prints as the same
    /// digits: `0.5`, but not `0.1`.
    Float(u64),
    /// Any other number, as decimal digits without an exponent.
    Decimal(String),
}

impl Number {
    /// Converts a float to the number that it is printed as: `0.1` becomes exactly one tenth.
    /// Terraform compares numbers in this form too (`rawNumberEqual` in go-cty). Returns `None` for
    /// NaN, which Terraform does not have.
    pub fn from_f64(float: f64) -> Option<Self> {
        if float.is_nan() {
            return None;
        }
        if float.is_infinite() {
            return Some(Self::Float(float.to_bits()));
        }
        Self::parse(&format!("{float}"))
    }

    /// Parses a decimal number with an optional sign, fraction and exponent.
    pub fn parse(text: &str) -> Option<Self> {
        let digits = normalize(text)?;
        if let Ok(integer) = digits.parse() {
            return Some(Self::Integer(integer));
        }
        if let Ok(float) = digits.parse::<f64>()
            && float.is_finite()
            && exact_digits(float) == digits
            && float.to_string() == digits
        {
            return Some(Self::Float(float.to_bits()));
        }
        Some(Self::Decimal(digits))
    }

    /// Returns the number if it is a 64-bit integer.
    pub fn as_i64(&self) -> Option<i64> {
        match self {
            Self::Integer(integer) => Some(*integer),
            Self::Float(_) | Self::Decimal(_) => None,
        }
    }

    /// Returns the nearest 64-bit float.
    #[allow(clippy::cast_precision_loss)]
    pub fn as_f64(&self) -> f64 {
        match self {
            Self::Integer(integer) => *integer as f64,
            Self::Float(bits) => f64::from_bits(*bits),
            Self::Decimal(digits) => digits.parse().unwrap_or(f64::INFINITY),
        }
    }
}

impl Ord for Number {
    fn cmp(&self, other: &Self) -> Ordering {
        let float = self.as_f64();
        let other_float = other.as_f64();
        // Different numbers can have the same nearest float.
        float.total_cmp(&other_float).then_with(|| {
            let by_magnitude = magnitude(self).cmp(&magnitude(other));
            if float.is_sign_negative() {
                by_magnitude.reverse()
            } else {
                by_magnitude
            }
        })
    }
}

impl PartialOrd for Number {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// Returns a key that sorts numbers of the same sign by their magnitude: the position of the
/// decimal point, and the digits.
fn magnitude(number: &Number) -> (usize, String) {
    let digits = number.to_string();
    (digits.find('.').unwrap_or(digits.len()), digits)
}

impl From<i64> for Number {
    fn from(integer: i64) -> Self {
        Self::Integer(integer)
    }
}

impl fmt::Display for Number {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Integer(integer) => write!(f, "{integer}"),
            Self::Float(bits) => write!(f, "{}", f64::from_bits(*bits)),
            Self::Decimal(digits) => f.write_str(digits),
        }
    }
}

/// Formats the exact value of `float`.
fn exact_digits(float: f64) -> String {
    // No float has more than 1074 fractional digits.
    let text = format!("{float:.1074}");
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// Limits the length of the digits that an exponent expands to.
const MAX_EXPONENT: u64 = 4096;

/// Removes the exponent, plus sign, and leading and trailing zeros. Returns `None` if `text` is not
/// a number.
fn normalize(text: &str) -> Option<String> {
    let (negative, text) = match text.as_bytes().first()? {
        b'-' => (true, &text[1..]),
        b'+' => (false, &text[1..]),
        _ => (false, text),
    };
    let (mantissa, exponent) = match text.split_once(['e', 'E']) {
        Some((mantissa, exponent)) => (mantissa, exponent.parse::<i64>().ok()?),
        None => (text, 0),
    };
    if exponent.unsigned_abs() > MAX_EXPONENT {
        return None;
    }
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    if whole.is_empty() && fraction.is_empty() {
        return None;
    }
    if !whole
        .bytes()
        .chain(fraction.bytes())
        .all(|byte| byte.is_ascii_digit())
    {
        return None;
    }
    let digits = format!("{whole}{fraction}");
    let point = i64::try_from(whole.len()).ok()? + exponent;
    let (whole, fraction) = if point <= 0 {
        let zeros = usize::try_from(-point).ok()?;
        (String::new(), format!("{}{digits}", "0".repeat(zeros)))
    } else {
        let point = usize::try_from(point).ok()?;
        if point >= digits.len() {
            (
                format!("{digits}{}", "0".repeat(point - digits.len())),
                String::new(),
            )
        } else {
            (digits[..point].to_owned(), digits[point..].to_owned())
        }
    };
    let whole = whole.trim_start_matches('0');
    let fraction = fraction.trim_end_matches('0');
    let mut plain = String::new();
    if negative && !(whole.is_empty() && fraction.is_empty()) {
        plain.push('-');
    }
    plain.push_str(if whole.is_empty() { "0" } else { whole });
    if !fraction.is_empty() {
        plain.push('.');
        plain.push_str(fraction);
    }
    Some(plain)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_numbers_have_the_same_variant() {
        for (texts, number) in [
            (
                &["3", "3.0", "+3", "30e-1", "0.3e1", "03"][..],
                Number::Integer(3),
            ),
            (
                &["0.5", "5e-1", ".5", "0.50"][..],
                Number::Float(0.5f64.to_bits()),
            ),
            (&["0.1", "1e-1", "00.10"][..], Number::Decimal("0.1".into())),
            (
                &["9223372036854775808"][..],
                Number::Decimal("9223372036854775808".into()),
            ),
            (&["-0.1"][..], Number::Decimal("-0.1".into())),
            (&["0", "-0", "0.000"][..], Number::Integer(0)),
        ] {
            for text in texts {
                assert_eq!(Number::parse(text).as_ref(), Some(&number), "{text}");
            }
        }
    }

    #[test]
    fn rejects_invalid_numbers() {
        for text in [
            "",
            "-",
            ".",
            "e5",
            "1e",
            "1e99999",
            "1e-9223372036854775808",
            "0x10",
            "1 ",
            "NaN",
            "inf",
            "1.2.3",
        ] {
            assert_eq!(Number::parse(text), None, "{text}");
        }
    }

    #[test]
    fn converts_floats_as_they_are_printed() {
        assert_eq!(Number::from_f64(0.1), Some(Number::Decimal("0.1".into())));
        assert_eq!(Number::from_f64(0.5), Some(Number::Float(0.5f64.to_bits())));
        assert_eq!(
            Number::from_f64(1e18),
            Some(Number::Integer(1_000_000_000_000_000_000))
        );
        assert_eq!(Number::from_f64(f64::NAN), None);
    }

    #[test]
    fn numbers_are_ordered_by_value() {
        let texts = [
            "-9007199254740993",
            "-9007199254740992",
            "-0.1",
            "0.5",
            "0.50000000000000000001",
            "5",
            "10.1",
        ];
        let numbers = texts.map(|text| Number::parse(text).unwrap());
        assert!(numbers.windows(2).all(|pair| pair[0] < pair[1]));
    }
}
