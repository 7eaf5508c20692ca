//! What volumes and disruption budgets depend on in a pod. Whole pods would take too much memory in
//! a large cluster.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1 as corev1;

use super::pod_status::PodStatus;
use super::pods::is_evictable;
use super::scheduling::Constraints;

/// A pod that a drain evicts.
pub(super) struct WorkloadPod {
    pub(super) node: Option<String>,
    pub(super) labels: BTreeMap<String, String>,
    pub(super) claims: Vec<String>,
    /// The claims that are deleted with the pod.
    pub(super) ephemeral_claims: Vec<String>,
    pub(super) constraints: Constraints,
    /// Whether it is neither pending nor terminating.
    pub(super) is_running: bool,
    pub(super) is_ready: bool,
}

impl WorkloadPod {
    pub(super) fn new(pod: corev1::Pod) -> Option<Self> {
        if !is_evictable(&pod) {
            return None;
        }
        let name = pod.metadata.name?;
        let spec = pod.spec?;
        let status = pod.status.unwrap_or_default();
        let volumes = || spec.volumes.iter().flatten();
        Some(Self {
            node: spec.node_name.clone(),
            labels: pod.metadata.labels.unwrap_or_default(),
            claims: volumes()
                .filter_map(|it| Some(it.persistent_volume_claim.as_ref()?.claim_name.clone()))
                .collect(),
            ephemeral_claims: volumes()
                .filter(|it| it.ephemeral.is_some())
                .map(|it| format!("{name}-{}", it.name))
                .collect(),
            constraints: Constraints::of_pod(spec),
            is_running: status.phase.as_deref() != Some("Pending")
                && pod.metadata.deletion_timestamp.is_none(),
            is_ready: PodStatus::from(status).ready,
        })
    }
}
