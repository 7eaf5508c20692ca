//! A cluster that was imported after it had lost its control plane. Only those nodes know most of
//! its attributes, so the state has just enough to replace or destroy it.

use tf_provider::{Diagnostic, PlanContext, Value};

use crate::cluster::execute::refusals::how_to_restore;
use crate::cluster::model::{ClusterModel, Rollout};
use crate::provider_data::ProviderData;

impl ClusterModel {
    /// Every configuration has the block, so only such an import leaves it out of the state.
    pub(super) fn was_imported_without_control_plane(&self) -> bool {
        self.control_plane.is_null()
    }
}

pub(super) fn explain(name: &str, severity: fn(String) -> Diagnostic) -> Diagnostic {
    severity(format!(
        "Cluster `{name}` was imported without control-plane nodes"
    ))
    .detail(format!(
        "It cannot be repaired, and an apply changes only `deletion_protection`. Destroy it, or \
         replace it:\n\n{}",
        how_to_restore(None)
    ))
}

/// Plans an update that the apply refuses. The plan itself must succeed, because Terraform also
/// plans an update before a `-replace`.
pub(super) fn plan(cx: &PlanContext<ProviderData>, prior: &ClusterModel, plan: &mut ClusterModel) {
    let warning = explain(prior.name.display(), Diagnostic::warning);
    plan.rollout = Rollout::refused(&prior.rollout, warning.summary()).into();
    plan.nodes = Value::unknown();
    // The import has guessed them, and a difference would replace the cluster without a request.
    plan.pod_cidr = prior.pod_cidr.clone();
    plan.service_cidr = prior.service_cidr.clone();
    cx.warn(warning);
}
