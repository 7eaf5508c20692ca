//! The anchors of backup stores. Each is a file in a small bucket of its own, beside the store's.
//!
//! So a store can be in another city than its region, and can outlive it. The anchor is not in the
//! store's bucket, because the key that writes backups could change it there.

use std::time::Duration;

use clouds::{AnchorResource, BackupSpec, OwnershipId, ResourceKind, Result, Scope};
use futures_util::future::try_join_all;
use md5::{Digest as _, Md5};
use s3_client::S3Bucket;

use crate::api::FRESH;
use crate::client::DigitalOcean;
use crate::naming;
use crate::private_buckets::{AnchorData, Place};

const KIND: ResourceKind = ResourceKind::Backup;
const PREFIX: &str = "backup-store-";

pub(crate) struct BackupAnchor {
    pub(crate) scope: Scope,
    pub(crate) data: AnchorData,
}

/// Returns the ID of the bucket with a store's anchor. It has digests, because the store's own name
/// can have the full length of a bucket's.
fn holder(scope: &Scope, name: &str) -> String {
    format!("{}{}", prefix_of(scope), digest(name))
}

fn prefix_of(scope: &Scope) -> String {
    let region = format!("{}/{}", scope.environment, scope.region);
    format!("{PREFIX}{}-", digest(&region))
}

fn digest(text: &str) -> String {
    let number = u128::from_be_bytes(Md5::digest(text).into());
    format!("{:016x}", number >> 64)
}

/// Returns the holders whose store has a bucket, and the others. An anchor is written before that
/// bucket exists, and deleted after it.
async fn holders(cloud: &DigitalOcean) -> Result<(Vec<String>, Vec<String>)> {
    let buckets = cloud.spaces.own_buckets().await?;
    let digests: Vec<String> = buckets.iter().map(|name| digest(name)).collect();
    let start = naming::object("");
    Ok(buckets
        .iter()
        .filter_map(|name| name.strip_prefix(&start))
        .filter(|id| id.starts_with(PREFIX))
        .map(str::to_owned)
        .partition(|id| digests.iter().any(|digest| id.ends_with(digest))))
}

impl BackupAnchor {
    /// Returns the stores of this cloud region. Several regions share one region of Spaces.
    pub(crate) async fn list(cloud: &DigitalOcean, max_age: Duration) -> Result<Vec<Self>> {
        let (holders, _) = holders(cloud).await?;
        let found = holders
            .iter()
            .map(|it| cloud.private_buckets.list(it, KIND, max_age));
        let found = try_join_all(found).await?;
        let anchors = found.iter().flat_map(|it| it.iter()).filter_map(|data| {
            let place = data.place.clone()?;
            (place.provider_region == cloud.region()).then(|| Self {
                scope: Scope {
                    environment: place.environment,
                    region: place.region,
                },
                data: data.clone(),
            })
        });
        Ok(anchors.collect())
    }

    pub(crate) async fn find(
        cloud: &DigitalOcean,
        name: &str,
        max_age: Duration,
    ) -> Result<Option<Self>> {
        let mut anchors = Self::list(cloud, max_age).await?.into_iter();
        Ok(anchors.find(|anchor| anchor.data.id == name))
    }

    /// Returns the current anchor. Fails if it has another owner.
    pub(crate) async fn owned(
        cloud: &DigitalOcean,
        name: &str,
        owner: &OwnershipId,
    ) -> Result<Option<Self>> {
        match Self::find(cloud, name, FRESH).await? {
            Some(anchor) if anchor.data.ownership_id.as_ref() != Some(&owner.0) => {
                Err(anchor.resource().ownership_mismatch())
            }
            anchor => Ok(anchor),
        }
    }

    pub(crate) async fn create(
        cloud: &DigitalOcean,
        spec: &BackupSpec,
        owner: &OwnershipId,
    ) -> Result<()> {
        let holder = holder(&spec.scope, &spec.name);
        cloud.private_buckets.bucket(&holder).ensure().await?;
        let data = AnchorData {
            place: Some(Place {
                environment: spec.scope.environment.clone(),
                region: spec.scope.region.clone(),
                provider_region: cloud.region().to_owned(),
            }),
            ..AnchorData::new(&spec.name, &spec.name, owner, &spec.tags)
        };
        cloud.private_buckets.write(&holder, KIND, &data).await
    }

    /// Changes an anchor that was just read.
    pub(crate) async fn update(
        mut self,
        cloud: &DigitalOcean,
        change: impl FnOnce(&mut AnchorData),
    ) -> Result<Self> {
        let before = self.data.clone();
        change(&mut self.data);
        if self.data != before {
            let holder = holder(&self.scope, &self.data.id);
            cloud
                .private_buckets
                .write(&holder, KIND, &self.data)
                .await?;
        }
        Ok(self)
    }

    /// Deletes the anchor of a store whose bucket does not exist.
    pub(crate) async fn delete(cloud: &DigitalOcean, scope: &Scope, name: &str) -> Result<()> {
        cloud
            .private_buckets
            .delete_bucket(&holder(scope, name), KIND)
            .await
    }

    /// Deletes the anchors that killed runs have left of a region's stores.
    pub(crate) async fn delete_orphans(cloud: &DigitalOcean, scope: &Scope) -> Result<()> {
        let (_, orphans) = holders(cloud).await?;
        for id in orphans
            .iter()
            .filter(|id| id.starts_with(&prefix_of(scope)))
        {
            cloud.private_buckets.delete_bucket(id, KIND).await?;
        }
        Ok(())
    }

    /// Returns the bucket with the anchor.
    pub(crate) fn bucket(&self, cloud: &DigitalOcean) -> S3Bucket {
        cloud
            .private_buckets
            .bucket(&holder(&self.scope, &self.data.id))
    }

    pub(crate) fn resource(&self) -> AnchorResource {
        self.data.resource(KIND, &self.scope)
    }
}
