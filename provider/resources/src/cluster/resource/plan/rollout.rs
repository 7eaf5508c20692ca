//! Puts the planner's steps into `rollout`.
//!
//! Terraform plans again during the apply, when all values are known. So the limit also holds for
//! steps that the saved plan could not show, and `rollout` must come out the same both times.

use std::collections::BTreeSet;

use planner::{Action, Approval, Plan, Step};
use talos::config::Edit;
use tf_provider::{Diagnostic, PlanContext, Value};

use super::config_changes::ConfigChanges;
use super::limit::{check_limit, disruption};
use crate::cluster::model::{ClusterModel, Rollout};
use crate::provider_data::ProviderData;
use crate::values::list_value;

/// Sets `rollout` to at least one step. `description` is their numbered list.
pub(super) fn plan_rollout(
    cx: &PlanContext<ProviderData>,
    (steps, changes): (&Plan, &ConfigChanges),
    approval: &Approval,
    description: &str,
    prior: &ClusterModel,
    plan: &mut ClusterModel,
) -> Result<(), Diagnostic> {
    let rebooted = nodes(steps, Action::reboots);
    let deleted = nodes(steps, Action::deletes);
    let pools = Vec::from_iter(approval.pools());
    let interrupts_api = steps.steps.iter().any(|step| step.interrupts_api);
    let disruption = disruption(steps, approval);
    check_limit(cx, plan, disruption, description)?;

    // Without the number, Terraform would hide the lines that the last update also had.
    let number = Rollout::next_number(&prior.rollout);
    let mut lines: Vec<String> = Vec::new();
    for line in description.lines() {
        match lines.last_mut().filter(|_| line.starts_with(' ')) {
            Some(step) => *step = format!("{}. {}", step.trim_end_matches('.'), line.trim()),
            None => lines.push(format!("Rollout {number}, step {line}")),
        }
    }
    let paths = |edit| list_value(&Vec::from_iter(changes.paths(edit)));
    plan.rollout = Value::Known(Rollout {
        number: number.into(),
        disruption: disruption.as_str().into(),
        steps: list_value(&lines),
        rebooted_nodes: list_value(&rebooted),
        deleted_nodes: list_value(&deleted),
        rolled_pools: list_value(&pools),
        added_paths: paths(Edit::Add),
        changed_paths: paths(Edit::Change),
        removed_paths: paths(Edit::Remove),
        interrupts_api: interrupts_api.into(),
        irreversible: steps.steps.iter().any(|step| step.is_irreversible).into(),
        ..Rollout::empty(&prior.rollout)
    });
    Ok(())
}

/// Returns the names of the nodes to which such an action happens, sorted.
fn nodes(steps: &Plan, matches: fn(Action) -> bool) -> Vec<String> {
    let mut nodes = BTreeSet::new();
    for planned in &steps.steps {
        if let Step::Nodes {
            action, targets, ..
        } = &planned.step
            && matches(*action)
        {
            nodes.extend(targets.iter().map(|target| &target.node));
        }
    }
    nodes.into_iter().map(ToString::to_string).collect()
}
