//! Reads what keeps nodes from being drained or deleted.

use std::collections::{BTreeMap, BTreeSet};

use kube::api::ListParams;
use serde::{Deserialize, Serialize};

use super::budgets::{Budget, blocking};
use super::volumes::{ClaimedVolume, VolumeNodes};
use super::workload_pod::WorkloadPod;
use super::{Error, KubernetesClient, Node};

/// Volumes and budgets. Their names are `NAMESPACE/NAME`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Workloads {
    /// The claims, each with the nodes for one of its pods.
    pub volumes: BTreeSet<(String, VolumeNodes)>,
    /// The budgets that refuse an eviction, each with the names of the nodes that it blocks.
    pub budgets: BTreeMap<String, BTreeSet<String>>,
}

impl KubernetesClient {
    /// Reads volumes and budgets, and the pods of only those namespaces in which they matter.
    pub async fn workloads(&self, nodes: &BTreeMap<String, Node>) -> Result<Workloads, Error> {
        let volume_api = self.api_of_all_namespaces();
        let budget_api = self.api_of_all_namespaces();
        let all = ListParams::default;
        let ((volumes, _), (budgets, _)) = tokio::try_join!(
            self.list_as(
                || "list persistentvolumes".to_owned(),
                &volume_api,
                all(),
                ClaimedVolume::new
            ),
            self.list_as(
                || "list poddisruptionbudgets".to_owned(),
                &budget_api,
                all(),
                Budget::new
            ),
        )?;
        let mut namespaces: BTreeMap<&str, (Vec<&ClaimedVolume>, Vec<&Budget>)> = BTreeMap::new();
        for volume in &volumes {
            namespaces
                .entry(&volume.namespace)
                .or_default()
                .0
                .push(volume);
        }
        for budget in &budgets {
            namespaces
                .entry(&budget.namespace)
                .or_default()
                .1
                .push(budget);
        }
        let mut workloads = Workloads::default();
        for (namespace, (volumes, budgets)) in namespaces {
            if volumes.is_empty() && matches!(budgets[..], [only] if only.allows_disruptions) {
                continue;
            }
            let call = || format!("list pods in {namespace}");
            let (pods, _) = self
                .list_as(call, &self.api(namespace), all(), WorkloadPod::new)
                .await?;
            for volume in volumes {
                for usable in volume.nodes(&pods, nodes) {
                    workloads
                        .volumes
                        .insert((format!("{namespace}/{}", volume.claim), usable));
                }
            }
            for pod in &pods {
                // Kubernetes deletes the pods of a node that is down, whatever their budgets.
                let Some(node) = pod
                    .node
                    .as_ref()
                    .and_then(|name| nodes.get(name))
                    .filter(|node| node.ready)
                else {
                    continue;
                };
                for budget in blocking(&budgets, pod) {
                    let name = format!("{namespace}/{}", budget.name);
                    workloads
                        .budgets
                        .entry(name)
                        .or_default()
                        .insert(node.name.clone());
                }
            }
        }
        Ok(workloads)
    }
}
