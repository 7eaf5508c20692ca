//! What the inventory already has about a cluster to adopt.

use clouds::tags::Tags;
use clouds::{AnchorResource, Cloud, OwnershipId, ResourceKind};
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

/// Returns the anchor that the cluster in `adopt.ownership_id` had. After a destroy, the inventory
/// has only its secrets.
fn former_anchor(plan: &ClusterModel) -> Option<AnchorResource> {
    let owner = plan.adoption()?.ownership_id.known()?;
    Some(AnchorResource {
        kind: ResourceKind::Cluster,
        id: plan.configured_id()?,
        scope: parse_region_id(&plan.region_id).ok()?.scope(),
        name: plan.name.known()?.clone(),
        ownership_id: Some(OwnershipId(owner.clone())),
        finished: true,
        network_id: None,
        cidr: None,
        tags: Tags::new(),
    })
}

/// Returns the secrets of the user, or else those in the inventory. `None` while they are unknown.
pub(super) async fn cluster_secrets(
    cloud: Option<&dyn Cloud>,
    plan: &ClusterModel,
) -> Result<Option<SecretsBundle>, Diagnostics> {
    if !plan.secrets_wo.is_null() {
        return Ok(secrets::of_user(plan)?);
    }
    if let Some(cloud) = cloud {
        let anchors = [existing_anchor(cloud, plan).await?, former_anchor(plan)];
        for anchor in anchors.iter().flatten() {
            let stored = secret_sources::read(cloud, anchor, &[], SecretsLocation::SecretStore);
            if let Some(keyring) = stored.await?.readable(anchor)? {
                return Ok(Some(keyring.bundle));
            }
        }
    }
    Err(Diagnostic::error("An adoption needs the cluster's secrets")
        .detail("Set `secrets_wo` to the content of its `secrets.yaml`.")
        .at(path!("secrets_wo"))
        .into())
}
