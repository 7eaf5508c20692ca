//! The hold with which the database's agent keeps the provider from deleting nodes and regions.

use std::time::{Duration, SystemTime};

use holds::{Hold, NAMESPACE};
use inferadb_agent_protocol::hold::{NAME, POOL, RETIRED_AT};
use inferadb_terminal::error::Result;
use serde_json::json;
use tokio::time::Instant;

use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Kubernetes, kinds};
use crate::clients::terraform::{Plan, Terraform};
use crate::output::duration::before;

const TIMEOUT: Duration = Duration::from_secs(30);

pub(crate) async fn exists(api: &Kubernetes) -> Result<bool> {
    let hold = api.get(kinds::CONFIG_MAP, Some(NAMESPACE), NAME).await?;
    Ok(hold.is_some())
}

/// Lifts the hold on a region that may go, and plans with options that include `-destroy`.
///
/// The provider decides about a cluster that does not answer, so that is no error by itself.
pub(crate) async fn plan_destroy(
    cluster: &Cluster,
    terraform: &Terraform,
    options: &[String],
) -> Result<Plan> {
    let lifted = before(Instant::now() + TIMEOUT, lift(cluster)).await;
    terraform.plan(options).await.map_err(|error| match lifted {
        Ok(()) => error,
        Err(cause) => error.context(format!("the database's hold stays ({})", cause.problem())),
    })
}

/// Also writes the hold itself, because the agent may be down.
async fn lift(cluster: &Cluster) -> Result<()> {
    if !cluster.has_database() {
        return Ok(());
    }
    let api = Kubernetes::connect(cluster).await?;
    if !exists(&api).await? {
        return Ok(());
    }
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    let hold = Hold {
        pools: [POOL.to_owned()].into(),
        ..Hold::default()
    };
    let patch = json!({
        "metadata": { "annotations": { RETIRED_AT: now.as_secs().to_string() } },
        "data": { Hold::KEY: hold.to_json() },
    });
    let patched = api.patch(kinds::CONFIG_MAP, Some(NAMESPACE), NAME, &patch);
    patched.await.map(drop)
}
