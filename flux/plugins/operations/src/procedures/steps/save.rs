//! Brings the data of a locked database into a backup, before it is deleted.

use inferadb_terminal::PAGES;
use inferadb_terminal::error::Result;
use inferadb_terminal::output::print_message;

use super::context::Context;
use crate::database::{BackupStatus, Bucket, Changes, Details, Key};
use crate::output::bytes;
use crate::procedures::wait::{Progress, while_progressing};

const TAG: &str = "saved";

impl Context<'_> {
    pub(super) async fn save(&self) -> Result<()> {
        let region = self.region().await?;
        let bucket = Bucket::of(&region.cluster, &region.cluster)?;
        let details = self.details()?;
        // Only a restore may rely on the continuous backup, which expires. `replicate` can delete
        // the only copy of some commits, so it needs a backup that is kept.
        let continuous = if details.restore.is_some() {
            self.continuous_backup(&bucket)
                .await
                .unwrap_or_else(|error| {
                    print_message(&format!(
                        "! The continuous backup cannot undo this: {}.",
                        error.problem()
                    ));
                    None
                })
        } else {
            None
        };
        let name = match continuous {
            Some(name) => name,
            None => self.snapshot_backup(&bucket).await.map_err(|error| {
                error.next(format!(
                    "No data was deleted. Run the command with `--abort`, repair the backups \
                     ({PAGES}/docs/runbooks/fdb-restore.md), and start again."
                ))
            })?,
        };
        let details = Details {
            undo: Some(name),
            ..details.clone()
        };
        self.commit(Changes::default().store(Key::Details, &details)?)
            .await
    }

    async fn continuous_backup(&self, bucket: &Bucket) -> Result<Option<String>> {
        let region = self.region().await?;
        let status = region.database().backup_status("default").await?;
        // Waiting for a stopped or lagging backup could keep the database locked until the timeout.
        if !matches!(status, BackupStatus::Running { latest: Some(point), .. } if point.is_recent())
        {
            return Ok(None);
        }
        let (name, version) = region.catch_up_backup(self.progress, self.patience).await?;
        self.verify(bucket, name, version).await.map(Some)
    }

    async fn snapshot_backup(&self, bucket: &Bucket) -> Result<String> {
        let region = self.region().await?;
        let time = self
            .details()?
            .started
            .to_string()
            .replace(['-', ':', 'Z'], "")
            .replace('T', "-");
        let name = format!(
            "{}-{}-{time}-saved",
            region.cluster.environment, region.cluster.region
        );
        let version = while_progressing(self.progress, self.patience, async || {
            // Only a backup with this attempt's name counts. One from an earlier attempt has other
            // data.
            let written = match region.database().backup_status(TAG).await? {
                BackupStatus::Completed {
                    name: Some(own),
                    version,
                } if own == name => return Ok(Progress::Done(version)),
                BackupStatus::Running {
                    name: Some(own),
                    written,
                    ..
                } if own == name => written,
                _ => {
                    self.guard().await?.abort_backup(TAG).await?;
                    region.backups().start_once(TAG, &bucket.url(&name)).await?;
                    0
                }
            };
            Ok(Progress::At(
                (0, written),
                format!("{} are written", bytes(written)),
            ))
        });
        let version = version.await?;
        self.verify(bucket, name, version).await
    }

    /// Reads the backup in the bucket. The database only knows what it has sent, so without this,
    /// data could be deleted although the files of its backup are gone.
    async fn verify(&self, bucket: &Bucket, name: String, version: i64) -> Result<String> {
        self.progress.update(format!("reading {name}"));
        self.region()
            .await?
            .backups()
            .verify(&bucket.url(&name), version)
            .await?;
        Ok(name)
    }
}
