//! The daily check of the backups in this region's bucket and in its replica. It does not ask the
//! database. `docs/operate/backups.md` lists the rules.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::contents::{Backup, names};
use super::naming::{Purpose, purpose};
use super::reading::verify;
use crate::bucket::{BackupUrl, Bucket, Original};
use crate::context::Context;

const HOUR: Duration = Duration::from_hours(1);
const DAY: Duration = Duration::from_hours(24);
/// Reading the replica is billed as traffic between regions.
const SAMPLE_BYTES: u64 = 256 << 20;

/// What the expiry must have kept.
#[derive(Clone, Copy)]
pub(crate) struct Retention {
    period: Duration,
    /// An earlier, shorter retention may have deleted what is older.
    since: Duration,
}

impl Retention {
    pub(crate) fn new(days: u16, kept_since: u64) -> Self {
        Self {
            period: inferadb_recovery::kept_period(days.into()),
            since: Duration::from_secs(kept_since),
        }
    }

    /// Returns when the oldest data was written that must exist at a time.
    fn start(self, time: Duration) -> Duration {
        time.saturating_sub(self.period).max(self.since)
    }
}

pub(crate) async fn run(context: &Context, retention: Retention, replica: &str) -> Result<()> {
    let own: BackupUrl = context.require("FDB_BACKUP_URL")?.parse()?;
    let mut has_failed = false;
    for name in [&*own.bucket, replica]
        .into_iter()
        .filter(|it| !it.is_empty())
    {
        let mut url = own.clone();
        name.clone_into(&mut url.bucket);
        let check = async {
            let bucket = Bucket::open(context, &url).await?;
            check_changes(&bucket, retention).await?;
            check_newest_backup(&bucket, retention).await
        };
        let summary = check.await.unwrap_or_else(|error| {
            has_failed = true;
            format!("FAILED: {error:#}")
        });
        context.host.print(&format!("{name}: {summary}."));
    }
    ensure!(
        !has_failed,
        "a check has failed. Follow \
         https://github.com/inferadb/deploy/blob/main/docs/runbooks/fdb-restore.md"
    );
    Ok(())
}

/// Returns when a file was overwritten, or hidden within its retention.
fn damage_time(file: &Original, retention: Retention) -> Option<Duration> {
    let folder = file
        .key
        .strip_prefix("data/")
        .and_then(|it| it.split('/').nth(1));
    let hidden = file
        .hidden
        .filter(|time| file.written > retention.start(*time));
    file.overwritten
        .or(hidden)
        .filter(|_| folder != Some("properties"))
}

/// Nothing undoes such a change, so it only counts for three days. It would otherwise hide new
/// problems for a month.
async fn check_changes(bucket: &Bucket<'_>, retention: Retention) -> Result<()> {
    let since = bucket.context.host.now().saturating_sub(3 * DAY);
    let (mut count, mut first) = (0, Duration::MAX);
    bucket
        .visit("", |file| {
            if let Some(time) = damage_time(&file, retention).filter(|time| *time > since) {
                count += 1;
                first = first.min(time);
            }
        })
        .await?;
    if count > 0 {
        bail!(
            "{count} files were hidden or overwritten, the first at {}",
            format(first)?
        );
    }
    Ok(())
}

async fn check_newest_backup(bucket: &Bucket<'_>, retention: Retention) -> Result<String> {
    let host = &bucket.context.host;
    let now = host.now();
    let is_continuous =
        |name: &String| purpose(bucket.url.name(), name) == Some(Purpose::Continuous);
    let name = names(bucket).await?.into_iter().rfind(is_continuous);
    let name = name.context("it has no backup")?;
    let backup = Backup::new(bucket, &name);
    let range = backup.restorable().await?;
    let (last, log) = range
        .and_then(|range| Some((range.last, range.log?)))
        .with_context(|| format!("{name} has no complete snapshot with a log"))?;
    let (started, written) = (format(log.started)?, format(log.written)?);
    ensure!(
        log.written + HOUR >= now,
        "the log of {name} ends at {written}"
    );
    let index = backup.index().await?.context("its index has disappeared")?;
    ensure!(
        log.started <= (index.written + HOUR).max(retention.start(now)),
        "the log of {name} is missing before {started}"
    );

    let result = verify(&backup, last, SAMPLE_BYTES).await?;
    // `restore` always copies from another region.
    if let Some(obstacle) = result.obstacle.filter(|_| !bucket.is_remote()) {
        bail!("{name} cannot be restored in place: {obstacle}");
    }
    if host.variable("NEEDS_MASTER_KEY").is_some() {
        let key = result.cluster_key;
        let key = key.context("the Secret master-key-fingerprint does not exist")?;
        ensure!(
            result.master_keys == [key],
            "{name} records another master key than this cluster's, or none"
        );
    }
    Ok(format!(
        "{name} is complete until {written}. Decoded {} of {} files",
        result.read_files, result.files
    ))
}

fn format(time: Duration) -> Result<String> {
    Ok(OffsetDateTime::from_unix_timestamp(time.as_secs().try_into()?)?.format(&Rfc3339)?)
}
