//! Plans for clusters whose nodes have patches that the state lacks: write-only ones, or those that
//! an import has left out.

use planner::Approval;
use tf_provider::{Diagnostic, Diagnostics, PlanContext, Value, path};

use super::steps::plan_steps;
use crate::cluster::model::{ClusterModel, Rollout};
use crate::cluster::resource::semantic_equality::with_prior_configs;
use crate::cluster::state::private::ClusterPrivate;
use crate::provider_data::ProviderData;

/// Returns `has_unstored_patches` after a plan is applied.
pub(super) fn planned(plan: &ClusterModel) -> Value<bool> {
    if plan.control_plane.is_unknown()
        || plan.worker_pool.is_unknown()
        || plan.write_only_patches().any(Value::is_unknown)
    {
        return Value::unknown();
    }
    let mut lists = plan.write_only_patches().filter_map(Value::known);
    lists.any(|patches| !patches.is_empty()).into()
}

/// Plans the steps of an update, unless they would remove patches that the configuration does not
/// mention.
pub(super) async fn plan_update(
    cx: &PlanContext<ProviderData>,
    private: Option<&ClusterPrivate>,
    (prior, config): (&ClusterModel, &ClusterModel),
    plan: &mut ClusterModel,
) -> Result<Option<Approval>, Diagnostics> {
    let has_unstored = planned(plan);
    let may_lack_patches = prior.has_unstored_patches()
        && has_unstored.is_known()
        && plan.write_only_patches().next().is_none();
    if may_lack_patches && !plan.has_patches_beyond(prior) {
        return leave_nodes_alone(cx, prior, plan).map(|()| None);
    }
    plan.has_unstored_patches = has_unstored;
    let approval = plan_steps(cx, private, prior, plan).await?;
    if may_lack_patches && approval.is_some() {
        cx.warn(
            Diagnostic::warning("The configured patches replace those that the state lacks")
                .detail("Check that they include all secrets and manifests that the nodes need."),
        );
    }
    // Without steps, the nodes already run what is configured. So the patches that an import has
    // left out need not be stored now.
    if prior.has_unstored_patches() && approval.is_none() && !plan.nodes.is_unknown() {
        let unchanged = ClusterModel {
            has_unstored_patches: prior.has_unstored_patches.clone(),
            nodes: prior.nodes.clone(),
            rollout: prior.rollout.clone(),
            ..plan.stored()
        };
        if with_prior_configs(config, prior, unchanged) == *prior {
            plan.clone_from(prior);
        }
    }
    Ok(approval)
}

/// Allows only what needs no machine config: the configuration has no patch beyond the state.
fn leave_nodes_alone(
    cx: &PlanContext<ProviderData>,
    prior: &ClusterModel,
    plan: &mut ClusterModel,
) -> Result<(), Diagnostics> {
    let explain = |diagnostic: Diagnostic| {
        diagnostic
            .detail(
                "The nodes have patches that are neither in the state nor in the configuration: \
                 write-only ones, or those that an import has left out because they can be secret. \
                 Add them to `config_patches_wo`. To remove them from the nodes, set \
                 `config_patches_wo = []`.",
            )
            .at(path!("config_patches_wo"))
    };
    if !plan.changes_only_settings_of(prior) {
        return Err(explain(Diagnostic::error(
            "Cannot change the cluster without all its patches",
        ))
        .into());
    }
    let summary = "The nodes were not checked";
    if cx.provider_data.safeguards.strict_refresh {
        return Err(explain(Diagnostic::error(summary)).into());
    }
    cx.warn(explain(Diagnostic::warning(summary)));
    if plan.stored() != *prior {
        plan.rollout = Rollout::empty(&prior.rollout).into();
    }
    Ok(())
}
