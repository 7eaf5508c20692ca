//! A running cluster with its database.

use std::time::Duration;

use inferadb_terminal::error::{Error, Result};
use tokio::time::Instant;

use crate::database::{BackupStatus, Backups, Database, Link, Operation, State, Timestamp};
use crate::duration::{before, short};
use crate::fleet::Cluster;
use crate::kubernetes::Kubernetes;
use crate::progress::{Poll, Step, wait_until};

/// During an outage, every second of waiting for the lost region counts.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(30);
/// A new DR agent takes over the tasks of a lost one after a minute.
const HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(90);

pub(crate) struct Region {
    pub(crate) cluster: Cluster,
    pub(crate) api: Kubernetes,
}

impl Region {
    /// Connects to the Kubernetes API. This needs nothing of another region, and no Terraform
    /// state.
    pub(crate) async fn connect(cluster: &Cluster) -> Result<Self> {
        let api = before(Instant::now() + CONNECT_TIMEOUT, async {
            let api = Kubernetes::connect(cluster).await?;
            api.read("/version").await.map(|_| api)
        });
        Ok(Self {
            cluster: cluster.clone(),
            api: api.await.map_err(|error| error.context(&cluster.name))?,
        })
    }

    pub(crate) fn name(&self) -> &str {
        &self.cluster.name
    }

    pub(crate) fn database(&self) -> Database<'_> {
        Database::of(&self.api)
    }

    pub(crate) fn link(&self) -> Link<'_> {
        Link(&self.api)
    }

    pub(crate) fn backups(&self) -> Backups<'_> {
        Backups(&self.api)
    }

    pub(crate) async fn state(&self) -> Result<State> {
        self.database().state().await.map_err(|error| {
            let next = error.next_step().unwrap_or(
                "Follow docs/runbooks/fdb-cluster-recovery.md, and run the command again.",
            );
            error
                .clone()
                .context(format!("cannot read the database of {}", self.name()))
                .next(next)
        })
    }

    /// Returns the error for a command that must wait until another one is finished.
    pub(crate) fn busy(&self, operation: &Operation) -> Error {
        let Cluster {
            name,
            environment,
            region,
            ..
        } = &self.cluster;
        let (noun, arguments) = match operation {
            Operation::Failover { .. } | Operation::Restored => {
                ("failover", format!("{environment} --to {region}"))
            }
            Operation::Failback { .. } => ("failback", format!("{environment} --region {region}")),
            Operation::EndOfDrill => ("drill", "--clean-up".to_owned()),
            Operation::Restore(progress) => ("restore", format!("{name} {}", progress.request)),
        };
        Error::new(format!("the {noun} of {name} is not finished"))
            .next(format!("Run `flux inferadb {noun} {arguments}` first."))
    }

    /// Whether this standby gets commits from `source`. Its own status cannot tell: it stays the
    /// same when the link is cut.
    pub(super) async fn follows(&self, source: Database<'_>, step: &Step) -> Result<bool> {
        if !source.feeds_a_standby().await? {
            return Ok(false);
        }
        let time = source.now().await?;
        let deadline = Instant::now() + HEARTBEAT_TIMEOUT;
        wait_until(step, HEARTBEAT_TIMEOUT * 2, async || {
            Ok(match self.has_commits_until(time).await? {
                Poll::Done(()) => Poll::Done(true),
                Poll::Pending(_) if Instant::now() > deadline => Poll::Done(false),
                Poll::Pending(reason) => Poll::Pending(reason),
            })
        })
        .await
    }

    pub(super) async fn has_commits_until(&self, time: Timestamp) -> Result<Poll<()>> {
        Ok(match self.database().state().await?.heartbeat {
            Some(heartbeat) if heartbeat >= time => Poll::Done(()),
            Some(heartbeat) if time.since(heartbeat) > Duration::from_secs(10) => Poll::Pending(
                format!("{} is {} behind", self.name(), short(time.since(heartbeat))),
            ),
            _ => Poll::Pending(format!("waiting for a new heartbeat in {}", self.name())),
        })
    }

    /// Waits until the continuous backup has all commits so far, and returns its name.
    pub(crate) async fn await_backup(&self, timeout: Duration) -> Result<String> {
        let step = Step::start(format!("Backing up {}", self.name()));
        let current = self.database().commit().await?;
        let name = wait_until(&step, timeout, async || {
            Ok(match self.database().backup_status("default").await? {
                BackupStatus::Running {
                    name: Some(name),
                    latest: Some(point),
                } if point.version >= current => Poll::Done(name),
                BackupStatus::Running {
                    name: Some(_),
                    latest: Some(_),
                } => Poll::Pending("writing the log".to_owned()),
                BackupStatus::Running {
                    name: Some(_),
                    latest: None,
                } => Poll::Pending("writing the first snapshot".to_owned()),
                _ => Poll::Pending("waiting for the agents to start a backup".to_owned()),
            })
        })
        .await
        .map_err(|error| error.next("Read the log of the Deployment fdb-backup-agent."))?;
        step.finish(format!("The backup {name} has all commits so far"));
        Ok(name)
    }
}
