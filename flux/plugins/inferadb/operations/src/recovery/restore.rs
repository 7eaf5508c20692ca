//! Replaces the data of a region with that of a backup.

use std::time::Duration;

use inferadb_terminal::error::{Error, Result};

use super::clients;
use super::options::Plan;
use super::region::Region;
use super::role::Role;
use crate::database::{
    BackupStatus, Bucket, MAX_BACKUP_LAG, Operation, Replication, RestoreProgress, RestoreStage,
    RestoreState, State, Timestamp,
};
use crate::output::bytes;
use crate::progress::{Poll, Step, wait_until};

/// What the user wants to restore.
pub(crate) struct Request<'a> {
    pub(crate) bucket: Bucket,
    pub(crate) ignores_master_key: bool,
    pub(crate) backup: Option<&'a str>,
    /// `None` for the latest point.
    pub(crate) time: Option<Timestamp>,
    /// The options as the user has written them.
    pub(crate) options: String,
}

pub(crate) struct Restore<'a> {
    region: &'a Region,
    pub(crate) role: Role,
    pub(crate) progress: RestoreProgress,
    /// Unknown when resuming.
    size: Option<u64>,
    warnings: Vec<String>,
    needs_recovery: bool,
    is_empty: bool,
}

impl<'a> Restore<'a> {
    /// Returns the restore that can be aborted. Fails for one that has all data, which clients may
    /// already use.
    pub(crate) async fn under_way(region: &'a Region) -> Result<Option<Self>> {
        let restore = Self::unfinished(
            region,
            region.assignment().await?.role,
            &region.state().await?,
        )?;
        if let Some(Self { progress, .. }) = &restore
            && progress.stage == RestoreStage::Replacing
            && region.backups().restore_state(&progress.tag).await? == RestoreState::Completed
        {
            let name = region.name();
            let request = &progress.request;
            return Err(Error::new(format!(
                "cannot abort: the data of {name} is already restored"
            ))
            .next(format!(
                "Finish with `flux inferadb restore {name} {request}`. You can then restore again."
            )));
        }
        Ok(restore)
    }

    fn unfinished(region: &'a Region, role: Role, state: &State) -> Result<Option<Self>> {
        match &state.operation {
            Some(Operation::Restore(progress)) => Ok(Some(Self {
                region,
                role,
                progress: progress.clone(),
                size: None,
                warnings: Vec::new(),
                needs_recovery: false,
                is_empty: state.is_empty,
            })),
            // The active region can be lost during a failback.
            None | Some(Operation::Restored | Operation::Failback { .. }) => Ok(None),
            Some(operation) => Err(region.busy(operation)),
        }
    }

    pub(crate) async fn prepare(region: &'a Region, request: Request<'_>) -> Result<Self> {
        let name = region.name();
        let database = region.database();
        let step = Step::start(format!("Checking {}", region.name()));
        let role = region.assignment().await?.role;
        let state = region.state().await?;
        let is_empty = state.is_empty;
        let earlier = Self::unfinished(region, role, &state)?;
        if let Some(progress) = state
            .served_restore
            .filter(|it| it.request == request.options && state.operation.is_none())
        {
            return Ok(Self {
                region,
                role,
                progress,
                size: None,
                warnings: Vec::new(),
                needs_recovery: false,
                is_empty,
            });
        }
        let (stage, undo) = match earlier {
            Some(earlier) if earlier.progress.stage == RestoreStage::Aborted => {
                (RestoreStage::Replacing, earlier.progress.undo)
            }
            Some(earlier) if earlier.progress.request == request.options => return Ok(earlier),
            Some(earlier) => {
                return Err(
                    Error::new(format!("another restore of {name} is not finished")).next(format!(
                        "Resume it with `{}`, or stop it with `--abort`.",
                        earlier.progress.request
                    )),
                );
            }
            None => match database.backup_status("default").await? {
                BackupStatus::Running {
                    name,
                    latest: Some(point),
                } if point.lag < MAX_BACKUP_LAG => (RestoreStage::Preparing, name),
                _ => (RestoreStage::Preparing, None),
            },
        };
        let bucket = &request.bucket;
        step.update(format!("reading {}", bucket.name));
        let backups = region.backups();
        let source = backups.find(bucket, request.backup, request.time).await?;
        let source = source.ok_or_else(|| no_match(name, &request))?;
        let time = source.time;
        let newer = state.heartbeat.filter(|heartbeat| {
            request.time.is_none() && time.is_some_and(|time| *heartbeat > time)
        });
        if let Some(heartbeat) = newer
            && database.replication().await? == Replication::Complete
        {
            return Err(Error::new(format!(
                "{name} has all commits until {heartbeat}, which is later than the backup"
            ))
            .next(
                "Promote it with `flux inferadb failover`. To go back on purpose, pass a time.",
            ));
        }
        step.update(format!("checking the files of {}", source.backup));
        let verification = backups.verify(&source.url, source.version).await?;
        let mut warnings = vec![verification.summary()];
        if !request.ignores_master_key {
            warnings.extend(verification.check_master_key()?);
        }
        check_capacity(region, source.bytes).await?;

        let tag = format!("restore-{}", database.now().await?.0);
        let undo = undo.filter(|_| !is_empty || stage == RestoreStage::Replacing);
        let progress = RestoreProgress {
            request: request.options,
            stage,
            tag,
            backup: source.backup,
            url: source.url,
            version: source.version,
            time,
            undo,
        };
        Ok(Self {
            region,
            role,
            progress,
            size: Some(source.bytes),
            warnings,
            needs_recovery: verification.needs_recovery(),
            is_empty,
        })
    }

    pub(crate) fn plan(&self) -> Plan {
        let name = self.region.name();
        let RestoreProgress {
            backup,
            time,
            undo,
            stage,
            ..
        } = &self.progress;
        let time = time.map_or_else(|| "its end".to_owned(), |time| time.to_string());
        let size = self
            .size
            .map(|size| format!(" ({})", bytes(size)))
            .unwrap_or_default();
        let mut plan = Plan {
            title: format!("Restore {name} from the backup {backup}{size}, as of {time}."),
            warnings: self.warnings.clone(),
            ..Plan::default()
        };
        if *stage == RestoreStage::Serving {
            plan.steps.push(
                "Run the smoke test, and wait for the new backup. An earlier run has restored \
                 the data"
                    .to_owned(),
            );
            return plan;
        }
        if *stage == RestoreStage::Preparing {
            plan.steps.push("Disconnect engine and control".to_owned());
            plan.steps.extend(
                undo.iter()
                    .map(|undo| format!("Wait until the backup {undo} has the current data")),
            );
            plan.steps
                .push("Stop the backup and the replication".to_owned());
        }
        plan.steps
            .push(format!("Delete all data in {name}, and restore"));
        plan.steps.push(match self.role {
            Role::Active => {
                "Restart engine and control, start a new backup, and run the smoke test".to_owned()
            }
            Role::Standby => {
                "Lock the database until `flux inferadb failover` promotes it".to_owned()
            }
        });
        if undo.is_none() && !self.is_empty && *stage == RestoreStage::Preparing {
            plan.warnings.push(format!(
                "{name} has no current backup, so this restore cannot be undone."
            ));
        }
        plan.warnings.push(format!(
            "Ctrl-C does not stop the restore. `flux inferadb restore {name} --abort` does."
        ));
        plan
    }

    pub(crate) async fn run(&mut self, timeout: Duration) -> Result<()> {
        let region = self.region;
        let database = self.region.database();
        let backups = self.region.backups();
        if self.progress.stage == RestoreStage::Serving {
            return Ok(());
        }
        if self.needs_recovery {
            self.progress.url = backups
                .recover(&self.progress.url, self.progress.version)
                .await?;
        }
        self.record(self.progress.stage).await?;
        clients::disconnect(region).await?;
        if self.progress.stage == RestoreStage::Preparing {
            // The policy takes a moment, and the backup must have the last commit.
            database.lock().await?;
            if self.progress.undo.is_some() && database.backup_status("default").await?.is_running()
            {
                region.await_backup(timeout).await?;
            }
            // The version can jump. A standby keeps the replaced data.
            database.stop_copies().await?;
            database.abort_replication().await?;
            self.record(RestoreStage::Replacing).await?;
        }
        let RestoreProgress {
            tag, url, version, ..
        } = &self.progress;
        let step = Step::start(format!("Restoring {}", region.name()));
        if backups.restore_state(tag).await? == RestoreState::NotStarted {
            database.empty().await?;
            backups.start_restore(tag, url, *version).await?;
        }
        wait_until(&step, timeout, async || {
            match backups.restore_state(tag).await? {
                RestoreState::Completed => Ok(Poll::Done(())),
                RestoreState::Running(progress) => Ok(Poll::Pending(progress)),
                RestoreState::NotStarted | RestoreState::Aborted => {
                    Err(Error::new("somebody has aborted the restore")
                        .next("Run the command with `--abort`, and then restore again."))
                }
            }
        })
        .await?;
        step.finish(format!("Restored {}", region.name()));
        clients::restart(region).await?;
        clients::reconnect(region).await?;
        if self.role == Role::Active {
            database
                .remember_restore(&RestoreProgress {
                    stage: RestoreStage::Serving,
                    ..self.progress.clone()
                })
                .await?;
            return database.finish_operation().await;
        }
        database.lock().await?;
        database.set_operation(&Operation::Restored).await
    }

    /// Whether the database still has the data from before the restore.
    pub(crate) fn is_unchanged(&self) -> bool {
        self.progress.stage == RestoreStage::Preparing
    }

    /// Stops the restore. Clients only return to unchanged data.
    pub(crate) async fn abort(&mut self) -> Result<()> {
        let database = self.region.database();
        if self.is_unchanged() {
            if self.role == Role::Active {
                database.unlock().await?;
            }
            clients::reconnect(self.region).await?;
            return database.finish_operation().await;
        }
        self.region
            .backups()
            .abort_restore(&self.progress.tag)
            .await?;
        database.lock().await?;
        self.record(RestoreStage::Aborted).await
    }

    async fn record(&mut self, stage: RestoreStage) -> Result<()> {
        self.progress.stage = stage;
        self.region
            .database()
            .set_operation(&Operation::Restore(self.progress.clone()))
            .await
    }
}

fn no_match(cluster: &str, request: &Request<'_>) -> Error {
    let bucket = &request.bucket.name;
    Error::new(format!(
        "no backup in `{bucket}` matches `{}`",
        request.options
    ))
    .next(format!(
        "Run `flux inferadb backup list {cluster} --from s3://{bucket}`."
    ))
}

/// Fails if the data cannot fit. Writes stop when a disk is 95% full, which would leave the restore
/// stuck.
async fn check_capacity(region: &Region, size: u64) -> Result<()> {
    let status = &region.database().status().await?["cluster"];
    let roles = status["processes"]
        .as_object()
        .into_iter()
        .flatten()
        .filter_map(|(_, process)| process["roles"].as_array());
    let disks = roles
        .flatten()
        .filter(|role| role["role"] == "storage")
        .filter_map(|role| role["kvstore_total_bytes"].as_u64());
    let copies = match status["configuration"]["redundancy_mode"].as_str() {
        Some("single") => 1,
        Some("double") => 2,
        _ => 3,
    };
    let capacity = disks.fold(0, u64::saturating_add) / copies / 100 * 95;
    if capacity <= size {
        return Err(Error::new(format!(
            "the backup has {}, but the storage servers have room for {}",
            bytes(size),
            bytes(capacity)
        ))
        .next(
            "Nothing was changed. Follow docs/runbooks/fdb-cluster-recovery.md to bring them \
             back or enlarge them.",
        ));
    }
    Ok(())
}
