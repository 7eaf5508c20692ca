//! Updates what follows from a change. It visits only the nodes that the change can affect, so that
//! a cluster can have hundreds.

use std::collections::BTreeSet;

use super::{Node, State, controllers};

const MACHINE_STATUS: (&str, &str, &str) =
    ("runtime", "MachineStatuses.runtime.talos.dev", "machine");

/// The facts about other nodes on which the status of a node depends.
#[derive(Default, PartialEq, Eq)]
pub(super) struct ApiServers {
    /// Whether the Kubernetes API responds, by etcd cluster.
    responding: Vec<bool>,
    /// The cluster key and the version of the CAs of each API server that runs.
    cas: BTreeSet<(String, u64)>,
}

impl State {
    /// Updates etcd leaders, the readiness that nodes know, COSI resources and mirror pods.
    pub(super) fn reconcile(&mut self) {
        let affected = self.take_affected_nodes();
        for cluster in 0..self.etcd.len() {
            let running = self.running_members(cluster);
            if let Some((active, voters)) = self.etcd[cluster].check_quorum(&running) {
                self.quorum_losses
                    .push(format!("only {active} of {voters} voting members run"));
            }
            self.etcd[cluster].elect(&running);
        }
        self.publish_root_cas();
        self.tokens.observe(self.nodes.control_plane());
        for id in &affected {
            self.connect_kubelet(id);
            self.update_readiness(id);
        }
        // A list of members depends on the readiness of all nodes.
        for id in &affected {
            self.publish_resources(id);
        }
        self.report_static_pods();
        self.record_availability(&affected);
        for node in affected.iter().filter_map(|id| self.nodes.get(id)) {
            node.changes.send_replace(());
        }
    }

    /// Returns the IDs of the nodes that the changes since the previous call can affect.
    fn take_affected_nodes(&mut self) -> BTreeSet<String> {
        let mut affected = self.nodes.take_changed();
        affected.extend(self.member_listers.iter().cloned());
        for kubernetes in &self.kubernetes {
            for name in kubernetes.take_changed_nodes() {
                affected.extend(self.nodes.named(&name).cloned());
            }
        }
        let api_servers = self.observe_api_servers();
        if api_servers != self.api_servers {
            self.api_servers = api_servers;
            affected.extend(self.nodes.keys().cloned());
        }
        affected
    }

    fn observe_api_servers(&self) -> ApiServers {
        let running = self.nodes.control_plane().filter(|node| node.api_server);
        let cas = running.filter_map(|node| {
            let cas = node.api_server_config.as_ref()?.kubernetes_cas();
            Some((node.cluster_key()?, cas.version()))
        });
        ApiServers {
            responding: (0..self.etcd.len())
                .map(|cluster| self.has_api_server(cluster))
                .collect(),
            cas: cas.collect(),
        }
    }

    fn update_readiness(&mut self, id: &str) {
        let ready = self
            .nodes
            .get(id)
            .and_then(|node| self.known_readiness(node));
        if let Some(node) = self.nodes.get_to_reconcile(id) {
            node.ready = ready;
            node.has_joined |= ready == Some(true);
        }
    }

    fn publish_resources(&mut self, id: &str) {
        let Some(node) = self.nodes.get(id).filter(|node| !node.powered_off) else {
            return;
        };
        let resources = controllers::resources(self, node);
        if let Some(node) = self.nodes.get_to_reconcile(id) {
            let (namespace, kind, name) = MACHINE_STATUS;
            let before = node.resources.version(namespace, kind, name);
            node.resources.update(resources);
            if node.resources.version(namespace, kind, name) != before {
                node.record_status_event();
            }
        }
    }

    /// Reports the static pods of all nodes to the Kubernetes API, as far as it responds.
    fn report_static_pods(&self) {
        for node in self
            .nodes
            .control_plane()
            .filter(|node| !node.powered_off && !node.static_pods.is_empty())
        {
            let cluster = node
                .cluster_key()
                .and_then(|key| self.reachable_kubernetes(&key));
            if let Some(cluster) = cluster.filter(|_| self.api_server_of(node).is_some()) {
                self.kubernetes[cluster].report_static_pods(
                    &node.node_name(),
                    node.instance.private_ip,
                    &node.static_pods,
                );
            }
        }
    }

    /// Returns whether a node's Node object is ready, as far as the node knows.
    fn known_readiness(&self, node: &Node) -> Option<bool> {
        let cluster_key = node.cluster_key()?;
        match self.reachable_kubernetes(&cluster_key) {
            Some(cluster) => self.kubernetes[cluster].is_ready(&node.node_name()),
            // Without an API, the node keeps what it knew.
            None => node.ready,
        }
    }
}
