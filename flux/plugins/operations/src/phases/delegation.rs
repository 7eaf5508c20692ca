//! The delegation of the environment's DNS zone. Until it exists, no certificate is issued.

use std::collections::BTreeSet;

use futures_util::future::try_join_all;
use inferadb_terminal::error::Result;
use inferadb_terminal::output::print_message;
use provider_requests::account::Zone;
use simple_dns::TYPE;

use super::run::Run;
use crate::clients::dns::{self, Dns, normalize};
use crate::output::progress::{Poll, Step, wait_until};

/// The records that most domains have. Name servers do not list a zone.
const COMMON_RECORDS: [(&str, &[TYPE]); 6] = [
    ("", &[TYPE::A, TYPE::AAAA, TYPE::MX, TYPE::TXT]),
    ("www.", &[TYPE::A, TYPE::CNAME]),
    ("mail.", &[TYPE::A, TYPE::CNAME]),
    ("autodiscover.", &[TYPE::CNAME]),
    ("_dmarc.", &[TYPE::TXT, TYPE::CNAME]),
    ("*.", &[TYPE::A, TYPE::CNAME]),
];

/// Says what the delegation would break, unless the domain is delegated already.
pub(super) async fn warnings(run: &Run<'_>) -> Result<Vec<String>> {
    let (Some(domain), Some(dns)) = (run.deployment.domain(), run.options.dns.open().await?) else {
        return Ok(Vec::new());
    };
    let zone = run.deployment.zone().await?;
    let _step = Step::start(format!("Looking up {domain}"));
    let look = async {
        match zone {
            Some(zone) if matches!(compare(&dns, domain, &zone).await?, Poll::Done(())) => {
                Ok(Vec::new())
            }
            _ => losses(&dns, domain).await,
        }
    };
    Ok(Box::pin(look).await.unwrap_or_else(|error| {
        vec![format!(
            "It is not known what the delegation of {domain} would break: {}.",
            error.problem()
        )]
    }))
}

async fn losses(dns: &Dns, domain: &str) -> Result<Vec<String>> {
    let mut found = Vec::new();
    for (prefix, kinds) in COMMON_RECORDS {
        let name = format!("{prefix}{domain}");
        let values = try_join_all(kinds.iter().map(|kind| dns.values(&name, *kind))).await?;
        let kinds = kinds.iter().zip(values).filter(|(_, it)| !it.is_empty());
        let kinds: Vec<String> = kinds.map(|(kind, _)| format!("{kind:?}")).collect();
        if !kinds.is_empty() {
            found.push(format!("{name} ({})", kinds.join(", ")));
        }
    }
    let mut warnings = Vec::new();
    if !found.is_empty() {
        warnings.push(format!(
            "{domain} is in use. The delegation ends these records, and all other records below \
             the domain: {}. Mail and sites would stop. Copy the records to the new zone first, \
             or choose an unused subdomain as `domain`.",
            found.join(", ")
        ));
    }
    if !dns.values(domain, TYPE::DS).await?.is_empty() {
        warnings.push(format!(
            "{domain} uses DNSSEC, and the new zone does not. Delete the DS record a day before \
             the delegation, or no name in the domain will resolve."
        ));
    }
    Ok(warnings)
}

/// Tells the user to delegate the domain, so that this can happen while the clusters are created.
pub(super) async fn announce(run: &Run<'_>, domain: &str, zone: &Zone) -> Result<()> {
    if let Some(dns) = run.options.dns.open().await?
        && let Ok(Poll::Done(())) = compare(&dns, domain, zone).await
    {
        return Ok(());
    }
    print_message(&instruction(domain, zone));
    Ok(())
}

/// For a zone that is added to running clusters. It has its records by now, so the delegation moves
/// live hosts without a gap.
pub(crate) async fn request(run: &Run<'_>) -> Result<()> {
    let deployment = run.deployment;
    let Some((domain, zone)) = deployment.domain().zip(deployment.zone().await?) else {
        return Ok(());
    };
    announce(run, domain, &zone).await?;
    wait(run, domain, &zone).await
}

/// Waits until the user has delegated the domain. cert-manager must not start before that, because
/// its resolver would keep the earlier name servers.
pub(super) async fn wait(run: &Run<'_>, domain: &str, zone: &Zone) -> Result<()> {
    let Some(dns) = run.options.dns.open().await? else {
        return Ok(());
    };
    let step = Step::start(format!("Waiting for the delegation of {domain}"));
    let check = async || {
        Ok(match compare(&dns, domain, zone).await? {
            Poll::Pending(it) => Poll::Pending(format!("{it}. {}", instruction(domain, zone))),
            done @ Poll::Done(()) => done,
        })
    };
    let waited = wait_until(&step, run.options.timeout, check).await;
    waited.map_err(dns::not_seen)?;
    step.finish(format!("{domain} is delegated"));
    Ok(())
}

fn instruction(domain: &str, zone: &Zone) -> String {
    format!(
        "At your registrar or in the parent zone, set the NS records of {domain} to: {}",
        zone.name_servers.join(" ")
    )
}

async fn compare(dns: &Dns, domain: &str, zone: &Zone) -> Result<Poll<()>> {
    let answers = dns.values_by_server(domain, TYPE::NS).await?;
    let expected: BTreeSet<String> = zone.name_servers.iter().map(|it| normalize(it)).collect();
    let mut answers = answers.iter();
    let other = answers.find(|it| it.is_empty() || !it.is_subset(&expected));
    Ok(match other {
        None => Poll::Done(()),
        Some(servers) if servers.is_empty() => Poll::Pending(format!("{domain} is not delegated")),
        Some(servers) => Poll::Pending(format!(
            "{domain} is delegated to other name servers: {}",
            servers.iter().cloned().collect::<Vec<_>>().join(" ")
        )),
    })
}
