//! What the checks of a plan know.

use std::collections::BTreeMap;

use clouds::Cloud;
use talos::secrets::SecretsBundle;
use tf_provider::PlanContext;

use crate::cluster::model::ClusterModel;
use crate::cluster::spec::nodes::DesiredNode;
use crate::ids::RegionId;
use crate::provider_data::{Connection, ProviderData};

/// The same for a new and an existing cluster. A check passes while a value that it needs is
/// `None`. Terraform plans again when the value is known.
#[derive(Clone, Copy)]
pub(super) struct Context<'a> {
    pub(super) cx: &'a PlanContext<ProviderData>,
    /// The state of an existing cluster.
    pub(super) prior: Option<&'a ClusterModel>,
    pub(super) config: &'a ClusterModel,
    pub(super) plan: &'a ClusterModel,
    pub(super) region_id: Option<&'a RegionId>,
    pub(super) connection: Option<&'a Connection>,
    /// The planned nodes by name, without the nodes of spot and autoscaling pools.
    pub(super) nodes: Option<&'a BTreeMap<String, DesiredNode>>,
    /// Whether the nodes are known to have no public addresses.
    pub(super) is_private: bool,
    /// The secrets in the state of an existing cluster.
    pub(super) secrets: Option<&'a SecretsBundle>,
}

impl<'a> Context<'a> {
    pub(super) fn cloud(&self) -> Option<&'a dyn Cloud> {
        self.connection.map(|connection| connection.cloud.as_ref())
    }

    /// Returns whether the cluster is new, or has no `cloud_integration` yet.
    pub(super) fn can_gain_integration(&self) -> bool {
        self.prior.is_none_or(|prior| !prior.has_integration())
    }
}
