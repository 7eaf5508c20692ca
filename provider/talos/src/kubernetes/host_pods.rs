//! The pods in the network of their nodes. They start without a CNI, so the CNI's own pods are
//! among them.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1 as corev1;
use kube::{Api, api::ListParams};

use super::{Error, KubernetesClient, Node, NodeScope, PodStatus, pods::is_static};

/// Where the agent of a CNI installs its plugin and its config.
const CNI_FOLDERS: [&str; 2] = ["/opt/cni/bin", "/etc/cni/net.d"];

/// A label that Kubernetes gives to the pods of DaemonSets, and to no others.
const DAEMON_SET_LABEL: &str = "pod-template-generation";

/// A pod with `hostNetwork` that is not ready, and is no static pod.
pub(crate) struct HostPod {
    /// `NAMESPACE/NAME`.
    pub(crate) name: String,
    pub(crate) node: String,
    pub(crate) is_of_daemon_set: bool,
    /// Whether other pods on its node need it for their network.
    pub(crate) is_network_agent: bool,
    pub(crate) status: PodStatus,
}

impl HostPod {
    fn if_unready(pod: corev1::Pod) -> Option<Self> {
        if is_static(&pod) {
            return None;
        }
        let spec = pod.spec.filter(|spec| spec.host_network == Some(true))?;
        let status = pod.status.unwrap_or_default();
        if matches!(status.phase.as_deref(), Some("Succeeded" | "Failed")) {
            return None;
        }
        let mut owners = pod.metadata.owner_references.iter().flatten();
        let is_of_daemon_set = owners.any(|owner| owner.kind == "DaemonSet");
        let installs_cni = (spec.volumes.iter().flatten())
            .filter_map(|volume| volume.host_path.as_ref())
            .any(|folder| CNI_FOLDERS.contains(&folder.path.trim_end_matches('/')));
        Some(Self {
            name: format!("{}/{}", pod.metadata.namespace?, pod.metadata.name?),
            node: spec.node_name?,
            is_of_daemon_set,
            is_network_agent: is_of_daemon_set && installs_cni,
            status: Some(PodStatus::from(status)).filter(|status| !status.ready)?,
        })
    }
}

impl KubernetesClient {
    /// Returns the pods with `hostNetwork` that are not ready, except static pods.
    pub(crate) async fn unready_host_pods(
        &self,
        scope: NodeScope<'_>,
    ) -> Result<Vec<HostPod>, Error> {
        self.select_host_pods(scope, None).await
    }

    /// Like [`KubernetesClient::unready_host_pods`], but the API leaves out the pods of DaemonSets.
    /// So the response does not grow with the number of nodes.
    pub(crate) async fn unready_host_operators(&self) -> Result<Vec<HostPod>, Error> {
        let labels = format!("!{DAEMON_SET_LABEL}");
        self.select_host_pods(NodeScope::All, Some(&labels)).await
    }

    async fn select_host_pods(
        &self,
        scope: NodeScope<'_>,
        labels: Option<&str>,
    ) -> Result<Vec<HostPod>, Error> {
        let api: &Api<corev1::Pod> = &self.api_of_all_namespaces();
        let on_node = match scope {
            NodeScope::All => None,
            NodeScope::One(name) => Some(format!("spec.nodeName={name}")),
        };
        let list = |field: Option<&str>| {
            let fields: Vec<&str> = field.into_iter().chain(on_node.as_deref()).collect();
            let parameters = ListParams {
                field_selector: (!fields.is_empty()).then(|| fields.join(",")),
                label_selector: labels.map(str::to_owned),
                ..ListParams::default()
            };
            let call = || "list pods with hostNetwork".to_owned();
            self.list_as(call, api, parameters, HostPod::if_unready)
        };
        let (pods, _) = match list(Some("spec.hostNetwork=true")).await {
            // Kubernetes has this selector since v1.28.
            Err(error) if error.code() == Some(400) => list(None).await,
            result => result,
        }?;
        Ok(pods)
    }

    /// Like [`KubernetesClient::nodes`], but [`Node::network_problem`] also covers the agents of
    /// the CNI. A node is ready once its agent has written a config file, even if the agent then
    /// crashes. Not every CNI taints the node, and Cilium only does so once its operator runs.
    pub async fn nodes_with_networks(
        &self,
        scope: NodeScope<'_>,
    ) -> Result<BTreeMap<String, Node>, Error> {
        let mut nodes = self.nodes_in(scope).await?;
        let pods = self.unready_host_pods(scope).await?;
        for pod in pods.into_iter().filter(|pod| pod.is_network_agent) {
            let Some(node) = nodes.get_mut(&pod.node) else {
                continue;
            };
            let problem = match (pod.status.failure, pod.status.waiting) {
                (Some(failure), _) => failure.summary(),
                (None, Some(waiting)) => format!("waits: {waiting}"),
                (None, None) => "is not ready".to_owned(),
            };
            node.network_problem = Some(format!("pod `{}` {problem}", pod.name));
        }
        Ok(nodes)
    }
}

/// Returns why the CNI reports that pods on a node get no network.
pub(super) fn network_problem(node: &corev1::Node) -> Option<String> {
    let conditions = node.status.iter().flat_map(|it| &it.conditions);
    let mut taints = node.spec.iter().flat_map(|it| &it.taints).flatten();
    let condition = conditions
        .flatten()
        .find(|it| it.type_ == "NetworkUnavailable" && it.status == "True")
        .map(|_| "it has the condition `NetworkUnavailable`".to_owned());
    // Users can give the taint of Cilium another prefix.
    let taint = taints.find(|taint| taint.key.ends_with("agent-not-ready"));
    condition.or_else(|| Some(format!("it has the taint `{}`", taint?.key)))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn a_ready_node_can_be_without_a_network() {
        let problem = |taint: &str, unavailable: &str| {
            let conditions = json!([
                { "type": "Ready", "status": "True" },
                { "type": "NetworkUnavailable", "status": unavailable },
            ]);
            let spec = json!({ "taints": [{ "key": taint, "effect": "NoSchedule" }] });
            let node = json!({ "spec": spec, "status": { "conditions": conditions } });
            Node::from(serde_json::from_value::<corev1::Node>(node).unwrap()).problem()
        };
        assert_eq!(problem("dedicated", "False"), None);
        assert_eq!(
            problem("node.cilium.io/agent-not-ready", "False").unwrap(),
            "has no network: it has the taint `node.cilium.io/agent-not-ready`"
        );
        assert_eq!(
            problem("dedicated", "True").unwrap(),
            "has no network: it has the condition `NetworkUnavailable`"
        );
    }

    #[test]
    fn only_a_daemon_set_that_installs_a_cni_is_a_network_agent() {
        let is_agent = |owner: &str, path: &str| {
            let owner = json!({ "apiVersion": "apps/v1", "kind": owner, "name": "a", "uid": "1" });
            let volume = json!({ "name": "a", "hostPath": { "path": path } });
            let pod: Value = json!({
                "metadata": { "namespace": "a", "name": "b", "ownerReferences": [owner] },
                "spec": { "nodeName": "c", "hostNetwork": true, "volumes": [volume] },
            });
            let pod = HostPod::if_unready(serde_json::from_value(pod).unwrap());
            pod.unwrap().is_network_agent
        };
        assert!(is_agent("DaemonSet", "/etc/cni/net.d/"));
        assert!(!is_agent("DaemonSet", "/proc"));
        assert!(!is_agent("ReplicaSet", "/opt/cni/bin"));
    }
}
