//! The phase `backup`. FoundationDB is only known to work with S3, so on other object stores, a
//! backup must succeed before anybody relies on it.

use inferadb_terminal::error::{Error, Result};

use crate::clients::inventory::Cluster;
use crate::database::Bucket;
use crate::output::progress::Step;
use crate::phases::{Phase, Run};
use crate::procedures::Region;

pub(super) async fn prove(run: &Run<'_>, cluster: &Cluster) -> Result<()> {
    // A standby writes no backup.
    let has_backup = run.deployment.environment.has_backups() && !cluster.is_standby();
    let is_proven = cluster.home.is_some_and(|it| it.facts().has_proven_buckets);
    if !run.includes(Phase::Backup) || !has_backup || is_proven {
        return Ok(());
    }
    let bucket = Bucket::of(cluster, cluster)?;
    let region = Region::connect(cluster).await?;
    restore_dry(run, &region, &bucket).await.map_err(|error| {
        let context = format!("{} runs, but has no proven backup", cluster.name);
        error.context(context).next(format!(
            "Store no data in the database yet. Read the log of the Deployment fdb-backup-agent, \
             and then run `flux inferadb bootstrap {} --only backup`.",
            cluster.environment
        ))
    })
}

async fn restore_dry(run: &Run<'_>, region: &Region, bucket: &Bucket) -> Result<()> {
    let step = Step::start(format!("Backing up {}", region.name()));
    let (name, version) = region.catch_up_backup(&step, run.options.timeout).await?;
    step.update(format!("trying a restore of {name}"));
    let verification = region.backups().verify(&bucket.url(&name), version).await?;
    if let Some(obstacle) = verification.obstacle() {
        return Err(Error::new(format!("{name} cannot be restored: {obstacle}")));
    }
    step.finish(format!(
        "The backup {name} in {} passes a dry-run restore",
        bucket.name()
    ));
    Ok(())
}
