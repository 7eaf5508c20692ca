//! Creates missing nodes, and deletes workers that are no longer planned.

use clouds::Machine;
use tf_provider::Diagnostics;

use super::bootstrap;
use super::cluster_context::{ClusterContext, lifecycle_error};
use super::labels::update_labels;
use super::machines::{Machines, require_address};
use super::model::ClusterModel;
use super::provision::Keep;
use super::remove_node::remove_node;

/// Creates missing nodes, waits until all planned nodes are healthy, and then drains and deletes the other workers. If a new node
/// cannot be created, all existing ones stay. Returns the machines of the planned nodes. The control plane is already as planned.
pub(super) async fn scale(
    cluster_context: &ClusterContext<'_>,
    prior: &ClusterModel,
    plan: &ClusterModel,
    existing: Vec<Machine>,
    deadline: std::time::Instant,
) -> Result<Machines, Diagnostics> {
    let ids: Vec<String> = existing.iter().map(|machine| machine.id.clone()).collect();
    let (kept, surplus): (Vec<Machine>, Vec<Machine>) =
        existing.into_iter().partition(|machine| cluster_context.planned.contains_key(&machine.name()));
    let machines = cluster_context.provision_machines(plan, kept, Keep::All).await?;
    let mut all = machines.clone();
    all.extend(surplus.iter().map(|machine| (machine.name(), machine.clone())));
    cluster_context.register_control_plane(&all).await?;
    let healthy = async {
        bootstrap::configure_new_nodes(cluster_context, &machines, deadline).await?;
        bootstrap::wait_healthy(cluster_context, &machines, deadline).await
    };
    Box::pin(cluster_context.wait_for(&machines, healthy)).await?;
    // Lost control-plane nodes were already replaced.
    let is_new = |machine: &&Machine| !ids.contains(&machine.id) || prior.node(&machine.name()).is_none();
    let new: Vec<&Machine> = machines.values().filter(is_new).collect();
    uncordon(cluster_context, &new, deadline).await?;
    update_labels(cluster_context, &machines, Some(prior), deadline).await?;
    cluster_context.register_workers(plan, &all, prior.ingress.known() == Some(&true)).await?;
    if !surplus.is_empty() {
        for machine in &surplus {
            all.remove(&machine.name());
            remove_node(cluster_context, plan, machine, &all, deadline).await?;
        }
        // Their addresses are no longer allowed to reach the API load balancer.
        cluster_context.register_control_plane(&machines).await?;
    }
    Ok(machines)
}

/// Allows pods on new machines. A machine with the host name of a lost one takes over its Kubernetes node, which may be cordoned.
pub(super) async fn uncordon(
    cluster_context: &ClusterContext<'_>,
    machines: &[&Machine],
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    if machines.is_empty() {
        return Ok(());
    }
    let operation = cluster_context.operation(deadline)?;
    let addresses: Vec<String> = machines.iter().copied().map(require_address).collect::<Result<_, _>>()?;
    for name in operation.node_names(&addresses).await.map_err(lifecycle_error)?.values() {
        operation.uncordon_new_machine(name).await.map_err(lifecycle_error)?;
    }
    Ok(())
}
