//! Reads `cloud_integration` and the attributes that depend on it.

use clouds::{ClusterImport, ClusterState, InstanceProfile};
use talos::config::MachineConfig;
use talos::secrets::SecretsBundle;
use tf_provider::Diagnostics;

use super::nodes::ExistingNodes;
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
    let config = existing.control_plane().and_then(|node| node.config.as_ref());
    let (Some(integration), Some(config)) = (&cluster.integration, config) else { return Ok(()) };
    // An apply that was to enable it may have failed before it changed the issuer.
    if !config.has_external_cloud_provider() && integration.previous_issuer.is_none() {
        return Ok(());
    }
    token_issuer::read_attributes(model, cluster, bundle)?;
    let configured = |profile: &InstanceProfile| (!profile.is_managed).then(|| profile.name.clone()).into();
    model.control_plane_instance_profile = configured(&integration.control_plane_profile);
    model.worker_instance_profile = configured(&integration.worker_profile);
    model.permissions_boundary = details.permissions_boundary.clone().into();
    let patch =
        cloud_controller::of_cloud(model).map(|cloud| cloud_controller::credential_provider_patch(cloud, &existing.version));
    let own = patch.and_then(|patch| MachineConfig::parse(&patch, &existing.version).ok());
    model.ecr_credentials = own.is_some_and(|own| config.has_credential_providers_of(&own)).into();
    Ok(())
}
