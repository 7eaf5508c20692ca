//! The objects of a cluster, which all its API servers share.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use serde_json::{Value as Json, json};
use tokio::sync::watch;

use super::apply;
use super::objects::{self, CONTROL_PLANE, NodeRegistration, PodKind};
use super::store::{Key, Resource, Store};
use crate::ledger::Ledger;

/// Static pods on every control-plane node.
const STATIC_PODS: [&str; 3] = [
    "kube-apiserver",
    "kube-controller-manager",
    "kube-scheduler",
];

/// The objects of a cluster.
pub struct KubeCluster {
    pub(super) ledger: Ledger,
    store: Mutex<Store>,
    is_etcd_full: AtomicBool,
    /// Version of the latest change, for watches.
    changes: watch::Sender<u64>,
}

impl KubeCluster {
    /// Creates a cluster without nodes.
    pub fn new(ledger: Ledger) -> Arc<Self> {
        let cluster = Self {
            ledger,
            store: Mutex::new(Store::new()),
            is_etcd_full: AtomicBool::new(false),
            changes: watch::Sender::new(0),
        };
        cluster.change(|store| {
            for name in ["default", "kube-node-lease", "kube-public", "kube-system"] {
                store.put(
                    Key::new(Resource::Namespaces, "", name),
                    objects::namespace(name),
                );
            }
        });
        Arc::new(cluster)
    }

    /// Raises or disarms etcd's alarm NOSPACE. It outlasts reboots, and etcd accepts only reads and
    /// deletions meanwhile (etcd's guide "Maintenance").
    pub fn set_etcd_full(&self, is_full: bool) {
        self.is_etcd_full.store(is_full, Ordering::Relaxed);
    }

    pub(crate) fn is_etcd_full(&self) -> bool {
        self.is_etcd_full.load(Ordering::Relaxed)
    }

    /// Registers a node like a kubelet, and creates its system pods. An existing Node keeps its
    /// taints and cordon.
    pub fn register_node(&self, node: NodeRegistration) {
        self.change(|store| {
            let name = node.name.clone();
            let control_plane = node.labels.contains_key(CONTROL_PLANE);
            let key = Key::node(&name);
            let existing = store.get(&key).cloned();
            let stored = store.put(key, objects::node(node, existing));
            let uid = stored["metadata"]["uid"].as_str();

            ensure_proxy(store, &name);
            for component in STATIC_PODS.into_iter().filter(|_| control_plane) {
                let pod = format!("{component}-{name}");
                let key = Key::new(Resource::Pods, "kube-system", &pod);
                if store.get(&key).is_none() {
                    let labels = labels(&[("k8s-app", component), ("tier", "control-plane")]);
                    store.put(
                        key,
                        objects::pod("kube-system", &pod, &name, uid, PodKind::Static, labels),
                    );
                }
            }
        });
    }

    /// Sets the condition `Ready` of a Node, if it exists. With the reason `NodeStatusUnknown`, the
    /// condition is `Unknown`.
    pub fn set_ready(&self, name: &str, ready: bool, reason: &str, message: &str) {
        self.change(|store| {
            let key = Key::node(name);
            if let Some(mut node) = store.get(&key).cloned() {
                objects::set_ready(&mut node, ready, reason, message);
                store.put(key, node);
            }
        });
    }

    /// Whether a Node is ready. Returns `None` if it does not exist.
    pub fn is_ready(&self, name: &str) -> Option<bool> {
        self.store().get(&Key::node(name)).map(objects::is_ready)
    }

    /// Returns the names of all Nodes in alphabetical order.
    pub fn node_names(&self) -> Vec<String> {
        self.store()
            .list(Resource::Nodes, None)
            .map(|(key, _)| key.name.clone())
            .collect()
    }

    /// Returns the names of the Nodes that have changed since the previous call.
    pub(crate) fn take_changed_nodes(&self) -> BTreeSet<String> {
        std::mem::take(&mut self.store().changed_nodes)
    }

    /// Returns the names of all namespaces in alphabetical order.
    pub fn namespaces(&self) -> Vec<String> {
        self.store()
            .list(Resource::Namespaces, None)
            .map(|(key, _)| key.name.clone())
            .collect()
    }

    /// Creates a running pod on a node, and its namespace if necessary.
    pub fn add_pod(
        &self,
        namespace: &str,
        name: &str,
        node: &str,
        kind: PodKind,
        labels: BTreeMap<String, String>,
    ) {
        self.change(|store| {
            ensure_namespace(store, namespace);
            let uid = store
                .get(&Key::node(node))
                .and_then(|node| node["metadata"]["uid"].as_str())
                .map(str::to_owned);
            let pod = objects::pod(namespace, name, node, uid.as_deref(), kind, labels);
            store.put(Key::new(Resource::Pods, namespace, name), pod);
        });
    }

    /// Creates a PodDisruptionBudget that allows some more evictions of pods with these labels.
    /// Replaces an existing one.
    pub fn add_disruption_budget(
        &self,
        namespace: &str,
        selector: BTreeMap<String, String>,
        allowed: u32,
    ) {
        self.change(|store| {
            ensure_namespace(store, namespace);
            let name = selector
                .iter()
                .map(|(key, value)| format!("{key}-{value}"))
                .collect::<Vec<_>>()
                .join("-");
            let name = if name.is_empty() {
                "all".to_owned()
            } else {
                name.replace('/', "-")
            };
            store.put(
                Key::new(Resource::Budgets, namespace, &name),
                objects::budget(namespace, &name, selector, allowed),
            );
        });
    }

    /// Creates a PersistentVolume that a claim in the namespace `default` uses, and that only nodes
    /// in one zone can mount.
    pub fn add_volume(&self, name: &str, claim: &str, zone: &str) {
        self.change(|store| {
            store.put(
                Key::new(Resource::Volumes, "", name),
                objects::volume(name, claim, zone),
            )
        });
    }

    /// Reports the pod of the CNI plugin on a node. With the status of a failing container, the pod
    /// is not ready.
    pub(crate) fn report_cni_pod(&self, node: &str, failing: Option<Json>) {
        let name = format!("kube-flannel-{}", node.replace('-', ""));
        let mut pod = objects::pod(
            "kube-system",
            &name,
            node,
            None,
            PodKind::DaemonSet,
            BTreeMap::new(),
        );
        pod["spec"]["hostNetwork"] = json!(true);
        pod["spec"]["volumes"] =
            json!([{ "name": "cni", "hostPath": { "path": "/etc/cni/net.d" } }]);
        if let Some(container) = failing {
            let has_run = container["lastState"].is_object();
            let phase = if has_run { "Running" } else { "Pending" };
            pod["status"] = json!({ "phase": phase, "containerStatuses": [container] });
        }
        self.change(|store| store.put(Key::new(Resource::Pods, "kube-system", &name), pod));
    }

    /// Publishes one of these CAs for pods, unless one of them is already published.
    pub(crate) fn publish_root_ca(&self, candidates: &[String]) {
        let Some(ca) = candidates.first() else { return };
        let key = Key::new(Resource::ConfigMaps, "kube-system", "kube-root-ca.crt");
        self.change(|store| {
            apply::create_missing(store, key.clone(), &json!({}));
            let outdated = store.get(&key).filter(|map| !candidates.iter().any(|ca| map["data"]["ca.crt"] == *ca));
            if let Some(mut map) = outdated.cloned() {
                map["data"] = json!({ "ca.crt": ca });
                let update = json!({ "manager": "kube-controller-manager", "operation": "Update", "time": objects::now() });
                map["metadata"]["managedFields"] = json!([update]);
                store.put(key, map);
            }
        });
    }

    /// Creates the objects that do not exist yet, like Talos.
    pub(crate) fn create_missing(&self, manifests: &[Json]) {
        self.change(|store| {
            for manifest in manifests {
                let resource = Resource::ALL.into_iter().find(|resource| {
                    manifest["kind"] == resource.kind()
                        && manifest["apiVersion"] == resource.api_version()
                });
                let Some(resource) = resource else { continue };
                let text = |field: &str| manifest["metadata"][field].as_str().unwrap_or_default();
                let namespace = if resource.namespaced() {
                    text("namespace")
                } else {
                    ""
                };
                apply::create_missing(store, Key::new(resource, namespace, text("name")), manifest);
            }
        });
    }

    pub(super) fn store(&self) -> MutexGuard<'_, Store> {
        self.store.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes objects and notifies watches.
    pub(super) fn change<T>(&self, change: impl FnOnce(&mut Store) -> T) -> T {
        let (result, version) = {
            let mut store = self.store();
            let result = change(&mut store);
            (result, store.version())
        };
        self.changes.send_if_modified(|newest| {
            let newer = version > *newest;
            *newest = version.max(*newest);
            newer
        });
        result
    }

    pub(super) fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }
}

fn ensure_namespace(store: &mut Store, name: &str) {
    let key = Key::new(Resource::Namespaces, "", name);
    if store.get(&key).is_none() {
        let namespace: Json = objects::namespace(name);
        store.put(key, namespace);
    }
}

/// Creates the pod of kube-proxy on a node that has none, like its DaemonSet.
pub(super) fn ensure_proxy(store: &mut Store, node: &str) {
    let is_proxy = |(key, pod): (&Key, &Json)| {
        key.name.starts_with("kube-proxy-") && pod["spec"]["nodeName"] == node
    };
    if store.get(&Key::node(node)).is_some()
        && !store
            .list(Resource::Pods, Some("kube-system"))
            .any(is_proxy)
    {
        let name = format!("kube-proxy-{}", objects::suffix());
        let labels = labels(&[("k8s-app", "kube-proxy"), ("tier", "node")]);
        let pod = objects::pod("kube-system", &name, node, None, PodKind::DaemonSet, labels);
        store.put(Key::new(Resource::Pods, "kube-system", &name), pod);
    }
}

fn labels(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
    pairs
        .iter()
        .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()))
        .collect()
}
