//! Where the snapshots of etcd go.

use tf_provider::Value;

use crate::cluster::model::EtcdSnapshots;

/// The parsed block `etcd_snapshots`.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct SnapshotSettings {
    pub(crate) bucket: String,
    pub(crate) bucket_owner: Option<String>,
    /// Empty, or with a slash at the end.
    pub(crate) prefix: String,
    pub(crate) keep: usize,
    pub(crate) kms_key_arn: Option<String>,
}

impl SnapshotSettings {
    /// Returns `None` without the block, or while the bucket is unknown.
    pub(crate) fn parse(block: &Value<EtcdSnapshots>) -> Option<Self> {
        let block = block.known().filter(|block| !block.kms_key_arn.is_unknown() && !block.expected_bucket_owner.is_unknown())?;
        Some(Self {
            bucket: block.bucket.known()?.clone(),
            bucket_owner: block.expected_bucket_owner.known().cloned(),
            prefix: block.prefix.as_str().map(|prefix| format!("{}/", prefix.trim_end_matches('/'))).unwrap_or_default(),
            keep: block.keep.known().and_then(|keep| usize::try_from(*keep).ok()).unwrap_or(usize::MAX),
            kms_key_arn: block.kms_key_arn.known().cloned(),
        })
    }
}
