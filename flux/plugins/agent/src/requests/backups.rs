//! The command `backups`.

use anyhow::{Context as _, Result, bail, ensure};
use inferadb_agent_protocol::{BackupRequest, Description, Recovered};
use serde_json::to_string;

use crate::backup::contents::{Backup, Folder, names};
use crate::backup::naming::Purpose;
use crate::backup::{naming, reading};
use crate::bucket::{BackupUrl, Bucket, parse_time};
use crate::context::Context;

/// Returns JSON.
pub(crate) async fn answer(
    context: &Context,
    request: BackupRequest,
    written_before: Option<&str>,
) -> Result<String> {
    let (BackupRequest::List { url }
    | BackupRequest::Describe { url }
    | BackupRequest::Verify { url, .. }
    | BackupRequest::Recover { url, .. }
    | BackupRequest::NoteKey { url }) = &request;
    let url: BackupUrl = url.parse()?;
    let written_before = written_before.map(parse_time).transpose()?;
    let bucket = Bucket::open(context, &url).await?;
    let mut backup = Backup::new(&bucket, url.name());
    backup.written_before = written_before;
    Ok(match request {
        BackupRequest::List { .. } => to_string(&names(&bucket).await?)?,
        BackupRequest::Describe { .. } => to_string(&describe(&backup).await?)?,
        BackupRequest::Verify { version, .. } => {
            to_string(&reading::verify(&backup, version, u64::MAX).await?)?
        }
        BackupRequest::Recover { version, .. } => to_string(&recover(&backup, version).await?)?,
        BackupRequest::NoteKey { .. } => {
            if let Some(fingerprint) = reading::cluster_key(context).await? {
                backup.note(Folder::MasterKey, &fingerprint).await?;
            }
            "{}".to_owned()
        }
    })
}

async fn describe(backup: &Backup<'_>) -> Result<Description> {
    let range = backup.restorable().await?;
    Ok(Description {
        versions: range.map(|range| (range.first, range.last)),
        bytes: range.map_or(0, |range| range.bytes),
        timeline: backup.notes(Folder::Timeline).await?,
    })
}

async fn recover(backup: &Backup<'_>, version: i64) -> Result<Recovered> {
    let context = backup.bucket.context;
    let url: BackupUrl = context.require("FDB_BACKUP_URL")?.parse()?;
    let own = Bucket::open(context, &url).await?;
    let name = naming::new(url.name(), context.host.now(), Purpose::Recovered)?;
    let copy = Backup::new(&own, &name);
    // The files of two backups must never mix.
    ensure!(!copy.exists().await?, "the backup {name} exists. Try again");
    reading::copy(backup, version, &copy).await?;
    let verification = reading::verify(&copy, version, 1).await;
    let verification = verification.with_context(|| format!("cannot verify the copy {name}"))?;
    if let Some(obstacle) = verification.obstacle {
        bail!("the copy {name} cannot be restored: {obstacle}");
    }
    Ok(Recovered { url: copy.url() })
}
