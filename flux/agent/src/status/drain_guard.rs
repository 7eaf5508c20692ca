//! The readiness probe of `fdb-drain-guard`.

use std::time::Duration;

use anyhow::{Result, ensure};

use super::metrics::{DRAIN_ALLOWED, TIMESTAMP};
use crate::context::Context;
use crate::http::{cluster_client, fetch};

const MAX_AGE: Duration = Duration::from_secs(90);

/// Succeeds if a recent status says that a database node may go down.
pub(crate) async fn check(context: &Context, url: &str) -> Result<()> {
    let page = fetch(cluster_client()?.get(url)).await?;
    let value = |metric: &str| {
        let mut samples = page.lines().filter_map(|line| line.split_once(' '));
        samples.find(|(name, _)| *name == metric)?.1.parse().ok()
    };
    let time = Duration::from_secs(value(TIMESTAMP).unwrap_or(0));
    ensure!(
        context.host.now().saturating_sub(time) <= MAX_AGE,
        "the status of the database is out of date"
    );
    ensure!(
        value(DRAIN_ALLOWED) == Some(1),
        "the database is not fully replicated, so drains wait"
    );
    Ok(())
}
