//! Changes records in Route 53. Each batch is applied completely or not at all.

use std::time::Duration;

use aws_sdk_route53::error::BuildError;
use aws_sdk_route53::types::{Change, ChangeAction, ChangeBatch, ChangeStatus, ResourceRecordSet};
use clouds::Result;

use super::hosted_zone::id_of;
use super::record_sets::{invalid, list, matches, name};
use crate::call::{Api, CONSISTENCY_TIMEOUT, Poll};
use crate::client::Aws;
use crate::failure::Failure;

/// Timeout for a change to reach all name servers, which usually takes up to 60 seconds.
const SYNC_TIMEOUT: Duration = Duration::from_mins(10);

/// Writes the records that differ from the existing ones with the same set identifier.
pub(super) async fn write(
    aws: &Aws,
    zone: &str,
    sets: Vec<(Option<&ResourceRecordSet>, ResourceRecordSet)>,
) -> Result<()> {
    let mut changes = Vec::new();
    for (actual, desired) in sets {
        match actual {
            Some(actual) if matches(actual, &desired) => {}
            // A record cannot change its routing policy.
            Some(actual) if actual.weight().is_none() => changes.extend([
                (ChangeAction::Delete, actual.clone()),
                (ChangeAction::Create, desired),
            ]),
            _ => changes.push((ChangeAction::Upsert, desired)),
        }
    }
    let Some(batch) = batch(zone, changes)? else {
        return Ok(());
    };
    let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(5));
    loop {
        match change(aws, zone, &batch).await {
            // Route 53 may not know a load balancer until some minutes after its creation
            // (boto/boto#2519).
            Err(failure) if says(&failure, "that target was not found") && poll.pause().await => {}
            result => return Ok(result?),
        }
    }
}

/// Deletes those of the records that still exist.
pub(super) async fn remove(aws: &Aws, zone: &str, mut sets: Vec<ResourceRecordSet>) -> Result<()> {
    loop {
        let deletions = sets.iter().map(|set| (ChangeAction::Delete, set.clone()));
        let Some(batch) = batch(zone, deletions.collect())? else {
            return Ok(());
        };
        let failure = match change(aws, zone, &batch).await {
            Err(failure) if says(&failure, "not found") => failure,
            result => return Ok(result?),
        };
        // The response to an earlier attempt was lost, or someone has deleted a record.
        let existing = list(aws, zone).await?;
        let before = sets.len();
        sets.retain(|set| existing.contains(set));
        if sets.len() == before {
            return Err(failure.into());
        }
    }
}

fn says(failure: &Failure, text: &str) -> bool {
    failure.is(&["InvalidChangeBatch"]) && failure.message.contains(text)
}

/// Returns `None` without changes.
fn batch(
    zone: &str,
    changes: Vec<(ChangeAction, ResourceRecordSet)>,
) -> Result<Option<ChangeBatch>> {
    if changes.is_empty() {
        return Ok(None);
    }
    let build = || -> std::result::Result<ChangeBatch, BuildError> {
        let mut batch = ChangeBatch::builder();
        for (action, set) in changes {
            let change = Change::builder().action(action).resource_record_set(set);
            batch = batch.changes(change.build()?);
        }
        batch.build()
    };
    build()
        .map(Some)
        .map_err(|error| invalid(&format!("the records of zone `{zone}`"), &error))
}

/// Applies changes and waits until they reached all name servers.
async fn change(aws: &Aws, zone: &str, batch: &ChangeBatch) -> std::result::Result<(), Failure> {
    let client = &aws.clients().route53;
    let sets = batch.changes().iter();
    let names: Vec<String> = sets
        .filter_map(Change::resource_record_set)
        .map(name)
        .collect();
    let object = format!("record `{}`", names.join("`, `"));
    let created = aws
        .call(
            Api::Route53,
            "route53:ChangeResourceRecordSets",
            object.as_str(),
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
            .call(Api::Route53, "route53:GetChange", object.as_str())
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
    tracing::warn!(zone, "Route 53 has not yet propagated the change");
    Ok(())
}
