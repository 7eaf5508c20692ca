//! Finds and deletes unhealthy machines: those that the cloud's status checks or Kubernetes report. The steps after it create new
//! ones.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime};

use clouds::{Cloud, Machine, MachineRole};
use talos::kubernetes::Node;
use talos::secrets::SecretsBundle;
use tf_provider::{Diagnostic, Diagnostics};
use tokio::time::{Instant, timeout};

use super::availability::max_unavailable;
use super::cluster_context::ClusterContext;
use super::credentials::kubernetes_client;
use super::desired::DesiredNode;
use super::machines::by_id;
use super::model::ClusterModel;
use super::remove_node::remove_node;
use super::unfinished_nodes::stranded_learners;
use crate::diagnostics;
use crate::ownership;

/// How long a machine must be unhealthy before it is replaced. Some recover by themselves.
pub(super) const UNHEALTHY_AFTER: Duration = Duration::from_mins(10);

/// Timeout for the Kubernetes API during a plan.
const PLAN_TIMEOUT: Duration = Duration::from_secs(5);

/// Timeout for the Kubernetes API during an apply.
const APPLY_TIMEOUT: Duration = Duration::from_mins(2);

/// What tells whether a node is healthy.
pub(super) struct Instance {
    /// ID of the machine, for the cloud's status checks.
    id: String,
    /// Address of the Kubernetes node.
    private_ip: Option<String>,
}

/// Returns the instances in a state, by node name. Stopped ones have no address, and the next apply starts them.
pub(super) fn instances(state: &ClusterModel) -> BTreeMap<String, Instance> {
    let instance = |node: &super::model::Node| {
        Some(Instance { id: node.instance_id.as_str()?.to_owned(), private_ip: node.private_ip.as_str().map(str::to_owned) })
    };
    let nodes = state.nodes.known().into_iter().flatten();
    nodes.filter_map(|(name, node)| Some((name.clone(), instance(node.known()?)?))).collect()
}

/// Returns the Kubernetes nodes of the cluster in a state. Empty if Terraform cannot reach the API, which does not mean that the
/// nodes are unhealthy.
pub(super) async fn kubernetes_nodes(state: &ClusterModel, secrets: Option<&SecretsBundle>) -> BTreeMap<String, Node> {
    let endpoint = state.endpoint.as_str().filter(|_| state.status.as_str() == Some(ownership::READY));
    let client = endpoint.zip(secrets).and_then(|(endpoint, secrets)| kubernetes_client(endpoint, secrets).ok());
    match client {
        Some(client) => timeout(PLAN_TIMEOUT, client.nodes()).await.ok().and_then(Result::ok).unwrap_or_default(),
        None => BTreeMap::new(),
    }
}

/// Returns since when Kubernetes has reported the node with this address as not ready. Without a CNI, no node is ready, and none
/// counts.
fn not_ready_since(nodes: &BTreeMap<String, Node>, address: &str) -> Option<SystemTime> {
    let node = super::machines::kubernetes_node_at(address, nodes)?;
    node.ready_changed_at.filter(|_| !node.ready && nodes.values().any(|node| node.ready))
}

/// The unhealthy nodes of a cluster.
#[derive(Default)]
pub(super) struct Unhealthy {
    /// Names of the nodes to replace.
    pub(super) replace: BTreeSet<String>,
    /// Names of the others by the reason why they are not replaced.
    keep: BTreeMap<&'static str, Vec<String>>,
}

impl Unhealthy {
    /// Returns a warning about the nodes that are not replaced.
    pub(super) fn warning(&self, cluster: &str) -> Option<Diagnostic> {
        let list = |(reason, names): (&&str, &Vec<String>)| format!("- {}: {reason}", names.join(", "));
        let lines: Vec<String> = self.keep.iter().map(list).collect();
        (!lines.is_empty()).then(|| {
            Diagnostic::warning(format!("Unhealthy nodes of cluster `{cluster}` are not replaced")).detail(format!(
                "The cloud or Kubernetes has reported these nodes as unhealthy for ten minutes:\n{}\n\nFind out why. To repair a node, reboot its machine. To replace a worker, \
                 terminate its machine and apply.",
                lines.join("\n")
            ))
        })
    }
}

/// Returns the names of the nodes that the cloud or Kubernetes has reported as unhealthy for ten minutes.
pub(super) async fn unhealthy_nodes(
    cloud: &dyn Cloud,
    instances: &BTreeMap<String, Instance>,
    nodes: &BTreeMap<String, Node>,
) -> clouds::Result<BTreeSet<String>> {
    let impaired = cloud.impaired_machines().await?;
    let now = SystemTime::now();
    let is_unhealthy = |Instance { id, private_ip }: &Instance| {
        let by_kubernetes = private_ip.as_ref().and_then(|address| not_ready_since(nodes, address));
        let reports = impaired.get(id).copied().into_iter().chain(by_kubernetes);
        reports.filter_map(|since| now.duration_since(since).ok()).any(|duration| duration >= UNHEALTHY_AFTER)
    };
    Ok(instances.iter().filter(|(_, instance)| is_unhealthy(instance)).map(|(name, _)| name.clone()).collect())
}

/// Decides which unhealthy nodes to replace: one control-plane node if all others are healthy, and up to `max_unavailable`
/// workers of each pool. If there are more, the cause is probably another one, and all of them stay.
pub(super) fn nodes_to_replace(
    plan: &ClusterModel,
    planned: &BTreeMap<String, DesiredNode>,
    instances: &BTreeMap<String, Instance>,
    unhealthy: &BTreeSet<String>,
) -> Unhealthy {
    let exists = |name: &String| instances.contains_key(name);
    select(planned, &|pool| max_unavailable(plan, pool), &exists, &|name| exists(name) && unhealthy.contains(name))
}

fn select(
    planned: &BTreeMap<String, DesiredNode>,
    max_unavailable: &dyn Fn(&str) -> usize,
    exists: &dyn Fn(&String) -> bool,
    is_unhealthy: &dyn Fn(&String) -> bool,
) -> Unhealthy {
    let mut groups: BTreeMap<(MachineRole, &str), Vec<&String>> = BTreeMap::new();
    for (name, node) in planned {
        groups.entry((node.role, node.pool.as_str())).or_default().push(name);
    }
    let mut result = Unhealthy::default();
    let mut has_too_many = false;
    for ((role, pool), names) in groups {
        let unhealthy: Vec<String> = names.iter().copied().filter(|name| is_unhealthy(name)).cloned().collect();
        if unhealthy.is_empty() {
            continue;
        }
        let others_exist = names.iter().all(|name| exists(name));
        let reason = match role {
            MachineRole::ControlPlane if names.len() == 1 => Some("it has the only copy of etcd's data"),
            MachineRole::ControlPlane if unhealthy.len() > 1 || !others_exist => {
                Some("several control-plane nodes are unhealthy or missing")
            }
            MachineRole::Worker if unhealthy.len() > max_unavailable(pool) => {
                Some("more nodes of the pool are unhealthy than `max_unavailable` allows")
            }
            _ => None,
        };
        has_too_many |= reason.is_some() && unhealthy.len() > 1;
        match reason {
            Some(reason) => result.keep.entry(reason).or_default().extend(unhealthy),
            None => result.replace.extend(unhealthy),
        }
    }
    if has_too_many && !result.replace.is_empty() {
        let others = std::mem::take(&mut result.replace).into_iter();
        result.keep.entry("too many other nodes are unhealthy").or_default().extend(others);
    }
    result
}

/// Returns whether the plan has shown that the apply may replace the machine of a node. Stopped machines are only started.
pub(super) fn may_be_replaced(prior: &ClusterModel, plan: &ClusterModel, name: &str) -> bool {
    plan.node(name).is_some_and(|node| node.instance_id.is_unknown()) && prior.node(name).is_some_and(|node| !node.is_stopped())
}

/// Drains and deletes unhealthy machines, and removes them from `existing`.
pub(super) async fn delete_unhealthy(
    cluster_context: &ClusterContext<'_>,
    prior: &ClusterModel,
    plan: &ClusterModel,
    existing: &mut Vec<Machine>,
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let is_planned = |name: &String| may_be_replaced(prior, plan, name);
    if !existing.iter().any(|machine| is_planned(&machine.name())) {
        return Ok(());
    }
    let instance = |machine: &Machine| Instance {
        id: machine.id.clone(),
        private_ip: machine.private_ip.map(|address| address.to_string()),
    };
    let instances: BTreeMap<String, Instance> = existing.iter().map(|machine| (machine.name(), instance(machine))).collect();
    let operation = cluster_context.operation(deadline)?;
    let soon = operation.with_deadline(operation.deadline.min(Instant::now() + APPLY_TIMEOUT));
    let nodes = soon.list_kubernetes_nodes().await.unwrap_or_default();
    let failed = |error: clouds::Error| diagnostics::apply_error("Cannot read the status checks of the nodes", &error);
    let mut unhealthy = unhealthy_nodes(cluster_context.cloud(), &instances, &nodes).await.map_err(failed)?;
    let cloud = cluster_context.region_context.region_id.cloud_region.provider_type;
    unhealthy.extend(stranded_learners(cloud, Some(cluster_context.configs.secrets()), existing).await);
    let unhealthy = nodes_to_replace(plan, cluster_context.planned, &instances, &unhealthy);
    for name in unhealthy.replace.iter().filter(|name| is_planned(name)) {
        let Some(index) = existing.iter().position(|machine| machine.name() == *name) else { continue };
        let machine = existing.remove(index);
        tracing::info!(node = name, instance = machine.id, "replacing the unhealthy node");
        Box::pin(remove_node(cluster_context, plan, &machine, &by_id(existing.iter()), deadline)).await?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns nodes with these names, of which `control-plane-…` are control-plane nodes and all others workers.
    fn nodes(names: &[&str]) -> BTreeMap<String, DesiredNode> {
        let node = |name: &str| DesiredNode {
            role: if name.starts_with("control-plane-") { MachineRole::ControlPlane } else { MachineRole::Worker },
            pool: name.rsplit_once('-').map(|(pool, _)| pool.to_owned()).unwrap_or_default(),
            block_index: 0,
            in_group: false,
            index: 0,
            machine_type: "large".to_owned(),
            disk_size: 50,
            disk_type: clouds::DEFAULT_DISK_TYPE.to_owned(),
            zones: Vec::new(),
            labels: BTreeMap::new(),
            annotations: BTreeMap::new(),
            taints: Vec::new(),
            patches: Vec::new(),
        };
        names.iter().map(|name| ((*name).to_owned(), node(name))).collect()
    }

    /// Returns the nodes that are replaced.
    fn replaced(nodes: &BTreeMap<String, DesiredNode>, unhealthy: &[&str], missing: &[&str]) -> Vec<String> {
        let result =
            select(nodes, &|pool| if pool == "large" { 2 } else { 1 }, &|name| !missing.contains(&name.as_str()), &|name| {
                unhealthy.contains(&name.as_str())
            });
        let kept: usize = result.keep.values().map(Vec::len).sum();
        assert_eq!(result.replace.len() + kept, unhealthy.len());
        assert_eq!(result.warning("demo").is_some(), kept > 0);
        result.replace.into_iter().collect()
    }

    #[test]
    fn replaces_a_control_plane_node_only_if_all_others_are_healthy() {
        let three = nodes(&["control-plane-0", "control-plane-1", "control-plane-2"]);
        assert_eq!(replaced(&three, &["control-plane-0"], &[]), ["control-plane-0"]);
        assert!(replaced(&three, &["control-plane-0", "control-plane-1"], &[]).is_empty());
        assert!(replaced(&three, &["control-plane-0"], &["control-plane-1"]).is_empty());
    }

    #[test]
    fn never_replaces_a_single_control_plane_node() {
        assert!(replaced(&nodes(&["control-plane-0", "general-0"]), &["control-plane-0"], &[]).is_empty());
    }

    #[test]
    fn replaces_at_most_max_unavailable_workers_of_a_pool() {
        let workers = nodes(&["control-plane-0", "general-0", "general-1"]);
        assert_eq!(replaced(&workers, &["general-1"], &["general-0"]), ["general-1"]);
        assert!(replaced(&workers, &["general-0", "general-1"], &[]).is_empty());
        let workers = nodes(&["control-plane-0", "large-0", "large-1", "large-2"]);
        assert_eq!(replaced(&workers, &["large-0", "large-2"], &[]), ["large-0", "large-2"]);
        assert!(replaced(&workers, &["large-0", "large-1", "large-2"], &[]).is_empty());
    }

    #[test]
    fn replaces_nothing_if_too_many_nodes_are_unhealthy() {
        let all = nodes(&["control-plane-0", "control-plane-1", "control-plane-2", "general-0", "general-1", "large-0"]);
        assert!(replaced(&all, &["general-0", "general-1", "large-0"], &[]).is_empty());
        assert!(replaced(&all, &["control-plane-0", "control-plane-1", "large-0"], &[]).is_empty());
        assert_eq!(replaced(&all, &["control-plane-0", "large-0"], &[]), ["control-plane-0", "large-0"]);
    }
}
