//! Pods on a node, and their eviction.

use k8s_openapi::{api::core::v1 as corev1, apimachinery::pkg::apis::meta::v1::OwnerReference};
use kube::api::{DeleteParams, EvictParams, ListParams, Preconditions};

use super::{Error, KubernetesClient};

/// Marks a mirror pod: the API object of a static pod, which the kubelet runs regardless of the
/// API.
const MIRROR_ANNOTATION: &str = "kubernetes.io/config.mirror";

/// Part of the message that distinguishes this error from internal ones, which are worth a retry.
const SEVERAL_BUDGETS: &str = "more than one PodDisruptionBudget";

/// A pod that a drain evicts.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Pod {
    /// The namespace.
    pub namespace: String,
    /// The name.
    pub name: String,
    /// The UID. A later pod of the same name has another one.
    pub uid: String,
    /// Whether the pod is being deleted.
    pub terminating: bool,
}

/// The result of an eviction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Eviction {
    /// The pod is terminating or gone.
    Accepted,
    /// A disruption budget blocks the eviction for now. Holds the message of the API.
    Blocked(String),
    /// The API never evicts this pod, because several disruption budgets select it.
    Impossible,
}

impl KubernetesClient {
    /// Returns the pods that a drain evicts from a node: all but static pods, finished pods and
    /// those of DaemonSets.
    pub async fn pods_to_evict(&self, node: &str) -> Result<Vec<Pod>, Error> {
        let parameters = ListParams::default().fields(&format!("spec.nodeName={node}"));
        let api = self.api_of_all_namespaces::<corev1::Pod>();
        let pods = self
            .list(|| format!("list pods on node {node}"), &api, parameters)
            .await?;
        let mut pods: Vec<Pod> = pods
            .into_iter()
            .filter(is_evictable)
            .map(Pod::from)
            .collect();
        pods.sort();
        Ok(pods)
    }

    /// Evicts a pod if its disruption budgets allow it.
    pub async fn evict(&self, pod: &Pod) -> Result<Eviction, Error> {
        let api = self.api::<corev1::Pod>(&pod.namespace);
        let parameters = EvictParams {
            delete_options: Some(DeleteParams {
                preconditions: Some(Preconditions {
                    uid: Some(pod.uid.clone()),
                    resource_version: None,
                }),
                ..DeleteParams::default()
            }),
            ..EvictParams::default()
        };
        let call = || format!("evict pod {}/{}", pod.namespace, pod.name);
        match self.request(call, api.evict(&pod.name, &parameters)).await {
            Ok(_) => Ok(Eviction::Accepted),
            Err(Error::Api {
                code: 429, message, ..
            }) => Ok(Eviction::Blocked(message)),
            Err(Error::Api {
                code: 500, message, ..
            }) if message.contains(SEVERAL_BUDGETS) => Ok(Eviction::Impossible),
            // 404: the pod is gone. 409: another pod has its name now.
            Err(error) if matches!(error.code(), Some(404 | 409)) => Ok(Eviction::Accepted),
            Err(error) => Err(error),
        }
    }
}

/// Returns whether this is the mirror pod of a static pod.
pub(super) fn is_static(pod: &corev1::Pod) -> bool {
    pod.metadata
        .annotations
        .iter()
        .flatten()
        .any(|(name, _)| name == MIRROR_ANNOTATION)
}

pub(super) fn is_evictable(pod: &corev1::Pod) -> bool {
    let in_daemon_set = pod
        .metadata
        .owner_references
        .iter()
        .flatten()
        .any(|owner: &OwnerReference| owner.kind == "DaemonSet" && owner.controller == Some(true));
    let phase = pod
        .status
        .as_ref()
        .and_then(|status| status.phase.as_deref());
    !in_daemon_set && !is_static(pod) && !matches!(phase, Some("Succeeded" | "Failed"))
}

impl From<corev1::Pod> for Pod {
    fn from(pod: corev1::Pod) -> Self {
        Self {
            namespace: pod.metadata.namespace.unwrap_or_default(),
            name: pod.metadata.name.unwrap_or_default(),
            uid: pod.metadata.uid.unwrap_or_default(),
            terminating: pod.metadata.deletion_timestamp.is_some(),
        }
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::core::v1 as corev1;
    use serde_json::json;

    use super::is_evictable;

    fn pod(metadata: &serde_json::Value, phase: &str) -> corev1::Pod {
        serde_json::from_value(json!({ "metadata": metadata, "status": { "phase": phase } }))
            .expect("a pod")
    }

    #[test]
    fn skips_static_pods_finished_pods_and_daemon_sets() {
        let owned_by = |kind: &str, controller: bool| json!({ "ownerReferences": [{ "apiVersion": "apps/v1", "kind": kind, "name": "x", "uid": "1", "controller": controller }] });
        assert!(is_evictable(&pod(&json!({}), "Running")));
        assert!(is_evictable(&pod(&owned_by("ReplicaSet", true), "Pending")));
        assert!(is_evictable(&pod(&owned_by("DaemonSet", false), "Running")));
        assert!(!is_evictable(&pod(&owned_by("DaemonSet", true), "Running")));
        assert!(!is_evictable(&pod(
            &json!({ "annotations": { "kubernetes.io/config.mirror": "hash" } }),
            "Running"
        )));
        assert!(!is_evictable(&pod(&json!({}), "Succeeded")));
        assert!(!is_evictable(&pod(&json!({}), "Failed")));
    }
}
