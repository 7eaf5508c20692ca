//! Finds the changes that are merged, and that no apply has deployed.

use std::path::Path;

use inferadb_environment::{KeyChange, RUNNING_VALUES, merged_changes};
use inferadb_terminal::error::Result;
use tokio::time::Instant;

use super::model::ClusterStatus;
use super::snapshot::Snapshot;
use crate::clients::git::{BRANCH, Checkout};
use crate::clients::inventory::Cluster;
use crate::clients::process::blocking;
use crate::output::duration::before;

const SUBJECT: &str = "Pending change";

/// Adds a warning for each key. It needs the head of the branch, which `revision` has looked up.
pub(super) async fn diagnose(
    root: &Path,
    (cluster, snapshot): (&Cluster, &Snapshot),
    deadline: Instant,
    status: &mut ClusterStatus,
) {
    let head = status.revision.as_ref().and_then(|it| it.latest.clone());
    let Some(head) = head.filter(|_| cluster.is_in_git() && !cluster.is_on_docker()) else {
        return;
    };
    let name = &cluster.environment;
    let settings = snapshot.settings.iter().flatten().next();
    let running = settings.and_then(|it| it.0["data"][RUNNING_VALUES].as_str());
    match before(
        deadline,
        changes(root, cluster, head, running.map(str::to_owned)),
    )
    .await
    {
        Ok(changes) => {
            for change in changes {
                let cause = format!("{change} is merged, and awaits `flux inferadb apply {name}`");
                status.warning(SUBJECT, cause);
            }
        }
        Err(error) => status.warning(SUBJECT, format!("not checked: {}", error.problem())),
    }
}

async fn changes(
    root: &Path,
    cluster: &Cluster,
    head: String,
    running: Option<String>,
) -> Result<Vec<KeyChange>> {
    let checkout = Checkout {
        root,
        branch: BRANCH,
    };
    checkout.download(&head).await?;
    let (root, name, region) = (
        root.to_owned(),
        cluster.environment.clone(),
        cluster.region.clone(),
    );
    blocking(move || {
        Ok(merged_changes(
            &root,
            &head,
            (&name, &region),
            running.as_deref(),
        )?)
    })
    .await
}
