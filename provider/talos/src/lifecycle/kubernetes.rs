//! The cluster's Kubernetes API and its Node objects.

use std::{collections::BTreeMap, future::Future, time::Duration};

use tokio::{sync::Mutex, time::Instant};

use super::{
    Error, Operation,
    wait::{Check, REJECTION_GRACE_PERIOD, first_few},
};
use crate::kubernetes::{self, Node, NodeScope, NodeWatch};

/// The state that nodes have to reach in Kubernetes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeReadiness {
    /// The node exists. Without a CNI it never becomes ready.
    Registered,
    /// The node is ready, and its pods get a network.
    Ready,
}

impl NodeReadiness {
    /// Returns the state that nodes can reach, depending on whether their machine configs install a
    /// CNI.
    pub fn with_cni(installed: bool) -> Self {
        if installed {
            Self::Ready
        } else {
            Self::Registered
        }
    }
}

impl Operation<'_> {
    /// Waits until the Kubernetes API server is ready. Returns its version.
    pub async fn wait_for_kubernetes_api(&self) -> Result<String, Error> {
        self.poll_kubernetes(
            "Waiting for the Kubernetes API",
            REJECTION_GRACE_PERIOD,
            || async move {
                self.kubernetes.ready().await?;
                self.kubernetes.version().await.map(Check::Ready)
            },
        )
        .await
    }

    /// Waits until each of the named nodes has reached `readiness`. Returns their Node objects.
    pub async fn wait_for_kubernetes_nodes(
        &self,
        names: &[String],
        readiness: NodeReadiness,
    ) -> Result<BTreeMap<String, Node>, Error> {
        let wait = Box::pin(self.poll_kubernetes_nodes(names, readiness));
        self.with_blockers(|| self.pod_blockers(names), wait).await
    }

    pub(super) async fn poll_kubernetes_nodes(
        &self,
        names: &[String],
        readiness: NodeReadiness,
    ) -> Result<BTreeMap<String, Node>, Error> {
        let scope = match names {
            // A rollout waits for each node in turn. With a list each time, the rollout's work
            // would grow with the square of the cluster's size.
            [name] => NodeScope::One(name),
            _ => NodeScope::All,
        };
        self.poll_kubernetes(
            "Waiting for Kubernetes nodes",
            REJECTION_GRACE_PERIOD,
            || async move {
                let mut nodes = match readiness {
                    NodeReadiness::Registered => self.kubernetes.nodes_in(scope).await?,
                    NodeReadiness::Ready => self.kubernetes.nodes_with_networks(scope).await?,
                };
                nodes.retain(|name, _| names.contains(name));
                Ok(check_nodes(names, nodes, readiness))
            },
        )
        .await
    }

    /// Returns all Node objects by name.
    pub async fn list_kubernetes_nodes(&self) -> Result<BTreeMap<String, Node>, Error> {
        self.poll_kubernetes(
            "Listing Kubernetes nodes",
            REJECTION_GRACE_PERIOD,
            || async move { self.kubernetes.nodes().await.map(Check::Ready) },
        )
        .await
    }

    /// Like [`Operation::list_kubernetes_nodes`], for a caller that waits for nodes itself. The nodes
    /// include the state of their CNI's pods, and each failing pod is reported as a blocker.
    pub async fn check_kubernetes_nodes(&self) -> Result<BTreeMap<String, Node>, Error> {
        let list = || async move {
            self.kubernetes
                .nodes_with_networks(NodeScope::All)
                .await
                .map(Check::Ready)
        };
        let step = "Listing Kubernetes nodes";
        let nodes = self
            .poll_kubernetes(step, REJECTION_GRACE_PERIOD, list)
            .await?;
        let failing = nodes.iter().filter(|(_, it)| it.network_problem.is_some());
        let names: Vec<String> = failing.map(|(name, _)| name.clone()).collect();
        if !names.is_empty() {
            self.pod_blockers(&names)
                .await
                .iter()
                .for_each(self.blocked);
        }
        Ok(nodes)
    }

    /// Returns all Node objects, and their changes from now on.
    pub async fn watch_kubernetes_nodes(&self) -> Result<NodeWatch, Error> {
        self.poll_kubernetes(
            "Listing Kubernetes nodes",
            REJECTION_GRACE_PERIOD,
            || async move { self.kubernetes.watch_nodes().await.map(Check::Ready) },
        )
        .await
    }

    /// Waits until `find_problem` finds nothing that is wrong with the Node objects.
    pub async fn wait_for_node_objects(
        &self,
        step: &'static str,
        find_problem: impl Fn(&BTreeMap<String, Node>) -> Option<String>,
    ) -> Result<(), Error> {
        let find_problem = &find_problem;
        self.poll_kubernetes(step, REJECTION_GRACE_PERIOD, || async move {
            let nodes = self.kubernetes.nodes().await?;
            Ok(find_problem(&nodes).map_or(Check::Ready(()), Check::Pending))
        })
        .await
    }

    /// Deletes a Node object if it exists and has this UID. A new machine can have the same node
    /// name.
    pub async fn delete_kubernetes_node(&self, name: &str, uid: &str) -> Result<(), Error> {
        self.poll_kubernetes(
            "Deleting the Kubernetes node",
            Duration::ZERO,
            || async move {
                self.kubernetes
                    .delete_node(name, uid)
                    .await
                    .map(|_| Check::Ready(()))
            },
        )
        .await
    }

    /// Sets labels of a node, and removes those without a value.
    pub async fn set_labels(
        &self,
        name: &str,
        labels: &BTreeMap<String, Option<String>>,
    ) -> Result<(), Error> {
        self.poll_kubernetes(
            "Changing the node's labels",
            Duration::ZERO,
            || async move {
                self.kubernetes
                    .set_labels(name, labels)
                    .await
                    .map(Check::Ready)
            },
        )
        .await
    }

    /// Replaces taints of a node: see
    /// [`KubernetesClient::replace_taints`](crate::kubernetes::KubernetesClient::replace_taints).
    pub async fn replace_taints(
        &self,
        name: &str,
        previous: &[String],
        planned: &[String],
    ) -> Result<(), Error> {
        self.poll_kubernetes(
            "Changing the node's taints",
            Duration::ZERO,
            || async move {
                match self
                    .kubernetes
                    .replace_taints(name, previous, planned)
                    .await
                {
                    Err(error) if error.code() == Some(409) => {
                        Ok(Check::Pending(error.to_string()))
                    }
                    result => result.map(Check::Ready),
                }
            },
        )
        .await
    }

    /// Repeats requests to the Kubernetes API until `check` returns [`Check::Ready`]. Retries
    /// transient errors, and for `rejection_grace_period` also requests that the API rejects: an
    /// old API server may still respond at a load balancer's address.
    pub(super) async fn poll_kubernetes<T, F>(
        &self,
        step: &'static str,
        rejection_grace_period: Duration,
        check: impl Fn() -> F,
    ) -> Result<T, Error>
    where
        F: Future<Output = Result<Check<T>, kubernetes::Error>>,
    {
        let rejected_since = &Mutex::new(None);
        let check = &check;
        self.wait_until(step, || async move {
            let result = check().await;
            let mut rejected_since = rejected_since.lock().await;
            let error = match result {
                Ok(poll) => {
                    *rejected_since = None;
                    return Ok(poll);
                }
                Err(error) => error,
            };
            let retry = if error.is_transient() {
                *rejected_since = None;
                true
            } else {
                !matches!(error, kubernetes::Error::Setup(_))
                    && rejected_since.get_or_insert_with(Instant::now).elapsed()
                        < rejection_grace_period
            };
            if retry {
                Ok(Check::Pending(error.to_string()))
            } else {
                Err(Error::Kubernetes {
                    step,
                    source: error,
                })
            }
        })
        .await
    }
}

fn check_nodes(
    names: &[String],
    nodes: BTreeMap<String, Node>,
    readiness: NodeReadiness,
) -> Check<BTreeMap<String, Node>> {
    let pending: Vec<String> = names
        .iter()
        .filter_map(|name| match nodes.get(name) {
            None => Some(format!("`{name}` is not registered")),
            Some(node) if readiness == NodeReadiness::Ready => {
                Some(format!("`{name}` {}", node.problem()?))
            }
            Some(_) => None,
        })
        .collect();
    if pending.is_empty() {
        return Check::Ready(nodes);
    }
    let state = match readiness {
        NodeReadiness::Registered => "registered",
        NodeReadiness::Ready => "ready",
    };
    Check::Pending(format!(
        "{} of {} nodes are {state}; {}",
        names.len() - pending.len(),
        names.len(),
        first_few(&pending)
    ))
}
