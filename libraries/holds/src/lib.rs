//! The protocol with which a workload keeps the provider from deleting its nodes or its cluster.
//!
//! The provider writes one [`Announcement`]: the size of each worker pool, and what leaves for
//! good. Each holder writes one [`Hold`]: the pools that it holds, and what it has released. Both
//! are JSON in ConfigMaps of [`NAMESPACE`], so an app cannot hold anything, and a holder needs no
//! right on Nodes.

use std::collections::{BTreeMap, BTreeSet};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The namespace of the announcement and of all holds.
pub const NAMESPACE: &str = "kube-system";

/// The version of both forms.
const FORMAT: u64 = 1;

/// What the provider is about to do with the worker pools.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Announcement {
    /// Differs from that of every earlier announcement, so that a release cannot outlive a revert.
    pub id: String,
    /// The worker pools by name. A removed pool is listed with the size 0 until its nodes are gone.
    pub pools: BTreeMap<String, Pool>,
}

/// A worker pool in an [`Announcement`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Pool {
    /// The number of nodes without the leaving ones. It rises once the new nodes are ready, and
    /// does not fall when a node fails. For a spot or autoscaling pool, it is the minimum.
    pub size: u32,
    /// What leaves for good, by the key that releases it. An entry can outlast its machine.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub leaving: BTreeMap<String, Leaving>,
}

/// Something that leaves a pool for good.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Leaving {
    /// A node that gets no replacement in its zone.
    Node {
        /// Its name in Terraform, such as `database-3`.
        name: String,
        /// The name of its Node object. `None` if it has none, and thus no pods.
        kubernetes_name: Option<String>,
    },
    /// Some or all nodes that a spot or autoscaling pool has in a zone.
    Group {
        /// The zone.
        zone: String,
    },
}

/// What a holder keeps the provider from deleting.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
// A misspelled field must not release anything.
#[serde(default, deny_unknown_fields)]
pub struct Hold {
    /// The worker pools of which nothing leaves until it is released.
    pub pools: BTreeSet<String>,
    /// The holder's answer to the last announcement that it has read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub answer: Option<Answer>,
    /// Why the cluster must not be destroyed or replaced, and what ends that. `None` if it may be.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster: Option<String>,
}

/// A holder's answer to one announcement. It means nothing for any other.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Answer {
    /// The [`Announcement::id`].
    pub announcement: String,
    /// The keys of [`Pool::leaving`] that may go.
    pub released: BTreeSet<String>,
    /// Why the others may not go. The apply prints it.
    pub reason: String,
    /// Whether waiting is futile, so that the apply fails at once.
    pub refused: bool,
}

/// Why a ConfigMap's value cannot be used. Such a hold holds all pools and the cluster.
#[derive(Debug, thiserror::Error)]
pub enum Unreadable {
    /// A later release has written it.
    #[error("it has format {0}, and this release reads only format {FORMAT}")]
    Format(u64),
    /// It is not the JSON of its form.
    #[error("it is invalid: {0}")]
    Invalid(#[from] serde_json::Error),
}

impl Announcement {
    /// The name of its ConfigMap.
    pub const NAME: &str = "inferadb-pools";
    /// Its key in the ConfigMap's `data`.
    pub const KEY: &str = "announcement.json";

    /// Reads the value of [`Self::KEY`].
    pub fn parse(json: &str) -> Result<Self, Unreadable> {
        parse(json)
    }

    /// Returns the value of [`Self::KEY`].
    pub fn to_json(&self) -> String {
        to_json(self)
    }
}

impl Hold {
    /// The label that makes a ConfigMap of [`NAMESPACE`] a hold, whatever its value.
    pub const LABEL: &str = "inferadb.com/hold";
    /// Its key in the ConfigMap's `data`.
    pub const KEY: &str = "hold.json";

    /// Reads the value of [`Self::KEY`].
    pub fn parse(json: &str) -> Result<Self, Unreadable> {
        parse(json)
    }

    /// Returns the value of [`Self::KEY`].
    pub fn to_json(&self) -> String {
        to_json(self)
    }

    /// Returns the answer, if it is to the announcement with this ID.
    pub fn answer_to(&self, announcement: &str) -> Option<&Answer> {
        self.answer
            .as_ref()
            .filter(|answer| answer.announcement == announcement)
    }

    /// Returns whether it holds what the announcement with this ID lists under `key` in `pool`.
    pub fn holds(&self, announcement: &str, pool: &str, key: &str) -> bool {
        self.pools.contains(pool)
            && self
                .answer_to(announcement)
                .is_none_or(|answer| !answer.released.contains(key))
    }
}

#[derive(Serialize, Deserialize)]
struct Versioned<T> {
    format: u64,
    #[serde(flatten)]
    form: T,
}

fn parse<T: DeserializeOwned>(json: &str) -> Result<T, Unreadable> {
    let Versioned::<serde_json::Value> { format, form } = serde_json::from_str(json)?;
    if format != FORMAT {
        return Err(Unreadable::Format(format));
    }
    Ok(serde_json::from_value(form)?)
}

fn to_json(form: &impl Serialize) -> String {
    let format = FORMAT;
    // Structs with text for keys always serialize.
    serde_json::to_string_pretty(&Versioned { format, form }).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANNOUNCEMENT: &str = r#"{"format": 1, "id": "a1", "pools": {
        "apps": {"size": 1, "leaving": {"apps/b": {"kind": "group", "zone": "b"}}},
        "database": {"size": 3, "leaving": {
            "i-4": {"kind": "node", "name": "database-3", "kubernetes_name": "ip-10-0-0-4"}}},
        "general": {"size": 2}}}"#;
    const HOLD: &str = r#"{"format": 1, "pools": ["database"], "cluster": "It replicates.",
        "answer": {"announcement": "a1", "released": ["i-4"], "reason": "", "refused": false}}"#;

    #[test]
    fn format_1_opens_whole() {
        let value = |json: &str| serde_json::from_str::<serde_json::Value>(json).unwrap();
        let announcement = Announcement::parse(ANNOUNCEMENT).unwrap();
        assert_eq!(value(&announcement.to_json()), value(ANNOUNCEMENT));
        assert_eq!(value(&Hold::parse(HOLD).unwrap().to_json()), value(HOLD));
    }

    #[test]
    fn a_release_counts_only_for_its_announcement() {
        let hold = Hold::parse(HOLD).unwrap();
        assert!(!hold.holds("a1", "database", "i-4"));
        assert!(hold.holds("a1", "database", "i-3"));
        assert!(hold.holds("a2", "database", "i-4"));
        assert!(!hold.holds("a2", "general", "i-1"));
    }

    #[test]
    fn a_hold_that_is_not_understood_is_an_error() {
        for json in ["", "{}", r#"{"format": 2}"#, r#"{"format": 1, "pool": []}"#] {
            assert!(Hold::parse(json).is_err(), "{json}");
        }
    }
}
