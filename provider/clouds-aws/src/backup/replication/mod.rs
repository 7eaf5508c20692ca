//! Replication to a bucket in a second region.
//!
//! Delete markers are replicated too. `fdbbackup expire` therefore frees the space in both buckets,
//! and both keep the deleted files as noncurrent versions until the lifecycle rules remove them.

mod external;
mod replicas;
mod role;
mod rule;

use std::collections::BTreeMap;

use clouds::{Error, Lock, ReplicaSpec, ReplicaState, Result};

pub(crate) use self::external::ExternalReplica;
pub(crate) use self::replicas::Replicas;
use self::role::{delete_role, ensure_role, read_boundary, role_name, write_policy};
use self::rule::{
    invalid_request, read_configuration, target, unmanaged, with_rules, write_configuration,
    write_rule,
};
use super::lifecycle::{self, Lifecycle};
use super::protection::Protection;
use super::{lock, objects, security};
use crate::bucket;
use crate::call::Api;
use crate::client::Aws;
use crate::tags::{self, Tags};

/// Value of the kind tag on replicas. They are not anchors.
const REPLICA_KIND: &str = "backup-replica";

fn replica_tags(common: &Tags, source: &str) -> Tags {
    let mut all = common.clone();
    all.insert(tags::KIND.to_owned(), REPLICA_KIND.to_owned());
    all.insert(tags::REPLICA_OF.to_owned(), source.to_owned());
    all
}

/// Returns whether the tags are those of a replica of this bucket.
fn belongs_to(tags: &Tags, source: &str) -> bool {
    tags.get(tags::REPLICA_OF).map(String::as_str) == Some(source)
}

/// Creates or corrects the replica. The source must be versioned.
pub(crate) async fn ensure(
    aws: &Aws,
    source: &str,
    spec: &ReplicaSpec,
    common: &Tags,
    settings: Lifecycle,
    lock: Lock,
) -> Result<ReplicaState> {
    let all = replica_tags(common, source);
    let ((), role) = tokio::try_join!(
        ensure_bucket(aws, source, spec, &all, settings, lock),
        ensure_role(aws, source, spec.permissions_boundary.as_deref(), &all)
    )?;
    // Replication to the previous bucket continues until the new rule is active.
    let previous = target(aws, source)
        .await?
        .map(|(bucket, _)| bucket)
        .filter(|bucket| *bucket != spec.name);
    let both: Vec<&str> = std::iter::once(spec.name.as_str())
        .chain(previous.as_deref())
        .collect();
    let other_account = spec.account_id.as_deref();
    write_policy(aws, source, &both, other_account).await?;
    write_rule(aws, source, &spec.name, &role).await?;
    if previous.is_some() {
        write_policy(aws, source, &[&spec.name], other_account).await?;
    }
    Ok(ReplicaState {
        bucket: spec.name.clone(),
        provider_region: spec.provider_region.clone(),
        role,
        account_id: spec.account_id.clone(),
        drift: Vec::new(),
        permissions_boundary: spec.permissions_boundary.clone(),
    })
}

/// Creates or corrects a replica bucket, unless another account owns it.
async fn ensure_bucket(
    aws: &Aws,
    source: &str,
    spec: &ReplicaSpec,
    all: &Tags,
    settings: Lifecycle,
    lock: Lock,
) -> Result<()> {
    if spec.account_id.is_some() {
        return Ok(());
    }
    let region = &spec.provider_region;
    if !belongs_to(&bucket::ensure(aws, region, &spec.name, all).await?, source) {
        return Err(not_a_replica(&spec.name, source));
    }
    tokio::try_join!(
        security::ensure(aws, region, &spec.name),
        lifecycle::ensure(aws, region, &spec.name, settings),
    )?;
    lock::ensure(aws, region, &spec.name, lock).await
}

fn not_a_replica(name: &str, source: &str) -> Error {
    Error::NotOwned {
        object: format!("bucket `{name}`"),
        message: format!(
            "it is not the replica of `{source}`: choose another name for the replica"
        ),
    }
}

/// Returns the replica and the former ones that still exist.
///
/// The replica is the destination of the replication rule. After an interrupted change, the
/// anchor's tags may name another one. Without a rule, it is the one in the tags, with an empty
/// `role`.
pub(crate) async fn read(
    aws: &Aws,
    source: &str,
    replicas: Replicas,
    protection: &Protection,
) -> Result<(Option<ReplicaState>, Vec<String>)> {
    let recorded = replicas.all();
    if recorded.is_empty() && !replicas.has_current() {
        return Ok((None, Vec::new()));
    }
    let (rule_target, missing) =
        tokio::try_join!(target(aws, source), missing(aws, source, &replicas))?;
    let mut existing: BTreeMap<String, String> = recorded
        .into_iter()
        .filter(|(name, _)| !missing.contains(name))
        .collect();
    let external = replicas.external.as_ref();
    let is_external = |bucket: &str| external.is_some_and(|external| external.bucket == bucket);
    let (bucket, role) = match (rule_target, &replicas.current) {
        (Some((bucket, role)), _) if existing.contains_key(&bucket) || is_external(&bucket) => {
            (bucket, role)
        }
        (_, Some((_, bucket))) => (bucket.clone(), String::new()),
        _ => Default::default(),
    };
    let mut replica = if let Some(provider_region) = existing.remove(&bucket) {
        let own = Protection::read(aws, &provider_region, &bucket).await?;
        Some(ReplicaState {
            bucket,
            provider_region,
            role,
            account_id: None,
            drift: own.drift_from(protection),
            permissions_boundary: read_boundary(aws, source).await?,
        })
    } else if let Some(external) = external {
        let days = protection.lock.map_or(1, |lock| lock.days);
        Some(ReplicaState {
            bucket: external.bucket.clone(),
            provider_region: external.region.clone(),
            role,
            account_id: Some(external.account_id.clone()),
            drift: Vec::from_iter(external.problem(aws, days).await?),
            permissions_boundary: read_boundary(aws, source).await?,
        })
    } else {
        None
    };
    if let Some(replica) = &mut replica {
        let changes = role::drift(aws, source, replica).await?;
        replica.drift.extend(changes);
    }
    let mut former: Vec<String> = existing
        .into_iter()
        .map(|(name, region)| format!("{region}/{name}"))
        .collect();
    former.sort();
    Ok((replica, former))
}

/// Returns the names of recorded replicas that do not exist, are lost, or belong to another bucket.
pub(crate) async fn missing(aws: &Aws, source: &str, replicas: &Replicas) -> Result<Vec<String>> {
    let mut missing = Vec::new();
    for (name, region) in replicas.all() {
        if aws.settings().lost_regions.contains(&region)
            || !bucket::tags(aws, &region, &name)
                .await?
                .is_some_and(|tags| belongs_to(&tags, source))
        {
            missing.push(name);
        }
    }
    Ok(missing)
}

/// Returns whether the replica is empty or does not exist.
pub(crate) async fn is_empty(aws: &Aws, source: &str, region: &str, name: &str) -> Result<bool> {
    match bucket::tags(aws, region, name).await? {
        Some(tags) if belongs_to(&tags, source) => objects::is_empty(aws, region, name).await,
        _ => Ok(true),
    }
}

/// Removes the managed replication rule, and the role unless other rules use it.
pub(crate) async fn stop(aws: &Aws, source: &str) -> Result<()> {
    let Some(existing) = read_configuration(aws, source).await? else {
        return delete_role(aws, source).await;
    };
    let others = unmanaged(Some(&existing));
    if !others.is_empty() {
        let role = existing.role();
        if others.len() < existing.rules().len() {
            let remaining =
                with_rules(role, others, None).map_err(|error| invalid_request(source, &error))?;
            write_configuration(aws, source, &remaining).await?;
        }
        if role.rsplit('/').next() == Some(role_name(source).as_str()) {
            tracing::warn!(
                bucket = source,
                role,
                "keeping the role, because unmanaged rules use it"
            );
            return Ok(());
        }
        return delete_role(aws, source).await;
    }
    let client = &crate::bucket::client(aws, aws.region()).await?;
    let deleted = aws
        .call(
            Api::S3,
            "s3:PutReplicationConfiguration",
            format!("the replication of bucket `{source}`"),
        )
        .send(|| client.delete_bucket_replication().bucket(source).send())
        .await;
    match deleted {
        Err(failure) if !failure.is(&["ReplicationConfigurationNotFoundError", "NoSuchBucket"]) => {
            return Err(failure.into());
        }
        _ => {}
    }
    delete_role(aws, source).await
}

/// Deletes a replica bucket, including its objects if `force` is set.
pub(crate) async fn delete_bucket(
    aws: &Aws,
    source: &str,
    region: &str,
    name: &str,
    force: bool,
) -> Result<()> {
    match bucket::tags(aws, region, name).await? {
        Some(tags) if belongs_to(&tags, source) => {}
        // It belongs to another bucket or does not exist.
        _ => return Ok(()),
    }
    if force {
        lock::delete_all_versions(aws, region, name).await?;
    }
    bucket::delete(aws, region, name).await
}
