//! String formats that Talos checks while it decodes a config, such as durations. Accepts exactly
//! what Talos accepts, also where Talos is lenient (URLs).

use std::net::IpAddr;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::fields::Schema;

/// Checks a string of a type. The error completes the sentence "the value …".
pub(super) fn check(type_name: &str, text: &str) -> Result<(), String> {
    // The only enumeration that Talos also reads from its number, and from an empty string.
    if type_name == "nethelpers.FailOverMAC" && matches!(text, "" | "0" | "1" | "2") {
        return Ok(());
    }
    if let Some(values) = Schema::values(type_name) {
        if values.iter().any(|value| value.eq_ignore_ascii_case(text)) {
            return Ok(());
        }
        let values: Vec<_> = values
            .iter()
            .filter(|value| !value.is_empty())
            .map(String::as_str)
            .collect();
        return Err(format!("is not one of `{}`", values.join("`, `")));
    }
    let (valid, expected) = match type_name {
        "address" => (address(text), "an IP address such as `10.0.0.1`"),
        "prefix" => (prefix(text), "a CIDR block such as `10.0.0.0/16`"),
        "endpoint" => (
            endpoint(text),
            "an IP address with a port such as `10.0.0.1:51820`",
        ),
        "duration" => (
            nanoseconds(text).is_some(),
            "a duration such as `30s` or `1h30m`",
        ),
        "url" => (url(text), "a URL such as `https://example.com`"),
        "base64" => (
            STANDARD.decode(without_line_breaks(text)).is_ok(),
            "valid base64",
        ),
        "block.ByteSize" | "block.Size" if text.is_empty() => (true, ""),
        "block.ByteSize" => (
            bytes(text.trim_start_matches('-')).is_some(),
            "a size such as `10GiB`",
        ),
        "v1alpha1.DiskSize" => (bytes(text).is_some(), "a size such as `10GB`"),
        "block.Size" => (
            bytes(text.trim_start_matches('-')).is_some() || percentage(text),
            "a size such as `10GiB` or `80%`",
        ),
        "network.PortRange" => (
            port_range(text).is_some(),
            "a port or port range such as `80` or `30000-32767`",
        ),
        "nethelpers.HardwareAddr" => (
            hardware_address(text),
            "a hardware address such as `00:1a:2b:3c:4d:5e`",
        ),
        _ => (true, ""),
    };
    if valid {
        Ok(())
    } else {
        Err(format!("is not {expected}"))
    }
}

/// Go's base64 decoder ignores line breaks.
fn without_line_breaks(text: &str) -> String {
    text.chars().filter(|c| !matches!(c, '\n' | '\r')).collect()
}

fn address(text: &str) -> bool {
    // Go accepts a zone, like `fe80::1%eth0`.
    let without_zone = text.split_once('%').map_or(text, |(address, _)| address);
    text.is_empty() || without_zone.parse::<IpAddr>().is_ok()
}

fn prefix(text: &str) -> bool {
    text.is_empty() || text.parse::<ipnet::IpNet>().is_ok()
}

fn endpoint(text: &str) -> bool {
    text.is_empty() || text.parse::<std::net::SocketAddr>().is_ok()
}

/// Go's format: decimal numbers with units and an optional sign. A number without a unit is in
/// nanoseconds.
pub(crate) fn nanoseconds(text: &str) -> Option<i64> {
    text.parse().ok().or_else(|| go_duration::nanoseconds(text))
}

/// Go accepts nearly every string: it rejects control characters and invalid schemes, hosts and
/// ports.
fn url(text: &str) -> bool {
    if text.chars().any(char::is_control) || text.starts_with(':') {
        return false;
    }
    let Some((scheme, rest)) = text.split_once("://") else {
        return true;
    };
    let authority = rest.split(['/', '?', '#']).next().unwrap_or_default();
    let host = authority
        .rsplit_once('@')
        .map_or(authority, |(_, host)| host);
    let port = match host.rsplit_once(']') {
        Some((_, after)) => after.strip_prefix(':'),
        None => host.rsplit_once(':').map(|(_, port)| port),
    };
    scheme.starts_with(|c: char| c.is_ascii_alphabetic())
        && scheme
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || matches!(c, '+' | '-' | '.'))
        && !host.contains(' ')
        && port.is_none_or(|port| port.bytes().all(|b| b.is_ascii_digit()))
}

/// Parses a number with an optional unit, such as `GiB`.
pub(crate) fn bytes(text: &str) -> Option<f64> {
    let unit_at = text
        .find(|c: char| !(c.is_ascii_digit() || c == '.' || c == ','))
        .unwrap_or(text.len());
    let (number, unit) = text.split_at(unit_at);
    let number: f64 = number.replace(',', "").parse().ok()?;
    let unit = unit.trim().to_ascii_lowercase();
    let prefix = unit.trim_suffix('b');
    if prefix.is_empty() {
        return Some(number);
    }
    let (letter, base) = match prefix.strip_suffix('i') {
        Some(letter) => (letter, 1024_f64),
        None => (prefix, 1000_f64),
    };
    let mut exponents = ["k", "m", "g", "t", "p", "e"].into_iter().zip(1..);
    let (_, exponent) = exponents.find(|(it, _)| *it == letter)?;
    Some(number * base.powi(exponent))
}

fn percentage(text: &str) -> bool {
    text.strip_suffix('%')
        .is_some_and(|number| number.trim_start_matches('-').parse::<u64>().is_ok())
}

/// Returns the first and last port of a range.
pub(crate) fn port_range(text: &str) -> Option<(u16, u16)> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    Some((first.parse().ok()?, last.parse().ok()?))
}

/// Bytes in hexadecimal, of any number, because a DHCP client identifier has this type too.
fn hardware_address(text: &str) -> bool {
    hex::decode(text.replace(':', "")).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_valid_and_rejects_invalid_strings() {
        for (type_name, valid, invalid) in [
            ("address", "fe80::1%eth0", "10.0.0"),
            ("prefix", "10.0.0.1/8", "10.0.0.0/33"),
            ("endpoint", "[::1]:80", "10.0.0.1"),
            ("duration", "1h30m0.5s", "1 hour"),
            ("url", "https://[::1]:6443/x?y", "https://host:port"),
            ("base64", "aGk=", "aGk"),
            ("block.ByteSize", "1.5 GiB", "10 apples"),
            ("block.Size", "80%", "80 %%"),
            ("network.PortRange", "30000-32767", "70000"),
            ("nethelpers.HardwareAddr", "00:1a:2b:3c:4d:5e", "00:1a:2"),
            ("nethelpers.BondMode", "802.3ad", "fast"),
        ] {
            assert_eq!(check(type_name, valid), Ok(()), "{type_name}");
            assert!(check(type_name, invalid).is_err(), "{type_name}");
        }
    }
}
