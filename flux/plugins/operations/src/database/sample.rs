//! The state of FoundationDB, from the log of the Deployment `fdb-status`. Unlike its metrics, the
//! log needs neither Prometheus nor a network policy that admits the API server.

use std::collections::BTreeMap;
use std::time::Duration;

use inferadb_terminal::error::{Error, Result};
use time::OffsetDateTime;

use super::containers::{NAMESPACE, STATUS};
use crate::clients::kubernetes::{Kubernetes, kinds};

const TIMESTAMP: &str = "fdb_status_timestamp_seconds";

/// The metrics at one time. `flux/plugins/agent/src/status/metrics.rs` defines them.
pub(crate) struct Sample {
    pub(crate) time: OffsetDateTime,
    metrics: BTreeMap<String, f64>,
}

impl Sample {
    /// Returns the latest sample. There is a new one about every 30 seconds.
    pub(crate) async fn read(api: &Kubernetes) -> Result<Self> {
        let pods = api.pods_with(Some(NAMESPACE), STATUS.label).await?;
        let running = pods
            .iter()
            .filter(|pod| pod.text("/status/phase") == Some("Running"));
        let pod = running.max_by_key(|pod| pod.time("/metadata/creationTimestamp"));
        let pod = pod.ok_or_else(|| Error::unreachable("no pod of `fdb-status` runs"))?;
        let path = format!(
            "{}/{}/log?container=foundationdb&tailLines=50",
            kinds::POD.path(Some(NAMESPACE)),
            pod.name()
        );
        let log = api
            .read(&path)
            .await
            .map_err(|error| Error::unreachable(error.problem()))?
            .unwrap_or_default();
        log.lines()
            .rev()
            .find_map(Self::parse)
            .ok_or_else(|| Error::unreachable("`fdb-status` has not logged a status"))
    }

    /// Parses `NAME=VALUE NAME=VALUE …`.
    fn parse(line: &str) -> Option<Self> {
        let pairs: BTreeMap<&str, &str> = line
            .split_whitespace()
            .map(|pair| pair.split_once('='))
            .collect::<Option<_>>()?;
        let time = OffsetDateTime::from_unix_timestamp(pairs.get(TIMESTAMP)?.parse().ok()?).ok()?;
        let metrics = pairs
            .into_iter()
            .filter_map(|(name, value)| Some((name.to_owned(), value.parse().ok()?)));
        Some(Self {
            time,
            metrics: metrics.collect(),
        })
    }

    pub(crate) fn number(&self, metric: &str) -> Option<f64> {
        self.metrics.get(metric).copied()
    }

    pub(crate) fn whole_number(&self, metric: &str) -> Option<u64> {
        self.number(metric)?.to_string().parse().ok()
    }

    /// Whether a metric exists and is above zero.
    pub(crate) fn is(&self, metric: &str) -> bool {
        self.number(metric).is_some_and(|value| value > 0.0)
    }

    pub(crate) fn duration(&self, metric: &str) -> Option<Duration> {
        Duration::try_from_secs_f64(self.number(metric)?.max(0.0)).ok()
    }

    /// Whether the database answers, and all data has its replicas.
    pub(crate) fn is_healthy(&self) -> bool {
        self.is("fdb_database_available") && self.is("fdb_data_healthy")
    }
}
