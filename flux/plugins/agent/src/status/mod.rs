//! The Deployment `fdb-status`. It runs the heartbeat, and serves these pages:
//!
//! | path | content |
//! | --- | --- |
//! | `/database` | what clients would find, for the gate |
//! | `/cluster-file` | the cluster file, for standbys |
//! | `/drain` | whether a database node may go down, for the drain guard |
//! | `/drain/log` | whether a log process, which can be a coordinator, may stop |
//! | `/report` | the free space and the ties to other regions, for the holder |
//! | `/health` | the health of the database, for the plugin |
//! | `/metrics` | the status of the database. The operator has none of backups and replication |
//! | `/live` | nothing. It fails once the client library has hung for two minutes |
//!
//! It only needs the client library, so it works with each version for which it has one.

pub(crate) mod drain_guard;
pub(crate) mod metrics;
pub(crate) mod report;

use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::Result;
use inferadb_agent_protocol::HealthReport;
use serde_json::Value as Json;
use x509_parser::pem::parse_x509_pem;

use crate::context::client::Access;
use crate::context::host::Host;
use crate::context::{Context, files};
use crate::database::Database;
use crate::fencing::epochs::Epochs;
use crate::fencing::heartbeat::{Health, Heartbeat};
use crate::http::{exposition, serve};
use drain_guard::{DrainGuard, Evictable};
use metrics::Sample;
use report::Report;

const PAUSE: Duration = Duration::from_secs(1);
const SAMPLE_INTERVAL: Duration = Duration::from_secs(30);
const STATUS_TIMEOUT: Duration = Duration::from_secs(20);

pub(crate) async fn run(context: &Context, listen: SocketAddr, epochs: Epochs) -> Result<()> {
    let file = context.require("FDB_CLUSTER_FILE")?;
    let database = Database::new(context, &file);
    let pages = Pages::new(database);
    let heartbeat = Heartbeat {
        database,
        region: context.region()?,
        epochs,
        health: pages.health.clone(),
    };
    let served = pages.clone();
    let _server = serve(listen, move |path, _| served.page(path))?;
    let list_processes = async || pages.drain_guard.list_processes(database).await;
    let sample = async || {
        let result = pages.sample(database).await;
        pages.wait_for_next_sample().await;
        result
    };
    let error = tokio::select! {
        it = context.repeat("The heartbeat", PAUSE, async || heartbeat.round().await) => it,
        it = context.repeat("The list of processes", PAUSE, list_processes) => it,
        it = context.repeat("The status", PAUSE, sample) => it,
    };
    Err(error)
}

type Latest<T> = Arc<Mutex<Option<T>>>;

#[derive(Clone)]
pub(crate) struct Pages {
    host: Arc<dyn Host>,
    cluster_file: String,
    pub(crate) health: Health,
    pub(crate) drain_guard: DrainGuard,
    /// The page for Prometheus, and the same sample for the plugin.
    metrics: Latest<(String, Option<HealthReport>)>,
    /// With the uptime at which its sample began.
    report: Latest<(Duration, Report)>,
}

impl Pages {
    pub(crate) fn new(database: Database<'_>) -> Self {
        Self {
            host: Arc::clone(&database.context.host),
            cluster_file: database.file.to_owned(),
            health: Health::default(),
            drain_guard: DrainGuard::default(),
            metrics: Arc::default(),
            report: Arc::default(),
        }
    }

    pub(crate) fn page(&self, path: &str) -> Option<String> {
        let now = self.host.uptime();
        match path {
            "/database" => serde_json::to_string(&self.health.availability(now)?).ok(),
            "/cluster-file" => std::fs::read_to_string(&self.cluster_file).ok(),
            "/drain" => Some(self.drain_guard.page(now, Evictable::Node).to_owned()),
            "/drain/log" => Some(self.drain_guard.page(now, Evictable::Log).to_owned()),
            "/report" => {
                let (time, report) = self.report.lock().ok()?.clone()?;
                let is_recent = now.saturating_sub(time) <= report::MAX_AGE;
                is_recent.then(|| serde_json::to_string(&report).ok())?
            }
            "/metrics" => Some(self.metrics.lock().ok()?.as_ref()?.0.clone()),
            "/health" => {
                serde_json::to_string(self.metrics.lock().ok()?.as_ref()?.1.as_ref()?).ok()
            }
            "/live" => (!self.health.hangs(now)).then(String::new),
            _ => None,
        }
    }

    pub(crate) async fn sample(&self, database: Database<'_>) -> Result<()> {
        let (began, processes) = (self.host.uptime(), self.drain_guard.processes());
        let (status, values, storage_servers) = tokio::join!(
            read_status(database),
            database.values(),
            drain_guard::count_storage_servers(database)
        );
        let sample = Sample {
            // Without a status, the database counts as unavailable.
            status: status.as_ref().unwrap_or(&Json::Null),
            values: values.ok(),
            withheld: self.health.withheld(),
            storage_servers: storage_servers.ok(),
            has_empty_cluster_file: database.has_empty_file().await,
            ca_expiry: self.ca_expiry().await,
            now: self.host.now(),
        };
        self.drain_guard
            .record_status(processes, sample.evictable());
        *self.report.lock().unwrap_or_else(PoisonError::into_inner) =
            Report::of(&sample).map(|report| (began, report));
        let metrics = sample.metrics();
        let pairs = (metrics.iter()).map(|(name, _, value)| format!("{name}={value}"));
        let line = pairs.collect::<Vec<_>>().join(" ");
        let pages = (exposition(&metrics)?, HealthReport::from_metrics(&line));
        *self.metrics.lock().unwrap_or_else(PoisonError::into_inner) = Some(pages);
        // The plugin reads this line for a user who may not run programs in the pod.
        self.host.print(&line);
        status.map(drop)
    }

    /// Ends early if a process stops or starts, because drains then wait for a new status.
    async fn wait_for_next_sample(&self) {
        let deadline = self.host.uptime() + SAMPLE_INTERVAL;
        while self.host.uptime() + PAUSE < deadline && !self.drain_guard.has_other_processes() {
            self.host.sleep(PAUSE).await;
        }
    }

    async fn ca_expiry(&self) -> Option<Duration> {
        let text = files::read(self.host.variable("FDB_TLS_CA_FILE")?).await;
        let (_, pem) = parse_x509_pem(text.ok()??.as_bytes()).ok()?;
        let seconds = pem.parse_x509().ok()?.validity().not_after.timestamp();
        Some(Duration::from_secs(seconds.try_into().ok()?))
    }
}

async fn read_status(database: Database<'_>) -> Result<Json> {
    let text = database
        .transact_within(STATUS_TIMEOUT, Access::Admin, async |transaction| {
            transaction.get(b"\xff\xff/status/json").await
        })
        .await?;
    let text = text.unwrap_or_default();
    Ok(serde_json::from_str(&String::from_utf8_lossy(&text))?)
}
