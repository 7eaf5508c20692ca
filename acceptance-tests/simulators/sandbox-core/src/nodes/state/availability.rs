//! Records whether etcd has a quorum and which nodes are unavailable, so that tests can check every
//! moment of a change.

use std::collections::{BTreeMap, BTreeSet};

use super::{Node, Stage, State};

/// Tag with the worker pool of an instance.
const POOL_TAG: &str = "inferadb.com/pool";

/// Etcd and the nodes at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Availability {
    /// Whether every etcd cluster has a quorum.
    pub quorum: bool,
    /// The instances that are cordoned, not ready or down, by pool. The control plane has the name
    /// `control-plane`.
    pub unavailable: BTreeMap<String, BTreeSet<String>>,
    /// The number of all other instances, by pool.
    pub available: BTreeMap<String, usize>,
}

/// The history of the availability.
#[derive(Default)]
pub(crate) struct Recorder {
    history: Vec<Availability>,
    /// The pool of each instance that has joined, and whether it is available.
    nodes: BTreeMap<String, (String, bool)>,
}

impl Recorder {
    /// Returns the history, and starts a new one with the current state.
    pub(crate) fn take(&mut self) -> Vec<Availability> {
        let latest = self.history.last().cloned();
        std::mem::replace(&mut self.history, latest.into_iter().collect())
    }

    fn record(&mut self, quorum: bool) {
        let mut current = Availability {
            quorum,
            ..Availability::default()
        };
        for (id, (pool, is_available)) in &self.nodes {
            if *is_available {
                *current.available.entry(pool.clone()).or_default() += 1;
            } else {
                let unavailable = current.unavailable.entry(pool.clone()).or_default();
                unavailable.insert(id.clone());
            }
        }
        self.history.push(current);
    }
}

fn pool(node: &Node) -> String {
    let tag = node
        .instance
        .tags
        .get(POOL_TAG)
        .filter(|pool| !pool.is_empty());
    tag.map_or("control-plane", String::as_str).to_owned()
}

impl State {
    pub(super) fn record_availability(&mut self, affected: &BTreeSet<String>) {
        let quorum = self.has_all_quorums();
        let latest = self.availability.history.last();
        let mut has_changed = latest.is_none_or(|latest| latest.quorum != quorum);
        for id in affected {
            // Nodes that have never been ready are still being created.
            let node = self.nodes.get(id).filter(|node| node.has_joined);
            let current = node.map(|node| (pool(node), self.is_available(node)));
            let nodes = &mut self.availability.nodes;
            has_changed |= nodes.remove(id) != current;
            nodes.extend(current.map(|current| (id.clone(), current)));
        }
        if has_changed {
            self.availability.record(quorum);
        }
    }

    /// Whether every etcd cluster that has nodes has a quorum.
    fn has_all_quorums(&self) -> bool {
        (0..self.etcd.len()).all(|index| {
            let has_nodes = self.etcd[index]
                .members
                .iter()
                .any(|member| self.nodes.contains_key(&member.instance));
            !has_nodes || self.has_quorum(index)
        })
    }

    fn is_available(&self, node: &Node) -> bool {
        let name = node.node_name();
        let is_up = !node.powered_off && node.stage == Stage::Running && node.ready == Some(true);
        is_up
            && !self
                .kubernetes
                .iter()
                .any(|cluster| cluster.is_cordoned(&name))
    }
}
