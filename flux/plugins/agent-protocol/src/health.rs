//! The health of a database, which `fdb-status` samples about every 30 seconds.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};

/// The answer to `health`. An unavailable database has only its time.
#[derive(Debug, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct HealthReport {
    /// The pod's time at the sample.
    pub time: SystemTime,
    /// Whether the database answers.
    pub is_available: bool,
    /// Whether the database answers, and all data has its replicas.
    pub is_healthy: bool,
    /// Whether the database refuses clients.
    pub is_locked: bool,
    /// Whether the database has yielded to other data.
    pub is_fenced: Option<bool>,
    /// The first half of the data's identity.
    pub identity: Option<u64>,
    /// The counter of the epoch.
    pub epoch: Option<u64>,
    /// How many nodes can fail without a loss of data.
    pub tolerated_nodes: Option<u64>,
    /// The free share of the fullest volume.
    pub free_disk: Option<f64>,
    /// Whether a backup agent works.
    pub has_backup_agent: bool,
    /// Whether the continuous backup runs.
    pub is_backup_running: bool,
    /// The age of the last version that the backup can restore.
    pub backup_lag: Option<Duration>,
    /// The lag of the slowest standby. Only the active database knows it.
    pub replication_lag: Option<Duration>,
    /// Whether the database is a standby with a consistent copy.
    pub has_complete_copy: bool,
    /// The age of the last heartbeat in the data. On a standby, this is the age of the copy.
    pub heartbeat_age: Option<Duration>,
    /// Why a new database has no clients yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub withheld: Option<Withheld>,
}

/// What a new database waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Withheld {
    /// No backup agent has read the bucket yet.
    ForCheck,
    /// The bucket has the backup of other data, which a person must restore or abandon.
    ForBackup,
}

impl HealthReport {
    /// Reads the metrics `NAME=VALUE NAME=VALUE …` that the agents of all releases log.
    pub fn from_metrics(line: &str) -> Option<Self> {
        let pairs = line.split_whitespace().map(|pair| pair.split_once('='));
        let metrics: BTreeMap<&str, &str> = pairs.collect::<Option<_>>()?;
        let number = |name| metrics.get(name)?.parse::<f64>().ok();
        let count = |name| metrics.get(name)?.parse::<u64>().ok();
        let duration = |name| Duration::try_from_secs_f64(number(name)?.max(0.0)).ok();
        let is = |name| number(name).is_some_and(|value| value > 0.0);
        Some(Self {
            time: SystemTime::UNIX_EPOCH.checked_add(duration("fdb_status_timestamp_seconds")?)?,
            is_available: is("fdb_database_available"),
            is_healthy: is("fdb_database_available") && is("fdb_data_healthy"),
            is_locked: is("fdb_database_locked"),
            is_fenced: count("fdb_fenced").map(|flag| flag > 0),
            identity: count("fdb_identity"),
            epoch: count("fdb_epoch"),
            tolerated_nodes: count("fdb_fault_tolerance_data_nodes"),
            free_disk: number("fdb_least_free_disk_ratio"),
            has_backup_agent: is("fdb_backup_workers"),
            is_backup_running: is("fdb_backup_running"),
            backup_lag: duration("fdb_backup_lag_seconds"),
            replication_lag: duration("fdb_dr_lag_seconds"),
            has_complete_copy: is("fdb_dr_complete_copy"),
            heartbeat_age: duration("fdb_heartbeat_age_seconds"),
            withheld: count("fdb_withheld_for_backup").map(|flag| match flag {
                0 => Withheld::ForCheck,
                _ => Withheld::ForBackup,
            }),
        })
    }
}
