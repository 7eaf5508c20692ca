//! Reads `cloud_integration` and the attributes that depend on it.

use clouds::{ClusterImport, ClusterState, NodeIdentity};
use talos::config::MachineConfig;
use talos::secrets::SecretsBundle;
use tf_provider::Diagnostics;

use super::nodes::ExistingNodes;
use crate::cloud_blocks::Setting;
use crate::cluster::model::ClusterModel;
use crate::cluster::resource::token_issuer;
use crate::cluster::spec::cloud_controller;

pub(super) fn set(
    model: &mut ClusterModel,
    cluster: &ClusterState,
    details: &ClusterImport,
    bundle: &SecretsBundle,
    existing: &ExistingNodes,
) -> Result<(), Diagnostics> {
    let config = existing
        .control_plane()
        .and_then(|node| node.config.as_ref());
    let (Some(integration), Some(config)) = (&cluster.integration, config) else {
        return Ok(());
    };
    // The integration does not count if the apply that was to enable it failed before it changed
    // the issuer.
    if !config.has_external_cloud_provider() && integration.previous_issuer.is_none() {
        return Ok(());
    }
    token_issuer::read_attributes(model, cluster, bundle)?;
    let configured =
        |identity: &NodeIdentity| (!identity.is_managed).then(|| identity.name.clone()).into();
    model.set_setting(
        Setting::ControlPlaneIdentity,
        configured(&integration.control_plane_identity),
    );
    model.set_setting(
        Setting::WorkerIdentity,
        configured(&integration.worker_identity),
    );
    model.set_setting(
        Setting::PermissionsBoundary,
        details.permissions_boundary.clone().into(),
    );
    let provider =
        cloud_controller::of_cloud(model).and_then(|cloud| cloud.credential_provider.as_ref());
    let patch = provider
        .map(|provider| cloud_controller::credential_provider_patch(provider, &existing.version));
    let own = patch.and_then(|patch| MachineConfig::parse(&patch, &existing.version).ok());
    model.registry_credentials = own
        .is_some_and(|own| config.has_credential_providers_of(&own))
        .into();
    Ok(())
}
