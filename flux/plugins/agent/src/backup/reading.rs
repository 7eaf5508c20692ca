//! Downloads and decodes the files of a backup.

use std::time::Duration;

use anyhow::{Result, bail, ensure};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use inferadb_agent_protocol::Verification;
use rand::seq::SliceRandom as _;
use serde_json::Value as Json;

use super::blocks::find_invalid;
use super::contents::{Backup, Folder};
use crate::bucket::{Download, Original};
use crate::context::{Context, files};

const CONCURRENT_FILES: usize = 8;
/// A restore must not wait longer for its check.
const MAX_READING: Duration = Duration::from_mins(10);
/// FoundationDB's programs list all files of the backup.
pub(super) const LISTING_TIMEOUT: Duration = Duration::from_mins(30);

/// Returns the fingerprint of this cluster's master key, or `None` while its Secret does not exist.
pub(crate) async fn cluster_key(context: &Context) -> Result<Option<String>> {
    let Some(path) = context.host.variable("MASTER_KEY_FINGERPRINT_FILE") else {
        return Ok(None);
    };
    let fingerprint = files::read(&path).await?;
    let is_valid =
        |text: &String| text.len() == 64 && text.bytes().all(|it| it.is_ascii_hexdigit());
    ensure!(
        fingerprint.as_ref().is_none_or(is_valid),
        "{path} has no fingerprint"
    );
    Ok(fingerprint)
}

/// Fails unless the bucket has all files for a version. Decodes them in random order, until it has
/// read `max_bytes` or for ten minutes.
pub(crate) async fn verify(
    backup: &Backup<'_>,
    version: i64,
    max_bytes: u64,
) -> Result<Verification> {
    let context = backup.bucket.context;
    let mut files = backup.files_for(version).await?;
    files.shuffle(&mut rand::rng());
    let deadline = context.host.uptime() + MAX_READING;
    let (mut read_files, mut read_bytes) = (0, 0);
    let chosen = files.iter().take_while(|file| {
        let is_chosen = read_bytes < max_bytes && context.host.uptime() < deadline;
        if is_chosen {
            read_files += 1;
            read_bytes += file.size;
        }
        is_chosen
    });
    for_each(chosen, async |file| read(backup, file).await.map(drop)).await?;
    Ok(Verification {
        files: files.len(),
        bytes: files.iter().map(|file| file.size).sum(),
        read_files,
        read_bytes,
        obstacle: obstacle(backup, version, &files).await?,
        master_keys: backup.notes(Folder::MasterKey).await?,
        cluster_key: cluster_key(context).await?,
    })
}

/// Decodes all files for a version, and writes them into a new backup.
pub(crate) async fn copy(backup: &Backup<'_>, version: i64, copy: &Backup<'_>) -> Result<()> {
    let mut files = backup.files(Folder::MasterKey.path()).await?;
    files.extend(backup.files(Folder::Timeline.path()).await?);
    files.extend(backup.files_for(version).await?);
    // First, so that the expiry finds what an interrupted run leaves.
    copy.bucket.upload(&copy.index_key(), None).await?;
    let transfer = async |file: &Original| {
        let content = read(backup, file).await?;
        let key = copy.key(backup.path(file));
        copy.bucket.upload(&key, Some(&content)).await
    };
    // The snapshot is the last file. Without it, an incomplete copy does not look restorable.
    let snapshot = files.pop();
    for_each(files.iter(), &transfer).await?;
    for_each(snapshot.iter(), &transfer).await
}

async fn for_each<'f>(
    files: impl Iterator<Item = &'f Original>,
    work: impl AsyncFn(&Original) -> Result<()>,
) -> Result<()> {
    let results = stream::iter(files).map(|file| work(file));
    results
        .buffer_unordered(CONCURRENT_FILES)
        .try_collect()
        .await
}

async fn read(backup: &Backup<'_>, file: &Original) -> Result<Download> {
    let mut content = backup.bucket.download(file).await?;
    if let Some(offset) = find_invalid(&file.key, &mut content.file).await? {
        let bucket = &backup.bucket.url.bucket;
        bail!(
            "{} in {bucket} is corrupt in the block at byte {offset}",
            file.key
        );
    }
    Ok(content)
}

/// Returns why FoundationDB cannot restore from these files where they are.
async fn obstacle(backup: &Backup<'_>, version: i64, files: &[Original]) -> Result<Option<String>> {
    let is_changed = |file: &&Original| file.hidden.is_some() || file.overwritten.is_some();
    let changed = files.iter().filter(is_changed).count();
    if changed > 0 {
        return Ok(Some(format!(
            "{changed} of its files are hidden or overwritten"
        )));
    }
    // FoundationDB would prefer them to the logs that were checked.
    if backup.has_files("plogs/").await? {
        return Ok(Some(
            "it has partitioned logs, which the agents do not write".to_owned(),
        ));
    }
    if backup.bucket.is_remote() {
        return Ok(Some("its bucket is in another region".to_owned()));
    }
    // Unlike the dry run, a restore reads the index and the properties. It would fail after the
    // database was emptied.
    let (context, url) = (backup.bucket.context, backup.url());
    let description = describe(context, &url).await;
    if !description.is_ok_and(|it| it["FileLevelEncryption"] == false) {
        return Ok(Some("its index or its properties are damaged".to_owned()));
    }
    let version = version.to_string();
    let command = [
        "fdbrestore",
        "start",
        "--dryrun",
        "-r",
        &url,
        "--version",
        &version,
    ];
    let dry_run = context.host.output(&command, LISTING_TIMEOUT).await;
    Ok(dry_run
        .err()
        .map(|error| format!("in a dry run, {error:#}")))
}

/// Returns what FoundationDB says about a backup. Without `--deep`, it would trust a summary of
/// logs that may be gone.
pub(super) async fn describe(context: &Context, url: &str) -> Result<Json> {
    let command = [
        "fdbbackup",
        "describe",
        "--destcontainer",
        url,
        "--deep",
        "--json",
    ];
    let output = context.host.output(&command, LISTING_TIMEOUT).await?;
    Ok(serde_json::from_str(&output)?)
}
