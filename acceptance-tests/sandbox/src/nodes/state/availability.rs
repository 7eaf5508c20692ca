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
pub(crate) struct Recorder(Vec<Availability>);

impl Recorder {
    /// Returns the history, and starts a new one with the current state.
    pub(crate) fn take(&mut self) -> Vec<Availability> {
        let latest = self.0.last().cloned();
        std::mem::replace(&mut self.0, latest.into_iter().collect())
    }
}

impl State {
    pub(super) fn record_availability(&mut self) {
        for node in self.nodes.values_mut() {
            node.has_joined |= node.ready == Some(true);
        }
        let mut current = Availability {
            quorum: self.has_all_quorums(),
            ..Availability::default()
        };
        // Nodes that have never been ready are still being created.
        for (id, node) in self.nodes.iter().filter(|(_, node)| node.has_joined) {
            let pool = node
                .instance
                .tags
                .get(POOL_TAG)
                .filter(|pool| !pool.is_empty())
                .map_or("control-plane", String::as_str);
            if self.is_available(node) {
                *current.available.entry(pool.to_owned()).or_default() += 1;
            } else {
                current
                    .unavailable
                    .entry(pool.to_owned())
                    .or_default()
                    .insert(id.clone());
            }
        }
        if self.availability.0.last() != Some(&current) {
            self.availability.0.push(current);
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
