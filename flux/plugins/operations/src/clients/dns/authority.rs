//! Follows the referrals from a top-level domain to the servers that have a name.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use dns_query::{Answer, Role, ask};
use futures_util::future::join_all;
use inferadb_environment::settings::record_name;
use inferadb_terminal::error::{Error, Result};
use simple_dns::TYPE;

/// Most zones have at most four servers, and those of a registry change together.
const MAX_SERVERS: usize = 4;

pub(crate) struct Dns {
    resolver: SocketAddr,
}

impl Dns {
    pub(super) fn new(resolver: SocketAddr) -> Self {
        Self { resolver }
    }

    /// Returns the values that any server of a name's zone has for it. Of the NS records of a
    /// domain, it returns the parent's.
    pub(crate) async fn values(&self, name: &str, kind: TYPE) -> Result<BTreeSet<String>> {
        let answers = self.values_by_server(name, kind).await?;
        Ok(answers.into_iter().flatten().collect())
    }

    /// Like [`Dns::values`], for each server that answers. There is at least one.
    pub(crate) async fn values_by_server(
        &self,
        name: &str,
        kind: TYPE,
    ) -> Result<Vec<BTreeSet<String>>> {
        let answers = Box::pin(self.walk(name, kind))
            .await
            .map_err(|problem| Error::unreachable(format!("cannot look up {name}: {problem}")))?;
        let values = |answer: &Answer| answer.values(name, kind).map(str::to_owned).collect();
        Ok(answers.iter().map(values).collect())
    }

    async fn walk(&self, name: &str, kind: TYPE) -> std::result::Result<Vec<Answer>, String> {
        let mut zone = name.rsplit('.').next().unwrap_or(name).to_owned();
        let mut referral = ask(self.resolver, Role::Resolver, &zone, TYPE::NS).await?;
        // Each round has a longer zone, so it ends.
        loop {
            let servers = referral.values(&zone, TYPE::NS).collect::<BTreeSet<_>>();
            let servers = servers.into_iter().take(MAX_SERVERS);
            let asked = servers.map(|server| self.ask_server(server, &referral, name, kind));
            let mut problem = format!("`{zone}` has no name servers");
            let (mut answers, mut next) = (Vec::new(), None);
            for result in join_all(asked).await {
                match result.map(|answer| (child_zone(&answer, &zone, name), answer)) {
                    Ok((_, answer)) if answer.is_authoritative => answers.push(answer),
                    Ok((Some(child), answer)) if kind == TYPE::NS && child == name => {
                        answers.push(answer);
                    }
                    Ok((Some(child), answer)) => next = Some((child, answer)),
                    // It is from a cache, or from a server that no longer has the zone.
                    Ok((None, _)) => problem = format!("no server of `{zone}` is authoritative"),
                    Err(error) => problem = error,
                }
            }
            if !answers.is_empty() {
                return Ok(answers);
            }
            (zone, referral) = next.ok_or(problem)?;
        }
    }

    async fn ask_server(
        &self,
        server: &str,
        referral: &Answer,
        name: &str,
        kind: TYPE,
    ) -> std::result::Result<Answer, String> {
        let mut address = referral
            .values(server, TYPE::A)
            .find_map(|it| it.parse().ok());
        if address.is_none() {
            let answer = ask(self.resolver, Role::Resolver, server, TYPE::A).await?;
            address = answer
                .values(server, TYPE::A)
                .find_map(|it| it.parse().ok());
        }
        let address = address.ok_or_else(|| format!("`{server}` has no IPv4 address"))?;
        // The resolver can be a name server too.
        let port = if address == self.resolver.ip() {
            self.resolver.port()
        } else {
            53
        };
        ask(SocketAddr::new(address, port), Role::NameServer, name, kind).await
    }
}

/// Returns the zone between `zone` and `name` to which an answer refers.
fn child_zone(answer: &Answer, zone: &str, name: &str) -> Option<String> {
    let servers = answer.records.iter().filter(|it| it.kind == TYPE::NS);
    let mut zones = servers.map(|it| &it.name);
    let child = zones.find(|it| it.len() > zone.len() && record_name(name, it).is_some());
    child.cloned()
}
