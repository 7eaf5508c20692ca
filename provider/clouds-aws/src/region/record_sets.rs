//! Single A records in Route 53: how they look, and what is in their way.

use aws_sdk_elasticloadbalancingv2::types::LoadBalancer;
use aws_sdk_route53::error::BuildError;
use aws_sdk_route53::types::{AliasTarget, ResourceRecord, ResourceRecordSet, RrType};
use clouds::{DnsSpec, Error, Failover, Result};

use crate::call::Api;
use crate::client::Aws;
use crate::inventory::pages;
use crate::naming::normalize_domain;

/// The TTL of a load balancer's records. Other records with this name can be aliases of one.
const TTL_SECONDS: i64 = 60;

/// The ingress load balancer that records point to.
#[derive(Clone, Copy)]
pub(super) enum Target<'a> {
    Balancer(&'a LoadBalancer),
    /// The IP address of one on another cloud.
    Address(&'a str),
}

impl<'a> Target<'a> {
    pub(super) fn address(self) -> &'a str {
        match self {
            Self::Balancer(balancer) => balancer.dns_name().unwrap_or_default(),
            Self::Address(address) => address,
        }
    }
}

/// Returns the weight of a record.
///
/// Route 53's failover policy allows only one secondary record. Weights behave alike for any
/// number: a record with the weight 0 only answers while those with another weight are unhealthy.
const fn weight(role: Option<Failover>) -> i64 {
    match role {
        Some(Failover::Primary) => 255,
        Some(Failover::Secondary) => 0,
        None => 1,
    }
}

pub(super) fn role(record: &ResourceRecordSet) -> Option<Failover> {
    [Failover::Primary, Failover::Secondary]
        .into_iter()
        .find(|role| record.weight() == Some(weight(Some(*role))))
}

/// Returns the fully qualified name of a record.
pub(super) fn name(set: &ResourceRecordSet) -> String {
    normalize_domain(set.name())
}

/// Returns the name or the IP addresses that a record points to.
pub(super) fn address(set: &ResourceRecordSet) -> String {
    if let Some(alias) = set.alias_target() {
        let name = normalize_domain(alias.dns_name());
        return name.trim_prefix("dualstack.").to_owned();
    }
    let values = set.resource_records().iter().map(ResourceRecord::value);
    values.collect::<Vec<_>>().join(", ")
}

/// Lists all records of a zone.
pub(super) async fn list(aws: &Aws, zone: &str) -> Result<Vec<ResourceRecordSet>> {
    let client = &aws.clients().route53;
    Ok(pages(
        aws,
        Api::Route53,
        "route53:ListResourceRecordSets",
        &format!("the records of zone `{zone}`"),
        |start| {
            // Only the set identifier can have spaces.
            let start = start.iter().flat_map(|start| start.splitn(3, ' '));
            let mut start = start.map(str::to_owned);
            client
                .list_resource_record_sets()
                .hosted_zone_id(zone)
                .set_start_record_name(start.next())
                .set_start_record_type(start.next().as_deref().map(RrType::from))
                .set_start_record_identifier(start.next())
                .send()
        },
        |page| {
            let kind = page.next_record_type.map(|kind| kind.as_str().to_owned());
            let start = [page.next_record_name, kind, page.next_record_identifier];
            let start: Vec<String> = start.into_iter().flatten().collect();
            (page.resource_record_sets, Some(start.join(" ")))
        },
    )
    .await?)
}

/// Fails if records of other owners prevent the record from being written. Route 53 itself would
/// accept a second primary.
pub(super) fn check_conflicts(others: &[ResourceRecordSet], dns: &DnsSpec) -> Result<()> {
    let fqdn = dns.fqdn();
    let not_owned = |message: String| Error::NotOwned {
        object: format!("DNS record `{fqdn}`"),
        message,
    };
    for set in others.iter().filter(|set| name(set) == fqdn) {
        match set.r#type() {
            RrType::A => {}
            RrType::Cname => {
                let message = "the zone already has a CNAME record with this name: delete it, or \
                               choose another `record`";
                return Err(not_owned(message.to_owned()));
            }
            _ => continue,
        }
        match (set.set_identifier(), role(set), dns.failover) {
            (None, _, _) => {
                let message = "the zone already has an A record with this name: delete it, or \
                               choose another `record`";
                return Err(not_owned(message.to_owned()));
            }
            (Some(other), Some(Failover::Primary), Some(Failover::Primary)) => {
                return Err(not_owned(format!(
                    "the record with ID `{other}` is already the PRIMARY record of this name: \
                     change `failover`, or choose another `record`"
                )));
            }
            (Some(_), Some(_), Some(_)) => {}
            (Some(other), Some(_), None) => {
                return Err(not_owned(format!(
                    "the record with ID `{other}` has this name and failover routing: set \
                     `failover`, or choose another `record`"
                )));
            }
            (Some(other), None, _) => {
                return Err(not_owned(format!(
                    "the record with ID `{other}` has this name and another routing policy: \
                     delete it, or choose another `record`"
                )));
            }
        }
    }
    Ok(())
}

/// Returns the record that a region wants.
pub(super) fn build(
    dns: &DnsSpec,
    identifier: &str,
    target: Target<'_>,
    health_check_id: Option<String>,
) -> Result<ResourceRecordSet> {
    let set = ResourceRecordSet::builder()
        .name(dns.fqdn())
        .r#type(RrType::A)
        .set_identifier(identifier)
        .weight(weight(dns.failover))
        .set_health_check_id(health_check_id);
    let set = match target {
        // Unlike a CNAME record, an alias can be at the apex.
        Target::Balancer(balancer) => AliasTarget::builder()
            .dns_name(target.address())
            .hosted_zone_id(balancer.canonical_hosted_zone_id().unwrap_or_default())
            .evaluate_target_health(true)
            .build()
            .and_then(|alias| set.alias_target(alias).build()),
        Target::Address(address) => ResourceRecord::builder()
            .value(address)
            .build()
            .and_then(|value| set.ttl(TTL_SECONDS).resource_records(value).build()),
    };
    set.map_err(|error| invalid(&format!("record `{}`", dns.fqdn()), &error))
}

/// Returns whether the record is as desired.
pub(super) fn matches(actual: &ResourceRecordSet, desired: &ResourceRecordSet) -> bool {
    let alias = |set: &ResourceRecordSet| {
        set.alias_target()
            .map(|it| (it.hosted_zone_id().to_owned(), it.evaluate_target_health()))
    };
    address(actual) == address(desired)
        && alias(actual) == alias(desired)
        && actual.weight() == desired.weight()
        && (desired.ttl().is_none() || actual.ttl() == desired.ttl())
        && actual.health_check_id() == desired.health_check_id()
}

/// Describes the settings that [`build`] would revert. `ingress` is the address of the target.
pub(super) fn drift(set: &ResourceRecordSet, ingress: Option<&str>) -> Vec<String> {
    let alias = set.alias_target();
    [
        (
            ingress.is_some_and(|ingress| address(set) != ingress),
            "does not point to the ingress load balancer",
        ),
        (
            alias.is_some_and(|alias| !alias.evaluate_target_health()),
            "ignores the health of the load balancer",
        ),
        (
            alias.is_none() && set.ttl() != Some(TTL_SECONDS),
            "has another TTL",
        ),
        (
            set.weight() != Some(weight(role(set))),
            "has another weight",
        ),
    ]
    .into_iter()
    .filter(|(applies, _)| *applies)
    .map(|(_, difference)| format!("DNS record `{}` {difference}", name(set)))
    .collect()
}

pub(super) fn invalid(object: &str, error: &BuildError) -> Error {
    Error::Api {
        operation: "route53:ChangeResourceRecordSets",
        object: object.to_owned(),
        code: String::new(),
        message: error.to_string(),
    }
}
