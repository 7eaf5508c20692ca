//! Kubernetes' node controller, which notices lost nodes.

use std::sync::Arc;

use crate::nodes::runtime::Runtime;

/// Marks the Node object of a terminated instance as not ready, unless another node has its name by
/// then.
pub(crate) async fn mark_unreachable(
    runtime: Arc<Runtime>,
    cluster_key: String,
    node_name: String,
) {
    tokio::time::sleep(runtime.timing.unreachable).await;
    runtime.state.update(|state| {
        if state
            .cluster_nodes(&cluster_key)
            .any(|node| node.node_name() == node_name)
        {
            return;
        }
        for (etcd, kubernetes) in state.etcd.iter().zip(&state.kubernetes) {
            if etcd.cluster_key == cluster_key {
                kubernetes.set_ready(
                    &node_name,
                    false,
                    "NodeStatusUnknown",
                    "Kubelet stopped posting node status.",
                );
            }
        }
    });
}
