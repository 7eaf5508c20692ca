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
        let (healthy, total) = self
            .0
            .get("EtcdHealthy")?
            .message
            .strip_suffix(" members are healthy.")?
            .split_once(" of ")?;
        Some((healthy.parse().ok()?, total.parse().ok()?))
    }
}
