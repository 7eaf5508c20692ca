//! Backup stores that outlive their environment. The next `bootstrap` adopts them.

use std::collections::BTreeMap;
use std::time::Duration;

use inferadb_terminal::error::{Error, Result};

use super::Deployment;
use crate::fleet::Cluster;
use crate::progress::Step;
use crate::terraform::{Change, Plan};

/// Longer than the provider's own timeout.
const DELETE_TIMEOUT: Duration = Duration::from_mins(65);

/// Fails if a plan to destroy would delete backups. Its state then has not got `keep_backups`.
pub(crate) fn check_plan(plan: &Plan, environment: &str) -> Result<()> {
    let deletes_backups = |change: &&Change| {
        change.kind == "inferadb_fdb_backup"
            && change.is_enabled("force_destroy")
            && !change.is_enabled("keep_backups")
    };
    let Some(change) = plan.changes.iter().find(deletes_backups) else {
        return Ok(());
    };
    Err(Error::new(format!(
        "cannot keep the backups of `{}`, which has `force_destroy`",
        change.address
    ))
    .next(format!(
        "The region was not deleted. If a drill has created it, run `flux inferadb drill \
         {environment} --clean-up`. Otherwise run `flux inferadb apply {environment}`. Then \
         destroy again."
    )))
}

/// Returns the AWS region of each bucket by its name.
pub(crate) async fn list(
    deployment: &Deployment,
    clusters: &[&Cluster],
) -> Result<BTreeMap<String, String>> {
    let is_everything = clusters.len() == deployment.fleet.environment(deployment.name())?.len();
    let mut buckets = BTreeMap::new();
    if !deployment.environment.has_backups() {
        return Ok(buckets);
    }
    for cluster in clusters {
        let resources = deployment.account(cluster).await?.resources;
        let kept = resources
            .into_iter()
            .filter(|resource| resource.is_kept && (is_everything || resource.belongs_to(cluster)));
        buckets.extend(kept.filter_map(|kept| Some((kept.name, cluster.aws_region.clone()?))));
    }
    Ok(buckets)
}

pub(crate) async fn delete(deployment: &Deployment, clusters: &[&Cluster]) -> Result<()> {
    for (bucket, region) in list(deployment, clusters).await? {
        let step = Step::start(format!("Deleting the backups in {bucket}"));
        deployment
            .provider
            .command("delete-kept-backups")
            .args([&format!("aws/{region}"), &bucket])
            .timeout(DELETE_TIMEOUT)
            .output()
            .await?;
        step.finish(format!("Deleted the backups in {bucket}"));
    }
    Ok(())
}
