//! The address of a node.

use std::net::IpAddr;

use super::API_PORT;

/// Splits `HOST`, `HOST:PORT`, `IPV6` or `[IPV6]:PORT` into host and port.
pub(super) fn split_port(address: &str) -> (&str, u16) {
    if address.parse::<IpAddr>().is_ok() {
        return (address, API_PORT);
    }
    match address.rsplit_once(':') {
        Some((host, port)) => match port.parse() {
            Ok(port) => (host.trim_start_matches('[').trim_end_matches(']'), port),
            Err(_) => (address, API_PORT),
        },
        None => (address, API_PORT),
    }
}

#[cfg(test)]
mod tests {
    use super::split_port;

    #[test]
    fn uses_the_default_port_if_there_is_none() {
        assert_eq!(split_port("10.0.0.1"), ("10.0.0.1", 50000));
        assert_eq!(split_port("10.0.0.1:5"), ("10.0.0.1", 5));
        assert_eq!(split_port("node.example.org"), ("node.example.org", 50000));
        assert_eq!(split_port("fd00::1"), ("fd00::1", 50000));
        assert_eq!(split_port("[fd00::1]:5"), ("fd00::1", 5));
    }
}
