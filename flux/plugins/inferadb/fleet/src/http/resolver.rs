//! Keeps downloads away from this machine and from the metadata service of its cloud. The
//! repository chooses the URLs, and their servers choose redirects, so the check applies to the
//! addresses of each connection.

use std::net::{IpAddr, SocketAddr};

use reqwest::Url;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};

#[derive(Debug, thiserror::Error)]
#[error("{0} is a local address. To use it, name it in `--mirror`.")]
pub(super) struct LocalAddress(IpAddr);

/// Refuses names with a local address.
pub(super) struct RemoteOnly;

impl Resolve for RemoteOnly {
    fn resolve(&self, name: Name) -> Resolving {
        Box::pin(async move {
            let addresses: Vec<SocketAddr> =
                tokio::net::lookup_host((name.as_str(), 0)).await?.collect();
            for address in &addresses {
                check(address.ip())?;
            }
            Ok(Box::new(addresses.into_iter()) as Addrs)
        })
    }
}

/// Refuses a URL whose host is a local address. No resolver sees those.
pub(super) fn check_host(url: &Url) -> Result<(), LocalAddress> {
    let host = url.host_str().unwrap_or_default();
    host.trim_matches(['[', ']']).parse().map_or(Ok(()), check)
}

fn check(address: IpAddr) -> Result<(), LocalAddress> {
    if is_local(address) {
        Err(LocalAddress(address))
    } else {
        Ok(())
    }
}

fn is_local(address: IpAddr) -> bool {
    match address.to_canonical() {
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
