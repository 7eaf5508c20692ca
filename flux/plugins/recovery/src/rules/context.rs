//! The checks and steps that several commands share.

use crate::database::{Database, Lease, Operation, RestoreState, Stage};
use crate::observation::{Observation, Role};
use crate::plan::{Action, Plan, Stake, Step};
use crate::refusal::{Advice, Reason, Refusal};
use crate::request::{Method, Request};
use crate::stamp::{Identity, Name, Stamp};

pub(super) type Outcome = Result<(), Refusal>;

pub(super) struct Context<'a> {
    pub(super) seen: &'a Observation,
    taken: &'a [Step],
    pub(super) plan: Plan,
}

pub(super) fn unreadable(region: Name) -> Refusal {
    Reason::Unreadable(region).advise(Advice::Repair(region))
}

pub(super) fn failover_to(database: &Database) -> Request {
    Request::failover(database.name, Method::Best)
}

impl<'a> Context<'a> {
    pub(super) fn new(seen: &'a Observation, taken: &'a [Step]) -> Self {
        Self {
            seen,
            taken,
            plan: Plan::default(),
        }
    }

    /// Refuses if a database or a role names a region that the person's checkout does not have.
    ///
    /// The unknown region can serve the newest data, which any plan and any other advice would then
    /// replace. For example, a colleague has added lon1, and has promoted it during an outage of
    /// nyc1 and sfo1. nyc1 has returned, and its fence names lon1. Among the regions of an older
    /// checkout, nyc1 has the newest data, and a failover to nyc1 would bring that old data back
    /// into service. So the only advice is to update the checkout.
    pub(super) fn check_knows_regions(&self) -> Outcome {
        let follows_unknown = |name: &Name| self.seen.role(*name) == Some(Role::StandbyOfUnknown);
        let mut names = self.seen.regions.iter().map(|region| region.name);
        let reason = (self.seen.unknown_region().map(Reason::UnknownRegion)).or_else(|| {
            names
                .find(follows_unknown)
                .map(Reason::FollowsUnknownRegion)
        });
        reason.map_or(Ok(()), |reason| Err(reason.advise(Advice::Pull)))
    }

    /// Returns a database that the command cannot do without.
    ///
    /// Refuses if the database or its role is unknown, because the plan would rest on a guess. Also
    /// refuses during manual work, which the command could undo.
    pub(super) fn require(&self, region: Name) -> Result<&'a Database, Refusal> {
        match self.seen.role(region).and(self.seen.database(region)) {
            None => Err(unreadable(region)),
            Some(database) if database.operation == Some(Operation::Manual) => {
                Err(Reason::Manual(region).advise(Advice::ByHand))
            }
            Some(database) => Ok(database),
        }
    }

    pub(super) fn has_taken(&self, is_wanted: impl Fn(Action) -> bool) -> bool {
        self.taken.iter().any(|step| is_wanted(step.action))
    }

    /// Adds a step unless this run has taken it. No observation shows the result of such a step, so
    /// it would otherwise repeat forever.
    pub(super) fn once(&mut self, region: Name, action: Action) {
        if !self.taken.contains(&Step { region, action }) {
            self.plan.add(region, action);
        }
    }

    /// Plans to take the lease of a database, or refuses if another person holds it.
    ///
    /// Without the lease, two people could undo each other's steps. For example, one person
    /// promotes sfo1 while another runs `replicate`, which deletes the data of sfo1. Each change of
    /// a database checks the lease in its own transaction, so only one of the two commands can
    /// continue.
    pub(super) fn lease(&mut self, database: &Database) -> Outcome {
        match database.lease {
            Lease::Taken => return Err(Reason::Leased(database.name).advise(Advice::TakeOver)),
            Lease::Available => self.plan.add(database.name, Action::Lease),
            Lease::Ours => {}
        }
        Ok(())
    }

    /// Refuses while a restore is unfinished.
    ///
    /// A restore continues without its command. The backup agents could overwrite the data that
    /// another command relies on, and the pods could activate the backup afterwards. For example,
    /// the terminal of a restore in nyc1 was closed, and the agents have written half of the
    /// backup. `failover`, `replicate` and `destroy` cannot use nyc1 until somebody has resumed or
    /// aborted that restore.
    pub(super) fn check_no_restore(database: &Database) -> Outcome {
        let name = database.name;
        let Some(Operation::Restore { stage, .. }) = database.operation else {
            return Ok(());
        };
        match stage {
            Stage::Cleared => Err(Reason::Unfinished(name).advise(Advice::ResumeRestore(name))),
            // An aborted restore changes nothing any more, and must not block the command that
            // repairs it.
            Stage::Incomplete if database.restore != RestoreState::Running => Ok(()),
            Stage::Intact | Stage::Incomplete => {
                Err(Reason::Unfinished(name).run(Request::AbortRestore(name)))
            }
        }
    }

    /// Refuses while another region is about to become active, by a failover or by a restore.
    ///
    /// Both regions would otherwise end up accepting writes. For example, a failover to sfo1 was
    /// killed after `Commit`, so sfo1 is still locked, but its promotion can no longer be
    /// cancelled. A failover to lon1 is then refused, with the advice to finish the failover to
    /// sfo1.
    pub(super) fn check_no_rival(&self, database: &Database) -> Outcome {
        let own = self.seen.promise(database);
        for other in self.seen.others(database.name) {
            // Of two decided failovers, only the lower one is refused, or neither could finish.
            if self.seen.promise(other) > own {
                return Err(Reason::Unfinished(other.name).run(failover_to(other)));
            }
            if let Some(Operation::Restore {
                may_serve: true, ..
            }) = other.operation
            {
                Self::check_no_restore(other)?;
            }
        }
        Ok(())
    }

    /// Returns the identities of unrelated data that could be the right data instead. Epochs only
    /// order data of one identity.
    fn competing_identities(&self, database: &Database) -> Vec<Identity> {
        let Some(own) = database.stamp else {
            return Vec::new();
        };
        let has_yielded = |other: &Database| {
            other
                .fence
                .is_some_and(|fence| fence.identity == own.identity)
        };
        let others = self.seen.others(database.name);
        let stamps = others
            .filter(|other| !has_yielded(other))
            .filter_map(Database::data)
            .filter(|stamp| !stamp.yields_to(own));
        let mut identities = Vec::new();
        for Stamp { identity, .. } in stamps.chain(database.fence) {
            if identity != own.identity && !identities.contains(&identity) {
                identities.push(identity);
            }
        }
        identities
    }

    /// Refuses to prefer a database to unrelated data, unless the person has named that data in
    /// `discard`.
    ///
    /// Epochs cannot show which of two identities is the right one. Without this check, a rebuilt
    /// region could replace the real data with its new database. For example, nyc1 was rebuilt, and
    /// clients have written a few keys into it, while sfo1 still has the real data. A failover to
    /// nyc1 is refused, and the advice is a failover to sfo1.
    pub(super) fn check_identity(&self, database: &Database, discard: &[Identity]) -> Outcome {
        let competing = self.competing_identities(database);
        if competing.iter().all(|identity| discard.contains(identity)) {
            return Ok(());
        }
        let best = self.seen.leader().unwrap_or(database);
        // Advising `--discard` for a rebuilt region would give up the real data, which is in a
        // silent region or in a backup.
        let is_rebuilt = best.is_discarded() && !best.stamp.is_some_and(Stamp::is_established);
        let refusal = Reason::Unrelated(database.name);
        Err(match self.seen.silent().next() {
            Some(silent) if is_rebuilt => refusal.advise(Advice::Repair(silent)),
            None if is_rebuilt => refusal.run(Request::Restore(best.name)),
            _ => refusal.run(Request::Failover {
                to: best.name,
                method: Method::Best,
                discard: self.competing_identities(best),
            }),
        })
    }

    /// Locks a region with outdated data for good, and stores the active stamp there.
    ///
    /// The region could otherwise serve again as soon as Git gives it the role `active`. For
    /// example, nyc1 returns with `1.nyc1` while sfo1 serves `2.sfo1`, and somebody reverts the
    /// commit of the failover. Flux then starts the services in nyc1, and only the fence is certain
    /// to keep them from the old data.
    pub(super) fn fence(&mut self, other: &Database, active: Stamp, discard: &[Identity]) {
        // A fence is permanent, so it spares newer data, and unrelated data that nobody has given
        // up.
        let yields = |stamp: Stamp| {
            let is_unrelated = stamp.identity != active.identity;
            stamp.yields_to(active) || (is_unrelated && discard.contains(&stamp.identity))
        };
        let is_done = other.is_locked && other.fence == Some(active);
        if other.is_intact() && other.stamp.is_some_and(yields) && !is_done {
            self.once(other.name, Action::Fence(active));
        }
    }

    /// Stops all changes of the data that is about to be deleted, and saves the data in a backup.
    ///
    /// Outdated data can still have commits that exist nowhere else. For example, nyc1 was cut off,
    /// and has accepted writes that never reached sfo1 before sfo1 was promoted. `replicate` later
    /// replaces the data of nyc1, and this backup is then the only place that has those writes.
    pub(super) fn save(&mut self, database: &Database) {
        let name = database.name;
        // Commits that arrive after the backup, from DR agents or from clients, would be deleted
        // without being saved. Ending the replication unlocks the database, so the lock comes
        // second.
        let is_detached = |step: &Step| matches!(step.action, Action::Detach(_));
        if database.replication.is_running() && !self.plan.steps.iter().any(is_detached) {
            self.plan.add(name, Action::EndReplication);
        }
        // Part of a copy cannot be restored to a consistent state, so it is not worth a backup.
        if !database.is_intact() {
            return;
        }
        if !database.is_locked {
            self.plan.add(name, Action::Lock);
        }
        if !database.is_empty {
            self.plan.stakes.push(Stake::Deletes(name, database.stamp));
            // Every run verifies the backup again, because the files that an earlier run has
            // verified can be gone by now.
            self.once(name, Action::Save);
        }
    }

    /// Stores the operation and the highest known counter in a database, before any of its data
    /// changes.
    ///
    /// The stored operation keeps the gate closed while the data is incomplete, and tells the next
    /// run whether the data is still worth saving. For example, a restore is killed just after it
    /// has emptied nyc1. Without the stored operation, nyc1 would look like a new database, and
    /// could serve. The stored counter keeps a later epoch from reusing the counter of the deleted
    /// stamp.
    pub(super) fn begin(&mut self, database: &Database, operation: impl Fn(Stage) -> Operation) {
        let stage = if database.is_intact() {
            Stage::Intact
        } else {
            Stage::Incomplete
        };
        self.plan
            .stakes
            .push(Stake::Replaces(database.name, database.last_attempt));
        let ceiling = self.seen.highest_counter(None);
        self.plan
            .add(database.name, Action::Begin(operation(stage), ceiling));
    }

    /// Begins to replace or delete the data of a region that does not serve, unless that has begun.
    pub(super) fn begin_replicate(&mut self, database: &Database) {
        // A replication that runs after `Cleared` can have brought a complete copy. Without a new
        // `Begin`, ending it would make that copy look incomplete, and it would not be saved.
        let has_begun = match database.operation {
            Some(Operation::Replicate(Stage::Cleared)) => !database.replication.is_running(),
            operation => matches!(operation, Some(Operation::Replicate(_))),
        };
        if !has_begun {
            self.begin(database, Operation::Replicate);
        }
    }

    /// Refuses to delete data without a stamp.
    ///
    /// Without a stamp, nothing shows that the data is older than the data of another region. For
    /// example, if somebody has cleared the key `stamp` of a locked database by hand, the region
    /// could still have the only current data. So a person has to decide.
    pub(super) fn check_stamped(database: &Database) -> Outcome {
        if database.is_intact() && !database.is_empty && database.stamp.is_none() {
            return Err(Reason::Unstamped(database.name).advise(Advice::ByHand));
        }
        Ok(())
    }

    /// Removes the network policy of a restore, which would keep the clients from their database.
    pub(super) fn reconnect(&mut self, region: Name) {
        if self.seen.is_disconnected(region) {
            self.plan.add(region, Action::Reconnect);
        }
    }
}
