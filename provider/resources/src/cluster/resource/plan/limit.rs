//! Enforces `max_disruption`, without blocking the repair of etcd.

use planner::{Action, Approval, Observation, Plan, Step};
use provider_requests::{Disruption, MAX_DISRUPTION};
use tf_provider::{Diagnostic, PlanContext, path};

use crate::cluster::model::ClusterModel;
use crate::provider_data::ProviderData;

/// The steps that an apply runs.
pub(super) enum Allowed {
    /// They reach the spec, or they exceed the limit and [`check_limit`] refuses them.
    All(Plan),
    /// They repair etcd. The apply then fails, because the next step exceeds the limit.
    First(Plan),
}

fn limits(
    cx: &PlanContext<ProviderData>,
    plan: &ClusterModel,
) -> [(&'static str, Option<Disruption>); 2] {
    let configured = plan
        .max_disruption
        .as_str()
        .and_then(|text| text.parse().ok());
    [
        ("max_disruption", configured),
        (MAX_DISRUPTION, cx.provider_data.safeguards.max_disruption),
    ]
}

/// Returns the most that the steps do to running nodes.
pub(super) fn disruption(steps: &Plan, approval: &Approval) -> Disruption {
    let any = |matches: fn(Action) -> bool| {
        let mut all = steps.steps.iter();
        all.any(|it| matches!(&it.step, Step::Nodes { action, .. } if matches(*action)))
    };
    if any(Action::deletes) || !approval.pools().is_empty() {
        Disruption::Replace
    } else if any(Action::drains) || steps.steps.iter().any(|it| it.interrupts_api) {
        Disruption::Reboot
    } else {
        Disruption::None
    }
}

/// Holds back the steps above the limit, if other steps are worth an apply without them.
pub(super) fn hold_back(
    cx: &PlanContext<ProviderData>,
    plan: &ClusterModel,
    (spec, observed): (&planner::Spec, &Observation),
    steps: Plan,
) -> Allowed {
    let limit = limits(cx, plan)
        .into_iter()
        .filter_map(|(_, limit)| limit)
        .min();
    let limit = limit.unwrap_or(Disruption::Replace);
    let fits = |steps: &Plan| disruption(steps, &Approval::of(observed, steps)) <= limit;
    if fits(&steps) {
        return Allowed::All(steps);
    }
    // Nobody has asked for the replacement of unhealthy nodes, so it blocks nothing else.
    let without_repairs = Observation {
        deferred_repairs: observed.machines.iter().map(|it| it.id.clone()).collect(),
        ..observed.clone()
    };
    let mut first = planner::plan(spec, &without_repairs).unwrap_or_else(|_| steps.clone());
    if fits(&first) && !first.steps.is_empty() {
        return Allowed::All(first);
    }
    let replacement = first
        .steps
        .iter()
        .position(|it| it.step.begins_replacement());
    first.steps.truncate(replacement.unwrap_or(usize::MAX));
    while !fits(&first) {
        first.steps.pop();
    }
    if first
        .steps
        .iter()
        .any(|it| repairs_etcd(observed, &it.step))
    {
        Allowed::First(first)
    } else {
        Allowed::All(steps)
    }
}

fn repairs_etcd(observed: &Observation, step: &Step) -> bool {
    match step {
        Step::RemoveLostMembers => true,
        Step::Create { nodes, .. } => nodes.iter().any(|new| {
            new.node.is_control_plane() && observed.former_zones.contains_key(&new.node)
        }),
        Step::Nodes {
            action: Action::Start,
            targets,
            ..
        } => targets.iter().any(|target| target.node.is_control_plane()),
        _ => false,
    }
}

/// Refuses more disruption than the resource or the environment allows.
pub(super) fn check_limit(
    cx: &PlanContext<ProviderData>,
    plan: &ClusterModel,
    needed: Disruption,
    description: &str,
) -> Result<(), Diagnostic> {
    let exceeded: Vec<String> = limits(cx, plan)
        .into_iter()
        .filter(|(_, limit)| limit.is_some_and(|limit| limit < needed))
        .map(|(name, _)| format!("`{name}`"))
        .collect();
    if exceeded.is_empty() {
        return Ok(());
    }
    let settings = exceeded.join(" and ");
    let summary = format!(
        "The changes to cluster `{}` exceed {settings}",
        plan.id.display()
    );
    let detail = format!(
        "{description}\n\nThe cluster was not changed. To allow this, set {settings} to `{}`.",
        needed.as_str()
    );
    Err(Diagnostic::error(summary)
        .detail(detail)
        .at(path!("max_disruption")))
}
