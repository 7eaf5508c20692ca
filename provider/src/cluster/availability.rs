//! Limits how many workers of a pool are unavailable at the same time: `max_unavailable`.

use std::collections::{BTreeMap, BTreeSet};

use clouds::{Machine, MachineRole};
use talos::kubernetes::Node;
use talos::lifecycle::Operation;
use tf_provider::Diagnostics;
use tokio::time::Instant;

use super::cluster_context::{ClusterContext, short_wait_error};
use super::machines::kubernetes_node;
use super::model::ClusterModel;
use super::repair::UNHEALTHY_AFTER;

/// Returns how many workers of a pool can be unavailable at the same time.
pub(super) fn max_unavailable(plan: &ClusterModel, pool: &str) -> usize {
    let configured = plan.pool(pool).and_then(|pool| usize::try_from(*pool.max_unavailable.known()?).ok());
    configured.unwrap_or(1).max(1)
}

/// Returns whether Kubernetes reports the node of a machine as not ready. Without a CNI, no node is ready, and none counts as
/// down.
pub(super) fn is_down(machine: &Machine, nodes: &BTreeMap<String, Node>) -> bool {
    nodes.values().any(|node| node.ready) && kubernetes_node(machine, nodes).is_some_and(|node| !node.ready)
}

/// Waits until a worker can go down. Workers that are not ready for another reason count too. `changing` are the IDs of those
/// that this apply has taken down itself. Returns at once for control-plane nodes, for which etcd decides.
pub(super) async fn wait_for_capacity(
    cluster_context: &ClusterContext<'_>,
    operation: &Operation<'_>,
    plan: &ClusterModel,
    existing: &[Machine],
    machine: &Machine,
    changing: &BTreeSet<String>,
) -> Result<(), Diagnostics> {
    if machine.role == MachineRole::ControlPlane {
        return Ok(());
    }
    let is_other = |other: &&Machine| {
        let is_in_pool = (other.role, &other.pool) == (machine.role, &machine.pool);
        let is_changing = other.id == machine.id || changing.contains(&other.id);
        is_in_pool && !is_changing && cluster_context.planned.contains_key(&other.name())
    };
    let others: Vec<&Machine> = existing.iter().filter(is_other).collect();
    let allowed = max_unavailable(plan, &machine.pool).saturating_sub(changing.len() + 1);
    // After that time, the next apply replaces these nodes.
    let operation = operation.with_deadline(operation.deadline.min(Instant::now() + UNHEALTHY_AFTER));
    let too_many_are_down = |nodes: &BTreeMap<String, Node>| {
        // It is unavailable already, and the change may repair it.
        if is_down(machine, nodes) {
            return None;
        }
        let down = others.iter().filter(|machine| is_down(machine, nodes)).map(|machine| format!("`{}`", machine.name()));
        let down: Vec<String> = down.collect();
        (down.len() > allowed)
            .then(|| format!("`{}` must wait because of `max_unavailable`; not ready: {}", machine.name(), down.join(", ")))
    };
    let wait = operation.wait_for_node_objects("Waiting for nodes of the pool", too_many_are_down);
    wait.await.map_err(|error| short_wait_error(error, "Repair the nodes that are not ready, or increase `max_unavailable`."))
}
