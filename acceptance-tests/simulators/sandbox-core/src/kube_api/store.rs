//! Storage for the objects. Like etcd, it gives each change a version.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde_json::{Value as Json, json};
use tokio::sync::watch;

/// Number of changes that watches can start from. Older versions return 410, as after a compaction.
const LOG_LENGTH: usize = 10_000;

/// Served resources.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Resource {
    Nodes,
    Pods,
    Namespaces,
    Budgets,
    ConfigMaps,
    Secrets,
    ServiceAccounts,
    Services,
    DaemonSets,
    Deployments,
    StatefulSets,
    Roles,
    RoleBindings,
    ClusterRoles,
    ClusterRoleBindings,
    Definitions,
    Volumes,
}

impl Resource {
    pub(super) const ALL: [Self; 17] = [
        Self::Nodes,
        Self::Pods,
        Self::Namespaces,
        Self::Budgets,
        Self::ConfigMaps,
        Self::Secrets,
        Self::ServiceAccounts,
        Self::Services,
        Self::DaemonSets,
        Self::Deployments,
        Self::StatefulSets,
        Self::Roles,
        Self::RoleBindings,
        Self::ClusterRoles,
        Self::ClusterRoleBindings,
        Self::Definitions,
        Self::Volumes,
    ];

    /// Returns the plural name, the kind, and the group with its version.
    fn names(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::Nodes => ("nodes", "Node", "v1"),
            Self::Pods => ("pods", "Pod", "v1"),
            Self::Namespaces => ("namespaces", "Namespace", "v1"),
            Self::Budgets => ("poddisruptionbudgets", "PodDisruptionBudget", "policy/v1"),
            Self::ConfigMaps => ("configmaps", "ConfigMap", "v1"),
            Self::Secrets => ("secrets", "Secret", "v1"),
            Self::ServiceAccounts => ("serviceaccounts", "ServiceAccount", "v1"),
            Self::Services => ("services", "Service", "v1"),
            Self::DaemonSets => ("daemonsets", "DaemonSet", "apps/v1"),
            Self::Deployments => ("deployments", "Deployment", "apps/v1"),
            Self::StatefulSets => ("statefulsets", "StatefulSet", "apps/v1"),
            Self::Roles => ("roles", "Role", "rbac.authorization.k8s.io/v1"),
            Self::RoleBindings => (
                "rolebindings",
                "RoleBinding",
                "rbac.authorization.k8s.io/v1",
            ),
            Self::ClusterRoles => (
                "clusterroles",
                "ClusterRole",
                "rbac.authorization.k8s.io/v1",
            ),
            Self::ClusterRoleBindings => (
                "clusterrolebindings",
                "ClusterRoleBinding",
                "rbac.authorization.k8s.io/v1",
            ),
            Self::Definitions => (
                "customresourcedefinitions",
                "CustomResourceDefinition",
                "apiextensions.k8s.io/v1",
            ),
            Self::Volumes => ("persistentvolumes", "PersistentVolume", "v1"),
        }
    }

    pub(super) fn plural(self) -> &'static str {
        self.names().0
    }

    pub(super) fn kind(self) -> &'static str {
        self.names().1
    }

    /// API group. Empty for the core group.
    pub(super) fn group(self) -> &'static str {
        self.api_version()
            .split_once('/')
            .map_or("", |(group, _)| group)
    }

    pub(super) fn api_version(self) -> &'static str {
        self.names().2
    }

    pub(super) fn namespaced(self) -> bool {
        !matches!(
            self,
            Self::Nodes
                | Self::Namespaces
                | Self::ClusterRoles
                | Self::ClusterRoleBindings
                | Self::Definitions
                | Self::Volumes
        )
    }

    /// Whether the subresource `status` is served.
    pub(super) fn has_status(self) -> bool {
        matches!(
            self,
            Self::Nodes | Self::Pods | Self::Budgets | Self::Deployments
        )
    }

    /// Whether clients can delete the objects. Nothing here would empty a namespace.
    pub(super) fn is_deletable(self) -> bool {
        self != Self::Namespaces
    }
}

/// Identity of an object. The namespace is empty for cluster-scoped objects.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Key {
    pub(super) resource: Resource,
    pub(super) namespace: String,
    pub(super) name: String,
}

impl Key {
    pub(super) fn new(resource: Resource, namespace: &str, name: &str) -> Self {
        Self {
            resource,
            namespace: namespace.to_owned(),
            name: name.to_owned(),
        }
    }

    pub(super) fn node(name: &str) -> Self {
        Self::new(Resource::Nodes, "", name)
    }
}

/// A change to an object. `before` is empty for new objects.
#[derive(Clone)]
pub(super) struct Change {
    pub(super) version: u64,
    pub(super) resource: Resource,
    pub(super) before: Option<Json>,
    /// The new state. For deleted objects, the last state with the version of the deletion.
    pub(super) object: Json,
    pub(super) deleted: bool,
}

pub(super) struct Store {
    version: u64,
    objects: BTreeMap<Key, Json>,
    log: VecDeque<Change>,
    /// Names of the Node objects whose changes their nodes have not seen yet.
    pub(super) changed_nodes: BTreeSet<String>,
    node_watches: BTreeMap<String, watch::Sender<()>>,
}

impl Store {
    pub(super) fn new() -> Self {
        Self {
            version: 1,
            objects: BTreeMap::new(),
            log: VecDeque::new(),
            changed_nodes: BTreeSet::new(),
            node_watches: BTreeMap::new(),
        }
    }

    /// Returns the version of the latest change.
    pub(super) fn version(&self) -> u64 {
        self.version
    }

    pub(super) fn get(&self, key: &Key) -> Option<&Json> {
        self.objects.get(key)
    }

    /// Returns the objects of a resource by namespace and name, in one namespace or in all.
    pub(super) fn list<'a>(
        &'a self,
        resource: Resource,
        namespace: Option<&'a str>,
    ) -> impl Iterator<Item = (&'a Key, &'a Json)> + 'a {
        let first = Key::new(resource, namespace.unwrap_or_default(), "");
        self.objects.range(first..).take_while(move |(key, _)| {
            key.resource == resource && namespace.is_none_or(|expected| expected == key.namespace)
        })
    }

    /// Creates or replaces an object, and returns it. If nothing changes, the version remains.
    pub(super) fn put(&mut self, key: Key, mut object: Json) -> Json {
        let before = self.objects.get(&key).cloned();
        if before.as_ref() == Some(&object) {
            return object;
        }
        self.version += 1;
        object["metadata"]["resourceVersion"] = json!(self.version.to_string());
        self.record(Change {
            version: self.version,
            resource: key.resource,
            before,
            object: object.clone(),
            deleted: false,
        });
        self.objects.insert(key, object.clone());
        object
    }

    /// Deletes an object, and returns it.
    pub(super) fn remove(&mut self, key: &Key) -> Option<Json> {
        let mut object = self.objects.remove(key)?;
        let before = Some(object.clone());
        self.version += 1;
        object["metadata"]["resourceVersion"] = json!(self.version.to_string());
        self.record(Change {
            version: self.version,
            resource: key.resource,
            before,
            object: object.clone(),
            deleted: true,
        });
        Some(object)
    }

    /// Returns the changes after a version, or `None` if some of them are no longer stored.
    pub(super) fn changes_after(&self, version: u64) -> Option<Vec<Change>> {
        // Each version has one change, starting with 2.
        let oldest = self
            .log
            .front()
            .map_or(self.version + 1, |change| change.version);
        if version + 1 < oldest && oldest > 2 {
            return None;
        }
        Some(
            self.log
                .iter()
                .filter(|change| change.version > version)
                .cloned()
                .collect(),
        )
    }

    /// Returns a receiver that is notified when a Node object or one of its pods changes.
    pub(super) fn watch_node(&mut self, name: &str) -> watch::Receiver<()> {
        self.node_watches
            .entry(name.to_owned())
            .or_default()
            .subscribe()
    }

    fn record(&mut self, change: Change) {
        let node = if change.resource == Resource::Nodes {
            let name = change.object["metadata"]["name"].as_str();
            self.changed_nodes.extend(name.map(str::to_owned));
            name
        } else {
            change.object["spec"]["nodeName"].as_str()
        };
        if let Some(watch) = node.and_then(|node| self.node_watches.get(node)) {
            watch.send_replace(());
        }
        if self.log.len() == LOG_LENGTH {
            self.log.pop_front();
        }
        self.log.push_back(change);
    }
}
