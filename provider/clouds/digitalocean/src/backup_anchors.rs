//! The anchors of backup stores. Each is a record in a small bucket of its own, beside the store's.
//!
//! So a store can be in another city than its region, and can outlive it. The record is not in the
//! store's bucket, because the key that writes backups could change it there.

use std::time::Duration;

use clouds::{AnchorResource, BackupSpec, OwnershipId, ResourceKind, Result, Scope};
use futures_util::future::try_join_all;
use md5::{Digest as _, Md5};

use crate::api::FRESH;
use crate::client::DigitalOcean;
use crate::naming;
use crate::records::{Place, Record};
use crate::spaces::Space;

const KIND: ResourceKind = ResourceKind::Backup;
const PREFIX: &str = "backup-store-";

pub(crate) struct BackupAnchor {
    pub(crate) scope: Scope,
    pub(crate) record: Record,
}

/// Returns the ID of the bucket with a store's record. It has digests, because the store's own name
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

/// Returns the holders whose store has a bucket, and the others. A record is written before that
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
        let records = holders
            .iter()
            .map(|it| cloud.records.list(it, KIND, max_age));
        let records = try_join_all(records).await?;
        let anchors = records
            .iter()
            .flat_map(|it| it.iter())
            .filter_map(|record| {
                let place = record.place.clone()?;
                (place.provider_region == cloud.region()).then(|| Self {
                    scope: Scope {
                        environment: place.environment,
                        region: place.region,
                    },
                    record: record.clone(),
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
        Ok(anchors.find(|anchor| anchor.record.id == name))
    }

    /// Returns the current anchor. Fails if it has another owner.
    pub(crate) async fn owned(
        cloud: &DigitalOcean,
        name: &str,
        owner: &OwnershipId,
    ) -> Result<Option<Self>> {
        match Self::find(cloud, name, FRESH).await? {
            Some(anchor) if anchor.record.ownership_id.as_ref() != Some(&owner.0) => {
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
        cloud.records.bucket(&holder).ensure().await?;
        let record = Record {
            place: Some(Place {
                environment: spec.scope.environment.clone(),
                region: spec.scope.region.clone(),
                provider_region: cloud.region().to_owned(),
            }),
            ..Record::new(&spec.name, &spec.name, owner, &spec.tags)
        };
        cloud.records.write(&holder, KIND, &record).await
    }

    /// Changes an anchor that was just read.
    pub(crate) async fn update(
        mut self,
        cloud: &DigitalOcean,
        change: impl FnOnce(&mut Record),
    ) -> Result<Self> {
        let before = self.record.clone();
        change(&mut self.record);
        if self.record != before {
            let holder = holder(&self.scope, &self.record.id);
            cloud.records.write(&holder, KIND, &self.record).await?;
        }
        Ok(self)
    }

    /// Deletes the record of a store whose bucket does not exist.
    pub(crate) async fn delete(cloud: &DigitalOcean, scope: &Scope, name: &str) -> Result<()> {
        cloud
            .records
            .delete_bucket(&holder(scope, name), KIND)
            .await
    }

    /// Deletes the records that killed runs have left of a region's stores.
    pub(crate) async fn delete_orphans(cloud: &DigitalOcean, scope: &Scope) -> Result<()> {
        let (_, orphans) = holders(cloud).await?;
        for id in orphans
            .iter()
            .filter(|id| id.starts_with(&prefix_of(scope)))
        {
            cloud.records.delete_bucket(id, KIND).await?;
        }
        Ok(())
    }

    /// Returns the bucket with the record.
    pub(crate) fn bucket(&self, cloud: &DigitalOcean) -> Space {
        cloud.records.bucket(&holder(&self.scope, &self.record.id))
    }

    pub(crate) fn resource(&self) -> AnchorResource {
        self.record.resource(KIND, &self.scope)
    }
}
