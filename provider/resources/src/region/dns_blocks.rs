//! Converts the `dns` blocks to records of the `clouds` crate, and back.

use std::collections::BTreeMap;

use clouds::{CloudRegion, DnsSpec, DnsState, Failover, HealthCheckSpec, ProviderType};
use tf_provider::{Diagnostic, Value};

use super::model::{Dns, HealthCheck, RegionModel};
use super::validators::APEX;
use crate::values::unknown_at_apply;

/// Returns the blocks, or none while they are unknown.
pub(super) fn all(model: &RegionModel) -> &[Dns] {
    model.dns.known().map_or(&[], Vec::as_slice)
}

/// Returns the blocks whose records are in the DNS service of the region's own cloud.
pub(super) fn own(model: &RegionModel) -> Vec<&Dns> {
    let blocks = all(model).iter();
    blocks.filter(|it| location(model, it).is_none()).collect()
}

/// Returns the blocks whose records are on another cloud.
pub(super) fn external(model: &RegionModel) -> Vec<&Dns> {
    let blocks = all(model).iter();
    blocks.filter(|it| location(model, it).is_some()).collect()
}

/// Returns where the DNS service is called, if a block names another cloud than that of the region.
pub(super) fn location(model: &RegionModel, dns: &Dns) -> Option<CloudRegion> {
    let cloud = dns.provider_type.as_str()?;
    service(cloud).filter(|_| dns.provider_type != model.provider_type)
}

/// Returns where the DNS service of a cloud is called, if it serves other clouds.
pub(super) fn service(cloud: &str) -> Option<CloudRegion> {
    let provider_type: ProviderType = cloud.parse().ok()?;
    Some(CloudRegion {
        provider_type,
        provider_region: provider_type.descriptor().dns_region?.to_owned(),
    })
}

/// Returns the index of the first block of each zone, by its cloud and domain. Leaves out unknown
/// zones.
pub(super) fn zones(model: &RegionModel) -> BTreeMap<(&str, &str), (usize, &Dns)> {
    let mut zones = BTreeMap::new();
    for (index, dns) in all(model).iter().enumerate() {
        if let Some(key) = dns.provider_type.as_str().zip(dns.zone.as_str()) {
            zones.entry(key).or_insert((index, dns));
        }
    }
    zones
}

/// Returns the fully qualified name of a record, or `None` if it is unknown.
pub(super) fn name(dns: &Dns) -> Option<String> {
    let zone = dns.zone.as_str().filter(|_| !dns.record.is_unknown())?;
    Some(match dns.record.as_str() {
        None | Some("" | APEX) => zone.to_owned(),
        Some(record) => format!("{record}.{zone}"),
    })
}

/// Returns the attribute `fqdn`.
pub(super) fn fqdn(blocks: &Value<Vec<Dns>>) -> Value<String> {
    blocks.as_ref().and_then(|blocks| match blocks.first() {
        None => Value::Null,
        Some(first) => name(first).map_or_else(Value::unknown, Value::Known),
    })
}

pub(super) fn specs(blocks: &[&Dns]) -> Result<Vec<DnsSpec>, Diagnostic> {
    let specs = blocks.iter().map(|dns| spec(dns));
    let specs: Option<Vec<DnsSpec>> = specs.collect();
    specs.ok_or_else(|| unknown_at_apply("dns"))
}

/// Returns `None` if a value is unknown.
fn spec(dns: &Dns) -> Option<DnsSpec> {
    let small = |value: &Value<i64>| u8::try_from(*value.known()?).ok();
    let health_check = match &dns.health_check {
        Value::Null => None,
        check => {
            let check = check.known()?;
            Some(HealthCheckSpec {
                path: check.path.known()?.clone(),
                failure_threshold: small(&check.failure_threshold)?,
                request_interval: small(&check.request_interval)?,
            })
        }
    };
    let failover = match &dns.failover {
        Value::Null => None,
        name => {
            let mut roles = [Failover::Primary, Failover::Secondary].into_iter();
            Some(roles.find(|role| Some(role.as_str()) == name.as_str())?)
        }
    };
    let record = dns.record.as_str()?;
    Some(DnsSpec {
        zone: dns.zone.known()?.clone(),
        record: if record == APEX { "" } else { record }.to_owned(),
        failover,
        health_check,
    })
}

/// Returns the blocks for the records on each cloud. Those in the state keep their order and their
/// spelling. The others follow.
pub(super) fn refreshed(state: &[Dns], existing: &[(ProviderType, &DnsState)]) -> Vec<Dns> {
    let mut blocks = Vec::new();
    for (cloud, record) in existing {
        let mut block = block(*cloud, record);
        let key = |dns: &Dns| (dns.provider_type.clone(), dns.zone.clone(), name(dns));
        let prior = state.iter().position(|prior| key(prior) == key(&block));
        if let Some(prior) = prior {
            block.record = state[prior].record.clone();
        }
        blocks.push((prior.unwrap_or(usize::MAX), block));
    }
    blocks
        .sort_by_key(|(index, it)| (*index, it.zone.known().cloned(), it.record.known().cloned()));
    blocks.into_iter().map(|(_, block)| block).collect()
}

fn block(cloud: ProviderType, record: &DnsState) -> Dns {
    let name = record.fqdn.strip_suffix(&format!(".{}", record.zone));
    let health_check = record.health_check.as_ref().map(|check| HealthCheck {
        path: check.path.as_str().into(),
        failure_threshold: i64::from(check.failure_threshold).into(),
        request_interval: i64::from(check.request_interval).into(),
    });
    Dns {
        provider_type: cloud.as_str().into(),
        zone: record.zone.as_str().into(),
        record: name.unwrap_or(APEX).into(),
        failover: record.failover.map(|role| role.as_str().to_owned()).into(),
        health_check: health_check.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(fqdn: &str) -> DnsState {
        DnsState {
            zone: "inferadb.com".to_owned(),
            fqdn: fqdn.to_owned(),
            ..DnsState::default()
        }
    }

    fn dns(name: Value<String>) -> Dns {
        Dns {
            record: name,
            ..block(ProviderType::Aws, &record("inferadb.com"))
        }
    }

    #[test]
    fn the_fqdn_is_that_of_the_first_block() {
        let first = |name: Value<String>| fqdn(&Value::Known(vec![dns(name), dns("www".into())]));
        assert_eq!(first("api".into()), "api.inferadb.com".into());
        assert_eq!(first("".into()), "inferadb.com".into());
        assert_eq!(first("@".into()), "inferadb.com".into());
        assert!(first(Value::unknown()).is_unknown());
        assert!(fqdn(&Value::unknown()).is_unknown());
        assert_eq!(fqdn(&Value::Known(Vec::new())), Value::Null);
    }

    #[test]
    fn a_refresh_keeps_order_and_spelling_and_appends_other_records() {
        let state = ["www", "deleted", ""].map(|name| dns(name.into()));
        let existing = ["b.", "", "*.", "www."].map(|name| record(&format!("{name}inferadb.com")));
        let existing = existing.each_ref().map(|it| (ProviderType::Aws, it));
        assert_eq!(
            refreshed(&state, &existing),
            ["www", "", "*", "b"].map(|name| dns(name.into()))
        );
    }
}
