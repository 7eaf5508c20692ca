//! Cordons of nodes, and the pods that a reboot would interrupt.

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};

use super::cluster::KubeCluster;
use super::store::{Key, Resource};

/// Annotation of nodes that Talos has cordoned (`AnnotationCordonedKey` in
/// `pkg/machinery/constants`).
const CORDONED_BY_TALOS: &str = "talos.dev/cordoned";

impl KubeCluster {
    /// Whether a node is cordoned.
    pub fn is_cordoned(&self, node: &str) -> bool {
        self.store()
            .get(&Key::node(node))
            .is_some_and(|node| node["spec"]["unschedulable"] == true)
    }

    /// Returns what Talos publishes of a Node object: whether it is cordoned, its labels and its
    /// annotations.
    pub(crate) fn published_fields(&self, node: &str) -> Json {
        let store = self.store();
        let node = store.get(&Key::node(node)).unwrap_or(&Json::Null);
        let map = |field: &str| {
            Some(node["metadata"][field].clone())
                .filter(Json::is_object)
                .unwrap_or_else(|| json!({}))
        };
        json!({
            "unschedulable": node["spec"]["unschedulable"] == true,
            "labels": map("labels"),
            "annotations": map("annotations"),
        })
    }

    /// Waits until these fields are different.
    pub(crate) async fn published_fields_changed(&self, node: &str, before: &Json) {
        let mut changes = self.store().watch_node(node);
        while self.published_fields(node) == *before {
            if changes.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    /// Cordons a node, or removes the cordon, as Talos does during its own upgrade and after the
    /// next boot. Talos leaves the cordons of others alone (`ApplyCordoned` in
    /// `internal/app/machined/pkg/controllers/k8s/node_apply.go`).
    pub(crate) fn set_cordon_of_talos(&self, name: &str, cordoned: bool) {
        self.change(|store| {
            let Some(mut node) = store.get(&Key::node(name)).cloned() else {
                return;
            };
            let is_cordoned = node["spec"]["unschedulable"] == true;
            let is_by_talos = !node["metadata"]["annotations"][CORDONED_BY_TALOS].is_null();
            if cordoned && !is_cordoned {
                node["spec"]["unschedulable"] = json!(true);
                node["metadata"]["annotations"][CORDONED_BY_TALOS] = json!("true");
            } else if !cordoned && is_cordoned && is_by_talos {
                node["spec"]["unschedulable"] = json!(false);
                if let Some(annotations) = node["metadata"]["annotations"].as_object_mut() {
                    annotations.remove(CORDONED_BY_TALOS);
                }
            } else {
                return;
            }
            store.put(Key::node(name), node);
        });
    }

    /// Returns the pods on a node that a drain evicts, as `NAMESPACE/NAME`.
    pub fn workloads_on(&self, node: &str) -> Vec<String> {
        let store = self.store();
        let is_workload = |pod: &Json| {
            let owners = pod["metadata"]["ownerReferences"].as_array();
            pod["spec"]["nodeName"] == node
                && owners
                    .into_iter()
                    .flatten()
                    .all(|owner| owner["kind"] == "ReplicaSet")
        };
        let pods = store
            .list(Resource::Pods, None)
            .filter(|(_, pod)| is_workload(pod));
        pods.map(|(key, _)| format!("{}/{}", key.namespace, key.name))
            .collect()
    }

    /// Removes all PodDisruptionBudgets in a namespace.
    pub fn remove_disruption_budgets(&self, namespace: &str) {
        self.change(|store| {
            let budgets: BTreeMap<Key, Json> = store
                .list(Resource::Budgets, Some(namespace))
                .map(|(key, budget)| (key.clone(), budget.clone()))
                .collect();
            for key in budgets.keys() {
                store.remove(key);
            }
        });
    }
}
