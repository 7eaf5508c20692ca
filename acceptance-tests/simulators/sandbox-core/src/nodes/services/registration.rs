//! Registration of a node in Kubernetes, with the labels, annotations and taints from its machine
//! config.

use std::collections::BTreeMap;

use crate::kube_api::{KubeCluster, NodeRegistration, UNINITIALIZED};
use crate::nodes::config::MachineConfig;
use crate::nodes::runtime::Runtime;
use crate::nodes::state::{Node, State};

const CONTROL_PLANE: &str = "node-role.kubernetes.io/control-plane";
const NO_CNI: &str = "container runtime network not ready: NetworkReady=false \
                      reason:NetworkPluginNotReady message:Network plugin returns error: cni \
                      plugin not initialized";

/// Creates the Node object. Returns false if the Kubernetes API does not answer.
pub(super) fn register(state: &State, id: &str) -> bool {
    with_kubernetes(state, id, KubeCluster::register_node)
}

/// Updates the Node object after a config change.
pub(crate) fn update(runtime: &Runtime, id: &str) {
    runtime.state.update(|state| {
        let Some(ready) = state.nodes.get(id).and_then(|node| node.ready) else {
            return false;
        };
        with_kubernetes(state, id, |cluster, mut registration| {
            if ready {
                registration.ready = true;
                "KubeletReady".clone_into(&mut registration.reason);
                "kubelet is posting ready status".clone_into(&mut registration.message);
            }
            cluster.register_node(registration);
        })
    });
}

/// Calls the function with the node's Kubernetes cluster. Returns false if the API does not answer.
pub(super) fn with_kubernetes(
    state: &State,
    id: &str,
    call: impl FnOnce(&KubeCluster, NodeRegistration),
) -> bool {
    let Some((registration, cluster_key)) = state.nodes.get(id).and_then(|node| {
        let config = node.config.as_ref()?;
        state.api_server_of(node)?;
        Some((registration(node, config), config.cluster_key()))
    }) else {
        return false;
    };
    let Some(cluster) = state.reachable_kubernetes(cluster_key) else {
        return false;
    };
    call(&state.kubernetes[cluster], registration);
    true
}

/// Returns what the kubelet and Talos write into the Node object.
fn registration(node: &Node, config: &MachineConfig) -> NodeRegistration {
    let is_control_plane = config.is_control_plane();
    let mut labels = config.registration_labels();
    let mut taints = config.registration_taints();
    let mut annotations =
        BTreeMap::from([("cluster.talos.dev/node-id".to_owned(), node.node_id.clone())]);
    let talos_taints: Vec<(String, String, String)> = config
        .node_taints()
        .into_iter()
        .map(|(key, value)| match value.rsplit_once(':') {
            Some((value, effect)) => (key, value.to_owned(), effect.to_owned()),
            None => (key, String::new(), value),
        })
        .collect();
    // On workers, Talos uses the kubelet's credentials. The NodeRestriction plugin rejects the
    // whole update if it contains taints or most labels in Kubernetes' own domains.
    if is_control_plane
        || (talos_taints.is_empty() && config.node_labels().keys().all(|key| kubelet_may_set(key)))
    {
        labels.extend(config.node_labels());
        annotations.extend(config.node_annotations());
        taints.extend(talos_taints);
    }
    if is_control_plane {
        labels.insert(CONTROL_PLANE.to_owned(), String::new());
        if !config.schedules_on_control_planes()
            && !taints.iter().any(|(key, _, _)| key == CONTROL_PLANE)
        {
            taints.push((
                CONTROL_PLANE.to_owned(),
                String::new(),
                "NoSchedule".to_owned(),
            ));
        }
    }
    if config.external_cloud_provider() {
        taints.push((
            UNINITIALIZED.to_owned(),
            "true".to_owned(),
            "NoSchedule".to_owned(),
        ));
    }
    NodeRegistration {
        name: node.node_name(),
        labels,
        annotations,
        taints,
        internal_ip: node.instance.address_in(&config.kubelet_subnets()),
        // Only a cloud controller manager knows these.
        external_ip: None,
        provider_id: None,
        kubelet_version: node.kubelet_version.clone(),
        ready: false,
        reason: "KubeletNotReady".to_owned(),
        message: NO_CNI.to_owned(),
    }
}

/// Whether the NodeRestriction plugin lets a kubelet set this label.
fn kubelet_may_set(key: &str) -> bool {
    const ALLOWED: &[&str] = &[
        "kubernetes.io/hostname",
        "kubernetes.io/arch",
        "kubernetes.io/os",
        "beta.kubernetes.io/arch",
        "beta.kubernetes.io/os",
        "beta.kubernetes.io/instance-type",
        "topology.kubernetes.io/region",
        "topology.kubernetes.io/zone",
        "failure-domain.beta.kubernetes.io/region",
        "failure-domain.beta.kubernetes.io/zone",
        "node.kubernetes.io/instance-type",
    ];
    let Some((domain, _)) = key.split_once('/') else {
        return true;
    };
    let is_in = |suffix: &str| domain == suffix || domain.ends_with(&format!(".{suffix}"));
    if is_in("node-restriction.kubernetes.io") {
        return false;
    }
    (!is_in("kubernetes.io") && !is_in("k8s.io"))
        || is_in("kubelet.kubernetes.io")
        || is_in("node.kubernetes.io")
        || ALLOWED.contains(&key)
}

#[cfg(test)]
mod tests {
    use super::kubelet_may_set;

    #[test]
    fn kubelets_cannot_set_role_labels() {
        assert!(kubelet_may_set("inferadb.com/pool"));
        assert!(kubelet_may_set("topology.kubernetes.io/zone"));
        assert!(kubelet_may_set("node.kubernetes.io/lifecycle"));
        assert!(!kubelet_may_set("node-role.kubernetes.io/worker"));
        assert!(!kubelet_may_set("x.node-restriction.kubernetes.io/a"));
    }
}
