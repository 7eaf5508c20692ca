//! Finds the backup that a restore reads, and checks it before anything is deleted.

use inferadb_recovery::{Action, Name, Replication};
use inferadb_terminal::error::{Error, Result};

use crate::database::{Bucket, RestorePoint, State, Timestamp};
use crate::output::bytes;
use crate::output::progress::Step;
use crate::procedures::{Proposal, Region};

/// What the user wants to restore.
pub(super) struct Selection<'a> {
    pub(super) bucket: Bucket,
    pub(super) backup: Option<&'a str>,
    /// `None` for the latest point.
    pub(super) time: Option<Timestamp>,
    pub(super) ignores_master_key: bool,
    /// Whether the plan is approved before a person has read it.
    pub(super) is_unattended: bool,
    /// The options as the user has written them.
    pub(super) options: String,
}

pub(super) struct Source {
    pub(super) point: RestorePoint,
    pub(super) needs_recovery: bool,
}

impl Selection<'_> {
    /// Finds and checks the backup, and adds the findings to the proposal.
    pub(super) async fn check(
        &self,
        region: &Region,
        name: Name,
        proposal: &mut Proposal,
    ) -> Result<Source> {
        let cluster = region.name();
        let step = Step::start(format!("Reading {}", self.bucket.name()));
        let is_new = proposal.has(|action| matches!(action, Action::Begin(..)));
        let state = proposal.state(name)?;
        let stored = state.details.as_ref().and_then(|it| it.restore.clone());
        // A resumed restore keeps its stored point, because `latest` could mean another one by now.
        let mut room = None;
        let (point, size) = if let Some(point) = stored.filter(|_| !is_new) {
            (point, String::new())
        } else {
            let (point, size) = self.find(region, state).await?;
            room = Some(region.check_room("the backup", size).await?);
            (point, format!(" ({})", bytes(size)))
        };
        let time = point
            .time
            .map_or_else(|| "its end".to_owned(), |time| time.to_string());
        let subject = format!(
            "{cluster} from the backup {}{size}, as of {time}",
            point.backup
        );
        if !proposal.has(|action| matches!(action, Action::Restore(_))) {
            proposal.text.title = format!("Finish the restore of {subject}.");
            return Ok(Source {
                point,
                needs_recovery: false,
            });
        }

        step.update(format!("checking the files of {}", point.backup));
        let next = if is_new {
            "Nothing was changed. Choose another time."
        } else {
            "Run the command with `--abort`, and start again."
        };
        // `fdbrestore` would only find a missing or corrupt file after the data is deleted.
        let verification = region.backups().verify(&point.url, point.version).await;
        let verification = verification.map_err(|error| error.next(next))?;
        let needs_recovery = verification.needs_recovery();
        // A resumed restore reads the stored URL, and so would not use a new copy of the files.
        if needs_recovery && !is_new {
            return Err(Error::new("the files of the backup have changed").next(next));
        }
        let text = &mut proposal.text;
        text.title = format!("Restore {subject}.\n{}", verification.summary());
        // Logs can add data, but also overwrite or clear it, so their size is only an upper bound.
        if let Some(room) = room.filter(|room| verification.bytes() >= *room) {
            let doubt = format!(
                "with its logs, the backup has up to {}, but the storage servers have room for {}",
                bytes(verification.bytes()),
                bytes(room)
            );
            if self.is_unattended {
                return Err(Error::new(doubt).next(
                    "Nothing was changed. Enlarge the volumes. If the logs mostly overwrite data, \
                     run the command without `--yes`.",
                ));
            }
            text.warnings.push(format!(
                "The data may not fit: {doubt}. The restore would then stall after the deletion."
            ));
        }
        if needs_recovery {
            text.steps
                .insert(0, "Copy the original files into a new backup".to_owned());
        }
        match verification.check_master_key() {
            _ if !region.cluster.has_inferadb() => {}
            Ok(warning) => text.warnings.extend(warning),
            // The first run has checked the key. Refusing now could leave the database empty.
            Err(error) if self.ignores_master_key || !is_new => {
                text.warnings.push(format!("Ignored: {}.", error.problem()));
            }
            Err(error) => return Err(error),
        }
        text.warnings.push(format!(
            "Ctrl-C does not stop the restore. `flux inferadb restore {} --abort` does.",
            region.cluster.arguments()
        ));
        Ok(Source {
            point,
            needs_recovery,
        })
    }

    /// Returns the point, and the size of its data.
    async fn find(&self, region: &Region, state: &State) -> Result<(RestorePoint, u64)> {
        let name = region.name();
        let bucket = self.bucket.name();
        let source = region
            .backups()
            .find(&self.bucket, self.backup, self.time)
            .await?;
        let source = source.ok_or_else(|| {
            Error::new(format!(
                "no backup in `{bucket}` matches `{}`",
                self.options
            ))
            .next(format!(
                "Run `flux inferadb backup list {} --from s3://{bucket}`.",
                region.cluster.arguments()
            ))
        })?;
        // Whoever asks for `latest` wants the newest data. Restoring would replace a standby's
        // newer copy with an older backup.
        if let Some((copy, backup)) = state.last_write.zip(source.time)
            && copy > backup
            && self.time.is_none()
            && state.replication == Replication::Complete
        {
            return Err(Error::new(format!(
                "{name} has all commits until {copy}, which is later than the backup"
            ))
            .next(
                "Promote it with `flux inferadb failover`. To go back on purpose, pass a time.",
            ));
        }
        let point = RestorePoint {
            options: self.options.clone(),
            backup: source.backup,
            url: source.url,
            version: source.version,
            time: source.time,
        };
        Ok((point, source.bytes))
    }
}
