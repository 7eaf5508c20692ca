//! The blocks about snapshots of etcd.

use tf_provider::{Model, Value};

use crate::cloud_blocks::{AwsRestore, AwsSnapshots};

type Validation = Result<(), String>;

/// Maximum number of snapshots. More are probably a typo.
const MAX_KEEP: i64 = 1000;

/// Snapshots of etcd in a bucket.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct EtcdSnapshots {
    /// Name of an existing bucket. It can be in another region. It also stores the secrets of the
    /// cluster, in S3 encrypted with a KMS key, because a snapshot is useless without them. On
    /// Docker, the absolute path of an existing directory on the computer that runs Terraform,
    /// where the files are not encrypted.
    #[attr(required)]
    pub(crate) bucket: Value<String>,
    /// Cloud and region of the bucket, such as `aws/us-east-1`, to use S3 from another cloud.
    /// Defaults to the cluster's cloud.
    #[attr(optional, validate = crate::ids::check_bucket_location)]
    pub(crate) cloud_region: Value<String>,
    /// Folder in the bucket, such as `etcd`. Defaults to the top level.
    #[attr(optional, validate = prefix)]
    pub(crate) prefix: Value<String>,
    /// Number of snapshots to keep, from 1 to 1000. Older ones of this cluster are deleted at the
    /// end of a successful apply.
    #[attr(optional, default = 10, validate = keep)]
    pub(crate) keep: Value<i64>,
    /// Settings for a bucket in S3.
    #[block]
    pub(crate) aws: Value<AwsSnapshots>,
}

/// Snapshot of etcd to create the cluster from.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct RestoreFrom {
    /// Name of the bucket. It can be in another region. On Docker, the absolute path of a
    /// directory.
    #[attr(required)]
    pub(crate) bucket: Value<String>,
    /// Cloud and region of the bucket, such as `aws/us-east-1`, to use S3 from another cloud.
    /// Defaults to the cluster's cloud.
    #[attr(optional, validate = crate::ids::check_bucket_location)]
    pub(crate) cloud_region: Value<String>,
    /// Path of the snapshot in the bucket (its S3 object key).
    #[attr(required, validate = snapshot_key)]
    pub(crate) key: Value<String>,
    /// Path of the cluster's secrets file in the bucket. The file has the format of
    /// `talosctl gen secrets`. Defaults to `secrets.yaml` in the folder of the snapshot.
    #[attr(optional)]
    pub(crate) secrets_key: Value<String>,
    /// Settings for a bucket in S3.
    #[block]
    pub(crate) aws: Value<AwsRestore>,
}

fn prefix(prefix: &str) -> Validation {
    if prefix.starts_with('/') || prefix.is_empty() {
        return Err(format!(
            "`{prefix}` is not a folder. Use a name such as `etcd`, without a slash at the start."
        ));
    }
    Ok(())
}

#[allow(
    clippy::trivially_copy_pass_by_ref,
    reason = "the derive passes attributes by reference"
)]
fn keep(count: &i64) -> Validation {
    if (1..=MAX_KEEP).contains(count) {
        Ok(())
    } else {
        Err(format!("Keep 1 to {MAX_KEEP} snapshots, not {count}."))
    }
}

fn snapshot_key(key: &str) -> Validation {
    if [".age", ".zst"].iter().any(|ending| key.ends_with(ending)) {
        return Err(format!(
            "`{key}` is encrypted or compressed. Decrypt it first, and set `key` to the decrypted \
             object. See https://github.com/inferadb/deploy/blob/main/docs/guides/etcd-snapshots.md."
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refuses_encrypted_snapshots() {
        assert_eq!(snapshot_key("a/b.snapshot"), Ok(()));
        assert!(
            snapshot_key("a/b.snap.age")
                .unwrap_err()
                .contains("Decrypt it first")
        );
    }

    #[test]
    fn refuses_to_keep_no_snapshot() {
        assert_eq!(keep(&1), Ok(()));
        assert!(keep(&0).is_err());
        assert!(prefix("/etcd").is_err());
    }
}
