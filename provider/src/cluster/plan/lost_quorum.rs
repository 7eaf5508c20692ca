//! Clusters that have lost the quorum of etcd, and thus cannot be repaired.

use std::time::Duration;

use clouds::{Machine, MachineRole, machine_name};
use talos::client::Clients;
use talos::secrets::SecretsBundle;
use tf_provider::{Diagnostic, Diagnostics, path};

use crate::cluster::credentials;
use crate::cluster::etcd_snapshots::snapshots_url;
use crate::cluster::machines::talos_addresses;
use crate::cluster::model::ClusterModel;
use crate::diagnostics;
use crate::ids::RegionId;
use crate::ownership;
use crate::provider_data::ProviderData;

/// Timeout for the question whether etcd has a leader.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// An etcd cluster that has lost most of its members.
pub(in crate::cluster) struct LostQuorum {
    cluster: String,
    existing: usize,
    members: usize,
    /// URL of the cluster's snapshots.
    snapshots: Option<String>,
}

impl LostQuorum {
    pub(super) fn new(state: &ClusterModel, existing: usize) -> Self {
        let cluster = state.name.as_str().unwrap_or_default().to_owned();
        Self { cluster, existing, members: control_plane_names(state).len(), snapshots: snapshots_url(state) }
    }

    pub(in crate::cluster) fn warning(&self) -> Diagnostic {
        self.add_detail(Diagnostic::warning(self.summary()))
    }

    pub(in crate::cluster) fn error(&self) -> Diagnostic {
        self.add_detail(Diagnostic::error(self.summary()))
    }

    fn summary(&self) -> String {
        format!("Cluster `{}` has lost its etcd quorum", self.cluster)
    }

    fn add_detail(&self, diagnostic: Diagnostic) -> Diagnostic {
        let Self { existing, members, snapshots, .. } = self;
        let find = match snapshots {
            Some(url) => format!("Find the newest snapshot with `aws s3 ls --recursive {url} | sort`."),
            None => {
                "Find the newest snapshot of etcd. Without one, skip the next step. The new cluster is then empty.".to_owned()
            }
        };
        diagnostic
            .detail(format!(
                "Only {existing} of {members} control-plane nodes exist, but etcd needs {}. New nodes cannot join, so the cluster cannot \
                 be repaired. Replace it:\n\n1. {find}\n2. Add a `restore_from` block with the snapshot's `bucket` and `key` to this resource.\n\
                 3. If `deletion_protection` is on, set it to `false` and apply.\n4. Run `terraform apply -replace=ADDRESS`.\n\nThe guide \
                 \"Disaster recovery\" in the provider's documentation explains these steps.",
                members / 2 + 1,
            ))
            .at(path!("control_plane"))
    }
}

/// Returns the names of the control-plane nodes that a state or plan asks for.
pub(in crate::cluster) fn control_plane_names(model: &ClusterModel) -> Vec<String> {
    let count = model.control_plane.known().and_then(|block| u32::try_from(*block.count.known()?).ok());
    (0..count.unwrap_or(0)).map(|index| machine_name(MachineRole::ControlPlane, "", index)).collect()
}

/// Returns the number of control-plane machines if they are too few for a quorum of etcd.
pub(in crate::cluster) async fn lost_control_plane(
    state: &ClusterModel,
    secrets: Option<&SecretsBundle>,
    machines: &[Machine],
) -> Option<usize> {
    if !lacks_control_plane(state) {
        return None;
    }
    // Stopped machines count, because their disks have the etcd data.
    let existing = machines.iter().filter(|machine| machine.role == MachineRole::ControlPlane).count();
    // An apply that deletes nodes takes them out of etcd first. If it was interrupted, the state has the previous number.
    let has_quorum = existing > control_plane_names(state).len() / 2 || has_leader(secrets, machines).await;
    (!has_quorum).then_some(existing)
}

/// Returns whether a finished cluster has fewer control-plane nodes than its state asks for.
fn lacks_control_plane(state: &ClusterModel) -> bool {
    let is_missing = |name: &String| state.nodes.known().is_some_and(|nodes| !nodes.contains_key(name));
    state.status.as_str() == Some(ownership::READY) && control_plane_names(state).iter().any(is_missing)
}

/// Returns whether too few control-plane nodes exist for a quorum of etcd. For applies, because plans use what the refresh has
/// observed.
pub(in crate::cluster) async fn lost_quorum(
    provider: &ProviderData,
    prior: &ClusterModel,
    region_id: &RegionId,
    secrets: Option<&SecretsBundle>,
) -> Result<Option<LostQuorum>, Diagnostics> {
    let Some(ownership_id) = prior.ownership_id.as_str().filter(|_| lacks_control_plane(prior)) else { return Ok(None) };
    let Some(connection) = provider.connection_if_known(&region_id.cloud_region).await? else { return Ok(None) };
    let failed = |error: clouds::Error| diagnostics::read_error("Cannot list the control-plane nodes", &error);
    let anchor =
        ownership::owned_cluster(&*connection.cloud, ownership_id, prior.security_group_id.as_str()).await.map_err(failed)?;
    let Some(anchor) = anchor else { return Ok(None) };
    let machines = connection.cloud.machines(&anchor.id).await.map_err(failed)?;
    Ok(lost_control_plane(prior, secrets, &machines).await.map(|existing| LostQuorum::new(prior, existing)))
}

/// Returns whether one of the machines knows the leader of etcd.
async fn has_leader(secrets: Option<&SecretsBundle>, machines: &[Machine]) -> bool {
    let Some(identity) = secrets.and_then(|secrets| credentials::talos_identity(secrets).ok()) else { return false };
    let Ok(clients) = Clients::new(&identity) else { return false };
    let control_plane = talos_addresses(machines, MachineRole::ControlPlane);
    let responses = clients.each(control_plane, REQUEST_TIMEOUT, |node| async move { node.etcd_status().await }).await;
    responses.into_values().flatten().any(|status| status.leader != 0 && status.errors.is_empty())
}
