//! The hosts whose DNS records the user keeps. The certificate of each waits until its record
//! points to the cluster (docs/architecture-decisions/apps.md).

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Duration;

use inferadb_environment::{DNS_CHECKED, EXTERNAL_HOST};
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::{print_message, print_warning};
use serde_json::json;
use simple_dns::TYPE;

use crate::clients::dns::{self, Dns, DnsArgs, normalize};
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Kubernetes, Object, kinds};
use crate::deployment::Deployment;
use crate::health::smoke::TargetArgs;
use crate::output::Table;
use crate::output::progress::{Poll, Step, wait_until};

/// Resolvers follow about as many CNAME records.
const MAX_ALIASES: usize = 8;

/// Returns the host whose record a Kustomization waits for.
pub(crate) fn awaited_by(layer: &Object) -> Option<&str> {
    let annotations = &layer.0["metadata"]["annotations"];
    let host = annotations[EXTERNAL_HOST].as_str();
    host.filter(|_| annotations[DNS_CHECKED].is_null())
}

/// Says which of these hosts serve clients now.
pub(crate) async fn warnings(dns: &Dns, hosts: impl Iterator<Item = &str>) -> Vec<String> {
    let mut warnings = Vec::new();
    for host in hosts {
        let (addresses, aliases) =
            tokio::join!(dns.values(host, TYPE::A), dns.values(host, TYPE::CNAME));
        match addresses.and_then(|addresses| Ok(&addresses | &aliases?)) {
            Ok(targets) if targets.is_empty() => {}
            Ok(targets) => warnings.push(format!(
                "{host} points to {} now. When you change its record, its HTTPS fails until the \
                 cluster has a certificate, usually for a minute or two.",
                list(targets)
            )),
            Err(error) => warnings.push(format!(
                "It is not known whether {host} is in use: {}.",
                error.problem()
            )),
        }
    }
    warnings
}

/// What a wait for the records needs.
#[derive(Clone, Copy)]
pub(crate) struct Records<'a> {
    pub(crate) deployment: &'a Deployment,
    pub(crate) dns: DnsArgs,
}

impl Records<'_> {
    /// Prints the records that these Kustomizations wait for, and lets each start once its record
    /// exists.
    pub(crate) async fn wait(
        self,
        cluster: &Cluster,
        api: &Kubernetes,
        layers: Vec<&Object>,
        timeout: Duration,
    ) -> Result<()> {
        let ingress = self.ingress(cluster).await?;
        let dns = self.dns.open().await?;
        let mut waiting = Vec::new();
        for layer in layers {
            let host = awaited_by(layer).unwrap_or_default();
            match &dns {
                Some(dns) if !matches!(compare(dns, host, &ingress).await, Ok(None)) => {
                    waiting.push((host, layer));
                }
                _ => release(api, layer).await?,
            }
        }
        let Some(dns) = dns.filter(|_| !waiting.is_empty()) else {
            return Ok(());
        };
        let hosts = || waiting.iter().map(|(host, _)| *host);
        print_message(&instruction(hosts(), &ingress));
        for warning in warnings(&dns, hosts()).await {
            print_warning(&warning);
        }
        let step = Step::start("Waiting for the DNS records");
        let check = async || {
            let mut problems = Vec::new();
            for (host, layer) in waiting.clone() {
                match compare(&dns, host, &ingress).await {
                    Ok(None) => {
                        release(api, layer).await?;
                        waiting.retain(|(other, _)| *other != host);
                    }
                    Ok(Some(problem)) => problems.push(problem),
                    Err(error) => problems.push(error.problem().to_owned()),
                }
            }
            Ok(if problems.is_empty() {
                Poll::Done(())
            } else {
                Poll::Pending(problems.join("; "))
            })
        };
        wait_until(&step, timeout, check)
            .await
            .map_err(dns::not_seen)?;
        step.finish(format!("The DNS records point to {ingress}"));
        Ok(())
    }

    /// Sends a smoke test straight to the load balancer, unless the user has chosen its target. After
    /// a change in DNS, this machine's resolver can still have the earlier answer.
    pub(crate) async fn bypass(self, cluster: &Cluster, args: &TargetArgs) -> Result<TargetArgs> {
        let mut args = args.clone();
        if args.connect_to.is_none() && args.url.is_none() {
            args.connect_to = Box::pin(self.ingress(cluster)).await?.parse().ok();
        }
        Ok(args)
    }

    /// Returns the address or the name of the cluster's load balancer.
    async fn ingress(self, cluster: &Cluster) -> Result<String> {
        let terraform = self.deployment.initialized_root(cluster).await?;
        let region = terraform.output("region").await?;
        region["ingress_address"]
            .as_str()
            .map(normalize)
            .ok_or_else(|| {
                Error::new(format!("Terraform has no address for {}", cluster.name))
                    .next("Run the command without `--only`.")
            })
    }
}

async fn release(api: &Kubernetes, layer: &Object) -> Result<()> {
    let patch = json!({ "metadata": { "annotations": { DNS_CHECKED: "true" } } });
    let patched = api.patch(
        kinds::KUSTOMIZATION,
        layer.namespace(),
        layer.name(),
        &patch,
    );
    patched.await.map(drop)
}

fn instruction<'a>(hosts: impl Iterator<Item = &'a str>, ingress: &str) -> String {
    let kind = if ingress.parse::<Ipv4Addr>().is_ok() {
        "A"
    } else {
        "CNAME"
    };
    let mut table = Table::default();
    for host in hosts {
        table.row(&[&format!("  {host}"), kind, ingress]);
    }
    format!(
        "\nAt your DNS host, set these records. Delete other A, AAAA and CNAME records of these \
         names.\n{}You can stop this command, and run it again later.\n",
        table.text()
    )
}

/// Returns why a host does not lead to the ingress on every server of its zone.
async fn compare(dns: &Dns, host: &str, ingress: &str) -> Result<Option<String>> {
    let mut name = host.to_owned();
    for _ in 0..MAX_ALIASES {
        let aliases = BTreeSet::from_iter(dns.values_by_server(&name, TYPE::CNAME).await?);
        if aliases.len() > 1 {
            return Ok(Some(format!("the name servers of {name} do not agree yet")));
        }
        match aliases.into_iter().flatten().next() {
            Some(alias) if alias == ingress => return Ok(None),
            Some(alias) => name = alias,
            None => return compare_addresses(dns, &name, ingress).await,
        }
    }
    Ok(Some(format!("{host} has a loop of CNAME records")))
}

async fn compare_addresses(dns: &Dns, name: &str, ingress: &str) -> Result<Option<String>> {
    // Some DNS hosts answer with the addresses of a CNAME's target.
    let expected = match ingress.parse::<Ipv4Addr>() {
        Ok(_) => BTreeSet::from([ingress.to_owned()]),
        Err(_) => dns.values(ingress, TYPE::A).await?,
    };
    for addresses in dns.values_by_server(name, TYPE::A).await? {
        if addresses.is_empty() {
            return Ok(Some(format!("{name} has no record")));
        }
        if !addresses.is_subset(&expected) {
            return Ok(Some(format!("{name} points to {}", list(addresses))));
        }
    }
    // Let's Encrypt and most clients would prefer it, and the ingress only has IPv4.
    let other = dns.values(name, TYPE::AAAA).await?;
    Ok((!other.is_empty()).then(|| format!("{name} still has the AAAA record {}", list(other))))
}

fn list(values: BTreeSet<String>) -> String {
    clouds::list(&Vec::from_iter(values))
}
