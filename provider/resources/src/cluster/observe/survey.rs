//! Reads the facts of a cluster. A node that does not respond is a fact too, so nothing waits for
//! it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime};

use clouds::tags::ADDRESS;
use clouds::{
    Cloud, Group, Groups, Machine, MachineRole, MachineStatus, RegionState, TargetHealth,
};
use planner::Holds;
use planner::listed::{Answer, Presence};
use talos::client::Client;
use talos::client::Clients;
use talos::kubernetes::{KubernetesClient, Node, Workloads};
use tf_provider::Diagnostic;
use tokio::time::timeout;

use super::addons::read_addons;
use super::etcd::{Candidate, EtcdReport, Membership};
use super::facts::{AddonFacts, Facts, GroupFacts, KubernetesFacts, MachineFacts, TalosFacts};
use super::holds::read_holds;
use super::journal::SavedNodes;
use super::talos_node::read_talos;
use super::workloads::WorkloadFacts;
use crate::cluster::access::listed::{CUSTOM_INSTALLER_TAG, STAGE_TAG, UUID_TAG, ask, entry_of};
use crate::cluster::access::machines::{
    BOOTSTRAP_TAG, CAS_TAG, DISK_TAG, DiskTag, GENERATION_TAG, INSTALLS_TAG, OUTDATED_TAINT,
    kubernetes_nodes_by_address, talos_address, talos_addresses,
};
use crate::cluster::spec::machine_config::NODE_LABEL;
use crate::cluster::spec::nodes::is_reserved;
use crate::diagnostics;

/// Timeout for requests. All nodes are asked at the same time.
const TIMEOUT: Duration = Duration::from_secs(5);

/// How long a machine must be unhealthy before it is replaced. With less patience, machines that
/// only reboot or recover by themselves would be deleted.
const UNHEALTHY_AFTER: Duration = Duration::from_mins(10);

/// The nodes by name, and the other objects as far as the API returns them.
type KubernetesObjects = (
    BTreeMap<String, Node>,
    Option<(Workloads, AddonFacts)>,
    Option<Holds>,
);

/// What the cloud says, and whom to ask for the rest.
pub(crate) struct Survey<'a> {
    pub(crate) machines: &'a [Machine],
    pub(crate) groups: &'a Groups,
    /// The machines that fail status checks, and since when.
    pub(crate) impaired: &'a BTreeMap<String, SystemTime>,
    /// The targets of the ingress load balancer.
    pub(crate) targets: &'a BTreeMap<String, TargetHealth>,
    /// Whether a machine is still starting while it has no public address.
    pub(crate) awaits_public_addresses: bool,
    pub(crate) talos: &'a Clients,
    /// `None` if the API cannot respond yet.
    pub(crate) kubernetes: Option<&'a KubernetesClient>,
    /// IDs of the machines that cannot respond yet.
    pub(crate) booting: &'a BTreeSet<String>,
    pub(crate) saved_nodes: &'a SavedNodes,
    /// The zones that nodes had before.
    pub(crate) zones: BTreeMap<String, String>,
}

/// Returns whether Kubernetes reports a node as not ready.
///
/// If no node is ready, none counts as down. The cluster may just have no CNI yet, and all its
/// nodes would be taken for broken.
pub(crate) fn is_down(node: &Node, nodes: &BTreeMap<String, Node>) -> bool {
    !node.ready && nodes.values().any(|node| node.ready)
}

impl Survey<'_> {
    /// Returns the facts, and a line for each node that does not respond.
    pub(crate) async fn read(self) -> (Facts, Vec<String>) {
        let asked = self
            .machines
            .iter()
            .filter(|machine| self.is_started(machine) && !self.booting.contains(&machine.id));
        let asked: &BTreeMap<String, &Machine> = &asked
            .filter_map(|machine| Some((talos_address(machine)?, machine)))
            .collect();
        let control_plane = talos_addresses(asked.values().copied(), MachineRole::ControlPlane);
        let (mut responses, reports, nodes) = tokio::join!(
            self.talos.each(asked.keys(), TIMEOUT, |client| async move {
                Ok(Box::pin(read_machine(&client, asked.get(client.address()).copied())).await)
            }),
            self.talos
                .each(&control_plane, TIMEOUT, |client| async move {
                    Box::pin(EtcdReport::read(&client)).await
                }),
            Box::pin(self.read_kubernetes()),
        );
        let api_responds = nodes.is_some();
        let (nodes, objects, holds) = nodes.unwrap_or_default();
        let (workloads, addons) = objects.unzip();
        let by_address = kubernetes_nodes_by_address(&nodes);

        let mut machines = Vec::new();
        let mut candidates = Vec::new();
        let mut silent = Vec::new();
        for machine in self.machines {
            let address = talos_address(machine).unwrap_or_default();
            let (answer, response) = responses.remove(&address).and_then(Result::ok).unzip();
            if let Some(Err(cause)) = &response {
                silent.push(format!("- {} ({address}): {cause}", machine.name()));
            }
            let talos = response.and_then(Result::ok);
            if machine.role == MachineRole::ControlPlane {
                candidates.push(Candidate {
                    address: machine.private_ip,
                    report: reports
                        .get(&address)
                        .filter(|_| talos.is_some())
                        .and_then(|report| report.as_ref().ok()),
                    has_voted: self
                        .saved_nodes
                        .get(&machine.id)
                        .is_some_and(|saved| saved.config.is_some()),
                });
            }
            let node = machine
                .private_ip
                .and_then(|ip| by_address.get(&ip).copied());
            machines.push(MachineFacts {
                answer: answer.flatten(),
                ..self.machine_facts(machine, talos, node, &nodes)
            });
        }
        let membership = Membership::of(&candidates);
        for (machine, (part, id)) in machines
            .iter_mut()
            .filter(|machine| machine.pool.is_none())
            .zip(membership.parts)
        {
            machine.etcd = Some(part);
            machine.member = id;
        }

        let registered: BTreeSet<&String> = machines
            .iter()
            .filter_map(|it| Some(&it.kubernetes.as_ref()?.name))
            .collect();
        let is_lost = |node: &Node| {
            node.labels.contains_key(NODE_LABEL) && !node.ready && !registered.contains(&node.name)
        };
        let facts = Facts {
            has_ready_nodes: nodes.values().any(|node| node.ready),
            has_lost_nodes: nodes.values().any(is_lost),
            machines,
            groups: self.groups.groups.iter().map(group_facts).collect(),
            detached: pools_with_detached_machines(self.groups),
            is_etcd_full: reports.values().flatten().any(|report| report.is_full),
            workloads: workloads
                .map(|it| WorkloadFacts::new(it, self.machines, self.groups, &by_address)),
            holds,
            addons: addons.unwrap_or_default(),
            attempted_paths: BTreeSet::new(),
            zones: self
                .zones
                .into_iter()
                .chain(self.machines.iter().map(|it| (it.name(), it.zone.clone())))
                .collect(),
            lost_members: membership.lost,
            api_responds,
        };
        (facts, silent)
    }

    async fn read_kubernetes(&self) -> Option<KubernetesObjects> {
        let client = self.kubernetes?;
        let nodes = timeout(TIMEOUT, client.nodes()).await.ok()?.ok()?;
        let objects = async { tokio::try_join!(client.workloads(&nodes), read_addons(client)) };
        let (objects, holds) = tokio::join!(objects, read_holds(client));
        if let Err(error) = &objects {
            tracing::warn!(%error, "cannot read the volumes, disruption budgets and add-ons");
        }
        if let Err(error) = &holds {
            tracing::warn!(%error, "cannot read the holds");
        }
        Some((nodes, objects.ok(), holds.ok()))
    }

    fn is_started(&self, machine: &Machine) -> bool {
        let has_address = !self.awaits_public_addresses
            || machine.public_ip.is_some()
            || machine.talos_address.is_some();
        machine.status == MachineStatus::Running && has_address
    }

    fn machine_facts(
        &self,
        machine: &Machine,
        talos: Option<TalosFacts>,
        node: Option<&Node>,
        nodes: &BTreeMap<String, Node>,
    ) -> MachineFacts {
        // Only the cloud and Kubernetes can declare a machine unhealthy. If Talos' silence counted,
        // a network problem on Terraform's side would replace healthy nodes.
        let down_since = node
            .filter(|node| is_down(node, nodes))
            .and_then(|node| node.ready_changed_at);
        let mut reports = self
            .impaired
            .get(&machine.id)
            .copied()
            .into_iter()
            .chain(down_since);
        let is_started = self.is_started(machine);
        let mut tags = machine.tags.clone();
        tags.retain(|key, _| {
            [
                BOOTSTRAP_TAG,
                INSTALLS_TAG,
                DISK_TAG,
                GENERATION_TAG,
                CAS_TAG,
                ADDRESS,
                STAGE_TAG,
                UUID_TAG,
                CUSTOM_INSTALLER_TAG,
            ]
            .contains(&key.as_str())
        });
        MachineFacts {
            id: machine.id.clone(),
            pool: (machine.role == MachineRole::Worker).then(|| machine.pool.clone()),
            index: machine.index,
            zone: machine.zone.clone(),
            machine_type: machine.machine_type.clone(),
            tags,
            is_started,
            is_unhealthy: is_started
                && reports.any(|since| {
                    since
                        .elapsed()
                        .is_ok_and(|duration| duration >= UNHEALTHY_AFTER)
                }),
            is_target: self.targets.contains_key(&machine.id),
            talos,
            kubernetes: node.map(|node| KubernetesFacts {
                name: node.name.clone(),
                is_down: is_down(node, nodes),
                is_drained: node.unschedulable && node.cordoned_by_drain,
                is_cordoned: node.unschedulable && !node.cordoned_by_drain,
                repels_pods: node.taints.iter().any(|taint| taint == OUTDATED_TAINT),
                lacks_provider_id: node.provider_id.is_none() && !node.uninitialized,
                labels: node
                    .labels
                    .clone()
                    .into_iter()
                    .filter(|(key, _)| is_reserved(key))
                    .collect(),
            }),
            etcd: None,
            member: None,
            unfinished: None,
            answer: None,
        }
    }
}

/// Reads a machine, or says why it cannot. A listed one must first prove to be the right one.
async fn read_machine(
    client: &Client,
    machine: Option<&Machine>,
) -> (Option<Answer>, Result<TalosFacts, String>) {
    let mut checked = None;
    if let Some((machine, entry)) = machine.zip(machine.and_then(entry_of)) {
        let (answer, cause) = ask(client, &entry, &machine.tags).await;
        if entry.presence(&answer) != Presence::Responds {
            return (Some(answer), Err(cause));
        }
        checked = Some(answer);
    }
    let facts = Box::pin(read_talos(client, machine.is_some_and(refers_to_boot))).await;
    (checked, facts.map_err(|error| error.kind.to_string()))
}

fn refers_to_boot(machine: &Machine) -> bool {
    machine.tags.contains_key(INSTALLS_TAG)
        || DiskTag::of(&machine.tags).is_some_and(|disk| !disk.grew_in.is_empty())
}

fn pools_with_detached_machines(groups: &Groups) -> BTreeSet<String> {
    let detaching = groups.groups.iter().filter(|group| group.detaching > 0);
    let detached = groups.detached.iter().map(|machine| &machine.pool);
    detached
        .chain(detaching.map(|group| &group.pool))
        .cloned()
        .collect()
}

fn group_facts(group: &Group) -> GroupFacts {
    GroupFacts {
        pool: group.pool.clone(),
        zone: group.zone.clone(),
        pool_zones: group.pool_zones.clone(),
        size: group.desired,
        max: group.size.max,
        revision: group.revision.clone(),
        machines: group
            .machines
            .iter()
            .map(|machine| (machine.revision.clone(), machine.machine_type.clone()))
            .collect(),
    }
}

/// Reads the targets of a region's ingress load balancer.
pub(crate) async fn ingress_targets(
    cloud: &dyn Cloud,
    region: &RegionState,
) -> Result<BTreeMap<String, TargetHealth>, Diagnostic> {
    let Some(ingress) = &region.ingress else {
        return Ok(BTreeMap::new());
    };
    let targets = cloud.targets(&ingress.target_group_ids).await;
    targets.map_err(|error| {
        diagnostics::read_error(
            "Cannot read the targets of the ingress load balancer",
            &error,
        )
    })
}
