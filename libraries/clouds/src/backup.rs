//! Backup stores: a bucket, its lifecycle rules and its replica.

use std::collections::BTreeMap;

use clouds_macros::async_trait;

use crate::{ApplyContext, OwnershipId, Result, Scope};

/// Manages backup stores.
#[async_trait]
pub trait BackupApi: Send + Sync {
    /// Creates or updates a backup store.
    async fn apply_backup(
        &self,
        spec: &BackupSpec,
        cx: &ApplyContext<'_, BackupState>,
    ) -> Result<BackupState>;

    /// Returns the backup store with this anchor, or `None`.
    async fn read_backup(&self, anchor_id: &str) -> Result<Option<BackupState>>;

    /// Deletes a backup store. Unless `force` is set, it must be empty.
    async fn delete_backup(
        &self,
        anchor_id: &str,
        ownership_id: &OwnershipId,
        force: bool,
    ) -> Result<()>;

    /// Lists the account's buckets in all regions. Empty on a cloud whose replicas are no buckets
    /// of their own.
    async fn possible_replicas(&self) -> Result<Vec<String>> {
        Ok(Vec::new())
    }
}

/// Who can delete a locked version of an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockMode {
    /// Only who has the permission to bypass or remove the lock.
    Governance,
    /// Nobody.
    Compliance,
}

/// The lock that each new version of an object gets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lock {
    /// Who can delete the version.
    pub mode: LockMode,
    /// Days after it was written.
    pub days: u32,
}

/// Desired state of a backup store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackupSpec {
    /// Environment and region.
    pub scope: Scope,
    /// Name of the bucket.
    pub name: String,
    /// Days to keep replaced and deleted object versions.
    pub noncurrent_days: u32,
    /// Mode of [`BackupSpec::lock`], on clouds that have locks.
    pub lock_mode: LockMode,
    /// Days until incomplete multipart uploads are aborted.
    pub abort_incomplete_days: u32,
    /// Days until objects move to the archive storage class.
    pub archive_after_days: Option<u32>,
    /// Days until objects expire.
    pub retention_days: Option<u32>,
    /// Replica in a second region.
    pub replica: Option<ReplicaSpec>,
    /// The other region of a dual-region bucket.
    pub second_region: Option<String>,
    /// The user's tags, set on every object besides the provider's own.
    pub tags: BTreeMap<String, String>,
}

impl BackupSpec {
    /// Returns the lock, which lasts as long as old versions are kept.
    pub const fn lock(&self) -> Lock {
        Lock {
            mode: self.lock_mode,
            days: self.noncurrent_days,
        }
    }
}

/// Desired state of the replica bucket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaSpec {
    /// The cloud's name of the region.
    pub provider_region: String,
    /// Name of the bucket.
    pub name: String,
    /// Another account that owns the bucket. The provider then neither creates nor changes it.
    pub account_id: Option<String>,
    /// Policy that limits the permissions of the role that replicates (on AWS the ARN).
    pub permissions_boundary: Option<String>,
}

/// Actual state of a backup store. Missing parts are empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BackupState {
    /// Name of the bucket, which is the ID of the anchor.
    pub bucket: String,
    /// Host name of the S3 endpoint, for example `s3.us-east-1.amazonaws.com`.
    pub host: String,
    /// Whether versioning is enabled.
    pub versioning: bool,
    /// Whether objects are encrypted at rest by default.
    pub encrypted: bool,
    /// Whether all public access is blocked.
    pub public_access_blocked: bool,
    /// Whether a policy denies access without TLS.
    pub tls_only: bool,
    /// Days to keep replaced and deleted object versions.
    pub noncurrent_days: Option<u32>,
    /// The lock of new versions.
    pub lock: Option<Lock>,
    /// Days until incomplete multipart uploads are aborted.
    pub abort_incomplete_days: Option<u32>,
    /// Days until objects move to the archive storage class.
    pub archive_after_days: Option<u32>,
    /// Days until objects expire.
    pub retention_days: Option<u32>,
    /// Replica in a second region.
    pub replica: Option<ReplicaState>,
    /// The other region of a dual-region bucket.
    pub second_region: Option<String>,
    /// Former replica buckets that still exist, as `PROVIDER_REGION/BUCKET`, sorted.
    pub former_replicas: Vec<String>,
    /// Foreign grants and lifecycle rules, one sentence each.
    pub drift: Vec<String>,
    /// The user's tags on the anchor.
    pub tags: BTreeMap<String, String>,
}

/// Actual state of the replica bucket.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReplicaState {
    /// Name of the bucket.
    pub bucket: String,
    /// The cloud's name of the region.
    pub provider_region: String,
    /// Role that the replication uses (on AWS the ARN).
    pub role: String,
    /// [`ReplicaSpec::account_id`].
    pub account_id: Option<String>,
    /// The ways in which the replica is less protected than the bucket, for people.
    pub drift: Vec<String>,
    /// [`ReplicaSpec::permissions_boundary`].
    pub permissions_boundary: Option<String>,
}
