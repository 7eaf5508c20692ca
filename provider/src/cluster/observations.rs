//! What a refresh observes and the state has no attributes for.
//!
//! Terraform plans again during the apply, and requires the same plan. So plans never ask whether something is healthy: they use
//! these observations, which are part of the saved plan. What happens after the plan is in the next one.

use std::collections::BTreeSet;

use clouds::{Cloud, Machine};
use serde::{Deserialize, Serialize};
use talos::secrets::SecretsBundle;
use tf_provider::{Diagnostic, ReadContext};

use super::model::ClusterModel;
use super::plan::{expiring_credentials, lost_control_plane};
use super::repair::{instances, kubernetes_nodes, unhealthy_nodes};
use super::unfinished_nodes::stranded_learners;
use crate::provider_data::ProviderData;

/// Observations of the last refresh. The default means that nothing has to be done.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Observations {
    /// Names of the nodes that are unhealthy.
    pub(super) unhealthy: BTreeSet<String>,
    /// The number of existing control-plane machines if etcd has lost its quorum.
    pub(super) without_quorum: Option<usize>,
    /// The attributes with credentials that expire soon.
    pub(super) expiring: BTreeSet<String>,
}

impl Observations {
    pub(super) fn is_default(&self) -> bool {
        *self == Self::default()
    }
}

/// Observes a cluster whose state was just refreshed. `machines` are all that exist.
pub(super) async fn observe(
    cx: &ReadContext<ProviderData>,
    cloud: &dyn Cloud,
    state: &ClusterModel,
    secrets: Option<&SecretsBundle>,
    machines: &[Machine],
) -> Observations {
    let unhealthy = async {
        let nodes = kubernetes_nodes(state, secrets).await;
        unhealthy_nodes(cloud, &instances(state), &nodes).await.unwrap_or_else(|error| {
            cx.warn(Diagnostic::warning("Cannot check whether the cloud reports nodes as unhealthy").detail(format!("{error}.")));
            BTreeSet::new()
        })
    };
    let (mut unhealthy, learners, without_quorum) = tokio::join!(
        unhealthy,
        stranded_learners(cloud.cloud_region().provider_type, secrets, machines),
        lost_control_plane(state, secrets, machines)
    );
    unhealthy.extend(learners);
    Observations { unhealthy, without_quorum, expiring: expiring_credentials(state) }
}
