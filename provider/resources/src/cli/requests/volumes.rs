//! The volumes that a cluster's controllers have created. No state has them.

use clouds::{Cloud, Descriptor, IntegrationApi, Scope};
use provider_requests::account::{ClusterName, DeleteVolumes, Volume};

pub(super) async fn list(
    cloud: &dyn Cloud,
    descriptor: &Descriptor,
    cluster: &ClusterName,
) -> clouds::Result<Vec<Volume>> {
    let Some((api, cluster_id)) = integration(cloud, descriptor, cluster) else {
        return Ok(Vec::new());
    };
    let volumes = api.volumes(&cluster_id).await?.into_iter();
    let volume = |clouds::Volume {
                      claim,
                      id,
                      size_gib,
                  }| Volume {
        id,
        claim,
        size_gib,
    };
    Ok(volumes.map(volume).collect())
}

pub(super) async fn delete(
    cloud: &dyn Cloud,
    descriptor: &Descriptor,
    request: &DeleteVolumes,
) -> clouds::Result<()> {
    match integration(cloud, descriptor, &request.cluster) {
        Some((api, cluster_id)) => api.delete_volumes(&cluster_id, &request.ids).await,
        None => Ok(()),
    }
}

/// Also returns the ID by which the controllers know the cluster. Not every cloud has volumes.
fn integration<'a>(
    cloud: &'a dyn Cloud,
    descriptor: &Descriptor,
    cluster: &ClusterName,
) -> Option<(&'a dyn IntegrationApi, String)> {
    let scope = Scope {
        environment: cluster.environment.clone(),
        region: cluster.region.clone(),
    };
    let cluster_id = (descriptor.cloud_controller.as_ref()?.cluster_id)(&scope, &cluster.name);
    Some((cloud.integration()?, cluster_id))
}
