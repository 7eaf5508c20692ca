//! What the internet's DNS says right now. A resolver would keep the answer from before a change
//! for hours, so it is only asked where the servers are (docs/architecture-decisions/apps.md).
//!
//! `authority` follows the referrals to the servers of a zone.

mod authority;

use std::net::{IpAddr, SocketAddr};

use clap::Args;
use inferadb_terminal::error::{Error, Result};

pub(crate) use authority::Dns;
pub(crate) use dns_query::normalize;

const SKIP: &str = "If this network blocks DNS to the internet, pass `--skip-dns-check`.";

#[derive(Args, Clone, Copy, Debug, Default)]
pub(crate) struct DnsArgs {
    /// DNS server that finds the name servers of a domain [default: the first in /etc/resolv.conf]
    #[arg(long, value_name = "ADDRESS:PORT")]
    resolver: Option<SocketAddr>,
    /// Do not wait for the delegation or the DNS records, because you have checked DNS yourself
    #[arg(long)]
    skip_dns_check: bool,
}

impl DnsArgs {
    /// Returns `None` if the user has turned off the checks.
    pub(crate) async fn open(self) -> Result<Option<Dns>> {
        if self.skip_dns_check {
            return Ok(None);
        }
        let settings = tokio::fs::read_to_string("/etc/resolv.conf").await;
        let configured = settings.unwrap_or_default().lines().find_map(|line| {
            let address: IpAddr = line.strip_prefix("nameserver")?.trim().parse().ok()?;
            Some(SocketAddr::new(address, 53))
        });
        let resolver = self.resolver.or(configured).ok_or_else(|| {
            Error::new("this machine has no DNS server").next("Pass `--resolver`.")
        })?;
        Ok(Some(Dns::new(resolver)))
    }
}

/// Adds the next step to the error of a wait for a change in DNS.
pub(crate) fn not_seen(error: Error) -> Error {
    error.next(format!(
        "Make the change in DNS, and run the command again. {SKIP}"
    ))
}
