//! Deletes control-plane nodes that are no longer planned.

use std::cmp::Reverse;

use clouds::{Machine, MachineRole};
use tf_provider::Diagnostics;

use super::cluster_context::ClusterContext;
use super::machines::Machines;
use super::model::ClusterModel;
use super::remove_node::remove_node;

/// Deletes surplus control-plane nodes one at a time, those with the highest numbers first, and removes them from `existing`. All
/// planned ones must have joined etcd.
pub(super) async fn shrink_control_plane(
    cluster_context: &ClusterContext<'_>,
    plan: &ClusterModel,
    existing: &mut Vec<Machine>,
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let planned = cluster_context.planned;
    let is_surplus = |machine: &&Machine| machine.role == MachineRole::ControlPlane && !planned.contains_key(&machine.name());
    let mut surplus: Vec<Machine> = existing.iter().filter(is_surplus).cloned().collect();
    surplus.sort_by_key(|machine| Reverse(machine.index));
    for machine in surplus {
        existing.retain(|other| other.id != machine.id);
        let remaining: Machines = existing.iter().map(|machine| (machine.name(), machine.clone())).collect();
        Box::pin(remove_node(cluster_context, plan, &machine, &remaining, deadline)).await?;
    }
    Ok(())
}
