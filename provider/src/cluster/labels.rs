//! Labels of workers that Kubernetes reserves, such as `node-role.kubernetes.io/worker`. Kubelets may not set them, so they are
//! not in the machine configs.

use std::collections::BTreeMap;

use talos::validate::worker_label;
use tf_provider::Diagnostics;

use super::cluster_context::{ClusterContext, lifecycle_error};
use super::desired::{DesiredNode, desired_nodes};
use super::machines::{Machines, kubernetes_node};
use super::model::ClusterModel;

/// Returns whether only the Kubernetes API can set a label.
pub(super) fn is_reserved(key: &str) -> bool {
    worker_label(key).is_err()
}

/// Returns the labels of a node that are not in its machine config.
pub(super) fn reserved(node: &DesiredNode) -> impl Iterator<Item = (&String, &String)> {
    node.labels.iter().filter(|(key, _)| is_reserved(key))
}

/// Sets the reserved labels of workers, and removes those that only `prior` has.
pub(super) async fn update_labels(
    cluster_context: &ClusterContext<'_>,
    machines: &Machines,
    prior: Option<&ClusterModel>,
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let prior = prior.and_then(desired_nodes).unwrap_or_default();
    if !cluster_context.planned.values().chain(prior.values()).any(|node| reserved(node).next().is_some()) {
        return Ok(());
    }
    let operation = cluster_context.operation(deadline)?;
    let nodes = operation.list_kubernetes_nodes().await.map_err(lifecycle_error)?;
    for machine in machines.values() {
        let name = machine.name();
        let (Some(node), Some(object)) = (cluster_context.planned.get(&name), kubernetes_node(machine, &nodes)) else { continue };
        let mut labels: BTreeMap<String, Option<String>> =
            prior.get(&name).into_iter().flat_map(reserved).map(|(key, _)| (key.clone(), None)).collect();
        labels.extend(reserved(node).map(|(key, value)| (key.clone(), Some(value.clone()))));
        labels.retain(|key, value| object.labels.get(key) != value.as_ref());
        if !labels.is_empty() {
            operation.set_labels(&object.name, &labels).await.map_err(lifecycle_error)?;
        }
    }
    Ok(())
}
