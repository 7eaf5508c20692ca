//! The string formats that an API server validates. It ignores others.

use std::net::Ipv6Addr;

use super::uri;
use crate::re2;

/// Returns whether a text has a format, or `None` if that is not supported here. Dashes in the name
/// of the format are ignored.
pub(super) fn matches(format: &str, text: &str) -> Option<bool> {
    let is = |pattern: &str| re2::matches(pattern, text);
    match format.replace('-', "").as_str() {
        "bsonobjectid" => is("^[0-9a-fA-F]{24}$"),
        "byte" => {
            is("^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=|[A-Za-z0-9+/]{4})$")
        }
        "cidr" => Some(cidr(text)),
        "creditcard" => Some(credit_card(text)),
        "date" => Some(date(text)),
        "datetime" => date_time(text),
        "duration" => Some(duration(text)),
        "email" => email(text),
        "hexcolor" => is("^#?([0-9a-fA-F]{3}|[0-9a-fA-F]{6})$"),
        "hostname" => hostname(text),
        "ipv4" => Some(text.contains('.') && is_ip(text)),
        "ipv6" => Some(text.parse::<Ipv6Addr>().is_ok()),
        "isbn" => Some(isbn_10(text) || isbn_13(text)),
        "isbn10" => Some(isbn_10(text)),
        "isbn13" => Some(isbn_13(text)),
        "k8slongname" => is(r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
            .map(|fits| fits && text.len() <= 253),
        "k8sshortname" => {
            is("^[a-z0-9]([-a-z0-9]*[a-z0-9])?$").map(|fits| fits && text.len() <= 63)
        }
        "mac" => Some(mac(text)),
        "rgbcolor" => {
            let part = r"\s*(0|[1-9]\d?|1\d\d?|2[0-4]\d|25[0-5])\s*";
            is(&format!(r"^rgb\({part},{part},{part}\)$"))
        }
        "ssn" => is(r"^\d{3}[- ]?\d{2}[- ]?\d{4}$").map(|fits| fits && text.len() == 11),
        "uri" => uri::is_request_uri(text),
        "uuid" => is("(?i)^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$"),
        "uuid3" => is("(?i)^[0-9a-f]{8}-?[0-9a-f]{4}-?3[0-9a-f]{3}-?[0-9a-f]{4}-?[0-9a-f]{12}$"),
        "uuid4" => {
            is("(?i)^[0-9a-f]{8}-?[0-9a-f]{4}-?4[0-9a-f]{3}-?[89ab][0-9a-f]{3}-?[0-9a-f]{12}$")
        }
        "uuid5" => {
            is("(?i)^[0-9a-f]{8}-?[0-9a-f]{4}-?5[0-9a-f]{3}-?[89ab][0-9a-f]{3}-?[0-9a-f]{12}$")
        }
        _ => Some(true),
    }
}

fn date(text: &str) -> bool {
    let parts: Vec<&str> = text.split('-').collect();
    let number = |part: &str, digits: usize| {
        let plain = part.len() == digits && part.bytes().all(|byte| byte.is_ascii_digit());
        plain.then(|| part.parse::<u32>().ok()).flatten()
    };
    let [year, month, day] = parts[..] else {
        return false;
    };
    let (Some(year), Some(month), Some(day)) = (number(year, 4), number(month, 2), number(day, 2))
    else {
        return false;
    };
    let leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    let days = match month {
        2 if leap => 29,
        2 => 28,
        4 | 6 | 9 | 11 => 30,
        1..=12 => 31,
        _ => return false,
    };
    (1..=days).contains(&day)
}

fn date_time(text: &str) -> Option<bool> {
    let text = text.to_lowercase();
    // The API server ignores everything after a second `t`.
    let mut parts = text.split('t');
    let (Some(day), Some(time)) = (parts.next(), parts.next()) else {
        return Some(false);
    };
    let clock = "([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]";
    // The API server does not escape the dot before the fraction.
    let time = re2::matches(
        &format!("^{clock}(.[0-9]+)?(z|([+-][0-9]{{2}}:[0-9]{{2}}))$"),
        time,
    )?;
    Some(date(day) && time)
}

/// Accepts Go's durations, and texts that contain one in words, such as `3 days`.
fn duration(text: &str) -> bool {
    go_duration::nanoseconds(text).is_some() || duration_in_words(text)
}

fn duration_in_words(text: &str) -> bool {
    const UNITS: [&[&str]; 8] = [
        &["ns", "nano"],
        &["us", "\u{b5}s", "micro"],
        &["ms", "milli"],
        &["s", "sec"],
        &["m", "min"],
        &["h", "hr", "hour"],
        &["d", "day"],
        &["w", "wk", "week"],
    ];
    let mut rest = text;
    let mut has_unit = false;
    while let Some(start) = rest.find(|letter: char| letter.is_ascii_digit()) {
        let from = rest.get(start..).unwrap_or_default();
        let after = from.trim_start_matches(|letter: char| letter.is_ascii_digit());
        let word = after.trim_start_matches(['\t', '\n', '\u{c}', '\r', ' ']);
        let end = word
            .find(|letter: char| !letter.is_ascii_alphabetic() && letter != '\u{b5}')
            .unwrap_or(word.len());
        rest = word.get(end..).unwrap_or_default();
        if end == 0 {
            continue;
        }
        if from
            .get(..from.len() - after.len())
            .is_none_or(|digits| digits.parse::<i64>().is_err())
        {
            return false;
        }
        let unit = word.get(..end).unwrap_or_default().to_lowercase();
        has_unit |= UNITS.iter().any(|names| {
            names.contains(&unit.as_str())
                || names.last().is_some_and(|last| unit.starts_with(last))
        });
    }
    has_unit
}

/// Accepts leading zeros, as old versions of Go did.
fn is_ipv4(text: &str) -> bool {
    let parts: Vec<&str> = text.split('.').collect();
    let is_number = |part: &&str| {
        let number = part.trim_start_matches('0');
        let plain = !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
        plain && (number.is_empty() || number.parse::<u8>().is_ok())
    };
    parts.len() == 4 && parts.iter().all(is_number)
}

fn is_ipv6(text: &str) -> bool {
    // The last part may be an IPv4 address.
    match text.rsplit_once(':') {
        Some((start, last)) if last.contains('.') => {
            is_ipv4(last) && format!("{start}:1.2.3.4").parse::<Ipv6Addr>().is_ok()
        }
        _ => text.parse::<Ipv6Addr>().is_ok(),
    }
}

fn is_ip(text: &str) -> bool {
    is_ipv4(text) || is_ipv6(text)
}

fn cidr(text: &str) -> bool {
    let Some((address, prefix)) = text.split_once('/') else {
        return false;
    };
    let max = if is_ipv4(address) {
        32
    } else if is_ipv6(address) {
        128
    } else {
        return false;
    };
    let plain = !prefix.is_empty() && prefix.bytes().all(|byte| byte.is_ascii_digit());
    plain && prefix.parse::<u32>().is_ok_and(|prefix| prefix <= max)
}

/// Accepts 6, 8 or 20 hexadecimal bytes, separated by `:` or `-`, or pairs of bytes separated by
/// `.`.
fn mac(text: &str) -> bool {
    let separator = text
        .chars()
        .find(|letter| matches!(letter, ':' | '-' | '.'));
    let Some(separator) = separator else {
        return false;
    };
    let (digits, counts): (usize, [usize; 3]) = if separator == '.' {
        (4, [3, 4, 10])
    } else {
        (2, [6, 8, 20])
    };
    let parts: Vec<&str> = text.split(separator).collect();
    let is_part =
        |part: &&str| part.len() == digits && part.bytes().all(|byte| byte.is_ascii_hexdigit());
    counts.contains(&parts.len()) && parts.iter().all(is_part)
}

fn hostname(text: &str) -> Option<bool> {
    const PATTERN: &str = r"^([a-zA-Z0-9\p{S}\p{L}]((-?[a-zA-Z0-9\p{S}\p{L}]{0,62})?)|([a-zA-Z0-9\p{S}\p{L}](([a-zA-Z0-9-\p{S}\p{L}]{0,61}[a-zA-Z0-9\p{S}\p{L}])?)(\.)){1,}([a-zA-Z\p{L}]){2,63})$";
    let fits = re2::matches(PATTERN, text)?;
    Some(fits && text.len() <= 255 && text.split('.').all(|part| part.len() <= 63))
}

/// Does not support names, comments and quotes.
fn email(text: &str) -> Option<bool> {
    let word = r"[A-Za-z0-9!#$%&'*+/=?^_`{|}~-]+";
    if re2::matches(&format!(r"^{word}(\.{word})*@{word}(\.{word})*$"), text)? {
        return Some(true);
    }
    let plain = re2::matches(r"^[A-Za-z0-9.@_-]*$", text)?;
    plain.then_some(false)
}

fn digits(text: &str) -> impl DoubleEndedIterator<Item = u32> + '_ {
    text.chars().filter_map(|letter| letter.to_digit(10))
}

fn credit_card(text: &str) -> bool {
    let number: String = text.chars().filter(char::is_ascii_digit).collect();
    let pattern = r"^(?:4[0-9]{12}(?:[0-9]{3})?|5[1-5][0-9]{14}|6(?:011|5[0-9][0-9])[0-9]{12}|3[47][0-9]{13}|3(?:0[0-5]|[68][0-9])[0-9]{11}|(?:2131|1800|35\d{3})\d{11})$";
    let weighed = digits(&number).rev().enumerate().map(|(position, digit)| {
        match (position % 2, digit * 2) {
            (0, _) => digit,
            (_, double) if double >= 10 => double % 10 + 1,
            (_, double) => double,
        }
    });
    re2::matches(pattern, &number) == Some(true) && weighed.sum::<u32>().is_multiple_of(10)
}

fn without_spaces(text: &str) -> String {
    text.chars()
        .filter(|letter| !matches!(letter, '\t' | '\n' | '\u{c}' | '\r' | ' ' | '-'))
        .collect()
}

fn isbn_10(text: &str) -> bool {
    let number = without_spaces(text);
    let sum: u32 = (1..)
        .zip(number.chars())
        .map(|(factor, letter)| factor * letter.to_digit(10).unwrap_or(10))
        .sum();
    re2::matches("^(?:[0-9]{9}X|[0-9]{10})$", &number) == Some(true) && sum.is_multiple_of(11)
}

fn isbn_13(text: &str) -> bool {
    let number = without_spaces(text);
    let sum: u32 = digits(&number)
        .enumerate()
        .map(|(position, digit)| if position % 2 == 0 { digit } else { digit * 3 })
        .sum();
    re2::matches("^[0-9]{13}$", &number) == Some(true) && sum.is_multiple_of(10)
}
