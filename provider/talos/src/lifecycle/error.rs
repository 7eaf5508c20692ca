//! Errors of lifecycle procedures.

use std::time::Duration;

use crate::{client, kubernetes};

/// A procedure that failed. `step` says what it was doing, like `Waiting for etcd`.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A node returned an error that retrying does not fix.
    #[error("{step} failed: {source}")]
    Node {
        /// What the procedure was doing.
        step: &'static str,
        /// The failed call.
        source: client::Error,
    },
    /// The Kubernetes API returned an error that retrying does not fix.
    #[error("{step} failed: {source}")]
    Kubernetes {
        /// What the procedure was doing.
        step: &'static str,
        /// The failed call.
        source: kubernetes::Error,
    },
    /// A static pod keeps crashing.
    #[error("Pod `kube-system/{pod}` on node `{node}` keeps crashing: {reason}")]
    Pod {
        /// The address of the node.
        node: String,
        /// The name of the pod.
        pod: String,
        /// The reason in its log or, if that cannot be read, its status.
        reason: String,
    },
    /// A Talos service has failed or keeps crashing.
    #[error("Service `{service}` on node `{node}` has failed: {reason}")]
    Service {
        /// The address of the node.
        node: String,
        /// The ID of the service.
        service: &'static str,
        /// The reason in its log, or its last event.
        reason: String,
    },
    /// Talos cannot create or open a volume of the machine config.
    #[error("Volume `{volume}` on node `{node}` is not ready: {reason}")]
    Volume {
        /// The address of the node.
        node: String,
        /// The ID of the volume.
        volume: String,
        /// Its phase, with Talos' error.
        reason: String,
    },
    /// New network settings have cut a node off. It has its previous config again.
    #[error(
        "No new connection reached node `{node}`, so it has reverted the settings. Last status: {status}"
    )]
    Reverted {
        /// The address of the node.
        node: String,
        /// Why the last connection failed.
        status: String,
    },
    /// An installer failed. The node still runs its previous version of Talos.
    #[error("The installer `{image}` failed on node `{node}`: {reason}")]
    Installer {
        /// The address of the node.
        node: String,
        /// The image.
        image: String,
        /// The error, or the exit code with the last lines of the output.
        reason: String,
    },
    /// A node has rebooted, but not into the wanted version.
    #[error("Node `{node}` runs Talos {running} instead of {wanted} after its reboot")]
    NotUpgraded {
        /// The address of the node.
        node: String,
        /// What it runs.
        running: String,
        /// What it should run.
        wanted: String,
    },
    /// The Kubernetes API never evicts a pod that several disruption budgets select, so its node
    /// cannot be drained.
    #[error(
        "Pod `{pod}` on node `{node}` cannot be evicted, because several PodDisruptionBudgets \
         select it"
    )]
    SeveralBudgets {
        /// The name of the node in Kubernetes.
        node: String,
        /// The pod, as `NAMESPACE/NAME`.
        pod: String,
    },
    /// A node was not empty in time.
    #[error("Node `{node}` is not drained after {} s. Last status: {status}", .elapsed.as_secs())]
    Drain {
        /// The name of the node in Kubernetes.
        node: String,
        /// How long the drain took.
        elapsed: Duration,
        /// The pods that are left, with the disruption budgets that block their eviction.
        status: String,
    },
    /// The deadline passed.
    #[error("{step} timed out after {} s. Last status: {status}", .elapsed.as_secs())]
    Timeout {
        /// What the procedure was doing.
        step: &'static str,
        /// How long it ran.
        elapsed: Duration,
        /// The last reason for waiting.
        status: String,
    },
}
