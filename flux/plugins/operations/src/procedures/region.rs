//! A running cluster with its database.

use std::cell::RefCell;
use std::time::Duration;

use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};
use tokio::time::Instant;

use super::wait::{Progress, while_progressing};
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::built_in::Volume;
use crate::clients::kubernetes::{Kubernetes, kinds};
use crate::database::containers::{NAMESPACE, STATUS};
use crate::database::{BackupStatus, Backups, Changes, Database, Guard, Key, Link, State};
use crate::output::bytes;
use crate::output::duration::before;
use crate::output::progress::Step;

/// Short, because waiting for a lost region prolongs the outage.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(30);

pub(crate) struct Region {
    pub(crate) cluster: Cluster,
    pub(crate) api: Kubernetes,
    /// The stamp of the cluster's last pin, as this command has first read or last set it.
    pub(super) known_pin: RefCell<Option<String>>,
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
            known_pin: RefCell::default(),
        })
    }

    pub(crate) fn name(&self) -> &str {
        &self.cluster.name
    }

    pub(crate) fn database(&self) -> Database<'_> {
        Database::of(&self.api)
    }

    /// Returns how many bytes of keys and values fit. Fails if the data of `source` cannot, because
    /// the copy would stall after the region's own data is deleted.
    pub(crate) async fn check_room(&self, source: &str, size: u64) -> Result<u64> {
        let problem = match self.database().storage().await?.capacity() {
            Some(capacity) if size < capacity => return Ok(capacity),
            Some(capacity) => format!(
                "{source} has {}, but the storage servers of {} have room for {}",
                bytes(size),
                self.name(),
                bytes(capacity)
            ),
            None => "cannot tell how much fits, because the redundancy mode is unknown".to_owned(),
        };
        Err(Error::new(problem).next(format!(
            "Nothing was changed. Follow {PAGES}/docs/runbooks/fdb-cluster-recovery.md to bring the \
             storage servers back or enlarge them."
        )))
    }

    /// Whether it can have a database. One that is down, or whose objects somebody has deleted,
    /// still has its volumes.
    pub(super) async fn has_database(&self) -> Result<bool> {
        let volumes = self.api.list_as(kinds::VOLUME, None, Volume::read).await?;
        let mut claims = volumes
            .into_iter()
            .filter_map(|volume| volume.spec.claim_ref?.namespace);
        Ok(claims.any(|namespace| namespace == NAMESPACE)
            || !self.api.pods(STATUS).await?.is_empty())
    }

    pub(crate) fn link(&self) -> Link<'_> {
        Link(&self.api)
    }

    pub(crate) fn backups(&self) -> Backups<'_> {
        Backups(&self.api)
    }

    pub(crate) async fn state(&self) -> Result<State> {
        self.database()
            .state(&self.cluster.region)
            .await
            .map_err(|error| {
                let runbook = format!("Follow {PAGES}/docs/runbooks/fdb-cluster-recovery.md.");
                let next = error.next_step().unwrap_or(&runbook);
                error
                    .clone()
                    .context(format!("cannot read the database of {}", self.name()))
                    .next(next)
            })
    }

    /// Notes that the outcome in `state` was shown. From then on, the same `restore` command starts
    /// a new restore instead of reporting this one.
    pub(crate) async fn acknowledge(&self, state: &State) -> Result<()> {
        if !state.is_unreported {
            return Ok(());
        }
        // Under another stamp, `unreported` would belong to a later command that nobody has seen
        // yet.
        let mut guard = Guard::of_stamp(self.database(), "Acknowledge", state);
        guard
            .commit(Changes::default().clear(&[Key::Unreported]))
            .await
    }

    /// Waits until the continuous backup has all commits so far, and returns its name.
    pub(crate) async fn await_backup(&self, patience: Duration) -> Result<String> {
        let step = Step::start(format!("Backing up {}", self.name()));
        let (name, _) = self.catch_up_backup(&step, patience).await?;
        step.finish(format!("The backup {name} has all commits so far"));
        Ok(name)
    }

    /// Waits until the continuous backup has all commits so far. Returns its name and its last
    /// version.
    pub(crate) async fn catch_up_backup(
        &self,
        step: &Step,
        patience: Duration,
    ) -> Result<(String, i64)> {
        let current = self.database().commit().await?;
        let caught_up = while_progressing(step, patience, async || {
            let status = self.database().backup_status("default").await?;
            let BackupStatus::Running {
                name: Some(name),
                latest,
                written,
                ..
            } = status
            else {
                return Ok(Progress::At(
                    (0, 0),
                    "waiting for the agents to start a backup".to_owned(),
                ));
            };
            Ok(match latest {
                Some(point) if point.version >= current => Progress::Done((name, point.version)),
                Some(point) => Progress::At(
                    (2, point.version.unsigned_abs()),
                    "writing the log".to_owned(),
                ),
                None => Progress::At(
                    (1, written),
                    format!("the first snapshot has {}", bytes(written)),
                ),
            })
        });
        caught_up
            .await
            .map_err(|error| error.next("Read the log of the Deployment fdb-backup-agent."))
    }
}
