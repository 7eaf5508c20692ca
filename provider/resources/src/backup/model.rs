//! The schema of `inferadb_fdb_backup`.

use std::collections::BTreeMap;

use tf_provider::{Model, Timeouts, Value};

use super::validators;
use crate::cloud_blocks::AwsReplica;

pub(super) const DEFAULT_NONCURRENT_DAYS: i64 = 30;
pub(super) const DEFAULT_ABORT_DAYS: i64 = 7;

/// A backup store for FoundationDB: a bucket with versioning and encryption at rest, without public
/// access, for TLS connections only. On Google Cloud and DigitalOcean, it is a private bucket with
/// versioning. On Docker, it is a container for tests, without versioning, encryption and TLS.
///
/// Versions of objects are locked: with S3 Object Lock on AWS, and with a retention policy on Google
/// Cloud. DigitalOcean has no locks, so a key that can write to the bucket can destroy its backups.
///
/// Pass `url` to `fdbbackup start -d`. FoundationDB also needs credentials for the bucket. On AWS,
/// the Terraform module `workload-roles` in the InferaDB repository creates an IAM role for it. On
/// Docker, an access key is in the container's environment variables.
///
/// To delete old backups, run `fdbbackup expire`, which keeps everything that a restore needs.
/// `retention_days` deletes objects by age alone.
///
/// If the bucket contains objects, set `force_destroy` or `keep_backups` and apply it before you
/// destroy the backup store.
#[derive(Model, Clone, Debug, Default, PartialEq)]
pub(crate) struct BackupModel {
    /// Name of the bucket: 3 to 63 lower-case letters, digits and hyphens. It must be unique among
    /// all accounts of the cloud.
    #[attr(required, requires_replace, validate = validators::bucket)]
    pub(crate) name: Value<String>,
    /// `id` of the `inferadb_region` to create the bucket in.
    #[attr(required, requires_replace, validate = validators::region_id)]
    pub(crate) region_id: Value<String>,
    /// Cloud and region of the bucket, such as `aws/us-east-1`, to keep the backups in another
    /// region of the same cloud, or in S3. They are then in `id`, and decide which attributes are supported. Defaults to
    /// those of `region_id`.
    #[attr(optional, requires_replace, validate = validators::cloud_region)]
    pub(crate) cloud_region: Value<String>,
    /// Second region of a dual-region bucket, such as `us-west1`. The backups then stay available
    /// if either region is lost. Both must be in the same location, such as `US`. Defaults to a
    /// bucket in one region. Only supported on Google Cloud.
    #[attr(optional, requires_replace)]
    pub(crate) second_region: Value<String>,
    /// Days to keep replaced and deleted versions of objects, from 1 to 3650. Each version is also
    /// locked for this long after it is written. Use at least the retention of your backups. Not
    /// supported on Docker.
    #[attr(optional, default = DEFAULT_NONCURRENT_DAYS, validate = validators::days)]
    pub(crate) noncurrent_days: Value<i64>,
    /// Who can delete a locked version: in `governance` mode only who may bypass the lock, and in
    /// `compliance` mode nobody, including the account's root user. A change applies to new
    /// versions. Defaults to `governance` on AWS and Google Cloud. `compliance` is only supported
    /// on AWS.
    #[attr(optional, validate = validators::lock_mode)]
    pub(crate) lock_mode: Value<String>,
    /// Days to keep incomplete uploads, from 1 to 3650. Not supported on Docker.
    #[attr(optional, default = DEFAULT_ABORT_DAYS, validate = validators::days)]
    pub(crate) abort_incomplete_days: Value<i64>,
    /// Days after which objects move to an archive with instant access (`GLACIER_IR` on AWS), from
    /// 1 to 3650. Defaults to never. Only supported on AWS.
    #[attr(optional, validate = validators::days)]
    pub(crate) archive_after_days: Value<i64>,
    /// Days after which objects are deleted, from 1 to 3650. Defaults to never. This also deletes
    /// files that a continuous backup still needs, so prefer `fdbbackup expire`. Not supported on
    /// Docker.
    #[attr(optional, validate = validators::days)]
    pub(crate) retention_days: Value<i64>,
    /// Whether to refuse to destroy or replace the backup store. The setting is stored in the
    /// cloud, as a tag. To destroy the backup store, set this to `false` and apply first.
    #[attr(optional, default = false)]
    pub(crate) deletion_protection: Value<bool>,
    /// Whether a destroy also deletes the objects in the bucket, its replica and its former
    /// replicas. It bypasses locks in `governance` mode. Apply this before the destroy.
    #[attr(optional, default = false)]
    pub(crate) force_destroy: Value<bool>,
    /// Whether a destroy keeps a backup store that contains objects, with its replicas, even with
    /// `force_destroy`. The next backup store with the same `name` and `region_id` adopts it. Apply
    /// this before the destroy. Only supported on AWS and Google Cloud.
    #[attr(optional, default = false)]
    pub(crate) keep_backups: Value<bool>,
    /// Tags for all cloud resources of the backup store. They override the provider's
    /// `default_tags`.
    #[attr(optional, validate = crate::tags::check)]
    pub(crate) tags: Value<BTreeMap<String, Value<String>>>,

    /// ID of the backup store: `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/REGION_NAME/NAME`, such
    /// as `production/aws/us-east-1/nyc1/inferadb-prod-fdb-backup`.
    #[attr(computed, identity)]
    pub(crate) id: Value<String>,
    /// Random ownership ID. The provider only changes the bucket if it has a tag with this ID.
    #[attr(computed, stable)]
    pub(crate) ownership_id: Value<String>,
    /// `ready`, or `unfinished` if creation was interrupted.
    #[attr(computed, stable)]
    pub(crate) status: Value<String>,
    /// Out-of-band changes, which the next apply reverts.
    #[attr(computed, stable)]
    pub(crate) drift: Value<Vec<Value<String>>>,
    /// Environment that the backup store belongs to.
    #[attr(computed, stable)]
    pub(crate) environment: Value<String>,
    /// ID of the cloud account.
    #[attr(computed, stable)]
    pub(crate) account_id: Value<String>,
    /// Name of the bucket.
    #[attr(computed, stable)]
    pub(crate) bucket: Value<String>,
    /// Host name of the bucket's S3 endpoint.
    #[attr(computed, stable)]
    pub(crate) host: Value<String>,
    /// Backup URL for FoundationDB:
    /// `blobstore://@HOST/ENVIRONMENT-REGION?bucket=BUCKET&region=PROVIDER_REGION&secure_connection=1`.
    /// FoundationDB reads the credentials for `@HOST` from its blob credentials file
    /// (`FDB_BLOB_CREDENTIALS`). The path is the name of the backup. To store several backups in
    /// one bucket, change the path.
    #[attr(computed, stable)]
    pub(crate) url: Value<String>,
    /// Name of the replica bucket. Null without a `replica` block.
    #[attr(computed, stable)]
    pub(crate) replica_bucket: Value<String>,
    /// Role that replicates the objects (its ARN on AWS). Null without a `replica` block.
    #[attr(computed, stable)]
    pub(crate) replication_role: Value<String>,
    /// Former replica buckets that still exist, as `PROVIDER_REGION/BUCKET`.
    #[attr(computed, stable)]
    pub(crate) former_replicas: Value<Vec<Value<String>>>,
    /// All tags of the bucket, including the provider's `default_tags`.
    #[attr(computed, stable)]
    pub(crate) tags_all: Value<BTreeMap<String, Value<String>>>,

    /// Replica of the bucket in a second region. Only objects written after the replica exists are
    /// replicated. If you change or remove this block, the previous replica bucket remains and is
    /// listed in `former_replicas`. To use it again, set its region and name here. Destroying the
    /// backup store also deletes former replicas. Only supported on AWS.
    #[block]
    pub(crate) replica: Value<Replica>,
    #[block]
    pub(crate) timeouts: Value<Timeouts>,
}

/// Replica of the bucket in a second region.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct Replica {
    /// Region of the replica, such as `us-west-1` or `sfo1`.
    #[attr(required)]
    pub(crate) provider_region: Value<String>,
    /// Name of the replica bucket. Defaults to the bucket's name with `-replica` at the end.
    #[attr(optional, computed, stable, validate = validators::bucket)]
    pub(crate) name: Value<String>,
    /// Another account that owns the replica bucket. Create the bucket there first, with the module
    /// `fdb-backup-replica`: the provider never changes or deletes it. Defaults to a bucket that the
    /// provider creates in its own account.
    #[attr(optional, validate = validators::account_id)]
    pub(crate) account_id: Value<String>,
    /// Settings for a bucket in S3.
    #[block]
    pub(crate) aws: Value<AwsReplica>,
}
