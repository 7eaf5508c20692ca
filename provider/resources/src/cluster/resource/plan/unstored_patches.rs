//! Plans for clusters whose nodes have patches that the state lacks: write-only ones, or those that
//! an import has left out.

use std::collections::BTreeSet;

use planner::Approval;
use tf_provider::{Diagnostic, Diagnostics, PlanContext, Set, Value, path};

use super::steps::plan_steps;
use crate::cluster::model::ClusterModel;
use crate::cluster::model::patch_blocks::{Block, BlockPatches};
use crate::cluster::resource::semantic_equality::with_prior_configs;
use crate::cluster::state::private::ClusterPrivate;
use crate::provider_data::ProviderData;

/// Returns `unstored_patches` after a plan is applied.
pub(super) fn planned(plan: &ClusterModel) -> Value<Set<String>> {
    let mut pools = plan.worker_pool.known().into_iter().flatten();
    if plan.control_plane.is_unknown()
        || plan.worker_pool.is_unknown()
        || pools.any(|pool| pool.name.is_unknown())
        || plan.patch_blocks().any(|it| it.write_only.is_unknown())
    {
        return Value::unknown();
    }
    let blocks = plan
        .patch_blocks()
        .filter(|it| it.write_only.known().is_some_and(|list| !list.is_empty()));
    Value::Known(blocks.map(|it| it.block.write_only()).collect())
}

/// Returns `unstored_patches` of the state. A listed machine takes the entries of its pool and its
/// own block with it when it moves.
fn after_moves(
    prior: &ClusterModel,
    plan: &ClusterModel,
    private: Option<&ClusterPrivate>,
) -> BTreeSet<String> {
    fn blocks_of<'m>(model: &'m ClusterModel, node: &String) -> Option<[Block<'m>; 2]> {
        let mut blocks = model.machine_blocks().into_iter();
        let block = blocks.find(|it| it.node.as_ref() == Some(node))?;
        Some([
            Block::of_pool(block.pool?),
            Block::Machine(block.pool?, block.index?),
        ])
    }
    let before = prior.unstored();
    let mut after = before.clone();
    for (entry, _) in private.map_or_default(|it| it.machines.listed()) {
        let former = prior
            .name_of(&entry.id.0)
            .filter(|name| **name != entry.node);
        let former = former.and_then(|name| blocks_of(prior, name));
        let pairs = former
            .into_iter()
            .flatten()
            .zip(blocks_of(plan, &entry.node).into_iter().flatten());
        let with_patches = pairs.filter(|(former, _)| before.contains(&former.write_only()));
        after.extend(with_patches.map(|(_, block)| block.write_only()));
    }
    after
}

/// Returns the attributes `config_patches_wo` that a plan must have before it can change nodes.
fn missing(prior: &ClusterModel, plan: &ClusterModel, unstored: &BTreeSet<String>) -> Vec<String> {
    let lists = prior.patch_blocks().filter_map(|it| it.stored.known());
    let existing: Vec<_> = lists.flatten().collect();
    // What an import has left out can also return in `config_patches`.
    let has_more = |it: &BlockPatches<'_>| {
        let mut patches = it.stored.known().into_iter().flatten();
        !it.write_only.is_null()
            || it.stored.is_unknown()
            || patches.any(|patch| !existing.contains(&patch))
    };
    // An import cannot tell one patch for all nodes from the same patch in each block.
    let all_have_more = plan
        .patch_blocks()
        .all(|it| it.block == Block::Cluster || has_more(&it));
    plan.patch_blocks()
        .filter(|it| {
            let is_replaced = has_more(it) || (it.block == Block::Cluster && all_have_more);
            (unstored.contains(&it.block.write_only()) && it.write_only.is_null())
                || (unstored.contains(&it.block.left_out()) && !is_replaced)
        })
        .map(|it| it.block.write_only())
        .collect()
}

/// Plans the steps of an update, unless they would remove patches that the configuration does not
/// mention.
pub(super) async fn plan_update(
    cx: &PlanContext<ProviderData>,
    private: Option<&ClusterPrivate>,
    (prior, config): (&ClusterModel, &ClusterModel),
    plan: &mut ClusterModel,
) -> Result<Option<Approval>, Diagnostics> {
    let unstored = planned(plan);
    let missing = missing(prior, plan, &after_moves(prior, plan, private));
    if unstored.is_known() && !missing.is_empty() {
        return leave_nodes_alone(cx, &missing, prior, plan).map(|()| None);
    }
    let before = prior.unstored();
    plan.unstored_patches = unstored;
    let approval = plan_steps(cx, private, prior, plan).await?;
    // Without steps, the nodes already run what is configured. So the patches that an import has
    // left out need not be stored now.
    if !before.is_empty() && approval.is_none() && !plan.drift.is_unknown() {
        let unchanged = ClusterModel {
            unstored_patches: prior.unstored_patches.clone(),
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

/// Allows only what needs no machine config: the configuration lacks patches that nodes have.
fn leave_nodes_alone(
    cx: &PlanContext<ProviderData>,
    missing: &[String],
    prior: &ClusterModel,
    plan: &ClusterModel,
) -> Result<(), Diagnostics> {
    let attributes = missing.join("`, `");
    let explain = |diagnostic: Diagnostic| {
        diagnostic
            .detail(format!(
                "The nodes have patches that are neither in the state nor in the configuration: \
                 write-only ones, or those that an import has left out because they can be secret. \
                 Add them to `{attributes}`. To remove them from the nodes, set \
                 `config_patches_wo = []` in the same place."
            ))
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
    Ok(())
}
