//! Waits until new machines are nodes of a running cluster.

use std::collections::BTreeMap;

use clouds::{Machine, MachineRole};
use talos::lifecycle::{self, NodeReadiness};
use tf_provider::Diagnostics;

use super::cluster_context::{ClusterContext, lifecycle_error};
use super::labels::update_labels;
use super::machines::{Machines, by_id, require_address, talos_address, talos_addresses};
use super::model::ClusterModel;
use super::state::node_state;
use super::{bootstrap, cloud_controller};

/// Waits until new machines are healthy nodes of the cluster, and records them. A control-plane node counts once every member of
/// etcd lists it as a voter. `all` includes the machines that they replace.
pub(super) async fn join(
    cluster_context: &ClusterContext<'_>,
    plan: &ClusterModel,
    all: &[Machine],
    new: &[Machine],
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let all = by_id(all.iter().chain(new));
    cluster_context.register_control_plane(&all).await?;
    let operation = cluster_context.operation(deadline)?;
    let addresses: Vec<String> = new.iter().map(require_address).collect::<Result<_, _>>()?;
    let is_control_plane = new.iter().any(|machine| machine.role == MachineRole::ControlPlane);
    let members = talos_addresses(all.values(), MachineRole::ControlPlane);
    let readiness = NodeReadiness::with_cni(cluster_context.installs_cni()?);
    let wait = async {
        let versions = operation.wait_for_talos_api(&addresses).await?;
        if is_control_plane {
            // If an apply was killed while it deleted the old node, that one has left etcd and never lists the members again.
            if !operation.are_etcd_members(&addresses).await {
                operation.wait_for_etcd(&members, members.len()).await?;
            }
            operation.wait_for_api_servers(&addresses).await?;
        }
        operation.wait_for_machines(&addresses, readiness).await?;
        Ok::<_, lifecycle::Error>(versions)
    };
    let versions: BTreeMap<String, String> =
        Box::pin(cluster_context.wait_for(&by_id(new), async { wait.await.map_err(lifecycle_error) })).await?;
    // From now on, the new machines are the nodes. If the apply is interrupted, the next one deletes the old ones.
    for machine in new {
        let version = talos_address(machine).and_then(|address| versions.get(&address).cloned()).unwrap_or_default();
        cluster_context.recorder.set_node(&machine.name(), node_state(machine, &version, "", 0).created_for(plan));
    }
    let by_name: Machines = new.iter().map(|machine| (machine.name(), machine.clone())).collect();
    bootstrap::configure_new_nodes(cluster_context, &by_name, deadline).await?;
    cloud_controller::wait_for_nodes(cluster_context, &operation, new).await?;
    if is_control_plane {
        return Ok(());
    }
    update_labels(cluster_context, &by_name, None, deadline).await?;
    cluster_context.register_workers(plan, &all, false).await
}
