//! Keeps downloads away from this machine and from the metadata service of its cloud. The
//! repository chooses the URLs, and their servers choose redirects, so the check applies to the
//! addresses of each connection.

use std::net::IpAddr;

use ureq::config::Config;
use ureq::http::Uri;
use ureq::unversioned::resolver::{DefaultResolver, ResolvedSocketAddrs, Resolver};
use ureq::unversioned::transport::NextTimeout;

/// Refuses local addresses, except for those of the user's proxy and mirrors.
#[derive(Debug)]
pub(super) struct RemoteOnly {
    pub(super) mirrors: Vec<Uri>,
}

impl Resolver for RemoteOnly {
    fn resolve(
        &self,
        uri: &Uri,
        config: &Config,
        timeout: NextTimeout,
    ) -> Result<ResolvedSocketAddrs, ureq::Error> {
        let addresses = DefaultResolver::default().resolve(uri, config, timeout)?;
        let is_chosen = self
            .mirrors
            .iter()
            .chain(config.proxy().map(ureq::Proxy::uri))
            .any(|chosen| is_same_server(chosen, uri));
        match addresses
            .iter()
            .find(|address| !is_chosen && is_local(address.ip()))
        {
            Some(address) => Err(ureq::Error::Other(
                format!("{address} is a local address. To use it, name it in `--mirror`.").into(),
            )),
            None => Ok(addresses),
        }
    }
}

pub(super) fn is_same_server(one: &Uri, other: &Uri) -> bool {
    (one.scheme(), one.host(), one.port_u16()) == (other.scheme(), other.host(), other.port_u16())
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
