//! Parses durations as Go's `time.ParseDuration` does. Terraform, Talos and Kubernetes all use that
//! format.

use std::time::Duration;

/// Units and their nanoseconds. There are two signs for micro.
const UNITS: [(&str, u64); 8] = [
    ("ns", 1),
    ("us", 1_000),
    ("\u{b5}s", 1_000),
    ("\u{3bc}s", 1_000),
    ("ms", 1_000_000),
    ("s", 1_000_000_000),
    ("m", 60_000_000_000),
    ("h", 3_600_000_000_000),
];

/// More digits of a fraction are far below a nanosecond.
const FRACTION_DIGITS: usize = 18;

/// Returns the nanoseconds of a duration such as `1h30m` or `-1.5s`. `None` if Go rejects the text.
pub fn nanoseconds(text: &str) -> Option<i64> {
    let mut rest = text.trim_prefix(['+', '-']);
    if rest == "0" {
        return Some(0);
    }
    let mut total = 0_i128;
    loop {
        let (number, after) = rest.split_at(rest.find(|c| !is_in_number(c))?);
        let (unit, after) = after.split_at(after.find(is_in_number).unwrap_or(after.len()));
        let (_, unit) = UNITS.iter().find(|(name, _)| *name == unit)?;
        total = total.checked_add(multiply(number, *unit)?)?;
        if after.is_empty() {
            return i64::try_from(if text.starts_with('-') { -total } else { total }).ok();
        }
        rest = after;
    }
}

/// Parses a duration that is not negative.
pub fn parse(text: &str) -> Option<Duration> {
    u64::try_from(nanoseconds(text)?)
        .ok()
        .map(Duration::from_nanos)
}

fn is_in_number(character: char) -> bool {
    character.is_ascii_digit() || character == '.'
}

/// Multiplies a decimal number, which needs a digit before or after its point. Rounds down.
fn multiply(number: &str, unit: u64) -> Option<i128> {
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    if (whole.is_empty() && fraction.is_empty()) || fraction.contains('.') {
        return None;
    }
    let fraction = fraction.get(..FRACTION_DIGITS).unwrap_or(fraction);
    let times_unit = |digits: &str| match digits {
        "" => Some(0),
        _ => digits
            .parse::<u64>()
            .ok()
            .map(|value| i128::from(value) * i128::from(unit)),
    };
    Some(
        times_unit(whole)?
            + times_unit(fraction)? / 10_i128.pow(u32::try_from(fraction.len()).ok()?),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: i64 = 1_000_000_000;

    #[test]
    fn accepts_what_go_accepts() {
        for (text, expected) in [
            ("0", 0),
            ("-0", 0),
            ("+5s", 5 * SECOND),
            ("-5.s", -5 * SECOND),
            (".5s", SECOND / 2),
            ("1.004s", 1_004_000_000),
            ("1ns2us3\u{b5}s4\u{3bc}s5ms", 5_009_001),
            ("10.5s4m", 250 * SECOND + SECOND / 2),
            ("0.100000000000000000000h", 360 * SECOND),
            ("9223372036854775.807us", i64::MAX),
            ("-9223372036854775808ns", i64::MIN),
        ] {
            assert_eq!(nanoseconds(text), Some(expected), "{text}");
        }
    }

    #[test]
    fn rejects_what_go_rejects() {
        let malformed = [
            "", "3", "00", "-", "s", ".", ".s", "+-1s", "1d", "1 s", "1s2", "1.2.3s", "1e3s",
            "1m-1s", "1ü",
        ];
        let too_long = [
            "9223372036854775808ns",
            "-9223372036854775809ns",
            "2562047h48m",
            "99999999999999999999h",
        ];
        for text in malformed.into_iter().chain(too_long) {
            assert_eq!(nanoseconds(text), None, "{text}");
        }
    }

    #[test]
    fn negative_durations_have_only_nanoseconds() {
        assert_eq!(
            (parse("2m40s"), parse("-1s")),
            (Some(Duration::from_secs(160)), None)
        );
    }
}
