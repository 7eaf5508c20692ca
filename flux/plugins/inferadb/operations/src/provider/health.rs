//! What the cloud and Talos say about a cluster: the conditions of the data source
//! `inferadb_cluster`.

use std::collections::BTreeMap;

use serde::Deserialize;

/// The conditions of a cluster, by name.
#[derive(Deserialize)]
#[serde(transparent)]
pub struct Health(BTreeMap<String, Condition>);

#[derive(Deserialize)]
struct Condition {
    status: String,
    message: String,
    members: Option<Members>,
    has_missing_nodes: Option<bool>,
}

#[derive(Deserialize)]
struct Members {
    healthy: usize,
    expected: usize,
}

impl Health {
    /// Returns the message of a condition that is not true.
    pub fn problem(&self, name: &str) -> Option<&str> {
        self.0
            .get(name)
            .filter(|condition| condition.status != "True")
            .map(|condition| condition.message.as_str())
    }

    /// Returns how many members of etcd are healthy, and how many there should be.
    pub fn etcd_members(&self) -> Option<(usize, usize)> {
        let members = self.0.get("EtcdHealthy")?.members.as_ref()?;
        Some((members.healthy, members.expected))
    }

    /// Returns why nodes are not ready, unless the Node objects already show the whole cause.
    pub fn missing_nodes(&self) -> Option<&str> {
        let is_shown = self.0.get("NodesReady")?.has_missing_nodes == Some(false);
        self.problem("NodesReady").filter(|_| !is_shown)
    }
}
