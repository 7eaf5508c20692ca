//! New clusters from a snapshot of etcd.
//!
//! The cluster gets the secrets of the old one. etcd is bootstrapped from the snapshot, unless a control-plane node already has
//! etcd data: then an interrupted apply has done it.

use clouds::{Bucket, Cloud, Machine, MachineRole};
use talos::lifecycle::{self, Operation};
use talos::secrets::{ClusterDetails, SecretsBundle};
use talos::snapshot::{SnapshotCheck, SnapshotFormat};
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics, Path, Value, path};
use zeroize::Zeroizing;

use super::cluster_context::{ClusterContext, lifecycle_error};
use super::etcd_snapshots::{SECRETS, talos_version_of};
use super::machines::{BOOTSTRAP_TAG, Machines, require_address, talos_address, talos_addresses};
use super::model::{ClusterModel, RestoreFrom};
use super::scale::uncordon;
use super::upgrade_kubernetes::INVENTORY_SINCE;
use crate::cidr;
use crate::diagnostics;

/// Tag of the machine that restores etcd, with the boot ID in which that was requested.
const RESTORE_TAG: &str = "inferadb.com/restores";

/// Maximum size of the secrets.
const MAX_SECRETS: u64 = 1 << 20;

/// A snapshot to create a cluster from.
pub(super) struct Restore {
    bucket: Box<dyn Bucket>,
    key: String,
    secrets: SecretsBundle,
    /// What is known about the old cluster.
    cluster: ClusterDetails,
}

impl Restore {
    /// Finds the snapshot and reads the secrets. Returns `None` if the plan has no `restore_from` block, or if it has unknown
    /// values.
    pub(super) async fn open(cloud: &dyn Cloud, plan: &ClusterModel) -> Result<Option<Self>, Diagnostic> {
        let Some(settings) = plan.restore_from.known() else { return Ok(None) };
        let (Some(name), Some(key)) = (settings.bucket.as_str(), settings.key.as_str()) else { return Ok(None) };
        let Some(secrets_key) = secrets_key(settings, key) else { return Ok(None) };
        if settings.expected_bucket_owner.is_unknown() {
            return Ok(None);
        }
        let summary = format!("Cannot read the etcd snapshot in bucket `{name}`");
        let failed = |attribute: &'static str, error: &clouds::Error| {
            diagnostics::read_error(&summary, error).at(path!("restore_from").attribute(attribute))
        };
        let bucket =
            cloud.bucket(name, settings.expected_bucket_owner.as_str()).await.map_err(|error| failed("bucket", &error))?;
        let objects = bucket.list(key).await.map_err(|error| failed("key", &error))?;
        let Some(snapshot) = objects.iter().find(|object| object.key == key) else {
            return Err(Diagnostic::error(format!("Bucket `{name}` has no object `{key}`"))
                .detail(format!("Set `key` to the key of a snapshot. To list them, run `aws s3 ls --recursive s3://{name}`."))
                .at(path!("restore_from", "key")));
        };
        SnapshotFormat::of_size(snapshot.size).map_err(|error| {
            Diagnostic::error(format!("`{key}` is not an etcd snapshot"))
                .detail(format!("The object cannot be restored: {error}. Choose another one, or decrypt it first."))
                .at(path!("restore_from", "key"))
        })?;
        // A list also shows archived objects, and those whose key is disabled. Fail before the old cluster is deleted.
        bucket.download(key).await.map_err(|error| failed("key", &error))?;
        let file = read(&*bucket, &secrets_key).await.map_err(|error| failed("secrets_key", &error))?;
        let (secrets, cluster) = SecretsBundle::from_file(&file).map_err(|error| {
            Diagnostic::error(format!("`{secrets_key}` has no secrets of a cluster"))
                .detail(format!("The file is invalid: {error}. Set `secrets_key` to the key of the snapshot's `secrets.yaml`."))
                .at(path!("restore_from", "secrets_key"))
        })?;
        Ok(Some(Self { bucket, key: key.to_owned(), secrets, cluster }))
    }

    /// Bootstraps etcd on `node` from the snapshot, unless a control-plane node has etcd data.
    pub(super) async fn bootstrap(
        &self,
        cluster_context: &ClusterContext<'_>,
        operation: &Operation<'_>,
        machines: &Machines,
        node: &str,
    ) -> Result<(), Diagnostics> {
        let control_plane = &talos_addresses(machines.values(), MachineRole::ControlPlane);
        if operation.is_etcd_bootstrapped(control_plane).await.map_err(lifecycle_error)? {
            // Not `bootstrap`: if that has just begun, the node can still have no data, and would start an empty etcd cluster.
            return operation.find_etcd_member(control_plane).await.map(drop).map_err(lifecycle_error);
        }
        let boot_id = operation.boot_id(node).await.map_err(lifecycle_error)?;
        let machine = machines.values().find(|machine| talos_address(machine).as_deref() == Some(node));
        // While Talos reads the snapshot, another upload would damage it, and nothing else shows that an interrupted apply has
        // begun. If etcd does not start, that apply ended before its request.
        if machine.is_some_and(|machine| machine.tags.get(RESTORE_TAG) == Some(&boot_id))
            && operation.find_etcd_member(control_plane).await.is_ok()
        {
            return Ok(());
        }
        tracing::info!(key = self.key, node, "restoring etcd from the snapshot");
        let hash = self.upload(operation, node).await?;
        if let Some(machine) = machine {
            let summary = format!("Cannot tag node `{}`", machine.name());
            let tagged = cluster_context.cloud().tag_machine(&machine.id, RESTORE_TAG, &boot_id).await;
            tagged.map_err(|error| diagnostics::apply_error(&summary, &error))?;
        }
        operation.bootstrap_from_snapshot(node, hash).await.map(drop).map_err(|error| match error {
            lifecycle::Error::Service { reason, .. } => {
                Diagnostic::error(format!("Cannot restore the etcd snapshot `{}`", self.key))
                    .detail(format!("etcd cannot read it: {reason}. Choose another snapshot and apply again."))
                    .at(path!("restore_from", "key"))
                    .into()
            }
            error => lifecycle_error(error),
        })
    }

    /// Uploads the snapshot to the node while it is downloaded, and checks it.
    async fn upload(&self, operation: &Operation<'_>, node: &str) -> Result<SnapshotFormat, Diagnostics> {
        let summary = format!("Cannot restore the etcd snapshot `{}`", self.key);
        let failed = |error: clouds::Error| diagnostics::apply_error(&summary, &error);
        let refused = |source| lifecycle_error(lifecycle::Error::Node { step: "Uploading the etcd snapshot", source });
        let mut download = self.bucket.download(&self.key).await.map_err(failed)?;
        let mut check = SnapshotCheck::default();
        let mut upload = operation.talos.node(node).upload_etcd_snapshot();
        while let Some(part) = download.next().await.map_err(failed)? {
            check.update(&part);
            upload.write(part.to_vec()).await.map_err(refused)?;
        }
        let hash = check.finish().map_err(|error| {
            Diagnostic::error(summary.as_str())
                .detail(format!(
                    "The snapshot cannot be used: {error}. etcd was not changed. Choose another snapshot and apply again."
                ))
                .at(path!("restore_from", "key"))
        })?;
        upload.finish().await.map_err(refused)?;
        Ok(hash)
    }
}

/// Returns the key of the secrets. By default, they are in the folder of the snapshot.
fn secrets_key(settings: &RestoreFrom, key: &str) -> Option<String> {
    match &settings.secrets_key {
        Value::Null => Some(key.rsplit_once('/').map_or_else(|| SECRETS.to_owned(), |(folder, _)| format!("{folder}/{SECRETS}"))),
        value => value.as_str().map(str::to_owned),
    }
}

async fn read(bucket: &dyn Bucket, key: &str) -> Result<Zeroizing<Vec<u8>>, clouds::Error> {
    let mut download = bucket.download(key).await?;
    let size = download.size().min(MAX_SECRETS);
    let mut content = Zeroizing::new(Vec::with_capacity(usize::try_from(size).unwrap_or_default()));
    while let Some(part) = download.next().await? {
        if (content.len() + part.len()) as u64 > size {
            break;
        }
        content.extend_from_slice(&part);
    }
    Ok(content)
}

/// Returns the config contract of a new cluster. A restored one keeps that of the old cluster, which its encrypted objects in
/// etcd depend on.
pub(super) fn config_contract(restore: Option<&Restore>, plan: &ClusterModel) -> Value<String> {
    let contract = restore.and_then(|restore| restore.cluster.config_contract.as_ref()).map(ToString::to_string);
    contract.or_else(|| plan.canonical_talos_version()).into()
}

/// Returns the secrets for the cluster, or `None` if it needs new ones. `existing` are those of the machines that an interrupted
/// create left.
pub(super) fn choose_secrets(
    existing: Option<SecretsBundle>,
    restore: Option<&Restore>,
    machines: &[Machine],
) -> Result<Option<SecretsBundle>, Diagnostic> {
    let Some(restore) = restore else { return Ok(existing) };
    // Machines with other secrets are replaced, but not if they can have etcd data.
    let is_other = existing.is_some_and(|existing| existing.fingerprint() != restore.secrets.fingerprint());
    if is_other && machines.iter().any(|machine| machine.tags.contains_key(BOOTSTRAP_TAG)) {
        return Err(Diagnostic::error("Cannot restore an etcd snapshot into an existing cluster")
            .detail(
                "An earlier apply was interrupted after it had bootstrapped etcd for this cluster. The cluster's secrets differ from those of the \
                 snapshot. This apply changed nothing.\n\nTo keep the cluster, remove the `restore_from` block and apply. To restore the \
                 snapshot, destroy the cluster first.",
            )
            .at(path!("restore_from")));
    }
    Ok(Some(restore.secrets.clone()))
}

/// Adapts the restored Kubernetes objects to the new cluster, while it starts.
pub(super) async fn update_objects(
    cluster_context: &ClusterContext<'_>,
    operation: &Operation<'_>,
    machines: &Machines,
) -> Result<(), Diagnostics> {
    delete_old_nodes(cluster_context, operation, machines).await?;
    // The snapshot's controller can have another version and cluster ID.
    super::cloud_controller::apply(cluster_context, operation).await?;
    let Some((name, machine)) = machines.iter().find(|(_, machine)| machine.role == MachineRole::ControlPlane) else {
        return Ok(());
    };
    tracing::info!(node = name, "updating the manifests of Talos");
    let in_inventory = cluster_context.configs.talos_version().minor() >= INVENTORY_SINCE;
    // Talos only creates them. Those of the snapshot can have an older Kubernetes version, and the address of the old load
    // balancer.
    if let Err(error) = operation.sync_manifests(&require_address(machine)?, None, in_inventory).await {
        let warning = Diagnostic::warning("Cannot update the manifests of Talos in the restored cluster")
            .detail(format!("{error}\n\nkube-proxy and CoreDNS may run older versions until the next upgrade of Kubernetes."));
        cluster_context.recorder.warn(warning);
    }
    Ok(())
}

/// Deletes the old cluster's nodes from Kubernetes, except for those whose name a new node has. Kubernetes may have no pod CIDR
/// blocks for new nodes while they exist.
async fn delete_old_nodes(
    cluster_context: &ClusterContext<'_>,
    operation: &Operation<'_>,
    machines: &Machines,
) -> Result<(), Diagnostics> {
    let addresses: Vec<String> = machines.values().map(require_address).collect::<Result<_, _>>()?;
    let names = operation.node_names(&addresses).await.map_err(lifecycle_error)?;
    operation.wait_for_kubernetes_api().await.map_err(lifecycle_error)?;
    let nodes = operation.list_kubernetes_nodes().await.map_err(lifecycle_error)?;
    // An interrupted apply may have created groups.
    let launched = cluster_context.groups().await?.addresses;
    let is_launched = |address: &String| address.parse().is_ok_and(|address| launched.contains(&address));
    let old = nodes.values().filter(|node| !node.internal_ips.iter().any(is_launched));
    for node in old.filter(|node| !names.values().any(|name| *name == node.name)) {
        tracing::info!(node = node.name, "deleting the Kubernetes node of the old cluster");
        operation.delete_kubernetes_node(&node.name, &node.uid).await.map_err(lifecycle_error)?;
    }
    Ok(())
}

/// Allows pods on the new nodes. One with the name of an old node has taken over its Node object, which may be cordoned.
pub(super) async fn clean_up(
    cluster_context: &ClusterContext<'_>,
    machines: &Machines,
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    uncordon(cluster_context, &machines.values().collect::<Vec<_>>(), deadline).await
}

/// Returns an error for each attribute that does not fit the snapshot, as far as something is known about its cluster.
pub(super) fn check_plan(restore: &Restore, plan: &ClusterModel) -> Diagnostics {
    let mut errors = Diagnostics::new();
    errors.extend(check_talos_version(restore, plan));
    let cidrs = [
        ("pod_cidr", &plan.pod_cidr, &restore.cluster.pod_cidr),
        ("service_cidr", &plan.service_cidr, &restore.cluster.service_cidr),
    ];
    for (attribute, planned, existing) in cidrs {
        if let (Some(planned), Some(existing)) = (planned.as_str(), existing)
            && cidr::parse(planned).ok() != cidr::parse(existing).ok()
        {
            errors.push(
                Diagnostic::error(format!("`{attribute}` does not match the snapshot"))
                    .detail(format!(
                        "The objects in the snapshot have addresses in `{existing}`. Set `{attribute} = \"{existing}\"`."
                    ))
                    .at(Path::root().attribute(attribute)),
            );
        }
    }
    errors
}

fn check_talos_version(restore: &Restore, plan: &ClusterModel) -> Option<Diagnostic> {
    let planned = TalosVersion::parse(plan.talos_version.as_str()?).ok()?;
    let refused = |version: &TalosVersion, detail: String| {
        Diagnostic::error(format!("The snapshot needs Talos {version} or later")).detail(detail).at(path!("talos_version"))
    };
    if let Some(version) = talos_version_of(&restore.key).filter(|version| version.etcd_minor() > planned.etcd_minor()) {
        return Some(refused(
            &version,
            format!(
                "Talos {version} took the snapshot with etcd 3.{}. Talos {planned} has etcd 3.{}, which cannot read that format. Set \
                 `talos_version` to {version} or later.",
                version.etcd_minor(),
                planned.etcd_minor()
            ),
        ));
    }
    let contract = restore.cluster.config_contract.as_ref().filter(|contract| contract.minor() > planned.minor())?;
    let detail = format!(
        "The snapshot is of a cluster that was created with Talos {contract}. Set `talos_version` to {contract} or later."
    );
    Some(refused(contract, detail))
}
