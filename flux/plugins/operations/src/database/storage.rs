//! The size and the disks of a database, from `status json`.

use std::collections::BTreeMap;

use inferadb_recovery::{Redundancy, capacity};
use serde::Deserialize;

/// The object `cluster` of `status json`. FoundationDB leaves out what it cannot find out in time.
#[derive(Deserialize)]
pub(crate) struct Storage {
    configuration: Configuration,
    processes: BTreeMap<String, Process>,
    data: Option<Data>,
}

#[derive(Deserialize)]
struct Configuration {
    redundancy_mode: String,
}

#[derive(Deserialize)]
struct Process {
    roles: Vec<Role>,
}

#[derive(Deserialize)]
struct Role {
    role: String,
    kvstore_total_bytes: Option<u64>,
}

#[derive(Deserialize)]
struct Data {
    total_kv_size_bytes: Option<u64>,
}

impl Storage {
    /// Returns an estimate of the size of all keys and values.
    pub(crate) fn size(&self) -> Option<u64> {
        self.data.as_ref()?.total_kv_size_bytes
    }

    /// Returns the size of the keys and values that fit.
    pub(crate) fn capacity(&self) -> Option<u64> {
        let mode = Redundancy::from_name(&self.configuration.redundancy_mode)?;
        let sizes = self.servers().filter_map(|role| role.kvstore_total_bytes);
        Some(capacity(sizes, mode.copies()))
    }

    fn servers(&self) -> impl Iterator<Item = &Role> {
        let roles = self.processes.values().flat_map(|process| &process.roles);
        roles.filter(|role| role.role == "storage")
    }
}
