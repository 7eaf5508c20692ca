//! The checks and steps that several commands share.

use crate::database::{Database, Lease, Operation, RestoreState, Stage};
use crate::observation::Observation;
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

    /// Returns a database that the command cannot do without.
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

    /// Adds a step whose result no observation shows, unless this run has taken it.
    pub(super) fn once(&mut self, region: Name, action: Action) {
        if !self.taken.contains(&Step { region, action }) {
            self.plan.add(region, action);
        }
    }

    pub(super) fn lease(&mut self, database: &Database) -> Outcome {
        match database.lease {
            Lease::Taken => return Err(Reason::Leased(database.name).advise(Advice::TakeOver)),
            Lease::Available => self.plan.add(database.name, Action::Lease),
            Lease::Ours => {}
        }
        Ok(())
    }

    /// Refuses while a restore can still replace the data of a database, or activate it.
    pub(super) fn check_no_restore(database: &Database) -> Outcome {
        let name = database.name;
        let Some(Operation::Restore { stage, .. }) = database.operation else {
            return Ok(());
        };
        match stage {
            Stage::Cleared => Err(Reason::Unfinished(name).advise(Advice::ResumeRestore(name))),
            Stage::Incomplete if database.restore != RestoreState::Running => Ok(()),
            Stage::Intact | Stage::Incomplete => {
                Err(Reason::Unfinished(name).run(Request::AbortRestore(name)))
            }
        }
    }

    /// Refuses while another region is about to become active.
    pub(super) fn check_no_rival(&self, database: &Database) -> Outcome {
        let own = self.seen.promise(database);
        for other in self.seen.others(database.name) {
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

    /// Returns the identities that compete with a database's. Epochs cannot order those.
    fn competing_identities(&self, database: &Database) -> Vec<Identity> {
        let Some(own) = database.stamp else {
            return Vec::new();
        };
        let has_yielded =
            |other: &Database| other.fence.is_some_and(|it| it.identity == own.identity);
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

    /// Refuses to prefer a database to unrelated data, unless the person has named that data.
    pub(super) fn check_identity(&self, database: &Database, discard: &[Identity]) -> Outcome {
        let competing = self.competing_identities(database);
        if competing.iter().all(|identity| discard.contains(identity)) {
            return Ok(());
        }
        let best = self.seen.leader().unwrap_or(database);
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

    /// Tells a region about the active data, so that it stays locked and can tell others.
    pub(super) fn fence(&mut self, other: &Database, active: Stamp, discard: &[Identity]) {
        let yields = |stamp: Stamp| {
            let is_unrelated = stamp.identity != active.identity;
            stamp.yields_to(active) || (is_unrelated && discard.contains(&stamp.identity))
        };
        let is_done = other.is_locked && other.fence == Some(active);
        if other.is_intact() && other.stamp.is_some_and(yields) && !is_done {
            self.once(other.name, Action::Fence(active));
        }
    }

    /// Stops all changes of the data that is about to be deleted, and saves it.
    pub(super) fn save(&mut self, database: &Database) {
        let name = database.name;
        if database.replication.is_running() {
            self.plan.add(name, Action::EndReplication);
        }
        if !database.is_intact() {
            return;
        }
        if !database.is_locked {
            self.plan.add(name, Action::Lock);
        }
        if !database.is_empty {
            self.plan.stakes.push(Stake::Deletes(name, database.stamp));
            // A backup that an earlier run has verified can be gone by now.
            self.once(name, Action::Save);
        }
    }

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

    pub(super) fn reconnect(&mut self, region: Name) {
        if self.seen.is_disconnected(region) {
            self.plan.add(region, Action::Reconnect);
        }
    }
}
