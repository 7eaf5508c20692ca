//! Where the snapshots of etcd go.

use clouds::CloudRegion;
use tf_provider::Value;

use crate::cloud_blocks::{Setting, Settings};
use crate::cluster::model::{ClusterModel, parse_region_id};
use crate::ids::bucket_location;

/// Returns where a bucket with this `cloud_region` is reached, or `None` if that is unknown.
pub(crate) fn location(model: &ClusterModel, cloud_region: &Value<String>) -> Option<CloudRegion> {
    if cloud_region.is_null() {
        return parse_region_id(&model.region_id)
            .ok()
            .map(|id| id.cloud_region);
    }
    bucket_location(cloud_region.as_str()?).ok()
}

/// The parsed block `etcd_snapshots`.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct SnapshotSettings {
    pub(crate) location: CloudRegion,
    pub(crate) bucket: String,
    pub(crate) bucket_owner: Option<String>,
    /// Empty, or with a slash at the end.
    pub(crate) prefix: String,
    pub(crate) keep: usize,
    pub(crate) encryption_key: Option<String>,
}

impl SnapshotSettings {
    /// Returns `None` without the block, or while the bucket is unknown.
    pub(crate) fn parse(model: &ClusterModel) -> Option<Self> {
        let block = model.etcd_snapshots.known()?;
        let optional = |setting| {
            Some(block.aws.setting(setting))
                .filter(|value| !value.is_unknown())
                .map(Value::into_known)
        };
        Some(Self {
            location: location(model, &block.cloud_region)?,
            bucket: block.bucket.known()?.clone(),
            bucket_owner: optional(Setting::BucketOwner)?,
            prefix: block
                .prefix
                .as_str()
                .map_or_default(|prefix| format!("{}/", prefix.trim_end_matches('/'))),
            keep: block
                .keep
                .known()
                .and_then(|keep| usize::try_from(*keep).ok())
                .unwrap_or(usize::MAX),
            encryption_key: optional(Setting::BucketKey)?,
        })
    }
}
