//! What remains wrong or risky after the steps of a plan.

use std::collections::BTreeMap;
use std::time::Duration;

use planner::{NoRepair, NodeName, Observation, Warning};
use tf_provider::{Diagnostic, PlanContext};
use tokio::time::timeout;

use crate::cluster::access::keyring::Keyring;
use crate::cluster::model::ClusterModel;
use crate::cluster::observe::facts::Facts;
use crate::cluster::spec::cluster::Spec;
use crate::provider_data::ProviderData;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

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
    // The refresh has warned about the others.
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
            Warning::ZoneWithoutWorkers(_) => {}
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
            format!(
                "Nodes of cluster `{cluster}` run a newer Talos than {}",
                spec.talos_version()
            ),
            detail,
        );
    }
    if facts.is_some_and(|facts| {
        !facts.api_responds && facts.machines.iter().all(|machine| machine.talos.is_some())
    }) {
        let detail = "The plan cannot tell whether nodes are ready. Check that Terraform can \
                      reach `endpoint`.";
        warn(
            format!("The Kubernetes API of cluster `{cluster}` does not respond"),
            detail.to_owned(),
        );
    }
}

fn explain(reason: NoRepair) -> &'static str {
    match reason {
        NoRepair::OnlyMember => "it has the only copy of etcd's data",
        NoRepair::ControlPlane => "several control-plane nodes are unhealthy or missing",
        NoRepair::Pool => "more nodes of the pool are unhealthy than `max_unavailable` allows",
        NoRepair::Cluster => "too many other nodes are unhealthy",
    }
}

/// Names the volumes in zones that lose their last worker.
pub(super) async fn warn_about_volumes(
    cx: &PlanContext<ProviderData>,
    prior: &ClusterModel,
    keyring: &Keyring,
    warnings: &[Warning],
) {
    let zones: Vec<&str> = warnings
        .iter()
        .filter_map(|it| {
            if let Warning::ZoneWithoutWorkers(zone) = it {
                Some(zone.as_str())
            } else {
                None
            }
        })
        .collect();
    if zones.is_empty() {
        return;
    }
    let volumes = async {
        let (_, client) = keyring
            .connect(prior.load_balancer_endpoint.as_str()?)
            .ok()?;
        timeout(REQUEST_TIMEOUT, client.zonal_volumes())
            .await
            .ok()?
            .ok()
    };
    let claims: Vec<String> = match volumes.await {
        Some(volumes) => {
            let stranded = volumes.iter().filter(|volume| {
                volume
                    .zones
                    .iter()
                    .all(|zone| zones.contains(&zone.as_str()))
            });
            stranded
                .map(|volume| format!("- `{}`", volume.claim))
                .collect()
        }
        None => vec!["- unknown, because the Kubernetes API does not respond".to_owned()],
    };
    if !claims.is_empty() {
        cx.warn(Diagnostic::warning(format!("Volumes in `{}` will lose their last worker", zones.join("`, `"))).detail(format!(
            "Volumes cannot move to another zone, so the pods of these PersistentVolumeClaims will stay pending:\n\
             {}\n\nKeep a worker in each of these zones, or move the data first.",
            claims.join("\n")
        )));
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
