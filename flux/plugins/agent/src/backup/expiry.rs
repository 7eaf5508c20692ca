//! Deletes backup data that is older than the retention. The newest restorable backup always stays,
//! and so does what `replicate` has saved.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};

use super::contents::Backup;
use super::naming::{self, Purpose};
use super::reading::{LISTING_TIMEOUT, describe, verify};
use crate::bucket::{BackupUrl, Bucket};
use crate::context::Context;

const SAMPLE_BYTES: u64 = 1 << 30;

pub(crate) async fn run(context: &Context, days: u16) -> Result<()> {
    expire(context, days, async |url, version| {
        let bucket = Bucket::open(context, url).await?;
        let backup = Backup::new(&bucket, url.name());
        Ok(verify(&backup, version, SAMPLE_BYTES).await?.obstacle)
    })
    .await
}

/// `find_damage` returns why a backup cannot restore a version. `fdbbackup` only looks at the names
/// of snapshots and logs, and would delete the last good ones in favor of damaged ones.
pub(crate) async fn expire(
    context: &Context,
    days: u16,
    find_damage: impl AsyncFn(&BackupUrl, i64) -> Result<Option<String>>,
) -> Result<()> {
    let own: BackupUrl = context.require("FDB_BACKUP_URL")?.parse()?;
    let retention = Duration::from_hours(24) * days.into();
    let oldest = context.host.now().saturating_sub(retention);
    let limit = naming::new(own.name(), oldest, Purpose::Continuous)?;
    let mut has_restorable = false;
    // Whether a newer backup reaches back beyond the retention.
    let mut is_covered = false;
    for (name, purpose) in newest_first(context, &own).await? {
        let url = own.with_name(&name);
        let text = url.to_string();
        if is_covered {
            context
                .check(&["fdbbackup", "delete", "--destcontainer", &text])
                .await?;
            continue;
        }
        if purpose == Purpose::Recovered {
            continue;
        }
        let Some(version) = restorable_version(context, &text).await? else {
            continue;
        };
        has_restorable = true;
        if name < limit {
            if let Some(damage) = find_damage(&url, version).await? {
                bail!("{name} is damaged: {damage}. Nothing was deleted");
            }
            // It refuses to delete the last restorable snapshot.
            let days = days.to_string();
            let command = [
                "fdbbackup",
                "expire",
                "--destcontainer",
                &text,
                "--delete-before-days",
                &days,
            ];
            context.check(&command).await?;
            is_covered = true;
        }
    }
    // A standby writes no backup.
    let is_standby = context.host.variable("DATABASE_ROLE").as_deref() == Some("standby");
    ensure!(
        has_restorable || is_standby,
        "the bucket has no restorable backup. Nothing was deleted"
    );
    Ok(())
}

/// Returns the backups that FoundationDB sees, and that the agent has written.
async fn newest_first(context: &Context, own: &BackupUrl) -> Result<Vec<(String, Purpose)>> {
    let base = own.with_name("").to_string();
    let command = ["fdbbackup", "list", "--base-url", &base];
    let urls = context.host.output(&command, LISTING_TIMEOUT).await?;
    // These URLs have no region.
    let names = urls
        .lines()
        .filter_map(|url| url.split('?').next()?.rsplit('/').next());
    let mut backups: Vec<_> = names
        .filter_map(|name| Some((name.to_owned(), naming::purpose(own.name(), name)?)))
        .collect();
    backups.sort_by(|a, b| b.0.cmp(&a.0));
    Ok(backups)
}

async fn restorable_version(context: &Context, url: &str) -> Result<Option<i64>> {
    let description = describe(context, url).await?;
    let version = match description["Restorable"].as_bool() {
        Some(true) => description["MaxRestorablePoint"]["Version"]
            .as_i64()
            .map(Some),
        Some(false) => Some(None),
        None => None,
    };
    version.context("cannot read the output of `fdbbackup describe`")
}
