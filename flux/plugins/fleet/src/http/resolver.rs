//! Keeps downloads away from this machine, from the metadata service of its cloud, and from private
//! networks. The repository chooses the URLs, and their servers choose redirects, so the check
//! applies to the addresses of each connection.

use std::net::{IpAddr, Ipv4Addr, SocketAddr, ToSocketAddrs as _};

use reqwest::Url;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};

#[derive(Debug, thiserror::Error)]
#[error(
    "{address} is a {kind} address. If you trust the server, set \
     FLUX_INFERADB_ALLOWED_HOSTS={host}, or with `--download` pass `--allow-host {host}`."
)]
pub(super) struct RefusedAddress {
    host: String,
    address: IpAddr,
    kind: &'static str,
}

/// The addresses that a server can have, unless the user has named it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reach {
    Internet,
    PrivateNetworksToo,
}

impl Resolve for Reach {
    fn resolve(&self, name: Name) -> Resolving {
        let reach = *self;
        Box::pin(async move {
            let addresses: Vec<SocketAddr> =
                tokio::net::lookup_host((name.as_str(), 0)).await?.collect();
            for address in &addresses {
                reach.check(name.as_str(), address.ip())?;
            }
            Ok(Box::new(addresses.into_iter()) as Addrs)
        })
    }
}

impl Reach {
    /// Checks a URL whose host is an address. No resolver sees those.
    pub(super) fn check_literal(self, url: &Url) -> Result<(), RefusedAddress> {
        let host = url.host_str().unwrap_or_default();
        let address = host.trim_matches(['[', ']']).parse();
        address.map_or(Ok(()), |address| self.check(host, address))
    }

    /// Checks the name of a server behind a proxy. It passes if only the proxy can resolve it.
    pub(super) fn check_name(self, url: &Url) -> Result<(), RefusedAddress> {
        let host = url.host_str().unwrap_or_default();
        let mut addresses = (host, 0).to_socket_addrs().into_iter().flatten();
        addresses.try_for_each(|address| self.check(host, address.ip()))
    }

    fn check(self, host: &str, address: IpAddr) -> Result<(), RefusedAddress> {
        let kind = match translated(address) {
            target if is_local(target) => "local",
            target if self == Reach::Internet && is_private(target) => "private",
            _ => return Ok(()),
        };
        Err(RefusedAddress {
            host: host.to_owned(),
            address,
            kind,
        })
    }
}

/// Returns the IPv4 address that an IPv6 address leads to: mapped, through NAT64, or through 6to4.
fn translated(address: IpAddr) -> IpAddr {
    let IpAddr::V6(v6) = address else {
        return address;
    };
    match v6.segments() {
        [0x64, 0xff9b, 0, 0, 0, 0, high, low] | [0x2002, high, low, ..] => {
            Ipv4Addr::from((u32::from(high) << 16) | u32::from(low)).into()
        }
        _ => address.to_canonical(),
    }
}

fn is_local(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => {
            address.is_loopback() || address.is_link_local() || address.octets()[0] == 0
        }
        IpAddr::V6(address) => {
            // AWS has its metadata services in `fd00:ec2::/32`.
            let is_metadata = address.segments().starts_with(&[0xfd00, 0xec2]);
            address.is_loopback()
                || address.is_unicast_link_local()
                || address.is_unspecified()
                || is_metadata
        }
    }
}

/// <https://www.iana.org/assignments/iana-ipv4-special-registry>
fn is_private(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => {
            // Tailnets use the first block. The last address is Azure's host agent.
            address.is_private()
                || matches!(
                    address.octets(),
                    [100, 64..=127, ..]
                        | [192, 0, 0, _]
                        | [198, 18..=19, ..]
                        | [224..=255, ..]
                        | [168, 63, 129, 16]
                )
        }
        // The internet uses only `2000::/3`.
        IpAddr::V6(address) => address.segments()[0] & 0xe000 != 0x2000,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refuses_each_spelling_of_an_address_that_is_not_public() {
        let passes = |reach: Reach, host: &str| {
            let url = format!("https://{host}/").parse().unwrap();
            reach.check_literal(&url).is_ok()
        };
        for host in [
            "10.0.0.1",
            "172.31.0.1",
            "0xc0a80001",
            "100.100.100.200",
            "168.63.129.16",
            "[fd7a:115c:a1e0::1]",
            "[::ffff:10.0.0.1]",
            "[64:ff9b::a00:1]",
            "[2002:a00:1::]",
        ] {
            assert!(!passes(Reach::Internet, host), "{host}");
            assert!(passes(Reach::PrivateNetworksToo, host), "{host}");
        }
        for host in ["169.254.169.254", "[64:ff9b::a9fe:a9fe]", "[::1]", "0"] {
            assert!(!passes(Reach::PrivateNetworksToo, host), "{host}");
        }
        for host in [
            "1.1.1.1",
            "100.128.0.1",
            "[2606:4700::1]",
            "[64:ff9b::101:101]",
        ] {
            assert!(passes(Reach::Internet, host), "{host}");
        }
    }
}
