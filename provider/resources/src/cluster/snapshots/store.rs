//! Snapshots of etcd before changes that can break it.
//!
//! The objects of a cluster are in the folder `PREFIX/CLUSTER_ID/FINGERPRINT/`. The fingerprint is
//! that of the cluster's secrets, which are in the same folder: a snapshot can only be restored
//! with them. A cluster that is restored has the same secrets, so it continues the folder. A new
//! cluster with the same name has others, so it never deletes the snapshots of the previous one.

use clouds::encryption::EncryptionKey;
use clouds::{Bucket, Cloud, Upload};
use talos::client::EtcdSnapshot;
use talos::lifecycle;
use talos::secrets::SecretsBundle;
use talos::snapshot::{SnapshotCheck, SnapshotFormat};
use tf_provider::{Diagnostic, path};
use time::OffsetDateTime;
use zeroize::Zeroizing;

use super::name::{EXTENSION, SnapshotVersions};
use crate::cluster::access::keyring::Keyring;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::snapshots::SnapshotSettings;
use crate::diagnostics;
use crate::ids::MemberId;
use crate::provider_data::ProviderData;

/// Name of the object with the secrets, in the folder of the snapshots.
pub(crate) const SECRETS: &str = "secrets.yaml";
/// Maximum size of the secrets.
const MAX_SECRETS: u64 = 1 << 20;

/// Takes a snapshot of the cluster, which runs these versions.
pub(crate) async fn take_snapshot(
    provider: &ProviderData,
    spec: &Spec,
    keyring: &Keyring,
    versions: &SnapshotVersions,
    snapshot: impl Future<Output = Result<EtcdSnapshot, lifecycle::Error>>,
) -> Result<(), Diagnostic> {
    let Some(settings) = &spec.snapshots else {
        return Ok(());
    };
    let name = &settings.bucket;
    let failed =
        |error: clouds::Error| diagnostics::read_error("Cannot store the snapshot", &error);
    let cloud = provider.connection(&settings.location).await?.cloud;
    let bucket = &*cloud
        .bucket(name, settings.bucket_owner.as_deref())
        .await
        .map_err(failed)?;
    let encryption_key = encryption_key(bucket, settings)?;
    let folder = folder(settings, &spec.id, keyring.stored());
    // Delete the incomplete uploads of applies that were killed.
    bucket.abort_uploads(&folder).await.map_err(failed)?;
    // The secrets come first, because no snapshot can be restored without them. They are stored
    // each time, in case someone has deleted them.
    store_secrets(provider, spec, keyring).await?;

    let snapshot = snapshot.await.map_err(|error| etcd_failed(&error))?;
    let key = format!("{folder}{}", versions.name(OffsetDateTime::now_utc()));
    let mut upload = bucket.upload(&key, encryption_key).await.map_err(failed)?;
    let size = match copy(snapshot, upload.as_mut()).await {
        Ok(size) => size,
        Err(error) => {
            if let Err(error) = upload.abort().await {
                tracing::warn!(%error, "cannot abort the incomplete upload, the next snapshot tries it again");
            }
            return Err(error);
        }
    };
    upload.complete().await.map_err(failed)?;
    let stored = bucket.list(&folder).await.map_err(failed)?;
    if !stored
        .iter()
        .any(|object| object.key == key && object.size == size)
    {
        let problem =
            format!("Bucket `{name}` does not have the complete object `{key}` after the upload.");
        return Err(Diagnostic::error("Cannot store the snapshot").detail(problem));
    }
    tracing::info!(bucket = name, key, size, "stored an etcd snapshot");
    Ok(())
}

/// Deletes all but the newest `keep` snapshots.
pub(crate) async fn delete_old_snapshots(
    provider: &ProviderData,
    spec: &Spec,
    secrets: &SecretsBundle,
) -> Result<(), Diagnostic> {
    let failed =
        |error: clouds::Error| diagnostics::read_error("Cannot delete old etcd snapshots", &error);
    let Some(settings) = &spec.snapshots else {
        return Ok(());
    };
    let cloud = provider.connection(&settings.location).await?.cloud;
    let bucket = cloud
        .bucket(&settings.bucket, settings.bucket_owner.as_deref())
        .await
        .map_err(failed)?;
    let stored = bucket
        .list(&folder(settings, &spec.id, secrets))
        .await
        .map_err(failed)?;
    bucket
        .delete(&surplus(
            stored.into_iter().map(|object| object.key).collect(),
            settings.keep,
        ))
        .await
        .map_err(failed)
}

/// Stores the secrets of a cluster for its snapshots, if it takes any.
pub(crate) async fn store_secrets(
    provider: &ProviderData,
    spec: &Spec,
    keyring: &Keyring,
) -> Result<(), Diagnostic> {
    let secrets = keyring.stored();
    let Some(settings) = &spec.snapshots else {
        return Ok(());
    };
    let summary = format!(
        "Cannot store the secrets of cluster `{}` in bucket `{}`",
        spec.id, settings.bucket
    );
    let failed = |error: clouds::Error| {
        diagnostics::apply_error(&summary, &error).at(path!("etcd_snapshots", "bucket"))
    };
    let cloud = provider.connection(&settings.location).await?.cloud;
    let bucket = cloud
        .bucket(&settings.bucket, settings.bucket_owner.as_deref())
        .await
        .map_err(failed)?;
    let key = format!("{}{SECRETS}", folder(settings, &spec.id, secrets));
    let file = keyring.to_file(spec);
    let encrypted = if settings.location.descriptor().needs_own_encryption {
        // Check that the user's key decrypts the stored secrets. Overwriting them with another key
        // would leave all earlier snapshots without readable secrets.
        let existing = bucket.list(&key).await.map_err(failed)?;
        if existing.iter().any(|object| object.key == key) {
            let stored = read_secrets(&*bucket, &key).await.map_err(failed)?;
            clouds::encryption::decrypt(&stored, &format!("`{key}`")).map_err(failed)?;
        }
        let encrypted = EncryptionKey::required().and_then(|key| key.encrypt(file.as_bytes()));
        Some(encrypted.map_err(failed)?)
    } else {
        None
    };
    let content = encrypted.as_deref().unwrap_or(file.as_bytes());
    bucket
        .put(&key, content, encryption_key(&*bucket, settings)?)
        .await
        .map_err(failed)
}

/// Uploads the snapshot while the node sends it. Returns its size.
async fn copy(mut snapshot: EtcdSnapshot, upload: &mut dyn Upload) -> Result<u64, Diagnostic> {
    let mut check = SnapshotCheck::default();
    while let Some(part) = snapshot.next().await.map_err(|error| etcd_failed(&error))? {
        check.update(&part);
        upload
            .write(&part)
            .await
            .map_err(|error| diagnostics::read_error("Cannot store the snapshot", &error))?;
    }
    let size = check.size();
    let problem = match check.finish() {
        Ok(SnapshotFormat::WithHash) => return Ok(size),
        Ok(SnapshotFormat::WithoutHash) => "it has no SHA-256, so it is incomplete".to_owned(),
        Err(error) => error.to_string(),
    };
    Err(Diagnostic::error("The snapshot is invalid")
        .detail(format!("etcd sent an invalid snapshot: {problem}.")))
}

fn etcd_failed(error: &dyn std::fmt::Display) -> Diagnostic {
    Diagnostic::error("etcd cannot create the snapshot").detail(format!("{error}."))
}

/// Returns the key to encrypt snapshots and secrets with, if the bucket needs one.
fn encryption_key<'a>(
    bucket: &'a dyn Bucket,
    settings: &'a SnapshotSettings,
) -> Result<Option<&'a str>, Diagnostic> {
    if !bucket.needs_encryption_key() {
        return Ok(None);
    }
    let key = settings
        .encryption_key
        .as_deref()
        .or(bucket.encryption_key());
    key.map(Some).ok_or_else(|| {
        Diagnostic::error(format!(
            "Bucket `{}` has no customer managed KMS key",
            settings.bucket
        ))
        .detail(
            "The provider also stores the secrets of the cluster in this bucket. Without a \
             customer managed KMS key, everyone who can read its objects could become an \
             administrator of the cluster. Set `aws.kms_key_arn`, or set such a key as the \
             default encryption of the bucket.",
        )
        .at(path!("etcd_snapshots", "bucket"))
    })
}

/// Returns the folder of the cluster's snapshots, with a slash at the end.
fn folder(settings: &SnapshotSettings, cluster_id: &MemberId, secrets: &SecretsBundle) -> String {
    format!("{}{cluster_id}/{}/", settings.prefix, secrets.fingerprint())
}

/// Returns the shell command that lists a cluster's snapshots.
pub(crate) fn list_command(spec: &Spec) -> Option<String> {
    let settings = spec.snapshots.as_ref()?;
    Some((settings.location.descriptor().list_command)(
        &settings.bucket,
        &format!("{}{}/", settings.prefix, spec.id),
    ))
}

/// Returns all but the newest `keep` snapshots.
fn surplus(mut keys: Vec<String>, keep: usize) -> Vec<String> {
    keys.retain(|key| key.ends_with(EXTENSION));
    keys.sort();
    keys.truncate(keys.len().saturating_sub(keep));
    keys
}

/// Returns whether a bucket can store snapshots, as far as that is known before the apply.
pub(crate) async fn check_bucket(
    cloud: &dyn Cloud,
    settings: &SnapshotSettings,
) -> Result<(), Diagnostic> {
    let name = &settings.bucket;
    match cloud.bucket(name, settings.bucket_owner.as_deref()).await {
        Ok(bucket) => encryption_key(&*bucket, settings)?
            .map_or(Ok(()), |key| check_key_region(&*bucket, settings, key)),
        // The same apply may still create the bucket.
        Err(clouds::Error::NotFound { .. }) => Ok(()),
        Err(error) => {
            let summary = format!("Cannot store etcd snapshots in bucket `{name}`");
            Err(diagnostics::read_error(&summary, &error).at(path!("etcd_snapshots", "bucket")))
        }
    }
}

/// Refuses a key in another region than the bucket.
fn check_key_region(
    bucket: &dyn Bucket,
    settings: &SnapshotSettings,
    key: &str,
) -> Result<(), Diagnostic> {
    let region = bucket.region();
    let Some(other) =
        (settings.location.descriptor().key_region)(key).filter(|other| *other != region)
    else {
        return Ok(());
    };
    let name = &settings.bucket;
    Err(Diagnostic::error(format!(
        "The KMS key is in `{other}`, but bucket `{name}` is in `{region}`"
    ))
    .detail(format!(
        "A bucket needs a key in its own region. Set `aws.kms_key_arn` to one in `{region}`."
    ))
    .at(path!("etcd_snapshots")))
}

pub(super) async fn read_secrets(
    bucket: &dyn Bucket,
    key: &str,
) -> Result<Zeroizing<Vec<u8>>, clouds::Error> {
    let mut download = bucket.download(key).await?;
    let size = download.size().min(MAX_SECRETS);
    let mut content = Zeroizing::new(Vec::with_capacity(
        usize::try_from(size).unwrap_or_default(),
    ));
    while let Some(part) = download.next().await? {
        if (content.len() + part.len()) as u64 > size {
            break;
        }
        content.extend_from_slice(&part);
    }
    Ok(content)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deletes_only_the_oldest_snapshots() {
        let keys = || {
            ["c.snapshot", "a.snapshot", "secrets.yaml", "b.snapshot"]
                .map(str::to_owned)
                .to_vec()
        };
        assert_eq!(surplus(keys(), 2), ["a.snapshot"]);
        assert_eq!(surplus(keys(), 3), [] as [String; 0]);
    }
}
