//! State of all nodes and clusters. A single lock protects it, because what a node does depends on
//! other nodes.

mod availability;
mod controllers;
mod etcd;
mod events;
mod hardware;
mod kubelets;
mod node;
mod nodes;
mod reconcile;
mod resources;
mod snapshot;
mod static_pods;
mod status;
mod tokens;
mod volumes;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::watch;

pub use availability::Availability;
pub(crate) use availability::Recorder;
pub(crate) use controllers::{MEMBERS, provider_id};
pub(crate) use etcd::{EtcdCluster, Member, MemberError};
pub(crate) use events::service_health;
pub use hardware::{Content, HardDisk, Hardware};
pub(crate) use node::{Api, EtcdData, Node, Recovery, System};
pub(crate) use resources::Resources;
pub(crate) use snapshot::Snapshot;
pub(crate) use status::{Health, Service, Stage};

use super::versions;
use crate::kube_api::KubeCluster;
use crate::ledger::InjectionId;

/// Why a node has no API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BootFailure {
    /// The instance.
    pub instance_id: String,
    /// Talos' error message.
    pub message: String,
}

/// All nodes by instance ID, and their clusters.
#[derive(Default)]
pub(crate) struct State {
    pub(crate) nodes: nodes::Nodes,
    /// The nodes that a client has asked for the members of their cluster. Only these list them,
    /// because each change of any node changes the list.
    pub(crate) member_listers: BTreeSet<String>,
    api_servers: reconcile::ApiServers,
    /// etcd clusters. Nodes refer to them by index.
    pub(crate) etcd: Vec<EtcdCluster>,
    /// The Kubernetes objects in each etcd cluster.
    pub(crate) kubernetes: Vec<Arc<KubeCluster>>,
    pub(crate) violations: Vec<String>,
    /// Each time when an etcd cluster with several voters lost its quorum.
    pub(crate) quorum_losses: Vec<String>,
    /// Minimum size of etcd's database in bytes.
    pub(crate) etcd_size: usize,
    pub(crate) boot_failures: Vec<BootFailure>,
    /// Every machine config that a node received.
    pub(crate) configs: Vec<String>,
    /// Prefixes of the images that registries have lost.
    pub(crate) missing_images: BTreeMap<&'static str, InjectionId>,
    /// The fault with which nodes have no DNS server.
    pub(crate) dns_outage: Option<InjectionId>,
    /// Whether pods cannot reach those of other nodes. The nodes are still ready.
    pub(crate) drops_pod_traffic: bool,
    /// The termination message of the CNI plugin on nodes that boot, and its fault.
    pub(crate) cni_crash: Option<(&'static str, InjectionId)>,
    /// Whether nodes ignore connections from this computer's own address.
    pub(crate) isolated: bool,
    pub(crate) availability: Recorder,
    pub(crate) tokens: tokens::Tokens,
    /// Pods that a reboot has stopped without an eviction.
    pub(crate) interrupted_pods: Vec<String>,
    /// What was erased on machines that no cloud has created.
    pub(crate) erasures: Vec<String>,
}

impl State {
    /// Returns a node if it is still in this boot.
    pub(crate) fn in_boot(&mut self, id: &str, boot: u64) -> Option<&mut Node> {
        self.nodes
            .get_mut(id)
            .filter(|node| node.boot == boot && !node.powered_off)
    }

    /// Returns the node with this private or public address.
    pub(crate) fn node_at(&self, address: IpAddr) -> Option<&Node> {
        let IpAddr::V4(address) = address else {
            return None;
        };
        self.nodes.values().find(|node| {
            node.instance.private_ip == address || node.instance.public_ip == Some(address)
        })
    }

    /// Returns the running nodes of a cluster.
    pub(crate) fn cluster_nodes(&self, cluster_key: &str) -> impl Iterator<Item = &Node> {
        self.nodes
            .values()
            .filter(move |node| node.runs_in(cluster_key))
    }

    /// Returns the running control-plane nodes of a cluster.
    pub(crate) fn control_plane(&self, cluster_key: &str) -> impl Iterator<Item = &Node> {
        self.nodes
            .control_plane()
            .filter(move |node| node.runs_in(cluster_key))
    }

    /// Returns the oldest minor version of the API servers that nodes of a cluster run.
    pub(crate) fn oldest_api_server(&self, cluster_key: &str) -> Option<u32> {
        let pods = self
            .control_plane(cluster_key)
            .filter_map(|node| node.static_pods.get("kube-apiserver"));
        pods.map(|pod| versions::minor(&pod.version)).min()
    }

    /// Returns the members of an etcd cluster that run.
    pub(crate) fn running_members(&self, cluster: usize) -> BTreeSet<u64> {
        self.nodes
            .control_plane()
            .filter(|node| {
                !node.powered_off
                    && node
                        .service("etcd")
                        .is_some_and(|etcd| etcd.state == "Running")
            })
            .filter_map(|node| {
                node.disk
                    .etcd
                    .filter(|data| data.cluster == cluster && !node.etcd_removed)
            })
            .map(|data| data.member)
            .collect()
    }

    /// Whether an etcd cluster can elect a leader.
    pub(crate) fn has_quorum(&self, cluster: usize) -> bool {
        self.etcd[cluster].has_quorum(&self.running_members(cluster))
    }

    /// Returns the cluster and member ID of a node's own etcd, if it runs.
    pub(crate) fn local_etcd(&self, id: &str) -> Option<EtcdData> {
        let data = self.nodes.get(id)?.disk.etcd?;
        self.running_members(data.cluster)
            .contains(&data.member)
            .then_some(data)
    }

    /// Returns the etcd cluster that answers a node: its own, or that of another control-plane
    /// node.
    pub(crate) fn reachable_etcd(&self, id: &str) -> Option<usize> {
        if let Some(local) = self.local_etcd(id)
            && self.has_quorum(local.cluster)
        {
            return Some(local.cluster);
        }
        self.etcd_with_quorum(&self.nodes.get(id)?.cluster_key()?)
    }

    /// Returns the first etcd cluster of a cluster that has a quorum.
    pub(crate) fn etcd_with_quorum(&self, cluster_key: &str) -> Option<usize> {
        (0..self.etcd.len())
            .find(|index| self.etcd[*index].cluster_key == cluster_key && self.has_quorum(*index))
    }

    /// Returns the Kubernetes cluster whose API answers.
    pub(crate) fn reachable_kubernetes(&self, cluster_key: &str) -> Option<usize> {
        (0..self.etcd.len()).find(|index| {
            self.etcd[*index].cluster_key == cluster_key && self.has_api_server(*index)
        })
    }

    fn has_api_server(&self, cluster: usize) -> bool {
        let serves = |node: &Node| {
            node.api_server
                && !node.powered_off
                && node.disk.etcd.is_some_and(|data| data.cluster == cluster)
        };
        self.has_quorum(cluster) && self.nodes.control_plane().any(serves)
    }

    /// Returns the Kubernetes cluster of a node and the name of its Node object, if the API
    /// responds.
    pub(crate) fn kubernetes_of(&self, id: &str) -> Option<(Arc<KubeCluster>, String)> {
        let node = self.nodes.get(id)?;
        let cluster = self.reachable_kubernetes(&node.cluster_key()?)?;
        Some((Arc::clone(&self.kubernetes[cluster]), node.node_name()))
    }

    /// Records the pods on a node that nobody has evicted before the node stops them.
    pub(crate) fn interrupt_pods(&mut self, id: &str) {
        let pods = self
            .kubernetes_of(id)
            .map(|(cluster, node)| cluster.workloads_on(&node));
        self.interrupted_pods.extend(pods.unwrap_or_default());
    }

    /// Stops everything on a node immediately.
    pub(crate) fn power_off(&mut self, id: &str) {
        if let Some(node) = self.nodes.get_mut(id) {
            node.power_off();
        }
    }

    /// Records that a node stays without an API.
    pub(crate) fn record_boot_failure(&mut self, failure: BootFailure) {
        self.violations
            .push(format!("{}: {}", failure.instance_id, failure.message));
        self.boot_failures.push(failure);
    }
}

/// The state, and notifications about its changes.
#[derive(Default)]
pub(crate) struct SharedState {
    state: Mutex<State>,
    changes: watch::Sender<()>,
}

impl SharedState {
    /// Locks the state for reading. Changes need [`SharedState::update`].
    pub(crate) fn read(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes the state and everything that depends on it.
    pub(crate) fn update<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.read();
        let result = change(&mut state);
        state.reconcile();
        drop(state);
        self.changes.send_replace(());
        result
    }

    /// Waits until the function returns a value. It is called after every change.
    pub(crate) async fn wait_for<T>(&self, condition: impl FnMut(&State) -> Option<T>) -> T {
        self.wait(self.changes.subscribe(), condition).await
    }

    /// Waits until the function returns a value. It is called after every change of one node.
    pub(crate) async fn wait_for_node<T>(
        &self,
        id: &str,
        mut condition: impl FnMut(&Node) -> Option<T>,
    ) -> T {
        self.wait(self.subscribe(id), |state| condition(state.nodes.get(id)?))
            .await
    }

    async fn wait<T>(
        &self,
        mut changes: watch::Receiver<()>,
        mut condition: impl FnMut(&State) -> Option<T>,
    ) -> T {
        loop {
            changes.borrow_and_update();
            if let Some(value) = condition(&self.read()) {
                return value;
            }
            if changes.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    /// Returns a receiver that is notified after every change of a node. It is closed if the node
    /// does not exist.
    pub(crate) fn subscribe(&self, id: &str) -> watch::Receiver<()> {
        match self.read().nodes.get(id) {
            Some(node) => node.changes.subscribe(),
            None => watch::channel(()).1,
        }
    }
}
