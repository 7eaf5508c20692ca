//! The state of machines as Talos reports it.

use std::collections::BTreeMap;

use super::{
    Error, NodeReadiness, Operation,
    crashes::Watch,
    services::explain_and_restart_services,
    wait::{Check, Recheck},
};
use crate::client::{ErrorKind, MachineStatus, Stage};

impl Operation<'_> {
    /// Waits until the Talos API of each node responds with a certificate of this cluster. Returns
    /// the versions by address.
    ///
    /// Workers get their API certificate from a control-plane node, so they respond only after one
    /// of those does.
    pub async fn wait_for_talos_api(
        &self,
        nodes: &[String],
    ) -> Result<BTreeMap<String, String>, Error> {
        self.poll_nodes(
            "Waiting for the Talos API",
            nodes,
            Recheck::No,
            |node| async move { node.version().await.map(Check::Ready) },
        )
        .await
    }

    /// Returns the names of the nodes in Kubernetes, by address. Waits for nodes whose hostname is
    /// not set yet.
    pub async fn node_names(&self, nodes: &[String]) -> Result<BTreeMap<String, String>, Error> {
        self.poll_nodes(
            "Waiting for node names",
            nodes,
            Recheck::No,
            |node| async move {
                match node.nodename().await {
                    Ok(name) => Ok(Check::Ready(name)),
                    Err(error) if matches!(error.kind, ErrorKind::NotFound(_)) => {
                        Ok(Check::Pending("the hostname is not set yet".to_owned()))
                    }
                    Err(error) => Err(error),
                }
            },
        )
        .await
    }

    /// Waits until Talos reports all machines as running and ready at the same time. Meanwhile,
    /// starts the kubelet and extension services again if they have failed. Fails if a service or
    /// static pod keeps crashing.
    ///
    /// A control-plane node becomes ready only after etcd is bootstrapped and the node has joined
    /// it.
    pub async fn wait_for_machines(
        &self,
        nodes: &[String],
        readiness: NodeReadiness,
    ) -> Result<(), Error> {
        self.unless_crashing(nodes, Watch::Node, self.poll_machines(nodes, readiness))
            .await
    }

    pub(super) async fn poll_machines(
        &self,
        nodes: &[String],
        readiness: NodeReadiness,
    ) -> Result<(), Error> {
        self.poll_nodes(
            "Waiting for machines",
            nodes,
            Recheck::Yes,
            |node| async move {
                let status = node.machine_status().await?;
                let Some(reason) = reason_not_ready(&status, readiness) else {
                    return Ok(Check::Ready(()));
                };
                let reasons: Vec<String> = std::iter::once(reason)
                    .chain(explain_and_restart_services(&node, &status).await)
                    .collect();
                Ok(Check::Pending(reasons.join("; ")))
            },
        )
        .await
        .map(drop)
    }
}

/// Returns why a machine does not count as ready. Talos' field `ready` is not enough: it can be
/// true during a reboot.
fn reason_not_ready(status: &MachineStatus, readiness: NodeReadiness) -> Option<String> {
    if status.stage != Stage::Running {
        return Some(status.stage.text());
    }
    let unmet: Vec<String> = status
        .unmet
        .iter()
        // Without a CNI, a registered node stays `not ready`, which does not count. An unregistered
        // node has another reason: `status is not available yet`.
        .filter(|unmet| {
            !(readiness == NodeReadiness::Registered
                && unmet.name == "nodeReady"
                && unmet.reason.ends_with("is not ready"))
        })
        .map(|unmet| format!("{}: {}", unmet.name, unmet.reason))
        .collect();
    if !unmet.is_empty() {
        return Some(unmet.join(", "));
    }
    // `ready` is also false if the only unmet conditions are those that do not count.
    let is_ready = status.ready || !status.unmet.is_empty();
    (!is_ready).then(|| "not ready".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::UnmetCondition;

    fn status(stage: Stage, ready: bool, unmet: &[(&str, &str)]) -> MachineStatus {
        let unmet = unmet.iter().map(|(name, reason)| UnmetCondition {
            name: (*name).to_owned(),
            reason: (*reason).to_owned(),
        });
        MachineStatus {
            stage,
            ready,
            unmet: unmet.collect(),
        }
    }

    #[test]
    fn accepts_a_machine_that_is_running_and_ready() {
        let running = status(Stage::Running, true, &[]);
        assert_eq!(reason_not_ready(&running, NodeReadiness::Ready), None);
        assert_eq!(reason_not_ready(&running, NodeReadiness::Registered), None);
    }

    #[test]
    fn rejects_a_rebooting_machine_that_reports_ready() {
        let rebooting = status(Stage::Rebooting, true, &[]);
        assert_eq!(
            reason_not_ready(&rebooting, NodeReadiness::Ready),
            Some("rebooting".to_owned())
        );
    }

    #[test]
    fn accepts_a_node_that_is_not_ready_if_there_is_no_cni() {
        let without_cni = status(
            Stage::Running,
            false,
            &[("nodeReady", "node \"g3\" is not ready")],
        );
        assert!(reason_not_ready(&without_cni, NodeReadiness::Ready).is_some());
        assert_eq!(
            reason_not_ready(&without_cni, NodeReadiness::Registered),
            None
        );
    }

    #[test]
    fn rejects_an_unregistered_node() {
        let unregistered = status(
            Stage::Running,
            false,
            &[("nodeReady", "node \"g1\" status is not available yet")],
        );
        assert!(reason_not_ready(&unregistered, NodeReadiness::Registered).is_some());
    }

    #[test]
    fn rejects_a_control_plane_node_before_bootstrap() {
        let waiting = status(
            Stage::Running,
            false,
            &[
                ("services", "etcd not running"),
                ("nodeReady", "node \"g1\" is not ready"),
            ],
        );
        assert_eq!(
            reason_not_ready(&waiting, NodeReadiness::Registered),
            Some("services: etcd not running".to_owned())
        );
    }
}
