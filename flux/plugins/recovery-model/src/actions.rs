//! What each step does. `operations/src/procedures/steps` is the real counterpart.

use inferadb_recovery::{
    Action, Operation, Replication, RestoreState, Stage, Stamp, Step, Version,
};

use crate::world::{World, index, name};

/// Returns at how many places inside an action a kill leaves a state of its own.
pub(crate) fn inner_points(action: Action) -> u8 {
    match action {
        Action::Switch(_) => 4,
        Action::Copy(_) | Action::Restore(_) => 2,
        Action::RemoveStandbys => 1,
        _ => 0,
    }
}

impl World {
    /// Takes a step, but at most `parts` of its parts. Returns `None` unless it has succeeded.
    pub(crate) fn take(&mut self, step: Step, person: u8, seen: u64, parts: u8) -> Option<()> {
        let site = index(step.region);
        let version = self.version(site);
        let it = &mut self.sites[site];
        match step.action {
            Action::Lease => it.owner = Some(person),
            Action::Lock => it.keys.is_locked = true,
            Action::Fence(stamp) => self.fence(site, stamp),
            Action::Announce(stamp) => it.keys.source = Some(stamp),
            Action::HandOver(stamp) => {
                it.keys.source = Some(stamp);
                it.keys.is_locked = true;
            }
            Action::TakeBack => {
                it.keys.source = None;
                it.keys.seal = None;
                it.keys.is_locked = false;
            }
            Action::Seal => {
                it.keys.is_locked = true;
                it.keys.seal = Some(Version(version.0 + 1));
                it.keys.heartbeat = it.keys.seal;
            }
            Action::AwaitSeal(_) => {
                self.replicate(site);
            }
            Action::AwaitCopy(source) => {
                (it.active == index(source) && self.replicate(site)).then_some(())?;
            }
            Action::AwaitLink(source) => (self.remote(site)? == index(source)).then_some(())?,
            Action::AwaitReverse => {}
            Action::Commit(operation) => {
                it.keys.has_same_restore = false;
                self.store(site, operation);
            }
            Action::Switch(source) => self.switch(site, index(source), parts)?,
            Action::EndReplication | Action::Detach(_) => self.end_replication(site),
            Action::Activate(counter) => self.activate(site, counter, seen),
            Action::Establish(stamp) => self.establish(site, stamp),
            Action::Begin(operation, ceiling) => {
                it.keys.ceiling = ceiling;
                it.keys.last_attempt = Some(self.now.into());
                it.keys.has_same_restore = matches!(operation, Operation::Restore { .. });
                it.saved = None;
                self.store(site, operation);
            }
            Action::Save => {
                (!it.is_bucket_broken).then_some(())?;
                it.saved = it.content;
            }
            Action::Copy(stamp) => self.copy(site, stamp, parts)?,
            Action::Restore(operation) => {
                self.clear(site, operation, None, parts)?;
                self.sites[site].keys.restore = RestoreState::Running;
            }
            Action::Delegate(next) => it.delegated = Some(next),
            Action::Withdraw => it.delegated = None,
            Action::AwaitRestore => self.complete_restore(site),
            Action::AbortRestore => {
                it.keys.restore = RestoreState::Aborted;
                it.keys.is_locked = false;
            }
            Action::Park(_) | Action::Finish => {
                if let Action::Park(counter) = step.action {
                    it.keys.stamp = it.keys.stamp.map(|it| it.in_epoch(counter, step.region));
                    it.keys.is_restored = true;
                    it.keys.is_unreported = true;
                }
                it.keys.operation = None;
                it.keys.is_locked = true;
                it.delegated = None;
            }
            Action::Resume => {
                it.keys.operation = None;
                it.keys.seal = None;
                it.keys.is_locked = false;
            }
            Action::RemoveStandbys => {
                it.keys.operation = Some(Operation::RemovingStandbys);
                it.keys.feeds.clear();
                (parts > 1).then_some(())?;
                it.keys.operation = None;
            }
            Action::Disconnect => it.is_disconnected = true,
            Action::Reconnect => it.is_disconnected = false,
            Action::Pin(active) => {
                it.active = index(active);
                it.is_pinned = true;
            }
            Action::Delete(_) => self.delete(site),
        }
        Some(())
    }

    /// With its first standby, a person has accepted the data of a new database.
    fn establish(&mut self, site: usize, stamp: Stamp) {
        self.sites[site].keys.stamp = Some(stamp);
        if let Some(content) = self.sites[site].content {
            self.histories[content.history].is_latecomer = false;
        }
    }

    fn end_replication(&mut self, site: usize) {
        let it = &mut self.sites[site];
        it.keys.replication = Replication::None;
        it.keys.is_locked = false;
        it.echo = None;
        if let Some(Operation::Replicate(_)) = it.keys.operation
            && let Some(remote) = self.remote(site)
        {
            self.sites[remote].keys.feeds.retain(|it| *it != name(site));
        }
    }

    fn store(&mut self, site: usize, operation: Operation) {
        let it = &mut self.sites[site];
        it.keys.operation = Some(operation);
        it.keys.is_locked = true;
        it.keys.is_unreported = false;
        it.delegated = None;
    }

    /// Ends with the lock of `fdbdr start` or `fdbrestore start`.
    fn clear(
        &mut self,
        site: usize,
        operation: Operation,
        source: Option<Stamp>,
        parts: u8,
    ) -> Option<()> {
        self.sites[site].keys.feeds.clear();
        (parts > 1).then_some(())?;
        self.unlock_and_forget(site);
        let it = &mut self.sites[site];
        it.content = None;
        it.is_abandoned = false;
        it.echo = None;
        it.keys.stamp = None;
        it.keys.heartbeat = None;
        it.keys.is_empty = true;
        it.keys.source = source;
        it.keys.operation = Some(operation);
        (parts > 2).then_some(())?;
        it.keys.is_locked = true;
        Some(())
    }

    fn copy(&mut self, site: usize, stamp: Stamp, parts: u8) -> Option<()> {
        self.clear(
            site,
            Operation::Replicate(Stage::Cleared),
            Some(stamp),
            parts,
        )?;
        self.sites[site].keys.replication = Replication::Copying;
        self.feed(self.remote(site)?, site);
        Some(())
    }

    /// `atomicSwitchover` in `fdbclient/DatabaseBackupAgent.actor.cpp`.
    fn switch(&mut self, site: usize, source: usize, parts: u8) -> Option<()> {
        self.sites[source].keys.is_locked = true;
        (parts > 1 && self.replicate(site)).then_some(())?;
        self.sites[site].keys.replication = Replication::Switched(self.version(source));
        self.sites[site].echo = None;
        self.sites[source].keys.feeds.retain(|it| *it != name(site));
        (parts > 2).then_some(())?;
        self.sites[source].keys.replication = Replication::Submitted;
        (parts > 3).then_some(())?;
        self.sites[source].keys.replication = Replication::Complete;
        self.feed(site, source);
        (parts > 4).then_some(())?;
        self.sites[site].keys.is_locked = false;
        Some(())
    }
}
