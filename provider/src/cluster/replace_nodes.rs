//! Replaces nodes whose machine type or zones have changed. New nodes are healthy before the old ones are drained and deleted.

use clouds::{Machine, MachineRole};
use futures_util::future::join_all;
use tf_provider::Diagnostics;

use super::cluster_context::{ClusterContext, lifecycle_error};
use super::extensions::schematic_value;
use super::join::join;
use super::machines::{Machines, by_id, kubernetes_node, require_address};
use super::model::{ClusterModel, Node};
use super::remove_node::remove_node;
use super::rolling_update::in_update_order;

/// Completes the replacements that an interrupted apply has begun, or deletes the new machine if the old one fits again.
pub(super) async fn finish_replacements(
    cluster_context: &ClusterContext<'_>,
    plan: &ClusterModel,
    existing: &mut [Machine],
    spares: Vec<Machine>,
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let mut all: Vec<Machine> = existing.iter().chain(&spares).cloned().collect();
    for spare in spares {
        let Some(node) = existing.iter_mut().find(|node| node.name() == spare.name()) else { continue };
        let surplus = if !cluster_context.fits(node) && cluster_context.fits(&spare) {
            // It may be stopped.
            let spare = cluster_context.create_successor(plan, node).await?;
            Box::pin(join(cluster_context, plan, &all, std::slice::from_ref(&spare), deadline)).await?;
            Box::pin(record_schematic(cluster_context, &spare, deadline)).await?;
            std::mem::replace(node, spare)
        } else {
            spare
        };
        // An interrupted drain may have cordoned the machine that stays, but the pods of the other one need it.
        let operation = cluster_context.operation(deadline)?;
        let nodes = operation.list_kubernetes_nodes().await.map_err(lifecycle_error)?;
        if let Some(object) = kubernetes_node(node, &nodes) {
            operation.uncordon(&object.name).await.map_err(lifecycle_error)?;
        }
        all.retain(|machine| machine.id != surplus.id);
        Box::pin(remove_node(cluster_context, plan, &surplus, &by_id(&all), deadline)).await?;
    }
    Ok(())
}

/// Records the schematic of a machine that an interrupted apply has created. If `extensions` have changed since then, the upgrade
/// that follows installs the planned ones.
async fn record_schematic(
    cluster_context: &ClusterContext<'_>,
    machine: &Machine,
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let operation = cluster_context.operation(deadline)?;
    let running = operation.installation(&require_address(machine)?).await.map_err(lifecycle_error)?;
    let cloud = cluster_context.region_context.region_id.cloud_region.provider_type;
    let name = machine.name();
    if let Some(node) = cluster_context.recorder.node(&name) {
        let schematic_id = schematic_value(cloud, running.schematic.as_deref());
        cluster_context.recorder.set_node(&name, Node { schematic_id, ..node });
    }
    Ok(())
}

/// Replaces all nodes whose machines do not fit the plan: control-plane nodes one at a time, then up to `max_surge` workers of a
/// pool.
pub(super) async fn replace_nodes(
    cluster_context: &ClusterContext<'_>,
    plan: &ClusterModel,
    machines: Machines,
    deadline: std::time::Instant,
) -> Result<Machines, Diagnostics> {
    let mut all: Vec<Machine> = machines.into_values().collect();
    let outdated = all.iter().filter(|machine| !cluster_context.fits(machine)).cloned().collect::<Vec<_>>();
    let outdated: Vec<Machine> = in_update_order(&outdated).into_iter().cloned().collect();
    for group in outdated.chunk_by(|a, b| (a.role, &a.pool) == (b.role, &b.pool)) {
        for batch in group.chunks(max_surge(plan, group)) {
            Box::pin(replace_batch(cluster_context, plan, &mut all, batch, deadline)).await?;
        }
    }
    let machines: Machines = all.into_iter().map(|machine| (machine.name(), machine)).collect();
    if !outdated.is_empty() {
        // The addresses of deleted workers are no longer allowed to reach the API load balancer.
        cluster_context.register_control_plane(&machines).await?;
    }
    Ok(machines)
}

/// Returns how many machines of a group are replaced at the same time.
fn max_surge(plan: &ClusterModel, group: &[Machine]) -> usize {
    let pool = group.first().filter(|machine| machine.role == MachineRole::Worker).and_then(|machine| plan.pool(&machine.pool));
    let configured = pool.and_then(|pool| usize::try_from(*pool.max_surge.known()?).ok());
    configured.unwrap_or(1).max(1)
}

/// Creates new machines for all nodes of the batch, then deletes the old ones. If some cannot be created, replaces the others.
async fn replace_batch(
    cluster_context: &ClusterContext<'_>,
    plan: &ClusterModel,
    all: &mut Vec<Machine>,
    batch: &[Machine],
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let created = join_all(batch.iter().map(|old| cluster_context.create_successor(plan, old))).await;
    let (mut old, mut new, mut errors) = (Vec::new(), Vec::new(), Diagnostics::new());
    for (machine, result) in batch.iter().zip(created) {
        match result {
            Ok(successor) => {
                old.push(machine);
                new.push(successor);
            }
            Err(error) => errors.extend(error),
        }
    }
    if !new.is_empty() {
        all.extend(new.iter().cloned());
        Box::pin(join(cluster_context, plan, all, &new, deadline)).await?;
    }
    for machine in old {
        all.retain(|other| other.id != machine.id);
        remove_node(cluster_context, plan, machine, &by_id(all.iter()), deadline).await?;
    }
    errors.into_result()
}
