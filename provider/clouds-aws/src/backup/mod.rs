//! Backup stores. The bucket is the anchor.

mod lifecycle;
mod lock;
mod protection;
mod replication;
mod security;

use clouds::Progress;
use clouds::list;
use clouds::{
    AnchorResource, ApplyContext, BackupSpec, BackupState, Error, OwnershipId, ResourceKind, Result,
};

use self::lifecycle::Lifecycle;
use self::protection::Protection;
use self::replication::{ExternalReplica, Replicas};
use super::client::Aws;
use super::inventory::{CACHED, FRESH};
use super::s3_endpoint::host;
use super::{anchors, bucket, bucket_content as objects, tags};

fn lifecycle_of(spec: &BackupSpec) -> Lifecycle {
    Lifecycle {
        noncurrent: Some(spec.noncurrent_days),
        abort_incomplete: Some(spec.abort_incomplete_days),
        archive_after: spec.archive_after_days,
        retention: spec.retention_days,
        has_foreign_rules: false,
    }
}

/// Creates or updates a backup store.
pub(crate) async fn apply(
    aws: &Aws,
    spec: &BackupSpec,
    cx: &ApplyContext<'_, BackupState>,
) -> Result<BackupState> {
    let name = spec.name.as_str();
    let common = tags::common(&spec.scope, name, &spec.tags);
    let external = spec.replica.as_ref().and_then(ExternalReplica::of);
    if let Some(external) = &external {
        external.check(aws, spec.noncurrent_days).await?;
    }
    let anchor = ensure_anchor(aws, spec, cx, &common).await?;
    let progress = Progress::new(BackupState::default(), cx.observer);
    progress.update(|state| {
        name.clone_into(&mut state.bucket);
        state.host = host(aws);
    });
    tokio::try_join!(
        security::ensure(aws, aws.region(), name),
        lifecycle::ensure(aws, aws.region(), name, lifecycle_of(spec))
    )?;
    let replica_spec = spec.replica.as_ref();
    let recorded = Replicas::from_tags(&anchor.tags);
    if replica_spec.is_none() && recorded.has_current() {
        // The replica bucket stays, because it may be the only remaining backup. Only the
        // replication ends.
        replication::stop(aws, name).await?;
    }
    // Record the replicas before the next one is created, so that an interruption leaves none
    // unrecorded.
    let (set, removed) = recorded.changes(
        replica_spec,
        &replication::missing(aws, name, &recorded).await?,
    );
    if !set.is_empty() || !removed.is_empty() {
        let removed: Vec<&str> = removed.iter().map(String::as_str).collect();
        anchors::update_tags(aws, ResourceKind::Backup, name, &set, &removed).await?;
    }
    if let Some(replica) = replica_spec {
        let state =
            replication::ensure(aws, name, replica, &common, lifecycle_of(spec), spec.lock())
                .await?;
        progress.update(|backup| backup.replica = Some(state));
    }
    // After the replica's lock, because S3 cannot replicate a locked object to a bucket without one.
    lock::ensure(aws, aws.region(), name, spec.lock()).await?;
    let (set, removed) = tags::difference(&anchor.tags, &spec.tags);
    if !set.is_empty() || !removed.is_empty() {
        let removed: Vec<&str> = removed.iter().map(String::as_str).collect();
        if let Some(replica) = replica_spec.filter(|_| external.is_none()) {
            bucket::update_tags(aws, &replica.provider_region, &replica.name, &set, &removed)
                .await?;
        }
        anchors::update_tags(aws, ResourceKind::Backup, name, &set, &removed).await?;
    }
    let Some(anchor) = anchors::owned(aws, ResourceKind::Backup, name, cx.ownership_id).await?
    else {
        return Err(Error::NotFound {
            object: format!("bucket `{name}`"),
            message: "it was deleted during this run. Plan again".to_owned(),
        });
    };
    let state = describe(aws, &anchor).await?;
    cx.observer.observe(&state);
    Ok(state)
}

/// Finds or creates the bucket, and tags it with the ownership ID.
async fn ensure_anchor(
    aws: &Aws,
    spec: &BackupSpec,
    cx: &ApplyContext<'_, BackupState>,
    common: &tags::Tags,
) -> Result<AnchorResource> {
    let not_owned = || Error::NotOwned {
        object: format!("bucket `{}`", spec.name),
        message: "it belongs to this account but was not created for this backup store: choose \
             another name"
            .to_owned(),
    };
    let anchor = if let Some(given) = cx.anchor {
        anchors::find(aws, ResourceKind::Backup, &given.id, FRESH)
            .await?
            .ok_or_else(|| Error::NotFound {
                object: format!("bucket `{}`", given.id),
                message: "it was deleted during this run. Plan again".to_owned(),
            })?
    } else {
        let mut all = tags::of_anchor(
            common.clone(),
            ResourceKind::Backup,
            &spec.name,
            cx.ownership_id,
        );
        let (replica_tags, _) = Replicas::default().changes(spec.replica.as_ref(), &[]);
        all.extend(replica_tags);
        let tags = bucket::ensure(aws, aws.region(), &spec.name, &all).await?;
        anchors::from_tags(ResourceKind::Backup, &spec.name, tags).ok_or_else(not_owned)?
    };
    if anchor.scope != spec.scope {
        return Err(Error::NotOwned {
            object: format!("bucket `{}`", spec.name),
            message: format!(
                "it belongs to environment `{}`, region `{}`: choose another name",
                anchor.scope.environment, anchor.scope.region
            ),
        });
    }
    anchors::adopt(aws, anchor, cx.ownership_id).await
}

/// Returns the backup store with this anchor.
pub(crate) async fn read(aws: &Aws, id: &str) -> Result<Option<BackupState>> {
    match anchors::find(aws, ResourceKind::Backup, id, CACHED).await? {
        Some(anchor) => describe(aws, &anchor).await.map(Some),
        None => Ok(None),
    }
}

/// Returns the backup store of an anchor.
async fn describe(aws: &Aws, anchor: &AnchorResource) -> Result<BackupState> {
    let name = anchor.id.as_str();
    let protection = Protection::read(aws, aws.region(), name).await?;
    let replicas = Replicas::from_tags(&anchor.tags);
    let (replica, former_replicas) = replication::read(aws, name, replicas, &protection).await?;
    let Protection {
        security,
        lifecycle,
        lock,
    } = protection;
    Ok(BackupState {
        second_region: None,
        bucket: name.to_owned(),
        host: host(aws),
        versioning: security.versioning,
        encrypted: security.encrypted,
        public_access_blocked: security.public_access_blocked,
        tls_only: security.tls_only,
        noncurrent_days: lifecycle.noncurrent,
        lock,
        abort_incomplete_days: lifecycle.abort_incomplete,
        archive_after_days: lifecycle.archive_after,
        retention_days: lifecycle.retention,
        replica,
        former_replicas,
        drift: security.drift(name).chain(lifecycle.drift(name)).collect(),
        tags: tags::user_tags(&anchor.tags),
    })
}

/// Deletes a backup store with its current and former replicas. Unless `force` is set, all of them
/// must be empty.
pub(crate) async fn delete(
    aws: &Aws,
    id: &str,
    ownership_id: &OwnershipId,
    force: bool,
) -> Result<()> {
    let Some(anchor) = anchors::owned(aws, ResourceKind::Backup, id, ownership_id).await? else {
        return Ok(());
    };
    let replicas = Replicas::from_tags(&anchor.tags).all();
    if !force {
        let mut not_empty = Vec::new();
        if !objects::is_empty(aws, aws.region(), id).await? {
            not_empty.push(id);
        }
        for (name, region) in &replicas {
            if !replication::is_empty(aws, id, region, name).await? {
                not_empty.push(name);
            }
        }
        if !not_empty.is_empty() {
            let buckets: Vec<String> = not_empty
                .iter()
                .map(|name| format!("bucket `{name}`"))
                .collect();
            return Err(Error::NotEmpty {
                object: format!("backup store `{id}`"),
                message: format!(
                    "there are objects or noncurrent object versions in {}",
                    list(&buckets)
                ),
            });
        }
    }
    replication::stop(aws, id).await?;
    for (name, region) in &replicas {
        replication::delete_bucket(aws, id, region, name, force).await?;
    }
    if force {
        lock::delete_all_versions(aws, aws.region(), id).await?;
    }
    // Delete the anchor last, because it leads to the other objects.
    bucket::delete(aws, aws.region(), id).await
}
