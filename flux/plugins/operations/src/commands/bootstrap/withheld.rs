//! Ends the wait for a cluster whose new database only a person can open.

use std::time::Duration;

use inferadb_agent_protocol::Withheld;
use inferadb_terminal::error::Error;

use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::Kubernetes;
use crate::database::{read_health, withheld_advice};

/// The agent takes a sample about as often.
const INTERVAL: Duration = Duration::from_secs(30);

/// Returns once the database is known to wait for a restore. The caller's own wait has the deadline.
pub(super) async fn watch(cluster: &Cluster, api: &Kubernetes) -> Error {
    if cluster.backup_bucket().is_none() || cluster.is_standby() {
        return std::future::pending().await;
    }
    loop {
        tokio::time::sleep(INTERVAL).await;
        let health = read_health(api).await;
        if health.is_ok_and(|it| it.withheld == Some(Withheld::ForBackup)) {
            let problem = format!(
                "the database of {} is new, and stays closed because its bucket has a backup",
                cluster.name
            );
            return Error::new(problem).next(format!(
                "{}. Then run `bootstrap` again.",
                withheld_advice(cluster)
            ));
        }
    }
}
