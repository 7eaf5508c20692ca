//! Resources about the other nodes of the cluster, etcd and Kubernetes.

use serde_json::json;

use super::Outputs;
use crate::nodes::config::MachineConfig;
use crate::nodes::state::State;
use crate::nodes::state::resources::Spec;
use crate::nodes::state::{Node, Service};

/// The type of the resources that list the nodes of a cluster.
pub(crate) const MEMBERS: &str = "Members.cluster.talos.dev";

impl Outputs {
    fn members(&mut self, state: &State, node: &Node, key: &str) {
        // Without the discovery service, nodes know each other once they are registered in
        // Kubernetes. Stopped nodes stay members for 30 minutes.
        let known = |peer: &&Node| {
            let config = peer.config.as_ref();
            config.is_some_and(|config| config.cluster_key() == key)
                && (peer.instance.instance_id == node.instance.instance_id
                    || config.is_some_and(MachineConfig::uses_discovery_service)
                    || peer.ready.is_some())
        };
        let mut members: Vec<&Node> = state.nodes.values().filter(known).collect();
        members.sort_by_cached_key(|peer| peer.hostname());
        for peer in members {
            let control_plane = peer.is_control_plane();
            let hostname = peer.hostname();
            let kind = if control_plane {
                "controlplane"
            } else {
                "worker"
            };
            let system = format!("Talos ({})", peer.system.talos);
            let mut yaml = format!(
                "nodeId: {}\naddresses:\n    - {}\nhostname: {hostname}\nmachineType: {kind}\noperatingSystem: {system}\n",
                peer.node_id, peer.instance.private_ip
            );
            let mut proto = Spec::default()
                .text(1, &peer.node_id)
                .address(2, peer.instance.private_ip)
                .text(3, &hostname)
                .number(4, if control_plane { 2 } else { 3 })
                .text(5, &system);
            if control_plane {
                yaml.push_str("controlPlane:\n    port: 6443\n");
                proto = proto.nested(6, &Spec::default().number(1, 6443));
            }
            self.add(
                ("cluster", MEMBERS, "cluster.MemberController"),
                hostname,
                yaml,
                proto,
            );
        }
    }

    pub(super) fn cluster(&mut self, state: &State, node: &Node) {
        let Some(config) = &node.config else { return };
        let key = config.cluster_key();
        if state.member_listers.contains(&node.instance.instance_id) {
            self.members(state, node, key);
        }
        // Only while etcd is healthy (`internal/app/machined/pkg/controllers/etcd/member.go`): not
        // during a boot, and not as a learner.
        if let Some(data) = node.disk.etcd
            && node.service("etcd").is_some_and(Service::is_up)
        {
            let id = format!("{:016x}", data.member);
            self.add(
                (
                    "etcd",
                    "EtcdMembers.etcd.talos.dev",
                    "etcd.MemberController",
                ),
                "local",
                format!("memberID: {id}\n"),
                Spec::default().text(1, &id),
            );
        }
        if let Some(ready) = node.ready {
            let name = node.node_name();
            let kubernetes = state
                .reachable_kubernetes(key)
                .map(|cluster| &state.kubernetes[cluster]);
            let published = kubernetes.map(|cluster| cluster.published_fields(&name));
            let published = published.unwrap_or_else(|| json!({ "labels": {}, "annotations": {} }));
            let unschedulable = published["unschedulable"] == true;
            // JSON is valid YAML.
            let labels = &published["labels"];
            let annotations = &published["annotations"];
            self.add(
                (
                    "k8s",
                    "NodeStatuses.kubernetes.talos.dev",
                    "k8s.NodeStatusController",
                ),
                name.clone(),
                format!(
                    "nodename: {name}\nnodeReady: {ready}\nunschedulable: {unschedulable}\n\
                     labels: {labels}\nannotations: {annotations}\n"
                ),
                Spec::default()
                    .text(1, &name)
                    .flag(2, ready)
                    .flag(3, unschedulable),
            );
        }
        // Talos asks the node's own kubelet, also if the Kubernetes API is down.
        if node
            .service("kubelet")
            .is_some_and(|kubelet| kubelet.state == "Running")
        {
            for (component, pod) in &node.static_pods {
                self.add(
                    (
                        "k8s",
                        "StaticPodStatuses.kubernetes.talos.dev",
                        "k8s.KubeletStaticPodController",
                    ),
                    format!("kube-system/{component}-{}", node.node_name()),
                    // JSON is valid YAML.
                    format!("{}\n", pod.status(component, node.instance.private_ip)),
                    Spec::default(),
                );
            }
        }
    }
}
