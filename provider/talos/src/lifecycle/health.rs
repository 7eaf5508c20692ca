//! The health of a whole cluster.

use super::{Error, NodeReadiness, Operation, crashes::Watch};

impl Operation<'_> {
    /// Waits until the cluster is healthy: every machine is ready, every control-plane node is a
    /// voting etcd member with an API server, the Kubernetes API responds, and every node has
    /// reached `readiness`. Fails if a service or static pod keeps crashing.
    pub async fn wait_for_healthy_cluster(
        &self,
        control_plane: &[String],
        workers: &[String],
        readiness: NodeReadiness,
    ) -> Result<(), Error> {
        let nodes = [control_plane, workers].concat();
        let kubernetes = async {
            let (_, names) =
                tokio::try_join!(self.wait_for_kubernetes_api(), self.node_names(&nodes))?;
            let names: Vec<String> = names.into_values().collect();
            self.poll_kubernetes_nodes(&names, readiness).await
        };
        let wait = Box::pin(async {
            tokio::try_join!(
                self.poll_machines(&nodes, readiness),
                self.poll_etcd(control_plane, control_plane.len()),
                self.poll_api_servers(control_plane),
                kubernetes,
            )
        });
        self.unless_crashing(&nodes, Watch::Node, wait)
            .await
            .map(drop)
    }
}
