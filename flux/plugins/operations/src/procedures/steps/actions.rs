//! What each action changes in a database or a cluster.

use inferadb_agent_protocol::Delegation;
use inferadb_recovery::{
    Action, COMMIT_WINDOW, Epoch, Identity, Name, Operation, Replication, Stage, Stake, Stamp,
    Version,
};
use inferadb_terminal::error::Result;

use super::context::{Context, missing_details};
use crate::clients::inventory::Role;
use crate::database::{Changes, Details, Guard, Key, Outcome};
use crate::procedures::clients;
use crate::procedures::role::Pin;

/// The keys that describe the previous data or epoch. If they stayed, the new data would look
/// locked, fenced or restored.
const PREVIOUS: [Key; 7] = [
    Key::Lock,
    Key::Fence,
    Key::Source,
    Key::Seal,
    Key::Restored,
    Key::Finish,
    Key::Standby,
];

impl Context<'_> {
    pub(in crate::procedures) async fn take(&self) -> Result<()> {
        let changes = Changes::default();
        let locked = || self.state().map(|state| Changes::default().lock(state));
        let transaction = match self.step.action {
            Action::Lease => changes
                .store(Key::Lease, self.holder)?
                .set(Key::Renewed, self.state()?.time.0),
            Action::Lock => locked()?,
            Action::Fence(stamp) => locked()?.set(Key::Fence, stamp),
            Action::Announce(stamp) => changes.set(Key::Source, stamp),
            Action::HandOver(stamp) => locked()?.set(Key::Source, stamp),
            Action::TakeBack => changes.clear(&[Key::Source, Key::Seal, Key::Lock]),
            Action::Seal => {
                let Version(version) = self.state()?.version;
                locked()?.set(Key::Seal, version).set(Key::Version, version)
            }
            Action::Establish(stamp) => changes.set(Key::Stamp, stamp),
            // A remaining `finish` would let the pods activate the data of an earlier restore.
            Action::Begin(operation, ceiling) => locked()?
                .operation(operation)?
                .store(Key::Details, &self.new_details(operation)?)?
                .set(Key::Ceiling, ceiling)
                .clear(&[Key::Finish, Key::Outcome, Key::Unreported]),
            Action::Delegate(next) => {
                let tag = self.details()?.tag();
                changes.set(Key::Finish, Delegation { tag, next })
            }
            Action::Withdraw => changes.clear(&[Key::Finish]),
            Action::Park(counter) => locked()?
                .set(
                    Key::Stamp,
                    self.stamp()?.in_epoch(counter, self.step.region),
                )
                .set(Key::Restored, 1)
                .set(Key::Unreported, 1)
                .clear(&[Key::Operation, Key::Finish]),
            Action::Finish => locked()?.clear(&[Key::Operation]),
            Action::Resume => changes.clear(&[Key::Operation, Key::Seal, Key::Lock]),
            Action::Commit(operation) => return self.decide(operation).await,
            Action::Switch(source) => return self.switch(source).await,
            Action::EndReplication => return self.end_replication().await,
            Action::Detach(source) => return self.detach(source).await,
            Action::Delete(source) => return self.confirm_deletion(source).await,
            Action::Activate(counter) => return self.activate(counter).await,
            Action::Save => return self.save().await,
            Action::Copy(source) => return self.copy(source).await,
            Action::Restore(operation) => return self.restore(operation).await,
            Action::AbortRestore => {
                let tag = self.details()?.tag();
                return self.guard().await?.fdbrestore(&["abort", "-t", &tag]).await;
            }
            Action::RemoveStandbys => return self.remove_standbys().await,
            Action::AwaitSeal(source) => return self.await_seal(source).await,
            Action::AwaitCopy(source) => return self.await_copy(source).await,
            Action::AwaitLink(source) => return self.await_link(source).await,
            Action::AwaitReverse => return self.await_reverse().await,
            Action::AwaitRestore => return self.await_restore().await,
            Action::Disconnect => return clients::disconnect(self.region().await?).await,
            Action::Reconnect => return clients::reconnect(self.region().await?).await,
            Action::Pin(active) => return self.pin(active).await,
        };
        self.commit(transaction).await
    }

    /// A backup from elsewhere can have no stamp, and then gets a new identity.
    fn stamp(&self) -> Result<Stamp> {
        Ok(self.state()?.stamp.unwrap_or_else(|| Stamp {
            identity: Identity(rand::random()),
            epoch: Epoch {
                counter: 0,
                region: self.step.region,
            },
        }))
    }

    fn new_details(&self, operation: Operation) -> Result<Details> {
        let state = self.state()?;
        if matches!(operation, Operation::Restore { .. }) && self.restore_point.is_none() {
            // This is an abort. New details would have another tag, and `fdbrestore abort` would
            // miss the running restore.
            return self.details().cloned();
        }
        // Incomplete data is not saved. So keep the name of the earlier attempt's backup, which is
        // the only way back to the last complete data.
        let is_incomplete = matches!(
            operation,
            Operation::Replicate(Stage::Incomplete)
                | Operation::Restore {
                    stage: Stage::Incomplete,
                    ..
                }
        );
        let earlier = state.details.as_ref().filter(|_| is_incomplete);
        Ok(Details {
            person: self.holder.person.clone(),
            started: state.time,
            undo: earlier.and_then(|it| it.undo.clone()),
            restore: self.restore_point.cloned(),
        })
    }

    /// Stores a failover, unless [`COMMIT_WINDOW`] has passed since the observation. After a longer
    /// pause, the promotion could lose more than the person has accepted.
    async fn decide(&self, operation: Operation) -> Result<()> {
        let state = self.state()?;
        let last = Version(
            state
                .version
                .0
                .saturating_add(COMMIT_WINDOW.as_secs() * 1_000_000),
        );
        let changes = Changes::default().lock(state).operation(operation)?;
        let changes = changes.clear(&[Key::Details, Key::Outcome, Key::Unreported]);
        self.guard().await?.commit_before(last, changes).await
    }

    async fn switch(&self, source: Name) -> Result<()> {
        // Without these agents, `fdbdr switch` would hang while both databases are locked.
        self.await_reverse_agents().await?;
        let guard = self
            .without_backup()
            .await?
            .linked_to(self.snapshot.state(source)?);
        // Without `-f`, `fdbdr` would refuse to resume a switch, because the source is locked by
        // then.
        guard.fdbdr(&["switch", "-f"]).await
    }

    async fn end_replication(&self) -> Result<()> {
        let next_source = self.plan.stakes.iter().find_map(|stake| match stake {
            Stake::Follows(_, stamp) => Some(stamp.epoch.region),
            _ => None,
        });
        match next_source {
            // The source must forget the old copy before it gets a new one with the same ID.
            Some(source) => self.abort_in_both(source).await,
            // The source may be lost, and any other abort would wait for it.
            None => (self.without_backup().await?.fdbdr(&["abort", "--dstonly"])).await,
        }
    }

    async fn abort_in_both(&self, source: Name) -> Result<()> {
        let guard = self.without_backup().await?;
        let guard = guard.linked_to(self.snapshot.state(source)?);
        guard.fdbdr(&["abort", "--cleanup"]).await
    }

    async fn detach(&self, source: Name) -> Result<()> {
        self.abort_in_both(source).await?;
        // The gate would wait for this standby after each outage. Others set the key again.
        let mut guard = self.guard_of(source).await?;
        guard
            .commit(Changes::default().clear(&[Key::Standby]))
            .await
    }

    /// Renews the leases, which fails unless both databases answer and are as they were observed.
    async fn confirm_deletion(&self, source: Option<Name>) -> Result<()> {
        for name in source.into_iter().chain([self.step.region]) {
            if let Ok(state) = self.snapshot.state(name) {
                let renewal = Changes::default().set(Key::Renewed, state.time.0);
                self.guard_of(name).await?.commit(renewal).await?;
            }
        }
        Ok(())
    }

    /// Stops the continuous backup, and returns the guard. The version is about to jump, and the
    /// backup would write a file for every 20 seconds of the gap.
    async fn without_backup(&self) -> Result<Guard<'_>> {
        let guard = self.guard().await?;
        guard.abort_backup("default").await?;
        Ok(guard)
    }

    async fn activate(&self, counter: u32) -> Result<()> {
        let state = self.state()?;
        let mut changes = Changes::default()
            .set(
                Key::Stamp,
                self.stamp()?.in_epoch(counter, self.step.region),
            )
            .set(Key::Version, state.version.0)
            .set(Key::Unreported, 1)
            .clear(&PREVIOUS)
            .clear(&[Key::Operation]);
        if let Some(Operation::Failover { .. }) = state.operation {
            // A killed `fdbdr switch` may not have raised the version. New commits could then get
            // lower versionstamps than the copied ones.
            if let Replication::Switched(version) = state.replication {
                self.region()
                    .await?
                    .database()
                    .advance_past(version)
                    .await?;
            }
            let unlocked = self.plan.stakes.iter().filter_map(|stake| match stake {
                Stake::StaysUnlocked(name) => Some(self.regions.title(*name)),
                _ => None,
            });
            let outcome = Outcome {
                person: self.holder.person.clone(),
                loss: self.plan.loss,
                last_write: state.last_write,
                unlocked: unlocked.collect(),
            };
            changes = changes.store(Key::Outcome, &outcome)?;
        }
        self.commit(changes).await
    }

    async fn copy(&self, source: Stamp) -> Result<()> {
        let guard = self.guard().await?;
        // Otherwise, the region's own backup and standbys would copy the deletion.
        guard.stop_copies().await?;
        // The deletion also checks the source. If that was lost or replaced since the observation,
        // this region can have the only copy.
        let mut guard = guard.linked_to(self.snapshot.state(source.epoch.region)?);
        let changes = deletion(Operation::Replicate(Stage::Cleared))?;
        guard.commit(changes.set(Key::Source, source)).await?;
        guard.fdbdr(&["start"]).await
    }

    async fn restore(&self, operation: Operation) -> Result<()> {
        let details = self.details()?;
        let point = details.restore.as_ref().ok_or_else(missing_details)?;
        let mut guard = self.guard().await?;
        // Otherwise, the standbys and the backup would copy the deletion, and lose the replaced
        // data.
        guard.stop_copies().await?;
        guard.commit(deletion(operation)?).await?;
        guard.start_restore(&details.tag(), point).await
    }

    async fn remove_standbys(&self) -> Result<()> {
        let mut guard = self.guard().await?;
        // The stored operation keeps the pods from starting a new backup. The cleanup would remove
        // the log of that backup too, and leave a gap in it.
        guard
            .commit(Changes::default().operation(Operation::RemovingStandbys)?)
            .await?;
        guard.stop_copies().await?;
        guard
            .commit(Changes::default().clear(&[Key::Operation, Key::Standby]))
            .await
    }

    async fn pin(&self, active: Name) -> Result<()> {
        let role = if active == self.step.region {
            Role::Active
        } else {
            Role::Standby
        };
        let stamp = self.snapshot.state(active)?.stamp;
        let pin = Pin {
            role,
            active_dns: self.regions.dns(active)?,
            stamp: stamp.map_or_default(|it| it.to_string()),
        };
        self.region().await?.pin(&pin).await
    }
}

/// Deletes all data and the lock, as `fdbrestore` and `fdbdr` require. The same transaction stores
/// the new stage. Otherwise, a kill could leave an empty database that counts as intact.
fn deletion(operation: Operation) -> Result<Changes> {
    Changes::without_data()
        .clear(&[Key::Stamp])
        .clear(&PREVIOUS)
        .operation(operation)
}
