//! Makes a region a standby with a new copy, after it has saved its own data.

use std::time::Duration;

use inferadb_terminal::error::{Error, Result};

use super::clients;
use super::options::Plan;
use super::region::Region;
use super::role::Role;
use crate::database::{
    BackupStatus, Bucket, FailbackStage, Operation, Replication, RestoreProgress,
};
use crate::progress::{Poll, Step, wait_until};

const TAG: &str = "failback";

pub(crate) struct Failback<'a> {
    active: &'a Region,
    standby: &'a Region,
    bucket: Bucket,
    /// `None` if the replication already runs.
    stage: Option<FailbackStage>,
    /// The backup with the standby's own data. An empty database needs none.
    pub(crate) saved_as: Option<String>,
    /// A restore that the standby did not finish while it was active.
    restore: Option<RestoreProgress>,
}

impl<'a> Failback<'a> {
    /// With `rebuilds`, a standby that seems to replicate gets a new copy too.
    pub(crate) async fn prepare(
        active: &'a Region,
        standby: &'a Region,
        rebuilds: bool,
        timeout: Duration,
    ) -> Result<Self> {
        let step = Step::start(format!("Checking {} and {}", active.name(), standby.name()));
        let bucket = Bucket::of(&standby.cluster, &standby.cluster)?;
        let mut failback = Self {
            active,
            standby,
            bucket,
            stage: Some(FailbackStage::Saving),
            saved_as: None,
            restore: None,
        };
        let source = active.state().await?;
        if let Some(operation) = &source.operation {
            return Err(active.busy(operation));
        }
        if source.is_locked || standby.assignment().await?.role != Role::Standby {
            return Err(
                Error::new(format!("{} is not the only active region", active.name())).next(
                    format!(
                        "Finish `flux inferadb failover {} --to REGION` first.",
                        active.cluster.environment
                    ),
                ),
            );
        }
        failback.await_link(&step, timeout).await?;
        let state = standby.state().await?;
        match state.operation {
            Some(Operation::Failback { stage, saved_as }) => {
                return Ok(Self {
                    stage: Some(stage),
                    saved_as,
                    ..failback
                });
            }
            Some(operation @ Operation::Failover { .. }) if !rebuilds => {
                return Err(standby.busy(&operation));
            }
            Some(Operation::Restore(progress)) => failback.restore = Some(progress),
            None if !rebuilds && failback.is_replicating(&step).await? => {
                return Ok(Self {
                    stage: None,
                    ..failback
                });
            }
            _ => {}
        }
        if !state.is_empty {
            if source.is_empty {
                return Err(Error::new(format!(
                    "the active database is empty, but that of {} is not",
                    standby.name()
                ))
                .next(format!(
                    "Fail over to {}, or restore a backup into {} first.",
                    standby.name(),
                    active.name()
                )));
            }
            standby.backups().names(&failback.bucket).await?;
            let time = standby
                .database()
                .now()
                .await?
                .to_string()
                .replace(['-', ':', 'Z'], "")
                .replace('T', "-");
            failback.saved_as = Some(format!(
                "{}-{}-{time}-saved",
                standby.cluster.environment, standby.cluster.region
            ));
        }
        Ok(failback)
    }

    /// Waits until the standby's agents reach the active database, and no other one.
    async fn await_link(&self, step: &Step, timeout: Duration) -> Result<()> {
        let source = self.standby.link().source();
        let linked = wait_until(step, timeout, async || {
            if source.connection_string().await?
                != self.active.database().connection_string().await?
            {
                return Ok(Poll::Pending(
                    "the DR agents have the cluster file of another database".to_owned(),
                ));
            }
            source.state().await.map(|_| Poll::Done(()))
        });
        linked
            .await
            .map_err(|error| error.next("Follow docs/runbooks/replication.md."))
    }

    async fn is_replicating(&self, step: &Step) -> Result<bool> {
        Ok(match self.standby.database().replication().await? {
            Replication::Submitted => true,
            Replication::Copying => self.active.database().feeds_a_standby().await?,
            Replication::Complete => self.standby.follows(self.active.database(), step).await?,
            Replication::None | Replication::Switched(_) | Replication::Aborting => false,
        })
    }

    pub(crate) fn plan(&self) -> Plan {
        let active = self.active.name();
        let standby = self.standby.name();
        let mut plan = Plan {
            title: format!("Make {standby} a standby of {active}."),
            ..Plan::default()
        };
        if let Some(name) = &self.saved_as {
            plan.steps
                .push(format!("Save the data of {standby} as the backup {name}"));
            plan.steps.push(format!("Delete all data in {standby}"));
            plan.warnings.push(format!(
                "{standby} cannot take over until its new copy is complete."
            ));
        }
        plan.steps
            .extend(self.stage.map(|_| format!("Start to replicate {active}")));
        plan.steps
            .push("Wait until the copy is complete and current".to_owned());
        plan
    }

    pub(crate) async fn run(&self, timeout: Duration) -> Result<()> {
        let standby = self.standby;
        let database = self.standby.database();
        let record = async |stage| {
            database
                .set_operation(&Operation::Failback {
                    stage,
                    saved_as: self.saved_as.clone(),
                })
                .await
        };
        if self.stage == Some(FailbackStage::Saving) {
            if let Some(restore) = &self.restore {
                standby.backups().abort_restore(&restore.tag).await?;
            }
            record(FailbackStage::Saving).await?;
            clients::reconnect(standby).await?;
            if let Some(name) = &self.saved_as {
                database.lock().await?;
                self.save(name, timeout).await?;
            }
            // Before the abort, which can make the version jump.
            database.stop_copies().await?;
            if database.replication().await?.is_running() {
                standby.link().abort().await?;
            }
            record(FailbackStage::Copying).await?;
        }
        let step = Step::start(format!(
            "Copying {} to {}",
            self.active.name(),
            standby.name()
        ));
        if self.stage.is_some() {
            if !database.replication().await?.is_running() {
                database.empty().await?;
                standby.link().start().await?;
            }
            database.finish_operation().await?;
        }
        wait_until(&step, timeout, async || {
            let is_complete = database.replication().await? == Replication::Complete;
            Ok(if is_complete {
                Poll::Done(())
            } else {
                Poll::Pending("the first copy is under way".to_owned())
            })
        })
        .await?;
        let now = self.active.database().now().await?;
        wait_until(&step, timeout, async || {
            standby.has_commits_until(now).await
        })
        .await?;
        step.finish(format!(
            "{} has a current copy of {}",
            standby.name(),
            self.active.name()
        ));
        Ok(())
    }

    async fn save(&self, name: &str, timeout: Duration) -> Result<()> {
        let database = self.standby.database();
        let backups = self.standby.backups();
        let url = self.bucket.url(name);
        let step = Step::start(format!("Saving the data of {}", self.standby.name()));
        let version = wait_until(&step, timeout, async || {
            match database.backup_status(TAG).await? {
                BackupStatus::Completed {
                    name: Some(own),
                    version,
                } if own == name => return Ok(Poll::Done(version)),
                BackupStatus::Running {
                    name: Some(own), ..
                } if own == name => {}
                _ => {
                    database.abort_backup(TAG).await?;
                    backups.start_once(TAG, &url).await?;
                }
            }
            Ok(Poll::Pending("writing a snapshot".to_owned()))
        });
        backups.verify(&url, version.await?).await?;
        step.finish(format!(
            "Saved the data of {} as {name}",
            self.standby.name()
        ));
        Ok(())
    }
}
