//! Whether kubelets and API servers accept the certificates of each other, and which CA the pods
//! get.

use super::{Node, Service, State};
use crate::nodes::config::{Cas, MachineConfig};

impl State {
    /// Returns the configs of the API servers that run in the cluster of a node.
    fn api_servers<'s>(&'s self, node: &'s Node) -> impl Iterator<Item = &'s MachineConfig> {
        let nodes = node
            .config
            .iter()
            .flat_map(|config| self.control_plane(config.cluster_key()));
        nodes
            .filter(|node| node.api_server)
            .filter_map(|node| node.api_server_config.as_ref())
    }

    /// Returns the CAs of an API server that the kubelet of a node can use. Talos deletes a client
    /// certificate whose CA the node no longer accepts (`refreshKubeletCerts`), and the kubelet
    /// then uses the bootstrap token.
    pub(crate) fn api_server_of<'s>(&'s self, node: &'s Node) -> Option<&'s Cas> {
        self.api_servers(node)
            .map(MachineConfig::kubernetes_cas)
            .find(|server| node.can_use(server))
    }

    /// Gives a running kubelet its client certificate. It is a violation if a worker can use none
    /// of the API servers.
    pub(super) fn connect_kubelet(&mut self, id: &str) {
        let has_kubelet = |node: &&Node| node.service("kubelet").is_some_and(Service::is_up);
        let Some(node) = self.nodes.get(id).filter(has_kubelet) else {
            return;
        };
        if let Some(server) = self.api_server_of(node) {
            let ca = node.kubelet_ca().or(server.issuing.as_ref()).cloned();
            if let Some(node) = self.nodes.get_to_reconcile(id) {
                node.kubelet_has_synced = true;
                node.disk.kubelet_ca = ca;
            }
        } else if !node.is_control_plane() && self.api_servers(node).next().is_some() {
            let text = format!(
                "the kubelet of `{id}` and the API servers do not accept the CAs of each other"
            );
            if !self.violations.contains(&text) {
                self.violations.push(text);
            }
        }
    }

    /// Publishes the issuing CA of the leading controller manager. The leader changes as late as
    /// possible.
    pub(super) fn publish_root_cas(&self) {
        for (index, kubernetes) in self.kubernetes.iter().enumerate() {
            let nodes = self.nodes.control_plane().filter(|node| {
                node.api_server && node.disk.etcd.is_some_and(|data| data.cluster == index)
            });
            let cas = nodes.filter_map(|node| {
                Some(
                    node.api_server_config
                        .as_ref()?
                        .kubernetes_authority()?
                        .certificate,
                )
            });
            kubernetes.publish_root_ca(&cas.collect::<Vec<_>>());
        }
    }
}

impl Node {
    fn kubelet_ca(&self) -> Option<&rustls_pki_types::CertificateDer<'static>> {
        let accepted = &self.config.as_ref()?.kubernetes_cas().accepted;
        self.disk
            .kubelet_ca
            .as_ref()
            .filter(|ca| accepted.contains(ca))
    }

    fn can_use(&self, server: &Cas) -> bool {
        self.config
            .as_ref()
            .is_some_and(|config| config.kubernetes_cas().trusts(server))
            && self
                .kubelet_ca()
                .is_none_or(|ca| server.accepted.contains(ca))
    }
}
