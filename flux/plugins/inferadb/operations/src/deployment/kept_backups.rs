//! Backup stores that outlive their environment. The next `bootstrap` adopts them.

use std::collections::BTreeMap;

use clouds::CloudRegion;
use inferadb_terminal::error::{Error, Result};
use provider_requests::account::DeleteKeptBackups;

use super::{Deployment, Leftovers};
use crate::inventory::Cluster;
use crate::progress::Step;
use crate::terraform::{Change, Plan};

/// Fails if a plan to destroy would delete backups. That happens if `keep_backups` has not reached
/// the state.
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

/// Returns the cloud and the region of each bucket by its name.
async fn list(
    deployment: &Deployment,
    clusters: &[&Cluster],
) -> Result<BTreeMap<String, CloudRegion>> {
    let is_everything = clusters.len() == deployment.fleet.environment(deployment.name())?.len();
    let mut buckets = BTreeMap::new();
    if !deployment.environment.has_backups() {
        return Ok(buckets);
    }
    for cluster in clusters {
        let resources = deployment.account(cluster).await?.resources;
        let kept = resources
            .into_iter()
            .filter(|it| it.is_kept && (is_everything || it.region == cluster.region));
        buckets.extend(kept.filter_map(|kept| Some((kept.name, cluster.home_location()?))));
    }
    Ok(buckets)
}

/// Returns the buckets that remain when these clusters are gone.
pub(crate) async fn names(deployment: &Deployment, clusters: &[&Cluster]) -> Result<Vec<String>> {
    let mut names: Vec<String> = list(deployment, clusters).await?.into_keys().collect();
    let at_home = Leftovers::find(deployment, clusters).await?;
    names.extend(at_home.backup_buckets().map(str::to_owned));
    Ok(names)
}

/// Returns the buckets that may have backups, even if the environment no longer writes any. A
/// bucket that the plugin has created only counts if it has backups, because it already exists
/// before the first secret does.
pub(crate) async fn with_content(
    deployment: &Deployment,
    clusters: &[&Cluster],
) -> Result<Vec<String>> {
    let at_home = Leftovers::find(deployment, clusters).await?;
    let mut names = at_home.buckets_with_backups(deployment).await?;
    for cluster in clusters {
        let resources = deployment.account(cluster).await?.resources.into_iter();
        names.extend(resources.filter(|it| it.is_kept).map(|it| it.name));
    }
    Ok(names)
}

pub(crate) async fn delete(deployment: &Deployment, clusters: &[&Cluster]) -> Result<()> {
    let at_home = Leftovers::find(deployment, clusters).await?;
    at_home.delete_backups(deployment).await?;
    for (bucket, location) in list(deployment, clusters).await? {
        let step = Step::start(format!("Deleting the backups in {bucket}"));
        let request = DeleteKeptBackups {
            bucket: bucket.clone(),
        };
        deployment.provider.ask(location, request).await?;
        step.finish(format!("Deleted the backups in {bucket}"));
    }
    Ok(())
}
