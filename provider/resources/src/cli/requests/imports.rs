//! Tells the plugin which planned resources exist, so that it can import them after a kill.

use clouds::{AnchorResource, Cloud, ResourceKind, Scope};
use provider_requests::general::PlannedResource;
use tf_provider::Diagnostic;

use super::invalid;
use crate::diagnostics::read_error;
use crate::ids::{MemberId, RegionId};
use crate::ownership::{self, Decision};
use crate::provider_data::ProviderData;

pub(super) async fn find_id(
    provider: &ProviderData,
    resource: &PlannedResource,
) -> Result<Option<String>, Diagnostic> {
    let (kind, id, region, name) = match resource {
        PlannedResource::Region { id } => {
            let region: RegionId = id.parse().map_err(invalid)?;
            (
                ResourceKind::Region,
                id.clone(),
                region.clone(),
                region.name,
            )
        }
        PlannedResource::Cluster { region_id, name } => {
            let id = MemberId {
                region: region_id.parse().map_err(invalid)?,
                name: name.clone(),
            };
            (ResourceKind::Cluster, id.to_string(), id.region, id.name)
        }
        PlannedResource::Backup { id } => {
            let id = MemberId::parse(id).map_err(invalid)?;
            (ResourceKind::Backup, id.to_string(), id.region, id.name)
        }
    };
    let cloud = provider.connection(&region.cloud_region).await?.cloud;
    let scope = region.scope();
    let anchors = candidates(&*cloud, kind, &scope, &name)
        .await
        .map_err(|error| read_error(&format!("Cannot check whether `{id}` exists"), &error))?;
    let decision = ownership::decide(&anchors, &scope, &name);
    Ok(matches!(decision, Decision::Finished(_)).then_some(id))
}

/// Returns the anchors that a create decides by.
async fn candidates(
    cloud: &dyn Cloud,
    kind: ResourceKind,
    scope: &Scope,
    name: &str,
) -> clouds::Result<Vec<AnchorResource>> {
    match kind {
        ResourceKind::Region => cloud.anchors(kind).await,
        ResourceKind::Cluster => match ownership::region(cloud, scope).await? {
            Some(region) => ownership::clusters(cloud, &region).await,
            None => Ok(Vec::new()),
        },
        ResourceKind::Backup => Ok(Vec::from_iter(cloud.anchor(kind, name).await?)),
    }
}
