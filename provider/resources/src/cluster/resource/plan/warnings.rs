//! What remains wrong or risky after the steps of a plan.

use std::collections::BTreeMap;

use planner::{NoRepair, NodeName, Objections, Observation, Plan, Warning};
use tf_provider::{Diagnostic, PlanContext};

use crate::cluster::execute::objections::held_nodes;
use crate::cluster::execute::refusals::{
    FREE_SPACE, bullets, how_to_regain_quorum, how_to_unblock,
};
use crate::cluster::observe::facts::Facts;
use crate::cluster::spec::cluster::Spec;
use crate::provider_data::ProviderData;

pub(super) fn warn_about_result(
    cx: &PlanContext<ProviderData>,
    spec: &Spec,
    warnings: &[Warning],
    facts: Option<&Facts>,
) {
    let cluster = &spec.id.name;
    let warn =
        |summary: String, detail: String| cx.warn(Diagnostic::warning(summary).detail(detail));
    let mut not_repaired: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    let mut down = Vec::new();
    let mut newer = Vec::new();
    // Warn only about nodes that respond. The refresh has already warned about the others.
    let responds = |node: &NodeName| {
        facts
            .into_iter()
            .flat_map(|facts| &facts.machines)
            .any(|it| it.talos.is_some() && it.node() == *node)
    };
    for warning in warnings {
        match warning {
            Warning::NotRepaired(reason, node) => not_repaired
                .entry(explain(*reason))
                .or_default()
                .push(node.to_string()),
            Warning::Down(node) => down.extend(responds(node).then(|| node.to_string())),
            Warning::NewerTalos(node, version) => newer.push(format!("- {node}: v{version}")),
            Warning::MajorityInZone(zone) => warn(
                format!("Zone `{zone}` has the majority of etcd in cluster `{cluster}`"),
                "If this zone fails, the Kubernetes API is down. Spread the control plane over \
                 three zones. To move its nodes out of a zone, remove that from `zones`."
                    .to_owned(),
            ),
            Warning::NoWorkers => warn(
                format!("Cluster `{cluster}` will have no workers"),
                "The apply deletes the last one, so pods stay pending. To keep them running, \
                 increase `count` or `min` of a pool."
                    .to_owned(),
            ),
            Warning::NoQuorum => warn(
                format!("Cluster `{cluster}` may have lost its etcd quorum"),
                how_to_regain_quorum(spec),
            ),
            Warning::EtcdFull => warn(
                format!("etcd of cluster `{cluster}` has no space"),
                FREE_SPACE.to_owned(),
            ),
            Warning::LostVolume(_) | Warning::BlockingBudget(_) | Warning::RevokedCas(_) => {}
        }
    }
    let lines: Vec<String> = not_repaired
        .iter()
        .map(|(reason, names)| format!("- {}: {reason}", names.join(", ")))
        .collect();
    if !lines.is_empty() {
        let detail = format!(
            "The cloud or Kubernetes has reported these nodes as unhealthy for ten minutes:\n\
             {}\n\n\
             Find out why. To repair a node, reboot its machine. To replace it, increase its number in `node_generations`.",
            lines.join("\n")
        );
        warn(
            format!("Unhealthy nodes of cluster `{cluster}` are not replaced"),
            detail,
        );
    }
    if !down.is_empty() {
        let detail = format!(
            "Kubernetes or etcd reports a problem with {}. Check them with `talosctl health`.",
            down.join(", ")
        );
        warn(
            format!("Nodes of cluster `{cluster}` are not ready"),
            detail,
        );
    }
    if !newer.is_empty() {
        let detail = format!(
            "{}\n\nNodes are not downgraded. Set `talos_version` to their version.",
            newer.join("\n")
        );
        warn(
            format!("Nodes of cluster `{cluster}` run a newer Talos than configured"),
            detail,
        );
    }
}

fn explain(reason: NoRepair) -> &'static str {
    match reason {
        NoRepair::OnlyMember => "it has the only copy of etcd's data",
        NoRepair::LocalVolume => "it has a local volume that `accept_volume_loss` does not list",
        NoRepair::ControlPlane => "several control-plane nodes are unhealthy or missing",
        NoRepair::Pool => "more nodes of the pool are unhealthy than `max_unavailable` allows",
        NoRepair::Listed => "an apply resets a machine only if you remove its block",
        NoRepair::NotPlanned => "`max_disruption` or `INFERADB_MAX_DISRUPTION` does not allow it",
        NoRepair::Cluster => "too many other nodes are unhealthy",
    }
}

/// Names the volumes that the steps give up, the budgets and holds that block them, and revoked CAs.
pub(super) fn warn_about_workloads(
    cx: &PlanContext<ProviderData>,
    spec: &Spec,
    plan: &Plan,
    facts: &Facts,
) {
    let cluster = &spec.id;
    let warn =
        |summary: String, detail: String| cx.warn(Diagnostic::warning(summary).detail(detail));
    let mut claims = Vec::new();
    let mut budgets = Vec::new();
    let mut reset = Vec::new();
    for warning in &plan.warnings {
        match warning {
            Warning::LostVolume(claim) => claims.push(claim),
            Warning::BlockingBudget(name) => budgets.push(name),
            Warning::RevokedCas(node) => reset.push(node),
            _ => {}
        }
    }
    if !claims.is_empty() {
        let detail = format!(
            "`accept_volume_loss` allows that for these claims:\n{}\n\n\
             Their pods stay pending until you delete the claims. Local volumes lose their data.",
            bullets(claims)
        );
        warn(
            format!("Volumes of cluster `{cluster}` will lose their last node"),
            detail,
        );
    }
    if !budgets.is_empty() {
        warn(
            format!("Disruption budgets block the changes to cluster `{cluster}`"),
            how_to_unblock(budgets),
        );
    }
    let holds: Objections = (plan.steps.iter().rev())
        .flat_map(|planned| planned.awaited_holds.clone())
        .collect();
    if !holds.is_empty() {
        cx.warn(held_nodes(&cluster.name, &holds, Diagnostic::warning));
    }
    if !reset.is_empty() {
        let detail = format!(
            "These nodes accept CAs that are no longer in use, so revoked credentials can work on \
             them:\n{}\n\n\
             A reset causes this, because it restores the user data from the time of the rotation. \
             Apply now to remove the CAs. To get new user data, increase `node_generations`.",
            bullets(reset)
        );
        warn(
            format!("Nodes of cluster `{cluster}` accept revoked CAs"),
            detail,
        );
    }
    if facts.workloads.is_none()
        && plan
            .steps
            .iter()
            .any(|planned| planned.step.deletes_nodes())
    {
        let detail = "The Kubernetes API does not return them. The apply checks them before it \
                      deletes a node. Only while the API is down, it replaces a broken \
                      control-plane node without that check.";
        warn(
            format!("Cannot check the volumes and disruption budgets of cluster `{cluster}`"),
            detail.to_owned(),
        );
    }
}

/// Warns about a raised generation that a machine already has: from an interrupted apply, or
/// because it was used before.
pub(super) fn warn_about_generations(
    cx: &PlanContext<ProviderData>,
    spec: &Spec,
    prior: Option<&Spec>,
    observed: &Observation,
) {
    for planner::Machine {
        node, generation, ..
    } in observed
        .machines
        .iter()
        .filter(|machine| machine.generation > 0)
    {
        let configured = |spec: &Spec| spec.node_generations.get(&node.to_string()).copied();
        if configured(spec) > prior.and_then(configured) && configured(spec) <= Some(*generation) {
            let detail = format!(
                "To replace that machine too, use a number above {generation} in \
                 `node_generations`."
            );
            cx.warn(
                Diagnostic::warning(format!(
                    "Node `{node}` already has a machine of generation {generation}"
                ))
                .detail(detail),
            );
        }
    }
}
