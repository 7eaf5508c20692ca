//! Checks that the internet finds the environment's DNS zone. Until it does, no certificate is
//! issued.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_message;
use provider_requests::account::Zone;
use simple_dns::rdata::RData;
use simple_dns::{CLASS, Name, Packet, PacketFlag, Question, TYPE};
use tokio::net::UdpSocket;

use super::run::Run;
use crate::progress::{Poll, Step, wait_until};

const ATTEMPTS: usize = 3;
const ANSWER_TIMEOUT: Duration = Duration::from_secs(3);

/// Fails unless the domain is delegated to the zone.
pub(super) async fn check(run: &Run<'_>, domain: &str, zone: &Zone) -> Result<()> {
    let step = Step::start(format!("Checking the delegation of {domain}"));
    if let Poll::Pending(problem) = compare(run, domain, zone).await? {
        return Err(Error::new(problem).next(instruction(domain, zone)));
    }
    step.finish(format!("{domain} is delegated"));
    Ok(())
}

/// Waits until the user has delegated the domain to a new zone.
pub(super) async fn wait(run: &Run<'_>, domain: &str, zone: &Zone) -> Result<()> {
    let step = Step::start(format!("Waiting for the delegation of {domain}"));
    print_message(&instruction(domain, zone));
    let waited = wait_until(&step, run.options.timeout, async || {
        compare(run, domain, zone).await
    })
    .await;
    waited.map_err(|error| {
        error
            .next("No cluster was created yet. Run the command again once the domain is delegated.")
    })?;
    step.finish(format!("{domain} is delegated"));
    Ok(())
}

fn instruction(domain: &str, zone: &Zone) -> String {
    format!(
        "At your registrar or in the parent zone, set the NS records of {domain} to: {}",
        zone.name_servers.join(" ")
    )
}

async fn compare(run: &Run<'_>, domain: &str, zone: &Zone) -> Result<Poll<()>> {
    let actual = name_servers(resolver(run).await?, domain).await?;
    let expected: BTreeSet<String> = zone
        .name_servers
        .iter()
        .map(|server| normalize(server))
        .collect();
    Ok(if actual.is_empty() {
        Poll::Pending(format!("{domain} is not delegated"))
    } else if actual.is_subset(&expected) {
        Poll::Done(())
    } else {
        Poll::Pending(format!(
            "{domain} is delegated to other name servers: {}",
            Vec::from_iter(actual).join(" ")
        ))
    })
}

fn normalize(name: &str) -> String {
    name.trim_end_matches('.').to_lowercase()
}

async fn resolver(run: &Run<'_>) -> Result<SocketAddr> {
    let settings = tokio::fs::read_to_string("/etc/resolv.conf")
        .await
        .unwrap_or_default();
    let configured = settings.lines().find_map(|line| {
        line.strip_prefix("nameserver")?
            .trim()
            .parse::<IpAddr>()
            .ok()
    });
    let resolver = run
        .options
        .resolver
        .or(configured.map(|address| SocketAddr::new(address, 53)));
    resolver.ok_or_else(|| Error::new("this machine has no DNS server").next("Pass `--resolver`."))
}

/// Looks up the NS records of a domain. The standard library can only look up addresses.
async fn name_servers(resolver: SocketAddr, domain: &str) -> Result<BTreeSet<String>> {
    let invalid = |error| Error::new(format!("cannot look up `{domain}`: {error}"));
    let mut query = Packet::new_query(rand::random());
    query.set_flags(PacketFlag::RECURSION_DESIRED);
    query.questions.push(Question::new(
        Name::new(domain).map_err(invalid)?,
        TYPE::NS.into(),
        CLASS::IN.into(),
        false,
    ));
    let request = query.build_bytes_vec().map_err(invalid)?;
    let exchange = async || {
        let any = if resolver.is_ipv4() {
            IpAddr::from(Ipv4Addr::UNSPECIFIED)
        } else {
            Ipv6Addr::UNSPECIFIED.into()
        };
        let socket = UdpSocket::bind((any, 0)).await.ok()?;
        socket.connect(resolver).await.ok()?;
        socket.send(&request).await.ok()?;
        let mut buffer = vec![0; 4096];
        let length = socket.recv(&mut buffer).await.ok()?;
        let answer = Packet::parse(buffer.get(..length)?)
            .ok()
            .filter(|answer| answer.id() == query.id())?;
        let records = answer
            .answers
            .iter()
            .filter(|record| normalize(&record.name.to_string()) == domain);
        let servers = records.filter_map(|record| match &record.rdata {
            RData::NS(server) => Some(normalize(&server.0.to_string())),
            _ => None,
        });
        Some(servers.collect())
    };
    for _ in 0..ATTEMPTS {
        if let Ok(Some(servers)) = tokio::time::timeout(ANSWER_TIMEOUT, exchange()).await {
            return Ok(servers);
        }
    }
    Err(
        Error::unreachable(format!("the DNS server {resolver} does not answer"))
            .next("Pass another one with `--resolver`."),
    )
}
