//! The size and the disks of a database, from `status json`.

use std::collections::BTreeMap;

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

    /// Returns the size of the keys and values that fit. Three copies need five times their size
    /// ("Storage space requirements" in FoundationDB's `administration.rst`), and writes stop when
    /// a disk is 95% full.
    pub(crate) fn capacity(&self) -> Option<u64> {
        let copies = match self.configuration.redundancy_mode.as_str() {
            "single" => 1,
            "double" => 2,
            "triple" | "three_data_hall" => 3,
            _ => return None,
        };
        let roles = self.processes.values().flat_map(|process| &process.roles);
        let disks = roles
            .filter(|it| it.role == "storage")
            .filter_map(|it| it.kvstore_total_bytes);
        let usable = disks.fold(0, u64::saturating_add) / 100 * 95;
        Some(usable / 5 * 3 / copies)
    }
}
