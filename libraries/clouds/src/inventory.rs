//! Clouds that have nothing but the provider's inventory.

use clouds_macros::async_trait;

use crate::{AnchorResource, ClusterState, OwnershipId, Result};

/// Records what another cloud would report by itself.
///
/// On such a cloud, [`crate::MachineApi`] only writes and deletes entries. The caller installs and
/// resets the machines.
#[async_trait]
pub trait InventoryApi: Send + Sync {
    /// Records where a cluster is reached, and returns the cluster.
    async fn set_endpoints(&self, anchor_id: &str, endpoints: &Endpoints) -> Result<ClusterState>;

    /// Returns whether a cluster has no entry, although its owner has not deleted it.
    async fn is_lost(&self, anchor_id: &str, owner: &OwnershipId) -> Result<bool>;

    /// Writes the entry of a cluster again, without machines, unless it exists.
    async fn restore_cluster(&self, anchor: &AnchorResource) -> Result<()>;
}

/// The addresses of a cluster that has no load balancer of the provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoints {
    /// `HOST:PORT` of the Kubernetes API.
    pub api_address: String,
    /// Address of a control-plane machine. A virtual IP needs etcd, so it is no way to repair etcd.
    pub talos_api_address: String,
}
