//! All nodes, with the indexes that keep the cost of a change independent of their number.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;

use super::node::Node;

/// Nodes by instance ID. Every mutable access counts as a change.
#[derive(Default)]
pub(crate) struct Nodes {
    all: BTreeMap<String, Node>,
    changed: BTreeSet<String>,
    /// The nodes that have had the config of a control-plane node.
    control_plane: BTreeSet<String>,
    /// The nodes that have had each name in Kubernetes.
    by_name: BTreeMap<String, BTreeSet<String>>,
}

impl Deref for Nodes {
    type Target = BTreeMap<String, Node>;

    fn deref(&self) -> &Self::Target {
        &self.all
    }
}

impl Nodes {
    pub(crate) fn insert(&mut self, id: String, node: Node) {
        self.changed.insert(id.clone());
        self.all.insert(id, node);
    }

    pub(crate) fn remove(&mut self, id: &str) -> Option<Node> {
        self.changed.insert(id.to_owned());
        self.all.remove(id)
    }

    pub(crate) fn get_mut(&mut self, id: &str) -> Option<&mut Node> {
        self.changed.insert(id.to_owned());
        self.all.get_mut(id)
    }

    /// Returns a node to update what follows from a change, which is no new change.
    pub(super) fn get_to_reconcile(&mut self, id: &str) -> Option<&mut Node> {
        self.all.get_mut(id)
    }

    /// Returns the control-plane nodes of all clusters, also those that are down.
    pub(super) fn control_plane(&self) -> impl Iterator<Item = &Node> {
        self.control_plane.iter().filter_map(|id| self.all.get(id))
    }

    /// Returns the IDs of the nodes that a Node object can belong to.
    pub(super) fn named(&self, name: &str) -> impl Iterator<Item = &String> {
        self.by_name.get(name).into_iter().flatten()
    }

    /// Updates the indexes, and returns the IDs that have changed since the previous call.
    pub(super) fn take_changed(&mut self) -> BTreeSet<String> {
        let changed = std::mem::take(&mut self.changed);
        for (id, node) in changed.iter().filter_map(|id| self.all.get_key_value(id)) {
            if node.is_control_plane() {
                self.control_plane.insert(id.clone());
            }
            let namesakes = self.by_name.entry(node.node_name()).or_default();
            namesakes.insert(id.clone());
        }
        changed
    }
}
