//! Names what blocks a wait: images that nodes cannot pull, and crashing pods of the CNI. The wait
//! continues, because Talos and the kubelet try again, and the user can remove the cause meanwhile.

use std::collections::BTreeMap;
use std::fmt::{self, Write as _};
use std::future::Future;
use std::time::Duration;

use tokio::time::{sleep, timeout};

use super::{Error, Operation, wait::CALL_TIMEOUT};
use crate::client::{self, Client, ETCD, KUBELET};
use crate::kubernetes::{Failure, NodeScope};

/// A shorter wait reads no log.
const INTERVAL: Duration = Duration::from_secs(10);

const PAGE: &str = "https://github.com/inferadb/deploy/blob/main/docs/operate/troubleshooting.md#a-node-does-not-become-healthy";

/// A failure that keeps a node from becoming healthy.
#[derive(Clone, Debug)]
pub struct Blocker {
    /// The address of the node, or its name in Kubernetes.
    node: String,
    /// `NAMESPACE/NAME`, unless Talos itself needs the image.
    pod: Option<String>,
    failure: Failure,
}

impl Blocker {
    /// Returns a text that is equal for each node and each attempt with the same failure.
    pub fn key(&self) -> String {
        match &self.failure {
            Failure::Pull(error) => format!("{} {:?}", error.image, error.cause()),
            Failure::Crash { image, code, .. } => format!("{image} {code}"),
        }
    }

    /// Returns the next step for the user.
    pub fn advice(&self, is_on_docker: bool) -> String {
        match &self.failure {
            Failure::Pull(error) => error.cause().advice(is_on_docker),
            Failure::Crash { .. } => {
                "Remove the cause. Kubernetes restarts the pod within five minutes.".to_owned()
            }
        }
    }
}

impl fmt::Display for Blocker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { node, failure, .. } = self;
        match &self.pod {
            Some(pod) => write!(f, "pod `{pod}` on node `{node}` {failure}"),
            None => write!(f, "node `{node}` {failure}"),
        }
    }
}

impl Operation<'_> {
    /// Runs `wait`, which must have a deadline. Meanwhile, reports what `find` returns, and adds it
    /// to a timeout.
    pub(super) async fn with_blockers<T, F>(
        &self,
        find: impl Fn() -> F,
        wait: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error>
    where
        F: Future<Output = Vec<Blocker>>,
    {
        let mut blockers: BTreeMap<String, Blocker> = BTreeMap::new();
        let watch = Box::pin(async {
            loop {
                sleep(INTERVAL).await;
                let by_key = |blocker: Blocker| (blocker.key(), blocker);
                blockers = find().await.into_iter().rev().map(by_key).collect();
                blockers.values().for_each(self.blocked);
            }
        });
        let mut result = tokio::select! {
            biased;
            result = wait => result,
            never = watch => never,
        };
        if let Err(Error::Timeout { status, .. }) = &mut result
            && !blockers.is_empty()
        {
            for blocker in blockers.values() {
                let _ = write!(status, "\n- {blocker}");
            }
            let _ = write!(status, "\nSee {PAGE}");
        }
        result
    }

    /// Returns what blocks the nodes with these addresses. A node that does not respond has no
    /// blocker, because the wait itself reports that.
    pub(super) async fn node_blockers(&self, addresses: &[String]) -> Vec<Blocker> {
        let check = |node: Client| async move {
            let blockers = talos_blockers(&node).await.unwrap_or_default();
            Ok((blockers, node.nodename().await.ok()))
        };
        let responses = self.talos.each(addresses, CALL_TIMEOUT, check).await;
        let (blockers, names): (Vec<_>, Vec<_>) = responses.into_values().flatten().unzip();
        let names: Vec<String> = names.into_iter().flatten().collect();
        let mut blockers = blockers.concat();
        blockers.extend(self.pod_blockers(&names).await);
        blockers
    }

    /// Returns the failing pods that the network of the nodes with these names can depend on. An
    /// agent can wait for an operator on another node.
    pub(super) async fn pod_blockers(&self, names: &[String]) -> Vec<Blocker> {
        let list = async {
            // A rollout waits for each node in turn. With the pods of all nodes each time, its
            // traffic would grow with the square of the cluster's size.
            let [name] = names else {
                return self.kubernetes.unready_host_pods(NodeScope::All).await;
            };
            let (mut own, operators) = tokio::try_join!(
                self.kubernetes.unready_host_pods(NodeScope::One(name)),
                self.kubernetes.unready_host_operators(),
            )?;
            own.extend(operators.into_iter().filter(|pod| pod.node != *name));
            Ok(own)
        };
        if names.is_empty() {
            return Vec::new();
        }
        let Ok(Ok(mut pods)) = timeout(CALL_TIMEOUT, Box::pin(list)).await else {
            return Vec::new();
        };
        pods.retain(|pod| !pod.is_of_daemon_set || names.contains(&pod.node));
        let lacks_network = pods.iter().any(|pod| pod.is_network_agent);
        pods.into_iter()
            .filter(|pod| lacks_network || pod.name.starts_with("kube-system/"))
            .filter_map(|pod| {
                Some(Blocker {
                    node: pod.node,
                    pod: Some(pod.name),
                    failure: pod.status.failure?,
                })
            })
            .collect()
    }
}

/// Returns the images that a node needs before it has Kubernetes, and cannot pull.
async fn talos_blockers(node: &Client) -> Result<Vec<Blocker>, client::Error> {
    let services = node.service_list().await?;
    let is_stuck = |id: &&str| {
        let mut own = services.iter().filter(|service| service.id == *id);
        own.any(|service| ["Preparing", "Failed"].contains(&service.state.as_str()))
    };
    let stuck: Vec<&str> = [ETCD, KUBELET].into_iter().filter(is_stuck).collect();
    let mut errors = Vec::new();
    let mut pods = Vec::new();
    if !stuck.is_empty() {
        errors = node.service_pull_errors(&stuck).await?;
    }
    if errors.is_empty() && !node.machine_status().await?.ready {
        errors = node.sandbox_pull_errors().await.unwrap_or_default();
        pods = node.unready_static_pods().await.unwrap_or_default();
    }
    let of_node = errors.into_iter().map(|error| (None, Failure::Pull(error)));
    // Static pods crash until the API server runs. `crashes` knows when that is a failure.
    let of_pods = pods.into_iter().filter_map(|(pod, status)| {
        let failure = status.failure.filter(|it| matches!(it, Failure::Pull(_)))?;
        Some((Some(format!("kube-system/{pod}")), failure))
    });
    let blocker = |(pod, failure)| Blocker {
        node: node.address().to_owned(),
        pod,
        failure,
    };
    Ok(of_node.chain(of_pods).map(blocker).collect())
}
