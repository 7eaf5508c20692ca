//! Draining nodes before they go down.

use std::time::Duration;

use futures_util::{StreamExt, stream};
use tokio::{sync::Mutex, time::Instant};

use super::{
    Error, Operation,
    wait::{Check, first_few},
};
use crate::config::EXCLUDE_FROM_LOAD_BALANCERS;
use crate::kubernetes::{self, Eviction, HealthCheck, Node, Pod};

/// How many pods are evicted in parallel.
const PARALLEL_EVICTIONS: usize = 8;

/// How long a drain waits for the terminating pods of a dead node. They stay in the API, because no
/// kubelet confirms that they stopped.
const DEAD_NODE_GRACE_PERIOD: Duration = Duration::from_mins(1);

/// Value of [`EXCLUDE_FROM_LOAD_BALANCERS`] if a drain has set it.
const DRAINED: &str = "drained";

/// The result of a drain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Drained {
    /// The node is cordoned and empty.
    Empty {
        /// The UID of the Node object, for [`Operation::delete_kubernetes_node`].
        uid: String,
    },
    /// The node is dead: its pods were evicted, but nothing on the node confirms that they stopped.
    Dead {
        /// The UID of the Node object, for [`Operation::delete_kubernetes_node`].
        uid: String,
        /// The terminating pods, as `NAMESPACE/NAME`.
        pods: Vec<String>,
    },
    /// The node does not exist in Kubernetes.
    NotRegistered,
}

impl Operation<'_> {
    /// Cordons a node and evicts its pods as their disruption budgets allow. Waits until they are
    /// gone, at most for [`Operation::drain_timeout`]. Pods of DaemonSets and static pods stay. To
    /// use the node again, call [`Operation::uncordon`].
    pub async fn drain(&self, name: &str) -> Result<Drained, Error> {
        // Since when a dead node has only terminating pods.
        let only_terminating = &Mutex::new(None::<Instant>);
        let operation = &self.with_deadline(self.deadline.min(Instant::now() + self.drain_timeout));
        let drained = operation.poll_kubernetes("Draining", Duration::ZERO, || async move {
            operation
                .evict_pods(name, &mut *only_terminating.lock().await)
                .await
        });
        match drained.await {
            Ok(drained) => drained.map_err(|pod| Error::SeveralBudgets {
                node: name.to_owned(),
                pod,
            }),
            Err(Error::Timeout {
                elapsed, status, ..
            }) => Err(Error::Drain {
                node: name.to_owned(),
                elapsed,
                status,
            }),
            Err(error) => Err(error),
        }
    }

    /// Waits until all checks pass in one round, at most for [`Operation::drain_timeout`]. A check
    /// that cannot be read does not pass.
    pub async fn wait_for_health_checks(&self, checks: &[HealthCheck]) -> Result<(), Error> {
        let operation = self.with_deadline(self.deadline.min(Instant::now() + self.drain_timeout));
        let round = || async {
            for check in checks {
                let problem = self.kubernetes.health_problem(check).await;
                if let Some(problem) = problem.unwrap_or_else(|error| Some(error.to_string())) {
                    return Ok(Check::Pending(problem));
                }
            }
            Ok(Check::Ready(()))
        };
        operation
            .wait_until("Waiting for health checks", round)
            .await
    }

    /// Evicts all pods that can be evicted now. Returns the name of a pod if it can never be
    /// evicted.
    async fn evict_pods(
        &self,
        name: &str,
        only_terminating: &mut Option<Instant>,
    ) -> Result<Check<Result<Drained, String>>, kubernetes::Error> {
        let Some(node) = self.kubernetes.node(name).await? else {
            return Ok(Check::Ready(Ok(Drained::NotRegistered)));
        };
        if !node.unschedulable {
            self.kubernetes.cordon(name).await?;
        }
        // A cloud controller manager keeps cordoned nodes as targets until their health checks
        // fail.
        let is_own_cordon = !node.unschedulable || node.cordoned_by_drain;
        if is_own_cordon
            && node.provider_id.is_some()
            && !node.labels.contains_key(EXCLUDE_FROM_LOAD_BALANCERS)
        {
            self.exclude_from_load_balancers(name, Some(DRAINED))
                .await?;
        }
        let pods = self.kubernetes.pods_to_evict(name).await?;
        if pods.is_empty() {
            return Ok(Check::Ready(Ok(Drained::Empty { uid: node.uid })));
        }
        let (terminating, running): (Vec<Pod>, Vec<Pod>) =
            pods.into_iter().partition(|pod| pod.terminating);
        if running.is_empty() && !node.ready {
            let since = *only_terminating.get_or_insert_with(Instant::now);
            if since.elapsed() >= DEAD_NODE_GRACE_PERIOD {
                let pods = terminating.iter().map(full_name).collect();
                return Ok(Check::Ready(Ok(Drained::Dead {
                    uid: node.uid,
                    pods,
                })));
            }
        } else {
            *only_terminating = None;
        }
        let evictions = running.into_iter().map(|pod| async move {
            let result = self.kubernetes.evict(&pod).await;
            (pod, result)
        });
        let evictions: Vec<_> = stream::iter(evictions)
            .buffered(PARALLEL_EVICTIONS)
            .collect()
            .await;
        let mut remaining: Vec<String> = terminating
            .iter()
            .map(|pod| format!("`{}` is terminating", full_name(pod)))
            .collect();
        for (pod, result) in evictions {
            remaining.push(match result {
                Ok(Eviction::Accepted) => format!("`{}` is terminating", full_name(&pod)),
                Ok(Eviction::Blocked(reason)) => format!("`{}`: {reason}", full_name(&pod)),
                Ok(Eviction::Impossible) => return Ok(Check::Ready(Err(full_name(&pod)))),
                Err(error) if error.is_transient() => format!("`{}`: {error}", full_name(&pod)),
                Err(error) => return Err(error),
            });
        }
        let pods = if remaining.len() == 1 { "pod" } else { "pods" };
        Ok(Check::Pending(format!(
            "{} {pods} left; {}",
            remaining.len(),
            first_few(&remaining)
        )))
    }

    /// Allows pods on a node again after a drain. Does nothing if someone else has cordoned the
    /// node, or if it does not exist in Kubernetes.
    pub async fn uncordon(&self, name: &str) -> Result<(), Error> {
        self.uncordon_if(name, |node| node.cordoned_by_drain).await
    }

    /// Allows pods on the node of a new machine. If an earlier machine had the same name, the node
    /// can still have its cordon.
    pub async fn uncordon_new_machine(&self, name: &str) -> Result<(), Error> {
        self.uncordon_if(name, |node| node.unschedulable).await
    }

    async fn exclude_from_load_balancers(
        &self,
        name: &str,
        value: Option<&str>,
    ) -> Result<(), kubernetes::Error> {
        self.kubernetes
            .set_labels(
                name,
                &[(
                    EXCLUDE_FROM_LOAD_BALANCERS.to_owned(),
                    value.map(str::to_owned),
                )]
                .into(),
            )
            .await
    }

    async fn uncordon_if(&self, name: &str, condition: fn(&Node) -> bool) -> Result<(), Error> {
        self.poll_kubernetes("Uncordoning the node", Duration::ZERO, || async move {
            let Some(node) = self.kubernetes.node(name).await? else {
                return Ok(Check::Ready(()));
            };
            if node
                .labels
                .get(EXCLUDE_FROM_LOAD_BALANCERS)
                .is_some_and(|value| value == DRAINED)
            {
                self.exclude_from_load_balancers(name, None).await?;
            }
            if !condition(&node) {
                return Ok(Check::Ready(()));
            }
            match self.kubernetes.uncordon(name).await {
                Err(error) if error.code() == Some(404) => Ok(Check::Ready(())),
                result => result.map(Check::Ready),
            }
        })
        .await
    }
}

fn full_name(pod: &Pod) -> String {
    format!("{}/{}", pod.namespace, pod.name)
}
