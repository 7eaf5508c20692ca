//! The cloud controller manager of clusters with `cloud_integration`, and what machine configs need
//! for it.

use clouds::{CloudController, ControllerInput, CredentialProvider, MachineRole, ProviderType};
use serde_json::{Value as Json, json};
use talos::config::MachineConfig;
use talos::version::{KubernetesVersion, TalosVersion};

use super::inline_manifest::{self, SEPARATE_DOCUMENTS_SINCE};
use crate::cluster::model::ClusterModel;

/// Stands for an account that is still unknown, so that the plan of a new cluster can check configs.
const PLACEHOLDER_ACCOUNT: &str = "unknown-account";

/// The controller of a cluster.
#[derive(Clone)]
pub(crate) struct Controller {
    pub(crate) cloud: &'static CloudController,
    /// Its Kubernetes objects in YAML.
    pub(crate) manifest: String,
    pulls_from_registry: bool,
}

/// Returns the controller of the cloud that a cluster runs on.
pub(crate) fn of_cloud(model: &ClusterModel) -> Option<&'static CloudController> {
    let cloud = ProviderType::ALL
        .iter()
        .find(|cloud| Some(cloud.as_str()) == model.provider_type.as_str())?;
    cloud.descriptor().cloud_controller.as_ref()
}

/// Returns the patch that lets the kubelet log in to the cloud's image registry.
pub(crate) fn credential_provider_patch(
    provider: &CredentialProvider,
    contract: &TalosVersion,
) -> String {
    let configuration: Json = serde_json::from_str(provider.config).unwrap_or_default();
    let patch = if contract.minor() >= SEPARATE_DOCUMENTS_SINCE {
        json!({ "apiVersion": "v1alpha1", "kind": "KubeCredentialProviderConfig", "configuration": configuration })
    } else {
        json!({ "machine": { "kubelet": { "credentialProviderConfig": configuration } } })
    };
    patch.to_string()
}

impl Controller {
    /// Returns `None` if a value is unknown.
    pub(crate) fn new(model: &ClusterModel, kubernetes: &KubernetesVersion) -> Option<Self> {
        let cloud = of_cloud(model)?;
        let manifest = (cloud.manifest)(ControllerInput {
            cluster_id: model.cloud_cluster_id.as_str()?,
            kubernetes_minor: kubernetes.minor(),
            account_id: model.account_id.as_str().unwrap_or(PLACEHOLDER_ACCOUNT),
            provider_region: model.provider_region.as_str()?,
        })?;
        let pulls_from_registry = model.registry_credentials.known() == Some(&true);
        (!model.registry_credentials.is_unknown()).then_some(Self {
            cloud,
            manifest,
            pulls_from_registry,
        })
    }

    /// Returns the patches for the machine config of a node. They come before those of the user.
    pub(crate) fn patches(&self, role: MachineRole, contract: &TalosVersion) -> Vec<String> {
        let Self {
            cloud, manifest, ..
        } = self;
        let manifest = (role == MachineRole::ControlPlane)
            .then(|| inline_manifest::patch(cloud.name, manifest, contract));
        let provider = cloud
            .credential_provider
            .as_ref()
            .filter(|_| self.pulls_from_registry);
        manifest
            .into_iter()
            .chain(provider.map(|provider| credential_provider_patch(provider, contract)))
            .collect()
    }

    /// Returns whether the config of a control-plane node installs this version of the controller.
    pub(crate) fn is_in(&self, config: &MachineConfig) -> bool {
        config.inline_manifest(self.cloud.name) == Some(&self.manifest)
    }
}
