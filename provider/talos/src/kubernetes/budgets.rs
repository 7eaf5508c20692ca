//! Which evictions PodDisruptionBudgets refuse (`pkg/registry/core/pod/storage/eviction.go` of
//! Kubernetes).

use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::core::{Selector, SelectorExt as _};

use super::workload_pod::WorkloadPod;

pub(super) struct Budget {
    pub(super) namespace: String,
    pub(super) name: String,
    selector: Selector,
    pub(super) allows_disruptions: bool,
    allows_unready: bool,
}

impl Budget {
    /// Returns `None` for a budget without a valid selector, which covers no pod.
    pub(super) fn new(budget: PodDisruptionBudget) -> Option<Self> {
        let spec = budget.spec?;
        let selector = Selector::try_from(spec.selector?).ok()?;
        let status = budget.status.unwrap_or_default();
        Some(Self {
            namespace: budget.metadata.namespace?,
            name: budget.metadata.name?,
            selector,
            allows_disruptions: status.disruptions_allowed > 0,
            allows_unready: spec.unhealthy_pod_eviction_policy.as_deref() == Some("AlwaysAllow")
                || (status.desired_healthy > 0 && status.current_healthy >= status.desired_healthy),
        })
    }
}

/// Returns those budgets of a pod's namespace that keep it from an eviction. Several budgets for
/// one pod always do.
pub(super) fn blocking<'a>(budgets: &[&'a Budget], pod: &WorkloadPod) -> Vec<&'a Budget> {
    let mut covering = budgets.to_vec();
    covering.retain(|budget| pod.is_running && budget.selector.matches(&pod.labels));
    match covering[..] {
        [only] if only.allows_disruptions || (!pod.is_ready && only.allows_unready) => Vec::new(),
        _ => covering,
    }
}
