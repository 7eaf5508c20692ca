//! The Route 53 record that points to a region's ingress load balancer.

use std::time::Duration;

use aws_sdk_elasticloadbalancingv2::types::LoadBalancer;
use aws_sdk_route53::types::{
    AliasTarget, Change, ChangeAction, ChangeBatch, ChangeStatus, ResourceRecordSet, ResourceRecordSetFailover, RrType,
};
use clouds::{AnchorResource, DnsSpec, DnsState, Error, Failover, HealthCheckSpec, RegionSpec, ResourceKind, Result, Scope};

use super::health_check;
use super::hosted_zone::id_of;
use crate::call::{Api, CONSISTENCY_TIMEOUT, Poll};
use crate::client::Aws;
use crate::failure::Failure;
use crate::naming::normalize_domain;
use crate::{anchors, tags};

/// Timeout for a change to reach all name servers, which usually takes up to 60 seconds.
const SYNC_TIMEOUT: Duration = Duration::from_mins(10);

/// Returns the full name of a record.
pub(crate) fn fqdn(dns: &DnsSpec) -> String {
    if dns.record.is_empty() { normalize_domain(&dns.zone) } else { normalize_domain(&format!("{}.{}", dns.record, dns.zone)) }
}

/// Returns the identifier that distinguishes the records of a failover pair.
fn set_identifier(scope: &Scope) -> String {
    format!("inferadb {}-{}", scope.environment, scope.region)
}

/// Lists the A records with this name.
async fn records(aws: &Aws, zone: &str, fqdn: &str) -> Result<Vec<ResourceRecordSet>> {
    let client = &aws.clients().route53;
    let answer = aws
        .call(Api::Route53, "route53:ListResourceRecordSets", format!("record `{fqdn}`"))
        .send(|| {
            let request = client.list_resource_record_sets().hosted_zone_id(zone).max_items(100);
            request.start_record_name(fqdn).start_record_type(RrType::A).send()
        })
        .await;
    let answer = match answer {
        Err(failure) if failure.is(&["NoSuchHostedZone"]) => return Ok(Vec::new()),
        other => other?,
    };
    let matches = |set: &&ResourceRecordSet| set.r#type() == &RrType::A && normalize_domain(set.name()) == fqdn;
    Ok(answer.resource_record_sets().iter().filter(matches).cloned().collect())
}

/// Returns zone ID and record name from the anchor's tags.
fn recorded_name(anchor: &AnchorResource) -> Option<(String, String)> {
    Some((anchor.tags.get(tags::DNS_ZONE)?.clone(), anchor.tags.get(tags::DNS_RECORD)?.clone()))
}

/// Returns the managed record: the one with our set identifier, or the simple alias record.
fn find_managed<'a>(records: &'a [ResourceRecordSet], scope: &Scope) -> Option<&'a ResourceRecordSet> {
    let identifier = set_identifier(scope);
    records
        .iter()
        .find(|set| set.set_identifier() == Some(identifier.as_str()))
        .or_else(|| records.iter().find(|set| set.set_identifier().is_none() && set.alias_target().is_some()))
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
            anchors::update_tags(aws, ResourceKind::Region, &anchor.id, &tags::Tags::new(), &[tags::DNS_ZONE, tags::DNS_RECORD])
                .await?;
        }
        return Ok(None);
    };
    let fqdn = fqdn(dns);
    let current = (zone.to_owned(), fqdn.clone());
    if previous.as_ref().is_some_and(|previous| *previous != current) {
        delete_record(aws, anchor).await?;
    }
    let existing = records(aws, zone, &fqdn).await?;
    if previous.as_ref() != Some(&current) {
        check_conflicts(&existing, spec, &fqdn, dns)?;
        let tags =
            tags::Tags::from([(tags::DNS_ZONE.to_owned(), current.0.clone()), (tags::DNS_RECORD.to_owned(), current.1.clone())]);
        anchors::update_tags(aws, ResourceKind::Region, &anchor.id, &tags, &[]).await?;
    }
    let health_check_id = match &dns.health_check {
        Some(check) => Some(health_check::ensure(aws, spec, anchor, check, balancer.dns_name().unwrap_or_default()).await?),
        None => None,
    };
    let wanted = desired_record(spec, dns, &fqdn, balancer, health_check_id.as_deref())?;
    write(aws, zone, &fqdn, find_managed(&existing, &spec.scope), wanted).await?;
    for surplus in health_check::list(aws, anchor).await?.iter().filter(|check| Some(check.id()) != health_check_id.as_deref()) {
        health_check::delete(aws, surplus.id()).await?;
    }
    Ok(Some(DnsState {
        zone_id: zone.to_owned(),
        fqdn,
        zone: normalize_domain(&dns.zone),
        failover: dns.failover,
        health_check: dns.health_check.clone(),
        health_check_id,
    }))
}

/// Fails if unmanaged records prevent the record from being created.
fn check_conflicts(existing: &[ResourceRecordSet], spec: &RegionSpec, fqdn: &str, dns: &DnsSpec) -> Result<()> {
    let identifier = set_identifier(&spec.scope);
    let not_owned = |message: String| Error::NotOwned { object: format!("DNS record `{fqdn}`"), message };
    for set in existing.iter().filter(|set| set.set_identifier() != Some(identifier.as_str())) {
        match (set.set_identifier(), set.failover(), dns.failover) {
            (None, _, _) => {
                let message = "the zone already has an A record with this name: delete it, or choose another `record`";
                return Err(not_owned(message.to_owned()));
            }
            (Some(other), Some(role), Some(own)) if role.as_str() == own.as_str() => {
                return Err(not_owned(format!(
                    "the record with ID `{other}` is already the {} record of this name: change `failover`, or choose another `record`",
                    own.as_str()
                )));
            }
            (Some(_), Some(_), Some(_)) => {}
            (Some(other), Some(_), None) => {
                return Err(not_owned(format!(
                    "the record with ID `{other}` has this name and failover routing: set `failover`, or choose another `record`"
                )));
            }
            (Some(other), None, _) => {
                return Err(not_owned(format!(
                    "the record with ID `{other}` has this name and another routing policy: delete it, or choose another `record`"
                )));
            }
        }
    }
    Ok(())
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
        let mut record = ResourceRecordSet::builder().name(fqdn).r#type(RrType::A).alias_target(target);
        if let Some(failover) = dns.failover {
            let role = ResourceRecordSetFailover::from(failover.as_str());
            record = record.failover(role).set_identifier(set_identifier(&spec.scope));
            // Simple alias records have no health check.
            record = record.set_health_check_id(health_check_id.map(str::to_owned));
        }
        record.build()
    };
    built().map_err(|error| Error::Api {
        operation: "route53:ChangeResourceRecordSets",
        object: format!("record `{fqdn}`"),
        code: String::new(),
        message: error.to_string(),
    })
}

/// Returns whether the record is as desired.
fn matches(actual: &ResourceRecordSet, desired: &ResourceRecordSet) -> bool {
    let target = |set: &ResourceRecordSet| {
        set.alias_target().map(|alias| {
            let name = normalize_domain(alias.dns_name());
            (name.strip_prefix("dualstack.").unwrap_or(&name).to_owned(), alias.hosted_zone_id().to_owned())
        })
    };
    target(actual) == target(desired)
        && actual.failover() == desired.failover()
        && actual.set_identifier() == desired.set_identifier()
        && actual.health_check_id() == desired.health_check_id()
}

/// Writes the record in one batch, which Route 53 applies completely or not at all.
async fn write(aws: &Aws, zone: &str, fqdn: &str, actual: Option<&ResourceRecordSet>, desired: ResourceRecordSet) -> Result<()> {
    let mut changes = Vec::new();
    match actual {
        Some(actual) if matches(actual, &desired) => return Ok(()),
        // A record with another set identifier is a different one, and the two cannot coexist.
        Some(actual) if actual.set_identifier() != desired.set_identifier() => {
            changes.push((ChangeAction::Delete, actual.clone()));
            changes.push((ChangeAction::Create, desired));
        }
        Some(_) => changes.push((ChangeAction::Upsert, desired)),
        None => changes.push((ChangeAction::Create, desired)),
    }
    let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(5));
    let result = loop {
        match change(aws, zone, fqdn, changes.clone()).await {
            Err(failure) if is_unknown_target(&failure) && poll.pause().await => {}
            result => break result,
        }
    };
    match result {
        // The response to an earlier attempt was lost. The name was free before, so the record is ours.
        Err(failure) if failure.is(&["InvalidChangeBatch"]) && failure.message.contains("already exists") => {
            let retry = changes.into_iter().filter(|(action, _)| *action != ChangeAction::Delete);
            let retry = retry.map(|(_, set)| (ChangeAction::Upsert, set)).collect();
            change(aws, zone, fqdn, retry).await.map_err(Into::into)
        }
        other => other.map_err(Into::into),
    }
}

/// Returns whether Route 53 does not know the load balancer of an alias yet, which can last some minutes after its creation
/// (boto/boto#2519).
fn is_unknown_target(failure: &Failure) -> bool {
    failure.is(&["InvalidChangeBatch"]) && failure.message.contains("that target was not found")
}

/// Applies changes and waits until they reached all name servers.
async fn change(
    aws: &Aws,
    zone: &str,
    fqdn: &str,
    changes: Vec<(ChangeAction, ResourceRecordSet)>,
) -> std::result::Result<(), Failure> {
    let client = &aws.clients().route53;
    let changes: Vec<Change> = changes
        .into_iter()
        .filter_map(|(action, set)| Change::builder().action(action).resource_record_set(set).build().ok())
        .collect();
    let Ok(batch) = ChangeBatch::builder().set_changes(Some(changes)).build() else { return Ok(()) };
    let created = aws
        .call(Api::Route53, "route53:ChangeResourceRecordSets", format!("record `{fqdn}`"))
        // The health check may not be visible yet.
        .retry_not_found()
        .send(|| client.change_resource_record_sets().hosted_zone_id(zone).change_batch(batch.clone()).send())
        .await?;
    let Some(info) = created.change_info() else { return Ok(()) };
    if info.status() == &ChangeStatus::Insync {
        return Ok(());
    }
    let id = id_of(info.id()).to_owned();
    let mut poll = Poll::new(SYNC_TIMEOUT, Duration::from_secs(5));
    while poll.pause().await {
        let now = aws
            .call(Api::Route53, "route53:GetChange", format!("record `{fqdn}`"))
            .send(|| client.get_change().id(&id).send())
            .await?;
        if now.change_info().is_some_and(|info| info.status() == &ChangeStatus::Insync) {
            return Ok(());
        }
    }
    // The change is accepted, and nothing here depends on it.
    tracing::warn!(record = fqdn, "Route 53 has not yet propagated the change");
    Ok(())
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
    let Some((zone_id, fqdn)) = recorded_name(anchor) else { return Ok(RecordState::None) };
    let existing = records(aws, &zone_id, &fqdn).await?;
    let Some(record) = find_managed(&existing, &anchor.scope) else { return Ok(RecordState::Missing) };
    let target = normalize_domain(record.alias_target().map(AliasTarget::dns_name).unwrap_or_default());
    let target = target.strip_prefix("dualstack.").unwrap_or(&target).to_owned();
    let client = &aws.clients().route53;
    let zone = aws
        .call(Api::Route53, "route53:GetHostedZone", format!("zone `{zone_id}`"))
        .send(|| client.get_hosted_zone().id(&zone_id).send())
        .await?;
    let zone = zone.hosted_zone().map(|zone| normalize_domain(zone.name())).unwrap_or_default();
    // A simple record does not refer to its health check.
    let checks = health_check::list(aws, anchor).await?;
    let check = match record.health_check_id() {
        Some(id) => checks.iter().find(|check| check.id() == id),
        None if record.failover().is_none() => checks.first(),
        None => None,
    };
    let failover = record.failover().map(|role| match role {
        ResourceRecordSetFailover::Secondary => Failover::Secondary,
        _ => Failover::Primary,
    });
    let state = DnsState {
        zone_id,
        fqdn,
        zone,
        failover,
        health_check: check.and_then(|check| check.health_check_config()).map(|config| HealthCheckSpec {
            path: config.resource_path().unwrap_or_default().to_owned(),
            failure_threshold: config.failure_threshold().and_then(|n| n.try_into().ok()).unwrap_or_default(),
            request_interval: config.request_interval().and_then(|n| n.try_into().ok()).unwrap_or_default(),
        }),
        health_check_id: check.map(|check| check.id().to_owned()),
    };
    Ok(RecordState::Exists(Box::new(state), target))
}

async fn delete_record(aws: &Aws, anchor: &AnchorResource) -> Result<()> {
    let Some((zone, fqdn)) = recorded_name(anchor) else { return Ok(()) };
    let existing = records(aws, &zone, &fqdn).await?;
    let Some(record) = find_managed(&existing, &anchor.scope) else { return Ok(()) };
    match change(aws, &zone, &fqdn, vec![(ChangeAction::Delete, record.clone())]).await {
        Err(failure) if failure.is(&["InvalidChangeBatch"]) && failure.message.contains("not found") => Ok(()),
        other => other.map_err(Into::into),
    }
}

/// Deletes record and health checks.
pub(crate) async fn delete(aws: &Aws, anchor: &AnchorResource) -> Result<()> {
    delete_record(aws, anchor).await?;
    for check in health_check::list(aws, anchor).await? {
        health_check::delete(aws, check.id()).await?;
    }
    Ok(())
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
        let dns = |record: &str| DnsSpec {
            zone: "inferadb.com".to_owned(),
            record: record.to_owned(),
            failover: None,
            health_check: None,
        };
        assert_eq!(fqdn(&dns("")), "inferadb.com");
        assert_eq!(fqdn(&dns("api")), "api.inferadb.com");
    }
}
