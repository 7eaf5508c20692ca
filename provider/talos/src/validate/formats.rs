//! Formats of strings that several kinds of documents have.

use std::net::IpAddr;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use zeroize::Zeroizing;

use crate::schema::formats::nanoseconds;

use super::rules::Format;
use super::subnet;

pub(super) const ADDRESS: Format = Format {
    expected: "an IP address",
    is_valid: |text| {
        let without_zone = text.split_once('%').map_or(text, |(address, _)| address);
        without_zone.parse::<IpAddr>().is_ok()
    },
};

pub(super) const SUBNET_FILTER: Format = Format {
    expected: "an IP address or a CIDR block, with a leading `!` to exclude it",
    is_valid: |text| subnet(text).is_ok(),
};

pub(super) const HTTP_URL: Format = Format {
    expected: "a URL that starts with `http://` or `https://`",
    is_valid: |text| has_scheme(text, &["http", "https"]),
};

pub(super) const NOT_NEGATIVE: Format = Format {
    expected: "zero or positive",
    is_valid: |text| !text.starts_with('-') || nanoseconds(text) == Some(0),
};

pub(super) const TEN_SECONDS_OR_MORE: Format = Format {
    expected: "at least `10s`",
    is_valid: |text| nanoseconds(text).is_none_or(|it| it == 0 || it >= 10_000_000_000),
};

pub(super) const KEY_OF_32_BYTES: Format = Format {
    expected: "32 bytes in base64",
    is_valid: |text| {
        let key = STANDARD.decode(text.replace(['\r', '\n'], ""));
        key.is_ok_and(|key| Zeroizing::new(key).len() == 32)
    },
};

pub(super) const PEM: Format = Format {
    expected: "in PEM format",
    is_valid: |text| text.contains("-----BEGIN ") && text.contains("-----END "),
};

/// Returns whether a URL has one of these schemes.
pub(super) fn has_scheme(url: &str, schemes: &[&str]) -> bool {
    url.split_once(':')
        .is_some_and(|(scheme, _)| schemes.iter().any(|it| it.eq_ignore_ascii_case(scheme)))
}

/// Returns the host and port of a URL, and its path without the leading slash.
pub(super) fn authority_and_path(url: &str) -> (&str, &str) {
    let rest = url.split_once("://").map_or("", |(_, rest)| rest);
    let rest = rest.split(['?', '#']).next().unwrap_or_default();
    rest.split_once('/').unwrap_or((rest, ""))
}

/// Returns whether a name consists of ASCII letters, digits and `others`, and is short enough.
pub(super) fn is_name(name: &str, others: &str, max_length: usize) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || others.contains(c);
    name.len() <= max_length && name.chars().all(is_allowed)
}
