//! Finds the changes that are merged, and that `apply` has not deployed.

use std::path::Path;

use inferadb_environment::{KeyChange, merged_changes};
use inferadb_terminal::error::Result;
use tokio::time::Instant;

use super::model::ClusterStatus;
use crate::clients::git::{BRANCH, Checkout};
use crate::clients::inventory::Cluster;
use crate::clients::process::blocking;
use crate::output::duration::before;

const SUBJECT: &str = "Pending change";

/// Adds a warning for each key. It needs the head of the branch, which `revision` has looked up.
pub(super) async fn diagnose(
    root: &Path,
    cluster: &Cluster,
    deadline: Instant,
    status: &mut ClusterStatus,
) {
    let head = status.revision.as_ref().and_then(|it| it.latest.clone());
    let Some(head) = head.filter(|_| cluster.is_in_git() && !cluster.is_on_docker()) else {
        return;
    };
    let name = &cluster.environment;
    match before(deadline, changes(root, cluster, head)).await {
        Ok(changes) => {
            for change in changes {
                let cause = format!("{change} is merged, and awaits `flux inferadb apply {name}`");
                status.warning(SUBJECT, cause);
            }
        }
        Err(error) => status.warning(SUBJECT, format!("not checked: {}", error.problem())),
    }
}

async fn changes(root: &Path, cluster: &Cluster, head: String) -> Result<Vec<KeyChange>> {
    let checkout = Checkout {
        root,
        branch: BRANCH,
    };
    checkout.download(&head).await?;
    let (root, name) = (root.to_owned(), cluster.environment.clone());
    let mut changes = blocking(move || Ok(merged_changes(&root, &head, &name)?)).await?;
    Ok(changes.remove(&cluster.region).unwrap_or_default())
}
