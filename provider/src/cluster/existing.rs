//! Finds an existing cluster by its ID, without a state. Changes nothing.

use std::sync::Arc;

use clouds::{AnchorResource, Cloud, ClusterState, Machine, ResourceKind};
use talos::secrets::SecretsBundle;
use tf_provider::Diagnostics;

use super::import;
use crate::diagnostics;
use crate::ids::MemberId;
use crate::ownership;
use crate::provider_data::ProviderData;

/// A cluster as its cloud describes it.
pub(crate) struct ExistingCluster {
    pub(crate) id: MemberId,
    pub(crate) account_id: String,
    pub(crate) anchor: AnchorResource,
    /// Firewall and load balancer.
    pub(crate) state: ClusterState,
    pub(crate) machines: Vec<Machine>,
    pub(crate) cloud: Arc<dyn Cloud>,
}

impl ExistingCluster {
    /// Reads the cluster. `source` is where the ID comes from, such as `` `cluster_id` ``.
    pub(crate) async fn read(provider: &ProviderData, id: MemberId, source: &str) -> Result<Self, Diagnostics> {
        provider.check_environment(&id.to_string(), &id.region.environment, source)?;
        let connection = provider.connection(&id.region.cloud_region).await?;
        let cloud = connection.cloud;
        let summary = format!("Cannot read cluster `{id}`");
        let failed = |error: clouds::Error| Diagnostics::from(diagnostics::read_error(&summary, &error));
        let missing = || import::missing(&id, &connection.account_id);
        let anchor = ownership::find(&*cloud, ResourceKind::Cluster, &id.region.scope(), &id.name).await.map_err(failed)?;
        let anchor = anchor.ok_or_else(missing)?;
        let (state, machines) = tokio::try_join!(cloud.read_cluster(&anchor.id), cloud.machines(&anchor.id)).map_err(failed)?;
        let state = state.ok_or_else(missing)?;
        Ok(Self { id, account_id: connection.account_id, anchor, state, machines, cloud })
    }

    /// Reads the cluster's secrets from the user data of a control-plane node, or from a node with the credentials in
    /// `TALOSCONFIG`.
    pub(crate) async fn secrets(&self) -> Result<SecretsBundle, Diagnostics> {
        import::read_secrets(&*self.cloud, &self.id, &self.machines).await
    }
}
