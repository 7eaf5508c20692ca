//! Backup stores that outlive their environment. The next `bootstrap` adopts them.

use std::collections::BTreeMap;

use clouds::CloudRegion;
use inferadb_terminal::error::{Error, Result};
use provider_requests::account::{DeleteKeptBackups, DescribeAccount, ListPossibleReplicas};

use super::Deployment;
use crate::clients::provider::location;
use crate::clients::terraform::{Change, Plan};
use crate::output::progress::Step;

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

/// Returns whether a bucket has backups of FoundationDB, and not only those of an app or of etcd.
pub(crate) fn is_of_foundationdb(bucket: &str) -> bool {
    let is_of_app = ["-pg-", "-pv-"].iter().any(|part| bucket.contains(part));
    let is_of_platform = ["-copies", "-etcd"].iter().any(|end| bucket.ends_with(end));
    !(is_of_app || is_of_platform) || bucket.ends_with("-fdb-backup")
}

/// Returns the cloud and the region of each bucket by its name, for one region or for all. It asks
/// the cloud, because the environment's file may no longer have a region, or backups at all.
pub(crate) async fn list(
    deployment: &Deployment,
    region: Option<&str>,
) -> Result<BTreeMap<String, CloudRegion>> {
    let mut buckets = BTreeMap::new();
    let Some(home) = deployment.environment.home() else {
        return Ok(buckets);
    };
    for place in deployment.places() {
        let place = location(home.cloud(), place);
        let request = DescribeAccount {
            environment: Some(deployment.name().to_owned()),
            ..DescribeAccount::default()
        };
        let resources = deployment
            .provider
            .ask(place.clone(), request)
            .await?
            .resources;
        let kept = resources
            .into_iter()
            .filter(|it| it.is_kept && region.is_none_or(|region| it.region == region));
        buckets.extend(kept.map(|kept| (kept.name, place.clone())));
    }
    Ok(buckets)
}

/// Returns the replicas whose backup store was in a lost region. No store leads to them any more.
pub(super) async fn orphaned_replicas(
    deployment: &Deployment,
    kept: &[String],
) -> Result<Vec<String>> {
    let settings = deployment.settings();
    let (Some(home), Some(prefix), Some(place), false) = (
        deployment.environment.home(),
        settings.bucket_prefix(),
        deployment.places().pop_first(),
        settings.lost_regions.is_empty(),
    ) else {
        return Ok(Vec::new());
    };
    let prefix = format!("{prefix}-{}-", deployment.name());
    let place = location(home.cloud(), place);
    let mut buckets = deployment
        .provider
        .ask(place, ListPossibleReplicas {})
        .await?;
    buckets.retain(|name| {
        let source = name.rsplit_once("-replica-").map(|(source, _)| source);
        source.is_some_and(|source| {
            source.starts_with(&prefix) && kept.iter().all(|store| store != source)
        })
    });
    Ok(buckets)
}

pub(crate) async fn delete(deployment: &Deployment, region: Option<&str>) -> Result<()> {
    for (bucket, location) in list(deployment, region).await? {
        let step = Step::start(format!("Deleting the backups in {bucket}"));
        let request = DeleteKeptBackups {
            bucket: bucket.clone(),
        };
        deployment.provider.ask(location, request).await?;
        step.finish(format!("Deleted the backups in {bucket}"));
    }
    Ok(())
}
