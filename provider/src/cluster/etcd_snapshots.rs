//! Snapshots of etcd before changes that can break it.
//!
//! The objects of a cluster are in the folder `PREFIX/CLUSTER_ID/FINGERPRINT/`. The fingerprint is that of the cluster's secrets,
//! which are in the same folder: a snapshot can only be restored with them. A cluster that is restored has the same secrets, so
//! it continues the folder. A new cluster with the same name has others, so it never deletes the snapshots of the previous one.

use clouds::aws::arn;
use clouds::{Bucket, Cloud, Machine, MachineRole, Upload};
use talos::client::EtcdSnapshot;
use talos::secrets::{ClusterDetails, SecretsBundle};
use talos::snapshot::{SnapshotCheck, SnapshotFormat};
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics, path};
use time::OffsetDateTime;

use super::cluster_context::ClusterContext;
use super::machines::talos_addresses;
use super::model::{ClusterModel, EtcdSnapshots};
use super::region_context::parse_region_id;
use super::repair::may_be_replaced;
use crate::diagnostics;
use crate::provider_data::ProviderData;

/// Name of the object with the secrets, in the folder of the snapshots.
pub(super) const SECRETS: &str = "secrets.yaml";
const EXTENSION: &str = ".snapshot";

/// Takes a snapshot if the apply upgrades Talos or Kubernetes, or removes control-plane nodes. Returns whether it has taken one.
/// If it fails, no node may be changed.
pub(super) async fn take_before_changes(
    cluster_context: &ClusterContext<'_>,
    prior: &ClusterModel,
    plan: &ClusterModel,
    existing: &[Machine],
    deadline: std::time::Instant,
) -> Result<bool, Diagnostics> {
    let Some(settings) = plan.etcd_snapshots.known() else { return Ok(false) };
    let Some(change) = change(cluster_context, prior, plan, existing) else { return Ok(false) };
    tracing::info!(change, "taking an etcd snapshot first");
    let taken = Box::pin(take(cluster_context, settings, prior, existing, deadline)).await;
    taken.map(|()| true).map_err(|error| {
        let detail = format!("{}. {}", error.summary(), error.detail_text().trim_end());
        Diagnostic::error(format!("Cannot take an etcd snapshot before the {change}"))
            .detail(format!(
                "{detail}\n\nNo node was changed. Correct the cause and apply again. To continue without a snapshot, remove the \
                 `etcd_snapshots` block."
            ))
            .at(path!("etcd_snapshots"))
            .into()
    })
}

/// Returns the change that needs a snapshot.
fn change(
    cluster_context: &ClusterContext<'_>,
    prior: &ClusterModel,
    plan: &ClusterModel,
    existing: &[Machine],
) -> Option<&'static str> {
    let version = cluster_context.configs.talos_version();
    let is_outdated = |machine: &Machine| {
        let node = cluster_context.recorder.node(&machine.name());
        node.is_some_and(|node| node.is_older_than(version))
    };
    let is_planned = |machine: &&Machine| cluster_context.planned.contains_key(&machine.name());
    if existing.iter().filter(is_planned).any(is_outdated) {
        return Some("upgrade of Talos");
    }
    if prior.kubernetes_version != plan.kubernetes_version {
        return Some("upgrade of Kubernetes");
    }
    // Also if another machine replaces it, for example because it is unhealthy.
    let is_removed = |machine: &Machine| {
        let stays = is_planned(&machine) && cluster_context.fits(machine) && !may_be_replaced(prior, plan, &machine.name());
        machine.role == MachineRole::ControlPlane && !stays
    };
    existing.iter().any(is_removed).then_some("removal of control-plane nodes")
}

async fn take(
    cluster_context: &ClusterContext<'_>,
    settings: &EtcdSnapshots,
    prior: &ClusterModel,
    existing: &[Machine],
    deadline: std::time::Instant,
) -> Result<(), Diagnostic> {
    let name = settings.bucket.as_str().unwrap_or_default();
    let failed = |error: clouds::Error| diagnostics::read_error("Cannot store the snapshot", &error);
    let bucket = &*cluster_context.cloud().bucket(name, settings.expected_bucket_owner.as_str()).await.map_err(failed)?;
    let encryption_key = encryption_key(bucket, settings)?;
    let secrets = cluster_context.configs.secrets();
    let folder = folder(settings, prior.id.as_str().unwrap_or_default(), secrets);
    // Uploads of applies that were killed.
    bucket.abort_uploads(&folder).await.map_err(failed)?;
    // First, so that no snapshot is ever without them. Somebody can have deleted them.
    store_secrets(cluster_context.cloud(), settings, prior, secrets).await?;

    let operation = cluster_context.operation(deadline).map_err(first)?;
    let control_plane = talos_addresses(existing, MachineRole::ControlPlane);
    let snapshot = operation.etcd_snapshot(&control_plane).await.map_err(|error| etcd_failed(&error))?;
    let name_of_snapshot = snapshot_name(OffsetDateTime::now_utc(), prior.canonical_talos_version());
    let key = format!("{folder}{name_of_snapshot}");
    let mut upload = bucket.upload(&key, &encryption_key).await.map_err(failed)?;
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
    if !stored.iter().any(|object| object.key == key && object.size == size) {
        let problem = format!("Bucket `{name}` does not have the complete object `{key}` after the upload.");
        return Err(Diagnostic::error("Cannot store the snapshot").detail(problem));
    }
    tracing::info!(bucket = name, key, size, "stored an etcd snapshot");
    Ok(())
}

/// Deletes old snapshots at the end of a successful apply. Otherwise, the retries of a failed upgrade would replace those from
/// before it.
pub(super) async fn delete_old(cluster_context: &ClusterContext<'_>, plan: &ClusterModel) {
    let Some(settings) = plan.etcd_snapshots.known() else { return };
    let id = plan.id.as_str().unwrap_or_default();
    if let Err(error) = delete_surplus(cluster_context, settings, id).await {
        let warning = Diagnostic::warning("Cannot delete old etcd snapshots")
            .detail(format!("{error}\n\nThe cluster is up to date. The next apply that takes a snapshot tries again."))
            .at(path!("etcd_snapshots"));
        cluster_context.recorder.warn(warning);
    }
}

async fn delete_surplus(
    cluster_context: &ClusterContext<'_>,
    settings: &EtcdSnapshots,
    cluster_id: &str,
) -> Result<(), clouds::Error> {
    let bucket = cluster_context
        .cloud()
        .bucket(settings.bucket.as_str().unwrap_or_default(), settings.expected_bucket_owner.as_str())
        .await?;
    let stored = bucket.list(&folder(settings, cluster_id, cluster_context.configs.secrets())).await?;
    let keep = usize::try_from(settings.keep.known().copied().unwrap_or(i64::MAX)).unwrap_or(usize::MAX);
    bucket.delete(&surplus(stored.into_iter().map(|object| object.key).collect(), keep)).await
}

/// Stores the secrets of a cluster for its snapshots.
pub(super) async fn store_secrets(
    cloud: &dyn Cloud,
    settings: &EtcdSnapshots,
    cluster: &ClusterModel,
    secrets: &SecretsBundle,
) -> Result<(), Diagnostic> {
    let name = settings.bucket.as_str().unwrap_or_default();
    let cluster_id = cluster.id.as_str().unwrap_or_default();
    let summary = format!("Cannot store the secrets of cluster `{cluster_id}` in bucket `{name}`");
    let failed =
        |error: clouds::Error| diagnostics::apply_error(&summary, &error).at(path!("etcd_snapshots").attribute("bucket"));
    let bucket = cloud.bucket(name, settings.expected_bucket_owner.as_str()).await.map_err(failed)?;
    let key = format!("{}{SECRETS}", folder(settings, cluster_id, secrets));
    let details = ClusterDetails {
        config_contract: cluster.config_contract.as_str().and_then(|version| TalosVersion::parse(version).ok()),
        pod_cidr: cluster.pod_cidr.as_str().map(str::to_owned),
        service_cidr: cluster.service_cidr.as_str().map(str::to_owned),
    };
    bucket.put(&key, secrets.to_file(&details).as_bytes(), &encryption_key(&*bucket, settings)?).await.map_err(failed)
}

/// Stores the secrets of an existing cluster if its bucket changes. Other programs can take snapshots before the next apply does.
pub(super) async fn change_bucket(
    provider: &ProviderData,
    secrets: Option<&SecretsBundle>,
    prior: &ClusterModel,
    plan: &ClusterModel,
) -> Result<(), Diagnostics> {
    let Some(settings) = plan.etcd_snapshots.known().filter(|_| plan.etcd_snapshots != prior.etcd_snapshots) else {
        return Ok(());
    };
    // If the state has lost them, the next snapshot stores them.
    let Some(secrets) = secrets else { return Ok(()) };
    let id = prior.id.as_str().unwrap_or_default();
    let region_id = parse_region_id(&prior.region_id)?;
    let connection = provider.connection_for(id, &region_id.cloud_region, &prior.environment, &prior.account_id).await?;
    store_secrets(&*connection.cloud, settings, prior, secrets).await?;
    Ok(())
}

/// Uploads the snapshot while the node sends it. Returns its size.
async fn copy(mut snapshot: EtcdSnapshot, upload: &mut dyn Upload) -> Result<u64, Diagnostic> {
    let mut check = SnapshotCheck::default();
    while let Some(part) = snapshot.next().await.map_err(|error| etcd_failed(&error))? {
        check.update(&part);
        upload.write(&part).await.map_err(|error| diagnostics::read_error("Cannot store the snapshot", &error))?;
    }
    let size = check.size();
    let problem = match check.finish() {
        Ok(SnapshotFormat::WithHash) => return Ok(size),
        Ok(SnapshotFormat::WithoutHash) => "it has no SHA-256, so it is incomplete".to_owned(),
        Err(error) => error.to_string(),
    };
    Err(Diagnostic::error("The snapshot is invalid").detail(format!("etcd sent an invalid snapshot: {problem}.")))
}

fn etcd_failed(error: &dyn std::fmt::Display) -> Diagnostic {
    Diagnostic::error("etcd cannot create the snapshot").detail(format!("{error}."))
}

fn first(errors: Diagnostics) -> Diagnostic {
    errors.into_iter().next().unwrap_or_else(|| Diagnostic::error("Cannot connect to the cluster"))
}

/// Returns the key to encrypt snapshots and secrets with.
pub(super) fn encryption_key(bucket: &dyn Bucket, settings: &EtcdSnapshots) -> Result<String, Diagnostic> {
    let key = settings.kms_key_arn.as_str().or(bucket.encryption_key());
    key.map(str::to_owned).ok_or_else(|| {
        Diagnostic::error(format!("Bucket `{}` has no customer managed KMS key", settings.bucket.as_str().unwrap_or_default()))
            .detail(
                "The provider also stores the secrets of the cluster in this bucket. Without a customer managed KMS key, \
                 everyone who can read its objects could become an administrator of the cluster. Set `kms_key_arn`, or set such \
                 a key as the default encryption of the bucket.",
            )
            .at(path!("etcd_snapshots", "bucket"))
    })
}

/// Returns the folder of the cluster's snapshots, with a slash at the end.
fn folder(settings: &EtcdSnapshots, cluster_id: &str, secrets: &SecretsBundle) -> String {
    format!("{}{cluster_id}/{}/", prefix(settings), secrets.fingerprint())
}

fn prefix(settings: &EtcdSnapshots) -> String {
    settings.prefix.as_str().map(|prefix| format!("{}/", prefix.trim_end_matches('/'))).unwrap_or_default()
}

/// Returns the URL of a cluster's snapshots for `aws s3 ls`.
pub(super) fn snapshots_url(model: &ClusterModel) -> Option<String> {
    let settings = model.etcd_snapshots.known()?;
    Some(format!("s3://{}/{}{}/", settings.bucket.as_str()?, prefix(settings), model.id.as_str()?))
}

/// Returns the name of a snapshot, such as `20261224T130511Z-v1.14.1.snapshot`. They are sorted by time. The Talos version says
/// which versions can restore it.
fn snapshot_name(time: OffsetDateTime, talos_version: Option<String>) -> String {
    let (date, time) = (time.date(), time.time());
    let (year, month, day) = (date.year(), u8::from(date.month()), date.day());
    let time = format!("{year:04}{month:02}{day:02}T{:02}{:02}{:02}Z", time.hour(), time.minute(), time.second());
    format!("{time}{}{EXTENSION}", talos_version.map(|version| format!("-{version}")).unwrap_or_default())
}

/// Returns the Talos version in the key of a snapshot. Snapshots of other programs have none.
pub(super) fn talos_version_of(key: &str) -> Option<TalosVersion> {
    let (_, version) = key.rsplit('/').next()?.strip_suffix(EXTENSION)?.split_once('-')?;
    TalosVersion::parse(version).ok()
}

/// Returns the oldest snapshots, of which there are more than `keep`.
fn surplus(mut keys: Vec<String>, keep: usize) -> Vec<String> {
    keys.retain(|key| key.ends_with(EXTENSION));
    keys.sort();
    keys.truncate(keys.len().saturating_sub(keep));
    keys
}

/// Returns whether a bucket can store snapshots, as far as that is known before the apply.
pub(super) async fn check_bucket(cloud: &dyn Cloud, settings: &EtcdSnapshots) -> Result<(), Diagnostic> {
    let is_unknown = settings.kms_key_arn.is_unknown() || settings.expected_bucket_owner.is_unknown();
    let (Some(name), false) = (settings.bucket.as_str(), is_unknown) else { return Ok(()) };
    match cloud.bucket(name, settings.expected_bucket_owner.as_str()).await {
        Ok(bucket) => encryption_key(&*bucket, settings).and_then(|key| check_key_region(&*bucket, settings, &key)),
        // The same apply can create it.
        Err(clouds::Error::NotFound { .. }) => Ok(()),
        Err(error) => {
            let summary = format!("Cannot store etcd snapshots in bucket `{name}`");
            Err(diagnostics::read_error(&summary, &error).at(path!("etcd_snapshots", "bucket")))
        }
    }
}

/// S3 encrypts only with keys in the region of the bucket.
fn check_key_region(bucket: &dyn Bucket, settings: &EtcdSnapshots, key: &str) -> Result<(), Diagnostic> {
    let region = bucket.region();
    // Without an ARN, it is the ID of a key in the region of the bucket.
    let Some(other) = arn::region(key).filter(|other| *other != region) else { return Ok(()) };
    let name = settings.bucket.as_str().unwrap_or_default();
    Err(Diagnostic::error(format!("The KMS key is in `{other}`, but bucket `{name}` is in `{region}`"))
        .detail(format!("S3 needs a key in the region of the bucket. Set `kms_key_arn` to one in `{region}`."))
        .at(path!("etcd_snapshots", "kms_key_arn")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deletes_only_the_oldest_snapshots() {
        let keys = || ["c.snapshot", "a.snapshot", "secrets.yaml", "b.snapshot"].map(str::to_owned).to_vec();
        assert_eq!(surplus(keys(), 2), ["a.snapshot"]);
        assert!(surplus(keys(), 3).is_empty());
    }

    #[test]
    fn keys_are_sorted_by_time() {
        let time = OffsetDateTime::from_unix_timestamp(1_798_117_511).unwrap();
        let name = snapshot_name(time, Some("v1.14.1".to_owned()));
        assert_eq!(name, "20261224T130511Z-v1.14.1.snapshot");
        assert_eq!(talos_version_of(&format!("a-b/{name}")).map(|version| version.minor()), Some(14));
        assert_eq!(talos_version_of("a-b/20261224T130511Z.snapshot"), None);
        assert_eq!(talos_version_of("prod-2026-12-24T13:05:11Z.snap"), None);
    }
}
