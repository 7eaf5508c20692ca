//! New clusters from a snapshot of etcd.
//!
//! The cluster gets the secrets of the old one, except for CAs that were revoked since. etcd is
//! bootstrapped from the snapshot, unless a control-plane node already has etcd data: then an
//! interrupted apply has done it.

use clouds::{Bucket, Machine};
use talos::secrets::{ClusterDetails, SecretsBundle};
use talos::snapshot::SnapshotFormat;
use talos::version::{KubernetesVersion, TalosVersion};
use tf_provider::{Diagnostic, Diagnostics, Path, Value, path};

use super::name::SnapshotVersions;
use super::store::{SECRETS, read_secrets};
use crate::cloud_blocks::{Setting, Settings};
use crate::cluster::access::machines::BOOTSTRAP_TAG;
use crate::cluster::model::{ClusterModel, RestoreFrom};
use crate::cluster::spec::snapshots::location;
use crate::provider_data::ProviderData;
use crate::{cidr, diagnostics};

/// A snapshot to create a cluster from.
pub(crate) struct Restore {
    pub(crate) bucket: Box<dyn Bucket>,
    pub(crate) key: String,
    secrets: SecretsBundle,
    /// What is known about the old cluster.
    cluster: ClusterDetails,
    /// Whether a rotation may have revoked the Talos and Kubernetes CAs of `secrets`.
    has_revoked_cas: bool,
}

impl Restore {
    /// Finds the snapshot and reads the secrets. Returns `None` if the plan has no `restore_from`
    /// block, or if it has unknown values.
    pub(crate) async fn open(
        provider: &ProviderData,
        plan: &ClusterModel,
    ) -> Result<Option<Self>, Diagnostic> {
        let Some(settings) = plan.restore_from.known() else {
            return Ok(None);
        };
        let (Some(name), Some(key)) = (settings.bucket.as_str(), settings.key.as_str()) else {
            return Ok(None);
        };
        let Some(secrets_key) = secrets_key(settings, key) else {
            return Ok(None);
        };
        let owner = settings.aws.setting(Setting::BucketOwner);
        let Some(location) = location(plan, &settings.cloud_region).filter(|_| !owner.is_unknown())
        else {
            return Ok(None);
        };
        let Some(connection) = provider.connection_if_known(&location).await? else {
            return Ok(None);
        };
        let cloud = connection.cloud;
        let summary = format!("Cannot read the etcd snapshot in bucket `{name}`");
        let failed = |attribute: &'static str, error: &clouds::Error| {
            diagnostics::read_error(&summary, error).at(path!("restore_from").attribute(attribute))
        };
        let bucket = cloud
            .bucket(name, owner.as_str())
            .await
            .map_err(|error| failed("bucket", &error))?;
        let objects = bucket
            .list(key)
            .await
            .map_err(|error| failed("key", &error))?;
        let Some(snapshot) = objects.iter().find(|object| object.key == key) else {
            let list = (cloud.cloud_region().descriptor().list_command)(name, "");
            return Err(
                Diagnostic::error(format!("Bucket `{name}` has no object `{key}`"))
                    .detail(format!(
                        "Set `key` to the key of a snapshot. To list them, run `{list}`."
                    ))
                    .at(path!("restore_from", "key")),
            );
        };
        SnapshotFormat::of_size(snapshot.size).map_err(|error| {
            Diagnostic::error(format!("`{key}` is not an etcd snapshot"))
                .detail(format!(
                    "The object cannot be restored: {error}. Choose another one, or decrypt it \
                     first."
                ))
                .at(path!("restore_from", "key"))
        })?;
        // Start a download, because a list also shows objects that cannot be read: archived ones,
        // and those whose key is disabled. That must fail before the old cluster is deleted.
        bucket
            .download(key)
            .await
            .map_err(|error| failed("key", &error))?;
        let file = read_secrets(&*bucket, &secrets_key)
            .await
            .and_then(|file| clouds::encryption::decrypt(&file, &format!("`{secrets_key}`")))
            .map_err(|error| failed("secrets_key", &error))?;
        let (secrets, cluster) = SecretsBundle::from_file(&file).map_err(|error| {
            Diagnostic::error(format!("`{secrets_key}` has no secrets of a cluster"))
                .detail(format!(
                    "The file is invalid: {error}. Set `secrets_key` to the key of the \
                     snapshot's `secrets.yaml`."
                ))
                .at(path!("restore_from", "secrets_key"))
        })?;
        let stored = i64::from(cluster.ca_generation.unwrap_or(0));
        Ok(Some(Self {
            has_revoked_cas: plan.ca_generation.known() > Some(&stored),
            bucket,
            key: key.to_owned(),
            secrets,
            cluster,
        }))
    }
}

/// Returns the key of the secrets. By default, they are in the folder of the snapshot.
fn secrets_key(settings: &RestoreFrom, key: &str) -> Option<String> {
    match &settings.secrets_key {
        Value::Null => Some(key.rsplit_once('/').map_or_else(
            || SECRETS.to_owned(),
            |(folder, _)| format!("{folder}/{SECRETS}"),
        )),
        value => value.as_str().map(str::to_owned),
    }
}

impl Restore {
    /// Returns the config contract of the snapshot's cluster, if its secrets name one.
    pub(crate) fn config_contract(&self) -> Option<Value<String>> {
        Some(self.cluster.config_contract.as_ref()?.to_string().into())
    }
}

/// Returns a warning if the snapshot can be from before a rotation of the CAs.
pub(crate) fn new_cas_warning(restore: &Restore) -> Option<Diagnostic> {
    restore.has_revoked_cas.then(|| {
        Diagnostic::warning("The restored cluster gets new CAs")
            .detail(
                "The snapshot's secrets do not have the planned `ca_generation`, so their Talos and \
                 Kubernetes CAs count as revoked. Get new credentials after the restore.",
            )
            .at(path!("restore_from", "key"))
    })
}

impl Restore {
    /// Returns whether an interrupted restore of this snapshot can have chosen these secrets.
    fn has_led_to(&self, secrets: &SecretsBundle) -> bool {
        let are_same = secrets.fingerprint() == self.secrets.fingerprint();
        if !self.has_revoked_cas {
            return are_same;
        }
        !are_same && secrets.service_account_keys().ok() == self.secrets.service_account_keys().ok()
    }
}

/// Returns the secrets for the cluster, or `None` if it needs new ones. `existing` are those of the
/// machines that an interrupted create left.
pub(crate) fn choose_secrets(
    existing: Option<SecretsBundle>,
    restore: Option<&Restore>,
    machines: &[Machine],
) -> Result<Option<SecretsBundle>, Diagnostic> {
    let Some(restore) = restore else {
        return Ok(existing);
    };
    if existing
        .as_ref()
        .is_some_and(|secrets| restore.has_led_to(secrets))
    {
        return Ok(existing);
    }
    // Machines with other secrets are replaced, but not if they can have etcd data.
    if existing.is_some()
        && machines
            .iter()
            .any(|machine| machine.tags.contains_key(BOOTSTRAP_TAG))
    {
        return Err(
            Diagnostic::error("Cannot restore an etcd snapshot into an existing cluster")
                .detail(
                    "An earlier apply was interrupted after it had bootstrapped etcd for this \
                     cluster. The cluster's secrets differ from those of the snapshot. This apply \
                     changed nothing.\n\nTo keep the cluster, remove the `restore_from` block and \
                     apply. To restore the snapshot, destroy the cluster first.",
                )
                .at(path!("restore_from")),
        );
    }
    if !restore.has_revoked_cas {
        return Ok(Some(restore.secrets.clone()));
    }
    // Otherwise, a credential that the rotation has revoked would work again. Every node is new, and
    // nothing in etcd is encrypted or signed with these two CAs that the nodes would still need.
    restore.secrets.with_new_cas().map(Some).map_err(|error| {
        Diagnostic::error("Cannot generate new CAs")
            .detail(format!("{error}. No node was created."))
    })
}

/// Returns an error for each attribute that does not fit the snapshot, as far as something is known
/// about its cluster.
pub(crate) fn check_plan(restore: &Restore, plan: &ClusterModel) -> Diagnostics {
    let mut errors = Diagnostics::new();
    errors.extend(check_talos_version(restore, plan));
    errors.extend(check_kubernetes_version(restore, plan));
    let cidrs = [
        ("pod_cidr", &plan.pod_cidr, &restore.cluster.pod_cidr),
        (
            "service_cidr",
            &plan.service_cidr,
            &restore.cluster.service_cidr,
        ),
    ];
    for (attribute, planned, existing) in cidrs {
        if let (Some(planned), Some(existing)) = (planned.as_str(), existing)
            && cidr::parse(planned).ok() != cidr::parse(existing).ok()
        {
            errors.push(
                Diagnostic::error(format!("`{attribute}` does not match the snapshot"))
                    .detail(format!(
                        "The objects in the snapshot have addresses in `{existing}`. Set \
                         `{attribute} = \"{existing}\"`."
                    ))
                    .at(Path::root().attribute(attribute)),
            );
        }
    }
    errors
}

/// Refuses a version of Kubernetes that cannot read the snapshot. An API server reads only what its
/// own minor version and the one before it have stored.
fn check_kubernetes_version(restore: &Restore, plan: &ClusterModel) -> Option<Diagnostic> {
    let planned = KubernetesVersion::parse(plan.kubernetes_version.as_str()?).ok()?;
    let stored = SnapshotVersions::of(&restore.key).kubernetes?;
    let reason = match planned.minor().checked_sub(stored.minor()) {
        Some(0 | 1) => return None,
        Some(_) => "Kubernetes cannot skip a minor version",
        None => "Kubernetes does not support a downgrade to an older minor version",
    };
    Some(
        Diagnostic::error(format!(
            "Kubernetes {planned} cannot restore a snapshot of Kubernetes {stored}"
        ))
        .detail(format!(
            "{reason}. Set `kubernetes_version` to `{stored}`, or choose another snapshot."
        ))
        .at(path!("kubernetes_version")),
    )
}

/// Returns a warning if the snapshot does not say which Kubernetes version has written it.
pub(crate) fn unchecked_version_warning(plan: &ClusterModel) -> Option<Diagnostic> {
    let key = plan.restore_from.known()?.key.as_str()?;
    SnapshotVersions::of(key).kubernetes.is_none().then(|| {
        Diagnostic::warning("Cannot check the Kubernetes version of the snapshot")
            .detail(format!(
                "The name `{key}` has no version. Make sure that `kubernetes_version` has the \
                 minor version that the cluster ran when the snapshot was taken, or the next one."
            ))
            .at(path!("restore_from", "key"))
    })
}

fn check_talos_version(restore: &Restore, plan: &ClusterModel) -> Option<Diagnostic> {
    let planned = TalosVersion::parse(plan.talos_version.as_str()?).ok()?;
    let refused = |version: &TalosVersion, detail: String| {
        Diagnostic::error(format!("The snapshot needs Talos {version} or later"))
            .detail(detail)
            .at(path!("talos_version"))
    };
    if let Some(version) = SnapshotVersions::of(&restore.key)
        .talos
        .filter(|version| version.etcd_minor() > planned.etcd_minor())
    {
        return Some(refused(
            &version,
            format!(
                "Talos {version} took the snapshot with etcd 3.{}. Talos {planned} has etcd \
                 3.{}, which cannot read that format. Set `talos_version` to {version} or later.",
                version.etcd_minor(),
                planned.etcd_minor()
            ),
        ));
    }
    let contract = restore
        .cluster
        .config_contract
        .as_ref()
        .filter(|contract| contract.minor() > planned.minor())?;
    let detail = format!(
        "The snapshot is of a cluster that was created with Talos {contract}. Set \
         `talos_version` to {contract} or later."
    );
    Some(refused(contract, detail))
}
