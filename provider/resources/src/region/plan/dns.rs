//! Checks of the `dns` blocks that need only the configuration.

use std::collections::{BTreeMap, BTreeSet};

use clouds::{Failover, ProviderType};
use tf_provider::{Diagnostic, Diagnostics, Value, path};

use super::config::cloud;
use crate::capabilities;
use crate::firewall::ANYWHERE;
use crate::ids::serving_cloud;
use crate::region::dns_blocks;
use crate::region::model::{DEFAULT_REQUEST_INTERVAL, Dns, HealthCheck, RegionModel};
use crate::region::spec::public_ingress;
use crate::region::validators::APEX;
use crate::values::strings;

/// Returns the cloud whose DNS service has a record.
fn service(config: &RegionModel, dns: &Dns) -> Option<ProviderType> {
    if dns.provider_type.is_null() {
        cloud(config)
    } else {
        dns.provider_type.as_str()?.parse().ok()
    }
}

/// Returns the clouds that have DNS records.
pub(super) fn clouds(config: &RegionModel) -> impl Iterator<Item = ProviderType> {
    let blocks = dns_blocks::all(config).iter();
    blocks.filter_map(|dns| service(config, dns))
}

pub(super) fn validate(config: &RegionModel, diagnostics: &mut Diagnostics) {
    let cloud = cloud(config).filter(|cloud| cloud.descriptor().capabilities.dns.is_supported());
    let mut names = BTreeSet::new();
    for (index, dns) in dns_blocks::all(config).iter().enumerate() {
        diagnostics.extend(check_relative(index, dns));
        if let Some(name) = dns_blocks::name(dns).filter(|name| !names.insert(name.clone())) {
            diagnostics.push(
                Diagnostic::error(format!("Two `dns` blocks have the name `{name}`"))
                    .detail("Remove one of them, or change its `record`.")
                    .at(path!("dns", [index], "record")),
            );
        }
        if public_ingress(config) == Some(false) && dns.health_check.is_known() {
            diagnostics.push(
                Diagnostic::error("The DNS health check cannot reach the ingress load balancer")
                    .detail(
                        "The load balancer is private, but health checks come from the internet. \
                         Set `public_ingress = true`, or remove `health_check`.",
                    )
                    .at(path!("dns", [index], "health_check")),
            );
        }
        if let Some((cloud, service)) = cloud.zip(service(config, dns)) {
            check_health_check(index, dns, service, diagnostics);
            if service != cloud {
                diagnostics.extend(check_external(index, dns, service, cloud));
            }
        }
    }
}

/// Refuses a fully qualified name as `record`.
fn check_relative(index: usize, dns: &Dns) -> Option<Diagnostic> {
    let (record, zone) = dns.record.as_str().zip(dns.zone.as_str())?;
    let name = match record.strip_suffix(zone)? {
        "" => APEX,
        rest => rest.strip_suffix('.')?,
    };
    Some(
        Diagnostic::error("`record` includes the zone")
            .detail(format!(
                "The record would be `{record}.{zone}`. Set `record = \"{name}\"`."
            ))
            .at(path!("dns", [index], "record")),
    )
}

/// Refuses a failover or a health check that the DNS service does not support.
fn check_health_check(
    index: usize,
    dns: &Dns,
    service: ProviderType,
    diagnostics: &mut Diagnostics,
) {
    let descriptor = service.descriptor();
    let check = path!("dns", [index], "health_check");
    let attributes = [
        (dns.failover.is_known(), path!("dns", [index], "failover")),
        (dns.health_check.is_known(), check.clone()),
    ];
    let support = descriptor.capabilities.dns_failover;
    capabilities::check(service, support, attributes, diagnostics);
    let Some(limits) = &descriptor.health_checks else {
        return;
    };
    let is_incomplete = (dns.failover.is_known() && dns.health_check.is_null())
        || (dns.failover.is_null() && dns.health_check.is_known());
    if limits.is_part_of_failover && is_incomplete {
        diagnostics.push(
            Diagnostic::error(format!(
                "`failover` and `health_check` need each other on `{service}`"
            ))
            .detail("Set both, or remove both.")
            .at(path!("dns", [index])),
        );
    }
    let minimum = i64::from(limits.min_interval_seconds);
    let is_too_often = |check: &HealthCheck| match check.request_interval {
        Value::Known(seconds) => seconds < minimum,
        Value::Null => DEFAULT_REQUEST_INTERVAL < minimum,
        Value::Unknown(_) => false,
    };
    if dns.health_check.known().is_some_and(is_too_often) {
        diagnostics.push(
            Diagnostic::error(format!("The health check is too frequent for `{service}`"))
                .detail(format!("Set `request_interval = {minimum}`."))
                .at(check.attribute("request_interval")),
        );
    }
}

/// Refuses what a DNS service does not support for a region on another cloud.
fn check_external(
    index: usize,
    dns: &Dns,
    service: ProviderType,
    cloud: ProviderType,
) -> Option<Diagnostic> {
    if let Err(problem) = serving_cloud(service.as_str()) {
        return Some(
            Diagnostic::error("Invalid `dns.provider_type`")
                .detail(problem)
                .at(path!("dns", [index], "provider_type")),
        );
    }
    let is_primary = dns.failover.as_str() == Some(Failover::Primary.as_str());
    (is_primary && dns.health_check.is_null()).then(|| {
        Diagnostic::error("The DNS record would never fail over")
            .detail(format!(
                "`{service}` does not know the health of a load balancer on `{cloud}`. Add a \
                 `health_check` block."
            ))
            .at(path!("dns", [index], "failover"))
    })
}

/// Warns about limits of the health checks, if the plan sets or changes what they concern.
pub(super) fn warnings(prior: Option<&RegionModel>, plan: &RegionModel) -> Vec<Diagnostic> {
    let mut warnings = Vec::new();
    if prior.is_some_and(|prior| {
        prior.ingress_allowed_cidrs == plan.ingress_allowed_cidrs
            && prior.dns == plan.dns
            && prior.tags_all == plan.tags_all
    }) {
        return warnings;
    }
    let services: BTreeMap<&str, ProviderType> = dns_blocks::all(plan)
        .iter()
        .filter(|dns| dns.health_check.is_known())
        .filter_map(|dns| service(plan, dns))
        .map(|service| (service.as_str(), service))
        .collect();
    let tags = plan.tags_all.known().map_or(0, BTreeMap::len);
    let is_restricted = strings(&plan.ingress_allowed_cidrs)
        .is_some_and(|cidrs| !cidrs.iter().any(|cidr| cidr == ANYWHERE));
    for limits in services
        .values()
        .filter_map(|service| service.descriptor().health_checks.as_ref())
    {
        if let Some((max, reason)) = limits.tag_limit.filter(|(max, _)| tags > *max) {
            warnings.push(
                Diagnostic::warning("The DNS health check gets only some of the tags")
                    .detail(format!(
                        "{reason} The health check gets the first {max} of {tags} tags in \
                         alphabetical order. All other cloud resources get all tags."
                    ))
                    .at(path!("tags")),
            );
        }
        if is_restricted {
            warnings.push(
                Diagnostic::warning("`ingress_allowed_cidrs` may block the DNS health check")
                    .detail(format!(
                        "{} Otherwise, DNS treats the region as unhealthy.",
                        limits.firewall_hint
                    ))
                    .at(path!("ingress_allowed_cidrs")),
            );
        }
    }
    warnings
}
