//! The cloud controller manager of clusters with `cloud_integration`, and what machine configs need for it.

use clouds::{CloudController, Machine, MachineRole, ProviderType};
use serde_json::{Value as Json, json};
use talos::config::MachineConfig;
use talos::lifecycle::{self, Operation};
use talos::version::{KubernetesVersion, TalosVersion};
use tf_provider::{Diagnostic, Diagnostics};

use super::cluster_context::{ClusterContext, lifecycle_error, short_wait_error};
use super::machines::talos_address;
use super::model::ClusterModel;
use super::upgrade_kubernetes::INVENTORY_SINCE;

/// Since this config contract, inline manifests and credential providers have documents of their own.
const SEPARATE_DOCUMENTS_SINCE: u16 = 14;

/// The controller of a cluster.
pub(super) struct Controller {
    pub(super) cloud: &'static CloudController,
    /// Its Kubernetes objects in YAML.
    manifest: String,
    pulls_from_registry: bool,
}

/// Returns the controller of the cloud that a cluster runs on.
pub(super) fn of_cloud(model: &ClusterModel) -> Option<&'static CloudController> {
    let cloud = ProviderType::ALL.iter().find(|cloud| Some(cloud.as_str()) == model.provider_type.as_str())?;
    cloud.descriptor().cloud_controller.as_ref()
}

/// Returns the patch that lets the kubelet log in to the cloud's image registry.
pub(super) fn credential_provider_patch(cloud: &CloudController, contract: &TalosVersion) -> String {
    let configuration: Json = serde_json::from_str(cloud.credential_provider).unwrap_or_default();
    let patch = if contract.minor() >= SEPARATE_DOCUMENTS_SINCE {
        json!({ "apiVersion": "v1alpha1", "kind": "KubeCredentialProviderConfig", "configuration": configuration })
    } else {
        json!({ "machine": { "kubelet": { "credentialProviderConfig": configuration } } })
    };
    patch.to_string()
}

impl Controller {
    /// Returns `None` if a value is unknown.
    pub(super) fn new(model: &ClusterModel, kubernetes: &KubernetesVersion) -> Option<Self> {
        let cloud = of_cloud(model)?;
        let manifest = (cloud.manifest)(model.cloud_cluster_id.as_str()?, kubernetes.minor())?;
        let pulls_from_registry = model.ecr_credentials.known() == Some(&true);
        (!model.ecr_credentials.is_unknown()).then_some(Self { cloud, manifest, pulls_from_registry })
    }

    /// Returns the patches for the machine config of a node. They come before those of the user.
    pub(super) fn patches(&self, role: MachineRole, contract: &TalosVersion) -> Vec<String> {
        let Self { cloud, manifest, .. } = self;
        let manifest = (role == MachineRole::ControlPlane).then(|| {
            let patch = if contract.minor() >= SEPARATE_DOCUMENTS_SINCE {
                json!({ "apiVersion": "v1alpha1", "kind": "KubeInlineManifestConfig", "name": cloud.name, "manifest": manifest })
            } else {
                json!({ "cluster": { "inlineManifests": [{ "name": cloud.name, "contents": manifest }] } })
            };
            patch.to_string()
        });
        manifest.into_iter().chain(self.pulls_from_registry.then(|| credential_provider_patch(cloud, contract))).collect()
    }

    /// Returns whether the config of a control-plane node installs this version of the controller.
    pub(super) fn is_in(&self, config: &MachineConfig) -> bool {
        config.inline_manifest(self.cloud.name) == Some(&self.manifest)
    }
}

/// Installs or updates the controller, if the cluster has one. Talos only creates the objects of inline manifests.
pub(super) async fn apply(cluster_context: &ClusterContext<'_>, operation: &Operation<'_>) -> Result<(), Diagnostics> {
    let configs = cluster_context.configs;
    let Some(controller) = configs.controller() else { return Ok(()) };
    tracing::info!(name = controller.cloud.name, "updating the cloud controller manager");
    let in_inventory = configs.talos_version().minor() >= INVENTORY_SINCE;
    let applied = operation.apply_inline_manifest(&controller.manifest, in_inventory).await;
    applied.map_err(|error| short_wait_error(error, "Check that the Kubernetes API responds."))
}

/// Waits until the controller has initialized the nodes, if the cluster has one.
pub(super) async fn wait_for_nodes<'m>(
    cluster_context: &ClusterContext<'_>,
    operation: &Operation<'_>,
    machines: impl IntoIterator<Item = &'m Machine>,
) -> Result<(), Diagnostics> {
    let Some(controller) = cluster_context.configs.controller() else { return Ok(()) };
    let addresses: Vec<String> = machines.into_iter().filter_map(talos_address).collect();
    let names: Vec<String> = operation.node_names(&addresses).await.map_err(lifecycle_error)?.into_values().collect();
    operation.wait_for_initialization(&names).await.map_err(|error| not_initialized(controller, error))
}

pub(super) fn not_initialized(controller: &Controller, error: lifecycle::Error) -> Diagnostics {
    if !matches!(error, lifecycle::Error::Timeout { .. }) {
        return lifecycle_error(error);
    }
    Diagnostic::error("The cloud controller manager has not initialized the nodes")
        .detail(format!(
            "{error}\n\nNew nodes run no workloads until it does. Read its log with `kubectl -n kube-system logs daemonset/{}`. If the cloud denies its \
             requests, check `permissions_boundary` and `control_plane_instance_profile`. Then apply again.",
            controller.cloud.name
        ))
        .into()
}
