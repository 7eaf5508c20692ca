//! Reads and writes A records in Route 53.

use std::time::Duration;

use aws_sdk_route53::error::BuildError;
use aws_sdk_route53::types::{
    Change, ChangeAction, ChangeBatch, ChangeStatus, ResourceRecordSet, RrType,
};
use clouds::{DnsSpec, DnsState, Error, Failover, HealthCheckSpec, Result};

use super::health_check;
use super::hosted_zone::id_of;
use crate::call::{Api, CONSISTENCY_TIMEOUT, Poll};
use crate::client::Aws;
use crate::failure::Failure;
use crate::naming::normalize_domain;

/// Timeout for a change to reach all name servers, which usually takes up to 60 seconds.
const SYNC_TIMEOUT: Duration = Duration::from_mins(10);

/// Returns the weight of a record with a set identifier.
///
/// Route 53's failover policy allows only one secondary record. Weights behave alike for any
/// number: a record with the weight 0 only answers while those with another weight are unhealthy.
pub(super) const fn weight(role: Option<Failover>) -> i64 {
    match role {
        Some(Failover::Primary) => 255,
        Some(Failover::Secondary) => 0,
        None => 1,
    }
}

fn role(record: &ResourceRecordSet) -> Option<Failover> {
    [Failover::Primary, Failover::Secondary]
        .into_iter()
        .find(|role| record.weight() == Some(weight(Some(*role))))
}

/// Returns the full name of a record.
pub(super) fn fqdn(name: &str, zone: &str) -> String {
    if name.is_empty() {
        normalize_domain(zone)
    } else {
        normalize_domain(&format!("{name}.{zone}"))
    }
}

/// Lists the A records with this name.
pub(super) async fn records(aws: &Aws, zone: &str, fqdn: &str) -> Result<Vec<ResourceRecordSet>> {
    let client = &aws.clients().route53;
    let answer = aws
        .call(
            Api::Route53,
            "route53:ListResourceRecordSets",
            format!("record `{fqdn}`"),
        )
        .send(|| {
            let request = client
                .list_resource_record_sets()
                .hosted_zone_id(zone)
                .max_items(100);
            request
                .start_record_name(fqdn)
                .start_record_type(RrType::A)
                .send()
        })
        .await;
    let answer = match answer {
        Err(failure) if failure.is(&["NoSuchHostedZone"]) => return Ok(Vec::new()),
        other => other?,
    };
    let matches = |set: &&ResourceRecordSet| {
        set.r#type() == &RrType::A && normalize_domain(set.name()) == fqdn
    };
    Ok(answer
        .resource_record_sets()
        .iter()
        .filter(matches)
        .cloned()
        .collect())
}

/// Fails if unmanaged records prevent the record from being created.
pub(super) fn check_conflicts(
    existing: &[ResourceRecordSet],
    identifier: &str,
    fqdn: &str,
    dns: &DnsSpec,
) -> Result<()> {
    let not_owned = |message: String| Error::NotOwned {
        object: format!("DNS record `{fqdn}`"),
        message,
    };
    for set in existing
        .iter()
        .filter(|set| set.set_identifier() != Some(identifier))
    {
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

/// Returns whether the record is as desired.
fn matches(actual: &ResourceRecordSet, desired: &ResourceRecordSet) -> bool {
    let target = |set: &ResourceRecordSet| {
        set.alias_target().map(|alias| {
            let name = normalize_domain(alias.dns_name());
            (
                name.strip_prefix("dualstack.").unwrap_or(&name).to_owned(),
                alias.hosted_zone_id().to_owned(),
                alias.evaluate_target_health(),
            )
        })
    };
    target(actual) == target(desired)
        && actual.resource_records() == desired.resource_records()
        && actual.weight() == desired.weight()
        && (desired.ttl().is_none() || actual.ttl() == desired.ttl())
        && actual.set_identifier() == desired.set_identifier()
        && actual.health_check_id() == desired.health_check_id()
}

/// Writes the record in one batch, which Route 53 applies completely or not at all.
pub(super) async fn write(
    aws: &Aws,
    zone: &str,
    fqdn: &str,
    actual: Option<&ResourceRecordSet>,
    desired: ResourceRecordSet,
) -> Result<()> {
    let mut changes = Vec::new();
    match actual {
        Some(actual) if matches(actual, &desired) => return Ok(()),
        // A record with another set identifier or routing policy is a different one, and the two
        // cannot coexist.
        Some(actual)
            if actual.set_identifier() != desired.set_identifier()
                || actual.weight().is_some() != desired.weight().is_some() =>
        {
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
        // The response to an earlier attempt was lost. The name was free before, so the record is
        // ours.
        Err(failure)
            if failure.is(&["InvalidChangeBatch"])
                && failure.message.contains("already exists") =>
        {
            let retry = changes
                .into_iter()
                .filter(|(action, _)| *action != ChangeAction::Delete);
            let retry = retry.map(|(_, set)| (ChangeAction::Upsert, set)).collect();
            change(aws, zone, fqdn, retry).await.map_err(Into::into)
        }
        other => other.map_err(Into::into),
    }
}

/// Returns whether Route 53 does not know the load balancer of an alias yet, which can last some
/// minutes after its creation (boto/boto#2519).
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
        .filter_map(|(action, set)| {
            Change::builder()
                .action(action)
                .resource_record_set(set)
                .build()
                .ok()
        })
        .collect();
    let Ok(batch) = ChangeBatch::builder().set_changes(Some(changes)).build() else {
        return Ok(());
    };
    let created = aws
        .call(
            Api::Route53,
            "route53:ChangeResourceRecordSets",
            format!("record `{fqdn}`"),
        )
        // The health check may not be visible yet.
        .retry_not_found()
        .send(|| {
            client
                .change_resource_record_sets()
                .hosted_zone_id(zone)
                .change_batch(batch.clone())
                .send()
        })
        .await?;
    let Some(info) = created.change_info() else {
        return Ok(());
    };
    if info.status() == &ChangeStatus::Insync {
        return Ok(());
    }
    let id = id_of(info.id()).to_owned();
    let mut poll = Poll::new(SYNC_TIMEOUT, Duration::from_secs(5));
    while poll.pause().await {
        let now = aws
            .call(
                Api::Route53,
                "route53:GetChange",
                format!("record `{fqdn}`"),
            )
            .send(|| client.get_change().id(&id).send())
            .await?;
        if now
            .change_info()
            .is_some_and(|info| info.status() == &ChangeStatus::Insync)
        {
            return Ok(());
        }
    }
    // The change is accepted, and nothing here depends on it.
    tracing::warn!(record = fqdn, "Route 53 has not yet propagated the change");
    Ok(())
}

/// Returns the state of a record. `owner` is that of its health checks.
pub(super) async fn describe(
    aws: &Aws,
    owner: &str,
    (zone_id, zone): (String, String),
    record: &ResourceRecordSet,
    target: &str,
) -> Result<DnsState> {
    // A simple record does not refer to its health check.
    let checks = health_check::list(aws, owner).await?;
    let check = match record.health_check_id() {
        Some(id) => checks.iter().find(|check| check.id() == id),
        None if role(record).is_none() => checks.first(),
        None => None,
    };
    let mut drift = Vec::new();
    if record
        .alias_target()
        .is_some_and(|alias| !alias.evaluate_target_health())
    {
        drift.push("the DNS record ignores the health of the load balancer".to_owned());
    }
    if check
        .and_then(|check| check.health_check_config())
        .is_some_and(|config| !health_check::checks(config, target))
    {
        drift.push("the health check of the DNS record has other settings".to_owned());
    }
    Ok(DnsState {
        drift,
        zone_id,
        fqdn: normalize_domain(record.name()),
        zone,
        failover: role(record),
        health_check: check
            .and_then(|check| check.health_check_config())
            .map(|config| HealthCheckSpec {
                path: config.resource_path().unwrap_or_default().to_owned(),
                failure_threshold: config
                    .failure_threshold()
                    .and_then(|n| n.try_into().ok())
                    .unwrap_or_default(),
                request_interval: config
                    .request_interval()
                    .and_then(|n| n.try_into().ok())
                    .unwrap_or_default(),
            }),
        health_check_id: check.map(|check| check.id().to_owned()),
    })
}

pub(super) async fn remove(
    aws: &Aws,
    zone: &str,
    fqdn: &str,
    record: &ResourceRecordSet,
) -> Result<()> {
    match change(
        aws,
        zone,
        fqdn,
        vec![(ChangeAction::Delete, record.clone())],
    )
    .await
    {
        Err(failure)
            if failure.is(&["InvalidChangeBatch"]) && failure.message.contains("not found") =>
        {
            Ok(())
        }
        other => other.map_err(Into::into),
    }
}

pub(super) fn invalid(fqdn: &str, error: &BuildError) -> Error {
    Error::Api {
        operation: "route53:ChangeResourceRecordSets",
        object: format!("record `{fqdn}`"),
        code: String::new(),
        message: error.to_string(),
    }
}
