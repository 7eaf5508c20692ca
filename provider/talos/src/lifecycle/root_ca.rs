//! Restarting pods after the CA of Kubernetes has changed. Talos gives pods only the issuing CA,
//! never the accepted ones, so older pods cannot verify the API servers.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use tokio::time::Instant;

use super::{
    Error, Operation,
    wait::{Check, REJECTION_GRACE_PERIOD, first_few},
};
use crate::config::CONTROL_PLANE_LABEL;
use crate::kubernetes::{self, Eviction, Replica};

/// One in this many pods of a controller restarts at a time, like in a rollout of a Deployment.
const BATCHES: usize = 4;

impl Operation<'_> {
    /// Waits until new pods get this CA, and evicts older ones: first those in `kube-system`, which
    /// the network depends on. Then those on control-plane nodes, and the API clients among
    /// Deployments and DaemonSets, such as the operators that drains depend on. Takes at most
    /// [`Operation::drain_timeout`]. Drain the workers to restart the other pods.
    pub async fn restart_pods_with_previous_ca(&self, ca_pem: &str) -> Result<(), Error> {
        self.restart_pods(ca_pem, |_| true).await
    }

    /// Does the same for only the pods in `kube-system`.
    pub async fn restart_system_pods_with_previous_ca(&self, ca_pem: &str) -> Result<(), Error> {
        self.restart_pods(ca_pem, is_system).await
    }

    async fn restart_pods(
        &self,
        ca_pem: &str,
        includes: fn(&Replica) -> bool,
    ) -> Result<(), Error> {
        let operation = self.with_deadline(self.deadline.min(Instant::now() + self.drain_timeout));
        let check = || self.evict_pods_with_previous_ca(ca_pem, includes);
        operation
            .poll_kubernetes(
                "Restarting pods that have the previous CA",
                REJECTION_GRACE_PERIOD,
                check,
            )
            .await
    }

    async fn evict_pods_with_previous_ca(
        &self,
        ca_pem: &str,
        includes: fn(&Replica) -> bool,
    ) -> Result<Check<()>, kubernetes::Error> {
        let Some(since) = self.kubernetes.root_ca_since(ca_pem).await? else {
            return Ok(Check::Pending(
                "the controller manager has not published the new CA yet".to_owned(),
            ));
        };
        let (nodes, replicas) =
            tokio::try_join!(self.kubernetes.nodes(), self.kubernetes.replicas())?;
        let mut controllers: BTreeMap<&str, Vec<&Replica>> = BTreeMap::new();
        for replica in replicas.iter().filter(|replica| includes(replica)) {
            // Pods on dead nodes never finish terminating.
            let Some(node) = nodes.get(&replica.node).filter(|node| node.ready) else {
                continue;
            };
            if is_system(replica)
                || replica.is_stateless_client
                || node.labels.contains_key(CONTROL_PLANE_LABEL)
            {
                controllers
                    .entry(&replica.controller)
                    .or_default()
                    .push(replica);
            }
        }
        if controllers
            .values()
            .flatten()
            .any(|replica| is_system(replica) && replica.created_at <= since)
        {
            controllers.retain(|_, replicas| replicas.iter().copied().all(is_system));
        }
        let mut pending = Vec::new();
        for (controller, replicas) in controllers {
            let left = replicas
                .iter()
                .filter(|replica| replica.created_at <= since)
                .count();
            let mut status = format!("{left} of {} pods left", replicas.len());
            for replica in next_batch(&replicas, &since) {
                match self.kubernetes.evict(&replica.pod).await? {
                    Eviction::Accepted => {}
                    Eviction::Blocked(reason) => status = reason,
                    Eviction::Impossible => {
                        status =
                            format!("several PodDisruptionBudgets select `{}`", replica.pod.name);
                    }
                }
            }
            if left > 0 {
                pending.push(format!("`{controller}`: {status}"));
            }
        }
        Ok(if pending.is_empty() {
            Check::Ready(())
        } else {
            Check::Pending(first_few(&pending))
        })
    }
}

fn is_system(replica: &Replica) -> bool {
    replica.pod.namespace == "kube-system"
}

/// Returns the pods of one controller to evict now. Those that are not ready cost no availability.
fn next_batch<'r>(replicas: &[&'r Replica], since: &Time) -> Vec<&'r Replica> {
    let unavailable = replicas
        .iter()
        .filter(|replica| !replica.ready || replica.pod.terminating)
        .count();
    let outdated = replicas
        .iter()
        .copied()
        .filter(|replica| replica.created_at <= *since && !replica.pod.terminating);
    let (ready, mut batch): (Vec<_>, Vec<_>) = outdated.partition(|replica| replica.ready);
    batch.extend(
        ready
            .into_iter()
            .take(replicas.len().div_ceil(BATCHES).saturating_sub(unavailable)),
    );
    batch
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kubernetes::Pod;

    /// Returns the indexes of the pods to evict. Each pod has its year and readiness. The CA is
    /// from 2021.
    fn batch(pods: &[(u16, bool)]) -> Vec<String> {
        let time = |year: u16| Time(format!("{year}-01-01T00:00:00Z").parse().expect("a time"));
        let replica = |(index, &(year, ready)): (usize, &(u16, bool))| {
            let pod = Pod {
                namespace: String::new(),
                name: index.to_string(),
                uid: String::new(),
                terminating: false,
            };
            Replica {
                pod,
                controller: String::new(),
                is_stateless_client: true,
                node: String::new(),
                created_at: time(year),
                ready,
            }
        };
        let replicas: Vec<Replica> = pods.iter().enumerate().map(replica).collect();
        next_batch(&replicas.iter().collect::<Vec<_>>(), &time(2021))
            .iter()
            .map(|replica| replica.pod.name.clone())
            .collect()
    }

    #[test]
    fn keeps_most_pods_of_a_controller_available() {
        assert_eq!(batch(&[(2020, true); 8]), ["0", "1"]);
        assert_eq!(batch(&[(2022, false), (2020, true)]), [] as [String; 0]);
        assert_eq!(batch(&[(2022, true), (2020, true)]), ["1"]);
        assert_eq!(batch(&[(2022, false), (2020, false), (2020, true)]), ["1"]);
    }
}
