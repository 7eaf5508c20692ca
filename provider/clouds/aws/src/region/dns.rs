//! The Route 53 record that points to a region's ingress load balancer.

use aws_sdk_elasticloadbalancingv2::types::LoadBalancer;
use aws_sdk_route53::types::{AliasTarget, ResourceRecordSet, RrType};
use clouds::{AnchorResource, DnsSpec, DnsState, RegionSpec, ResourceKind, Result, Scope};

use super::health_check;
use super::record_sets::{
    check_conflicts, describe, fqdn, invalid, records, remove, weight, write,
};
use crate::call::Api;
use crate::client::Aws;
use crate::naming::normalize_domain;
use crate::{anchors, tags};

/// Returns the identifier that distinguishes the records that share a name.
fn set_identifier(scope: &Scope) -> String {
    format!("inferadb {}-{}", scope.environment, scope.region)
}

/// Returns zone ID and record name from the anchor's tags.
fn recorded_name(anchor: &AnchorResource) -> Option<(String, String)> {
    Some((
        anchor.tags.get(tags::DNS_ZONE)?.clone(),
        anchor.tags.get(tags::DNS_RECORD)?.clone(),
    ))
}

/// Returns the managed record: the one with our set identifier, or the simple alias record.
fn find_managed<'a>(
    records: &'a [ResourceRecordSet],
    scope: &Scope,
) -> Option<&'a ResourceRecordSet> {
    let identifier = set_identifier(scope);
    records
        .iter()
        .find(|set| set.set_identifier() == Some(identifier.as_str()))
        .or_else(|| {
            records
                .iter()
                .find(|set| set.set_identifier().is_none() && set.alias_target().is_some())
        })
}

/// Creates or updates record and health check, and deletes those with a previous name.
///
/// The anchor's tags are updated first, so that an interrupted apply knows which record is managed.
pub(crate) async fn ensure(
    aws: &Aws,
    spec: &RegionSpec,
    anchor: &AnchorResource,
    zone_id: Option<&str>,
    balancer: &LoadBalancer,
) -> Result<Option<DnsState>> {
    let previous = recorded_name(anchor);
    let (Some(dns), Some(zone)) = (&spec.dns, zone_id) else {
        delete(aws, anchor).await?;
        if previous.is_some() {
            anchors::update_tags(
                aws,
                ResourceKind::Region,
                &anchor.id,
                &tags::Tags::new(),
                &[tags::DNS_ZONE, tags::DNS_RECORD],
            )
            .await?;
        }
        return Ok(None);
    };
    let fqdn = fqdn(&dns.record, &dns.zone);
    let current = (zone.to_owned(), fqdn.clone());
    if previous
        .as_ref()
        .is_some_and(|previous| *previous != current)
    {
        delete_record(aws, anchor).await?;
    }
    let existing = records(aws, zone, &fqdn).await?;
    if previous.as_ref() != Some(&current) {
        check_conflicts(&existing, &set_identifier(&spec.scope), &fqdn, dns)?;
        let tags = tags::Tags::from([
            (tags::DNS_ZONE.to_owned(), current.0.clone()),
            (tags::DNS_RECORD.to_owned(), current.1.clone()),
        ]);
        anchors::update_tags(aws, ResourceKind::Region, &anchor.id, &tags, &[]).await?;
    }
    // Route 53 itself would accept a second primary record.
    let identified: Vec<_> = existing
        .iter()
        .filter(|set| set.set_identifier().is_some())
        .cloned()
        .collect();
    check_conflicts(&identified, &set_identifier(&spec.scope), &fqdn, dns)?;
    let health_check_id = match &dns.health_check {
        Some(check) => Some(
            health_check::ensure(
                aws,
                (&spec.scope, &spec.tags),
                &anchor.id,
                check,
                balancer.dns_name().unwrap_or_default(),
            )
            .await?,
        ),
        None => None,
    };
    let wanted = desired_record(spec, dns, &fqdn, balancer, health_check_id.as_deref())?;
    write(
        aws,
        zone,
        &fqdn,
        find_managed(&existing, &spec.scope),
        wanted,
    )
    .await?;
    health_check::delete_all(aws, &anchor.id, health_check_id.as_deref()).await?;
    Ok(Some(DnsState {
        drift: Vec::new(),
        zone_id: zone.to_owned(),
        fqdn,
        zone: normalize_domain(&dns.zone),
        failover: dns.failover,
        health_check: dns.health_check.clone(),
        health_check_id,
    }))
}

fn desired_record(
    spec: &RegionSpec,
    dns: &DnsSpec,
    fqdn: &str,
    balancer: &LoadBalancer,
    health_check_id: Option<&str>,
) -> Result<ResourceRecordSet> {
    let built = || -> std::result::Result<ResourceRecordSet, aws_sdk_route53::error::BuildError> {
        let target = AliasTarget::builder()
            .dns_name(balancer.dns_name().unwrap_or_default())
            .hosted_zone_id(balancer.canonical_hosted_zone_id().unwrap_or_default())
            .evaluate_target_health(true)
            .build()?;
        let mut record = ResourceRecordSet::builder()
            .name(fqdn)
            .r#type(RrType::A)
            .alias_target(target);
        if dns.failover.is_some() {
            record = record
                .weight(weight(dns.failover))
                .set_identifier(set_identifier(&spec.scope));
            // Simple alias records have no health check.
            record = record.set_health_check_id(health_check_id.map(str::to_owned));
        }
        record.build()
    };
    built().map_err(|error| invalid(fqdn, &error))
}

/// State of a region's DNS record.
pub(crate) enum RecordState {
    /// The region has none.
    None,
    /// The anchor's tags name a record that does not exist.
    Missing,
    /// The record exists. The string is its target.
    Exists(Box<DnsState>, String),
}

/// Returns the state of the record.
pub(crate) async fn read(aws: &Aws, anchor: &AnchorResource) -> Result<RecordState> {
    if aws.settings().skip_global_services {
        return Ok(RecordState::None);
    }
    let Some((zone_id, fqdn)) = recorded_name(anchor) else {
        return Ok(RecordState::None);
    };
    let existing = records(aws, &zone_id, &fqdn).await?;
    let Some(record) = find_managed(&existing, &anchor.scope) else {
        return Ok(RecordState::Missing);
    };
    let target = normalize_domain(
        record
            .alias_target()
            .map(AliasTarget::dns_name)
            .unwrap_or_default(),
    );
    let target = target
        .strip_prefix("dualstack.")
        .unwrap_or(&target)
        .to_owned();
    let client = &aws.clients().route53;
    let zone = aws
        .call(
            Api::Route53,
            "route53:GetHostedZone",
            format!("zone `{zone_id}`"),
        )
        .send(|| client.get_hosted_zone().id(&zone_id).send())
        .await?;
    let zone = zone
        .hosted_zone()
        .map(|zone| normalize_domain(zone.name()))
        .unwrap_or_default();
    let state = describe(aws, &anchor.id, (zone_id, zone), record, &target).await?;
    Ok(RecordState::Exists(Box::new(state), target))
}

async fn delete_record(aws: &Aws, anchor: &AnchorResource) -> Result<()> {
    let Some((zone, fqdn)) = recorded_name(anchor) else {
        return Ok(());
    };
    let existing = records(aws, &zone, &fqdn).await?;
    let Some(record) = find_managed(&existing, &anchor.scope) else {
        return Ok(());
    };
    remove(aws, &zone, &fqdn, record).await
}

/// Deletes record and health checks.
pub(crate) async fn delete(aws: &Aws, anchor: &AnchorResource) -> Result<()> {
    delete_record(aws, anchor).await?;
    health_check::delete_all(aws, &anchor.id, None).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn normalizes_domain_names() {
        assert_eq!(normalize_domain("API.inferadb.com."), "api.inferadb.com");
        assert_eq!(normalize_domain("\\052.inferadb.com."), "*.inferadb.com");
    }

    #[test]
    fn an_empty_record_is_the_zone_itself() {
        assert_eq!(fqdn("", "inferadb.com"), "inferadb.com");
        assert_eq!(fqdn("api", "inferadb.com"), "api.inferadb.com");
    }
}
