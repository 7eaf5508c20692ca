//! DNS answers of Route 53. Weighted records follow real health checks.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use http::Method;
use sandbox_core::xml::Element;
use sandbox_core::{dns_names, https_probe};

use super::{MAX_RECORDS, absolute};
use crate::cloud::Cloud;
use crate::error::Error;
use crate::moto::Caller;
use crate::state::target_groups::TargetState;

/// Timeout of a health check. Route 53 allows four seconds to connect and two to respond.
const LIMIT: Duration = Duration::from_secs(2);

/// Returns all addresses with which Route 53 can answer for a name.
///
/// Source: Route 53 Developer Guide, "How Amazon Route 53 chooses records when health checking is
/// configured".
pub(crate) async fn resolve(cloud: &Arc<Cloud>, name: &str) -> Result<Vec<Ipv4Addr>, Error> {
    let name = absolute(name);
    let mut ranked = Vec::new();
    for record in records(cloud, &name).await? {
        // Health comes before weight. If no record is healthy, all count as healthy.
        let rank = (
            is_healthy(cloud, &record).await?,
            record.text_of("Weight") != "0",
        );
        ranked.push((rank, record));
    }
    let best = ranked.iter().map(|(rank, _)| *rank).max();
    let chosen = ranked.iter().filter(|(rank, _)| Some(*rank) == best);
    Ok(chosen.flat_map(|(_, record)| addresses(record)).collect())
}

/// Returns the A records that answer for a name in the sandbox's own account.
async fn records(cloud: &Cloud, name: &str) -> Result<Vec<Element>, Error> {
    let zones = get(cloud, "/2013-04-01/hostedzone", "ListHostedZones").await?;
    let mut result = Vec::new();
    for zone in zones.all("HostedZone") {
        let id = zone
            .text_of("Id")
            .rsplit('/')
            .next()
            .unwrap_or_default()
            .to_owned();
        let path = format!("/2013-04-01/hostedzone/{id}/rrset?maxitems={MAX_RECORDS}");
        let sets = get(cloud, &path, "ListResourceRecordSets").await?;
        result.extend(sets.all("ResourceRecordSet").into_iter().cloned());
    }
    let name_of = |set: &Element| absolute(set.text_of("Name"));
    let source = dns_names::source(name, &result.iter().map(name_of).collect::<Vec<_>>());
    result.retain(|set| name_of(set) == source && set.text_of("Type") == "A");
    Ok(result)
}

async fn get(cloud: &Cloud, target: &str, call: &str) -> Result<Element, Error> {
    let account = cloud
        .config
        .credentials
        .first()
        .map_or_default(|own| own.account.clone());
    let caller = Caller {
        account: &account,
        region: "us-east-1",
    };
    let response = cloud
        .moto
        .rest("route53", caller, Method::GET, target, String::new())
        .await;
    response.map_err(|error| Error::Rejected {
        call: format!("route53:{call}"),
        code: error.code,
        message: error.message,
    })
}

/// Returns the values of a record, or the load balancer that it is an alias of. Its DNS name is its
/// address.
fn addresses(record: &Element) -> Vec<Ipv4Addr> {
    let values = record
        .all("Value")
        .into_iter()
        .map(|value| value.text().to_owned());
    let alias = record
        .child("AliasTarget")
        .map(|alias| alias.text_of("DNSName").trim_end_matches('.').to_owned());
    values
        .chain(alias)
        .filter_map(|address| address.parse().ok())
        .collect()
}

/// Whether a record is healthy, according to its health check and to the targets of its alias.
async fn is_healthy(cloud: &Arc<Cloud>, record: &Element) -> Result<bool, Error> {
    let alias = record.child("AliasTarget");
    if alias.is_some_and(|alias| alias.text_of("EvaluateTargetHealth") == "true")
        && !addresses(record)
            .iter()
            .all(|address| has_healthy_targets(cloud, *address))
    {
        return Ok(false);
    }
    let check = record.text_of("HealthCheckId");
    if check.is_empty() {
        return Ok(true);
    }
    let result = get(
        cloud,
        &format!("/2013-04-01/healthcheck/{check}"),
        "GetHealthCheck",
    )
    .await?;
    let config = result
        .at(&["HealthCheck", "HealthCheckConfig"])
        .cloned()
        .unwrap_or_default();
    let attempts: u32 = config.text_of("FailureThreshold").parse().unwrap_or(3);
    for _ in 0..attempts {
        if passes(&config).await {
            return Ok(true);
        }
    }
    Ok(false)
}

/// A load balancer is healthy if each of its target groups has a healthy target or no targets.
fn has_healthy_targets(cloud: &Cloud, address: Ipv4Addr) -> bool {
    let state = cloud.state();
    let Some(load_balancer) = state
        .load_balancers
        .values()
        .find(|load_balancer| load_balancer.address == address)
    else {
        return false;
    };
    let groups = load_balancer
        .listeners
        .values()
        .filter_map(|listener| state.target_groups.get(&listener.target_group));
    groups
        .filter(|group| !group.targets.is_empty())
        .all(|group| {
            group
                .targets
                .values()
                .any(|target| target.state == TargetState::Healthy && !target.is_draining())
        })
}

/// Runs an HTTPS health check. Accepts any certificate, and status codes from 200 to 399.
async fn passes(config: &Element) -> bool {
    let field = if config.text_of("IPAddress").is_empty() {
        "FullyQualifiedDomainName"
    } else {
        "IPAddress"
    };
    let host = config.text_of(field).trim_end_matches('.').to_owned();
    let port: u16 = config.text_of("Port").parse().unwrap_or(443);
    let path = config.text_of("ResourcePath").to_owned();
    https_probe::status(&host, port, &path, LIMIT)
        .await
        .is_some_and(|status| (200..400).contains(&status))
}
