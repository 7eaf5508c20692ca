//! Backup stores: a private bucket with versioning and lifecycle rules.

use clouds::{
    ApplyContext, BackupApi, BackupSpec, BackupState, Bucket, Error, ObjectApi, OwnershipId, Result,
};
use clouds_macros::async_trait;
use s3_client::{Retention, S3Bucket};

use crate::anchors::deleted;
use crate::api::{CACHED, FRESH};
use crate::backup_anchors::BackupAnchor;
use crate::client::DigitalOcean;

#[async_trait]
impl BackupApi for DigitalOcean {
    async fn apply_backup(
        &self,
        spec: &BackupSpec,
        cx: &ApplyContext<'_, BackupState>,
    ) -> Result<BackupState> {
        let bucket = self.spaces.bucket(&spec.name);
        if cx.anchor.is_none() && BackupAnchor::find(self, &spec.name, FRESH).await?.is_none() {
            create(self, &bucket, spec, cx.ownership_id).await?;
        }
        let anchor = BackupAnchor::owned(self, &spec.name, cx.ownership_id)
            .await?
            .ok_or_else(|| deleted("backup store", &spec.name))?
            .update(self, |data| data.tags.clone_from(&spec.tags))
            .await?;
        let current = describe(self, &anchor).await?;
        cx.observer.observe(&current);
        bucket.make_private().await?;
        anchor.bucket(self).protect().await?;
        if !current.versioning {
            bucket.enable_versioning().await?;
        }
        let days = (
            Some(spec.noncurrent_days),
            Some(spec.abort_incomplete_days),
            spec.retention_days,
        );
        if (
            current.noncurrent_days,
            current.abort_incomplete_days,
            current.retention_days,
        ) != days
            || !current.drift.is_empty()
        {
            let (noncurrent, incomplete, current) = days;
            let retention = Retention {
                noncurrent,
                incomplete,
                current,
            };
            bucket.set_retention(retention).await?;
        }
        describe(self, &anchor).await
    }

    async fn read_backup(&self, anchor_id: &str) -> Result<Option<BackupState>> {
        let Some(anchor) = BackupAnchor::find(self, anchor_id, CACHED).await? else {
            return Ok(None);
        };
        describe(self, &anchor).await.map(Some)
    }

    async fn delete_backup(
        &self,
        anchor_id: &str,
        ownership_id: &OwnershipId,
        force: bool,
    ) -> Result<()> {
        let Some(anchor) = BackupAnchor::owned(self, anchor_id, ownership_id).await? else {
            return Ok(());
        };
        let bucket = self.spaces.bucket(anchor_id);
        if force {
            bucket.empty().await?;
        } else if !bucket.first_versions().await?.is_empty() {
            return Err(bucket.not_empty());
        }
        bucket.abort_uploads("").await?;
        bucket.delete_bucket().await?;
        BackupAnchor::delete(self, &anchor.scope, anchor_id).await
    }
}

#[async_trait]
impl ObjectApi for DigitalOcean {
    async fn bucket(&self, name: &str, _owner: Option<&str>) -> Result<Box<dyn Bucket>> {
        let descriptor = self.cloud_region.descriptor();
        let mut regions: Vec<&str> = descriptor
            .regions
            .iter()
            .map(|region| (descriptor.bucket_region)(region))
            .collect();
        regions.dedup();
        regions.sort_by_key(|region| *region != (descriptor.bucket_region)(self.region()));
        let mut error = Error::NotFound {
            object: format!("bucket `{name}`"),
            message: "the team has no bucket with this name".to_owned(),
        };
        for region in regions {
            let bucket = self.spaces.in_region(region)?.bucket(name);
            match bucket.is_own().await {
                Ok(true) => return Ok(Box::new(bucket)),
                Ok(false) => {}
                // Try the other regions, because a restore must find its bucket while one region is
                // down.
                Err(other) => error = other,
            }
        }
        Err(error)
    }
}

/// Writes the anchor first. Otherwise, the bucket of a killed apply would look like one of the
/// user.
async fn create(
    cloud: &DigitalOcean,
    bucket: &S3Bucket,
    spec: &BackupSpec,
    owner: &OwnershipId,
) -> Result<()> {
    if bucket.is_own().await? {
        return Err(Error::NotOwned {
            object: format!("bucket `{}`", spec.name),
            message: "choose another `name`".to_owned(),
        });
    }
    BackupAnchor::create(cloud, spec, owner).await?;
    let created = bucket.ensure().await;
    if matches!(created, Err(Error::NotOwned { .. })) {
        BackupAnchor::delete(cloud, &spec.scope, &spec.name).await?;
    }
    created
}

async fn describe(cloud: &DigitalOcean, anchor: &BackupAnchor) -> Result<BackupState> {
    let bucket = cloud.spaces.bucket(&anchor.data.id);
    let versioning = bucket.is_versioned().await?;
    let (retention, has_foreign_rule) = bucket.retention().await?;
    let mut drift = bucket.access_drift().await?;
    let is_private = drift.is_empty();
    drift.extend(anchor.bucket(cloud).privacy_drift().await?);
    if has_foreign_rule {
        drift.push(format!(
            "bucket `{}` has a foreign lifecycle rule",
            bucket.name
        ));
    }
    Ok(BackupState {
        drift,
        bucket: bucket.name.clone(),
        host: cloud.spaces.host().to_owned(),
        versioning,
        public_access_blocked: is_private,
        noncurrent_days: retention.noncurrent,
        abort_incomplete_days: retention.incomplete,
        retention_days: retention.current,
        tags: anchor.data.tags.clone(),
        ..BackupState::default()
    })
}
