//! What a cloud controller manager reads and changes in Node objects.

use serde_json::{Value as Json, json};

use super::cluster::KubeCluster;
use super::objects;
use super::store::{Key, Resource};

/// Key of the taint with which kubelets register if a cloud controller manager has to initialize
/// their node.
pub(crate) const UNINITIALIZED: &str = "node.cloudprovider.kubernetes.io/uninitialized";
/// End of the name of each cloud's image.
const IMAGE: &str = "cloud-controller-manager:";

/// A Node object that the controller has to look at.
pub(crate) struct CloudNode {
    pub(crate) name: String,
    pub(crate) provider_id: Option<String>,
    pub(crate) is_uninitialized: bool,
    pub(crate) is_ready: bool,
}

fn is_uninitialized(taint: &Json) -> bool {
    taint["key"] == UNINITIALIZED
}

impl KubeCluster {
    /// Returns the nodes that are not initialized or not ready. Returns none if no DaemonSet runs
    /// the controller.
    pub(crate) fn cloud_nodes(&self) -> Vec<CloudNode> {
        let store = self.store();
        // A container does not start while the Secret of one of its variables is missing.
        let has_value = |variable: &Json| {
            let source = &variable["valueFrom"]["secretKeyRef"];
            source["key"].as_str().is_none_or(|field| {
                let mut secrets = store.list(Resource::Secrets, Some("kube-system"));
                secrets.any(|(key, secret)| {
                    source["name"] == key.name && secret["data"][field].is_string()
                })
            })
        };
        let runs_controller = |set: &Json| {
            let container = &set["spec"]["template"]["spec"]["containers"][0];
            container["image"]
                .as_str()
                .is_some_and(|image| image.contains(IMAGE))
                && container["env"]
                    .as_array()
                    .into_iter()
                    .flatten()
                    .all(has_value)
        };
        if !store
            .list(Resource::DaemonSets, Some("kube-system"))
            .any(|(_, set)| runs_controller(set))
        {
            return Vec::new();
        }
        let nodes = store
            .list(Resource::Nodes, None)
            .map(|(key, node)| CloudNode {
                name: key.name.clone(),
                provider_id: node["spec"]["providerID"].as_str().map(str::to_owned),
                is_uninitialized: node["spec"]["taints"]
                    .as_array()
                    .is_some_and(|taints| taints.iter().any(is_uninitialized)),
                is_ready: objects::is_ready(node),
            });
        nodes
            .filter(|node| node.is_uninitialized || !node.is_ready)
            .collect()
    }

    /// Waits until [`KubeCluster::cloud_nodes`] returns some.
    pub(crate) async fn needs_cloud_controller(&self) {
        let mut changes = self.changes();
        while self.cloud_nodes().is_empty() {
            if changes.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    /// Sets the provider ID of a node and the label with its zone's ID, and removes the taint.
    pub(crate) fn initialize_node(&self, name: &str, provider_id: &str) {
        self.change(|store| {
            let Some(mut node) = store.get(&Key::node(name)).cloned() else {
                return;
            };
            node["spec"]["providerID"] = json!(provider_id);
            if let Some(path) = provider_id.strip_prefix("aws:///") {
                node["metadata"]["labels"]["topology.k8s.aws/zone-id"] =
                    json!(path.split('/').next());
            }
            if let Some(taints) = node["spec"]["taints"].as_array_mut() {
                taints.retain(|taint| !is_uninitialized(taint));
            }
            if let (true, Some(spec)) = (
                node["spec"]["taints"] == json!([]),
                node["spec"].as_object_mut(),
            ) {
                spec.shift_remove("taints");
            }
            store.put(Key::node(name), node);
        });
    }

    /// Deletes a Node object with its pods.
    pub(crate) fn delete_node(&self, name: &str) {
        // An error means that it is already deleted.
        let _ =
            self.change(|store| super::verbs::delete(store, &Key::node(name), &Json::Null, false));
    }
}
