//! Asks the Deployment `fdb-status` for the health of FoundationDB. Unlike its metrics, this needs
//! neither Prometheus nor a network policy that admits the API server.

use std::time::Duration;

use inferadb_agent_protocol::{HealthReport, PROGRAM};
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};

use super::containers::{NAMESPACE, STATUS};
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Kubernetes, kinds};

const TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the next step for a new database whose bucket has a backup.
pub(crate) fn withheld_advice(cluster: &Cluster) -> String {
    format!(
        "Run `flux inferadb backup list {}`, and restore or abandon the last backup: \
         {PAGES}/docs/runbooks/fdb-restore.md#restore-into-a-new-cluster",
        cluster.arguments()
    )
}

/// Returns the latest report. If the agent is too old to answer, or the user may not run programs
/// in its pod, the report comes from the pod's log.
pub(crate) async fn read_health(api: &Kubernetes) -> Result<HealthReport> {
    let answer = Box::pin(api.exec(STATUS, &[PROGRAM, "health"], TIMEOUT)).await;
    if let Some(report) = answer
        .ok()
        .and_then(|json| serde_json::from_str(&json).ok())
    {
        return Ok(report);
    }
    let pods = api.pods_with(Some(NAMESPACE), STATUS.label).await?;
    let running = pods.iter().filter(|pod| pod.is_running());
    let pod = running.max_by_key(|pod| &pod.metadata.creation_timestamp);
    let pod = pod.ok_or_else(|| Error::unreachable("no pod of `fdb-status` runs"))?;
    let path = format!(
        "{}/{}/log?container=foundationdb&tailLines=50",
        kinds::POD.path(Some(NAMESPACE)),
        pod.name()
    );
    let log = api.read(&path).await;
    let log = log.map_err(|error| Error::unreachable(error.problem()))?;
    log.and_then(|log| log.lines().rev().find_map(HealthReport::from_metrics))
        .ok_or_else(|| Error::unreachable("`fdb-status` has not logged a status"))
}
