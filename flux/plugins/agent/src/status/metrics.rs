//! Turns `status json` into metrics. A value that is unknown has none.
//!
//! The fields are those of apple/foundationdb 7.3.79, in `fdbclient/Schemas.cpp` and in
//! `getLayerStatus` of `fdbbackup/backup.actor.cpp`. Agents write `layers` themselves, and their
//! entries expire two minutes after they stop.

use std::time::Duration;

use inferadb_agent_protocol::{Key, Values, Withheld};
use serde_json::Value as Json;

use super::drain_guard::Evictable;
use crate::http::Metric;

const MAX_STORAGE_LAG_SECONDS: f64 = 10.0;

/// The metrics that are a field of `cluster`.
const FIELDS: [(&str, &str, &str); 11] = [
    // What FoundationDB calls a zone is a node here.
    (
        "fdb_fault_tolerance_availability_nodes",
        "Nodes that can fail without an outage.",
        "/fault_tolerance/max_zone_failures_without_losing_availability",
    ),
    (
        "fdb_fault_tolerance_data_nodes",
        "Nodes that can fail without a loss of data.",
        "/fault_tolerance/max_zone_failures_without_losing_data",
    ),
    (
        "fdb_read_probe_seconds",
        "Duration of a read.",
        "/latency_probe/read_seconds",
    ),
    (
        "fdb_commit_probe_seconds",
        "Duration of a commit.",
        "/latency_probe/commit_seconds",
    ),
    (
        "fdb_transaction_start_probe_seconds",
        "Duration of the start of a transaction.",
        "/latency_probe/transaction_start_seconds",
    ),
    (
        "fdb_transactions_committed_total",
        "Commits since the last recovery.",
        "/workload/transactions/committed/counter",
    ),
    (
        "fdb_transactions_conflicted_total",
        "Conflicts since the last recovery.",
        "/workload/transactions/conflicted/counter",
    ),
    (
        "fdb_worst_log_queue_bytes",
        "Longest queue of a log server.",
        "/qos/worst_queue_bytes_log_server",
    ),
    (
        "fdb_worst_storage_queue_bytes",
        "Longest queue of a storage server.",
        "/qos/worst_queue_bytes_storage_server",
    ),
    (
        "fdb_data_bytes",
        "Size of all keys and values.",
        "/data/total_kv_size_bytes",
    ),
    (
        "fdb_system_keys_bytes",
        "Size of the system's keys, with the mutations that agents have not copied yet.",
        "/data/system_kv_size_bytes",
    ),
];

/// What was read at one time. Times count from 1970.
pub(crate) struct Sample<'a> {
    pub(crate) status: &'a Json,
    pub(crate) values: Option<Values>,
    pub(crate) withheld: Option<Withheld>,
    /// The number of storage servers that have data, including those that are down.
    pub(crate) storage_servers: Option<usize>,
    /// Whether the operator has not chosen the coordinators yet.
    pub(crate) has_empty_cluster_file: bool,
    pub(crate) ca_expiry: Option<Duration>,
    pub(crate) now: Duration,
}

#[derive(Default)]
struct Metrics(Vec<Metric>);

impl Metrics {
    fn number(&mut self, name: &'static str, help: &'static str, value: Option<f64>) {
        self.0.extend(value.map(|value| (name, help, value)));
    }

    fn flag(&mut self, name: &'static str, help: &'static str, is_true: bool) {
        self.0.push((name, help, is_true.into()));
    }
}

impl Sample<'_> {
    pub(super) fn evictable(&self) -> Evictable {
        let (client, cluster) = (&self.status["client"], &self.status["cluster"]);
        let mut coordinators = members(&client["coordinators"]["coordinators"]);
        if client["database_status"]["available"] != true
            || !coordinators.all(|coordinator| coordinator["reachable"] == true)
        {
            return Evictable::Nothing;
        }
        let is_recovered = cluster["recovery_state"]["name"] == "fully_recovered";
        // The data counts as healthy for a minute after a storage server has stopped.
        let roles = members(&cluster["processes"]).flat_map(|process| members(&process["roles"]));
        let running = roles.filter(|role| role["role"] == "storage").count();
        let has_all_servers = self.storage_servers.is_some_and(|all| running >= all);
        // A storage server that has just returned counts as a replica before it has caught up.
        let lag = cluster["qos"]["worst_data_lag_storage_server"]["seconds"].as_f64();
        let has_caught_up = lag.is_some_and(|lag| lag < MAX_STORAGE_LAG_SECONDS);
        let is_healthy = cluster["data"]["state"]["healthy"] == true;
        if is_recovered && is_healthy && has_all_servers && has_caught_up {
            Evictable::Node
        } else {
            Evictable::Log
        }
    }

    pub(crate) fn metrics(&self) -> Vec<Metric> {
        let mut metrics = Metrics::default();
        let (client, cluster) = (&self.status["client"], &self.status["cluster"]);
        let coordinators = || members(&client["coordinators"]["coordinators"]);
        let unreachable = coordinators().filter(|it| it["reachable"] != true).count();
        let is_available = client["database_status"]["available"] == true;
        let is_recovered = cluster["recovery_state"]["name"] == "fully_recovered";
        metrics.number(
            "fdb_status_timestamp_seconds",
            "Time of this status.",
            Some(self.now.as_secs_f64().floor()),
        );
        metrics.number(
            "fdb_ca_expiration_timestamp_seconds",
            "Time at which the CA expires.",
            self.ca_expiry.map(|time| time.as_secs_f64()),
        );
        // A database that does not exist yet has no outage. If it stays so, its status is incomplete.
        if self.has_empty_cluster_file
            || cluster["recovery_state"]["name"] == "configuration_never_created"
        {
            return metrics.0;
        }
        metrics.flag(
            "fdb_database_available",
            "Whether it answers.",
            is_available,
        );
        metrics.number(
            "fdb_coordinators",
            "Coordinators.",
            count(coordinators().count()),
        );
        metrics.number(
            "fdb_coordinators_unreachable",
            "Coordinators that do not answer.",
            count(unreachable),
        );
        metrics.flag(
            "fdb_fully_recovered",
            "Whether no recovery runs.",
            is_recovered,
        );
        // A probe that fails or takes five seconds has no field (`doProbe` in
        // `fdbserver/Status.actor.cpp`).
        let has_probe = |name: &str| cluster["latency_probe"][name].is_number();
        metrics.flag(
            "fdb_read_probe_success",
            "Whether a read works.",
            has_probe("read_seconds"),
        );
        metrics.flag(
            "fdb_commit_probe_success",
            "Whether a commit works.",
            has_probe("commit_seconds"),
        );
        if is_available {
            add_data(&mut metrics, cluster, self.evictable() == Evictable::Node);
            add_copies(&mut metrics, &cluster["layers"]);
            self.add_keys(&mut metrics);
        }
        metrics.0
    }

    fn add_keys(&self, metrics: &mut Metrics) {
        let Some(values) = &self.values else {
            return;
        };
        let keys = values.for_pods().ok();
        let stamp = keys.and_then(|keys| keys.stamp);
        let identity = stamp.and_then(|stamp| u32::try_from(stamp.identity.0 >> 32).ok());
        metrics.number(
            "fdb_identity",
            "First half of the data's identity.",
            identity.map(f64::from),
        );
        let counter = stamp.map(|stamp| stamp.epoch.counter.into());
        metrics.number("fdb_epoch", "Counter of the epoch.", counter);
        let is_fenced = keys.map(|keys| keys.is_fenced().into());
        metrics.number(
            "fdb_fenced",
            "Whether it has yielded to other data.",
            is_fenced,
        );
        metrics.number(
            "fdb_withheld_for_backup",
            "Only while a new database is closed: whether its bucket is known to have a backup.",
            self.withheld.map(|it| (it == Withheld::ForBackup).into()),
        );
        let heartbeat = values.parse(Key::Heartbeat).ok().flatten();
        let age = heartbeat.map(|time| self.now.saturating_sub(Duration::from_millis(time)));
        metrics.number(
            "fdb_heartbeat_age_seconds",
            "Age of the last heartbeat in the data.",
            age.map(|age| (age.as_secs_f64() * 1000.0).floor() / 1000.0),
        );
    }
}

fn add_data(metrics: &mut Metrics, cluster: &Json, allows_drain: bool) {
    let is_locked = cluster["database_lock_state"]["locked"] == true;
    metrics.flag(
        "fdb_database_locked",
        "Whether it refuses clients.",
        is_locked,
    );
    let is_healthy = cluster["data"]["state"]["healthy"] == true;
    metrics.flag(
        "fdb_data_healthy",
        "Whether all data has its replicas.",
        is_healthy,
    );
    metrics.flag(
        "fdb_drain_allowed",
        "Whether a node may go down.",
        allows_drain,
    );
    for (name, help, field) in FIELDS {
        metrics.number(name, help, cluster.pointer(field).and_then(Json::as_f64));
    }
    let has_data = |role: &Json| role["role"] == "storage" || role["role"] == "log";
    let free_ratios = members(&cluster["processes"])
        .filter(|process| members(&process["roles"]).any(has_data))
        .filter_map(|process| {
            let total = process["disk"]["total_bytes"].as_f64();
            Some(process["disk"]["free_bytes"].as_f64()? / total.filter(|it| *it > 0.0)?)
        });
    metrics.number(
        "fdb_least_free_disk_ratio",
        "Free share of the fullest volume.",
        free_ratios.reduce(f64::min),
    );
}

fn add_copies(metrics: &mut Metrics, layers: &Json) {
    let backup = &layers["backup"]["tags"]["default"];
    let is_running = backup["running_backup"] == true;
    let is_restorable = |tag: &Json| tag["running_backup_is_restorable"] == true;
    // Paused agents have no workers.
    let workers = |layer: &str| layers[layer]["total_workers"].as_f64().unwrap_or(0.0);
    metrics.number(
        "fdb_backup_workers",
        "Workers of all agents.",
        Some(workers("backup")),
    );
    metrics.flag("fdb_backup_running", "Whether the backup runs.", is_running);
    metrics.flag(
        "fdb_backup_restorable",
        "Whether the backup has a complete snapshot.",
        is_restorable(backup),
    );
    metrics.number(
        "fdb_backup_lag_seconds",
        "Age of the last version that the backup can restore.",
        backup["last_restorable_seconds_behind"]
            .as_f64()
            .filter(|_| is_running),
    );
    // Only the source knows the lag: the destination's value compares the versions of two databases.
    let standbys = members(&layers["dr_backup"]["tags"]).filter(|tag| is_restorable(tag));
    let lags = standbys.filter_map(|tag| tag["seconds_behind"].as_f64());
    metrics.number(
        "fdb_dr_lag_seconds",
        "Lag of the slowest standby.",
        lags.reduce(f64::max),
    );
    // It stays 1 if the link is cut. Only the heartbeat tells a standby how old its copy is.
    let is_complete = members(&layers["dr_backup_dest"]["tags"]).any(is_restorable);
    metrics.flag(
        "fdb_dr_complete_copy",
        "Whether this standby has a consistent copy.",
        is_complete && workers("dr_backup_dest") > 0.0,
    );
}

/// Returns the items of an array, or the values of an object.
pub(super) fn members(json: &Json) -> impl Iterator<Item = &Json> {
    let values = json.as_object().into_iter().flat_map(|it| it.values());
    json.as_array().into_iter().flatten().chain(values)
}

fn count(number: usize) -> Option<f64> {
    u32::try_from(number).ok().map(f64::from)
}
