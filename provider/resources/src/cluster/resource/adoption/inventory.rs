//! What the inventory already has about a cluster to adopt.

use clouds::{AnchorResource, Cloud, ResourceKind};
use talos::secrets::SecretsBundle;
use tf_provider::{Diagnostic, Diagnostics, path};

use crate::cluster::access::secret_sources::{self, SecretsLocation};
use crate::cluster::access::secrets;
use crate::cluster::model::{ClusterModel, parse_region_id};
use crate::{diagnostics, ownership};

/// Returns the anchor of the listed cluster that has the name of the planned one.
pub(in crate::cluster::resource) async fn existing_anchor(
    cloud: &dyn Cloud,
    plan: &ClusterModel,
) -> Result<Option<AnchorResource>, Diagnostics> {
    let (Ok(region), Some(name)) = (parse_region_id(&plan.region_id), plan.name.as_str()) else {
        return Ok(None);
    };
    let anchor = ownership::find(cloud, ResourceKind::Cluster, &region.scope(), name).await;
    Ok(anchor.map_err(|error| diagnostics::read_error("Cannot read the inventory", &error))?)
}

/// Returns the secrets of the user, or else those in the inventory. `None` while they are unknown.
pub(super) async fn cluster_secrets(
    cloud: Option<&dyn Cloud>,
    plan: &ClusterModel,
) -> Result<Option<SecretsBundle>, Diagnostics> {
    if !plan.secrets_wo.is_null() {
        return Ok(secrets::of_user(plan)?);
    }
    if let Some(cloud) = cloud
        && let Some(anchor) = &existing_anchor(cloud, plan).await?
    {
        let stored = secret_sources::read(cloud, anchor, &[], SecretsLocation::SecretStore).await?;
        if let Some(keyring) = stored.readable(anchor)? {
            return Ok(Some(keyring.bundle));
        }
    }
    Err(Diagnostic::error("An adoption needs the cluster's secrets")
        .detail("Set `secrets_wo` to the content of its `secrets.yaml`.")
        .at(path!("secrets_wo"))
        .into())
}
