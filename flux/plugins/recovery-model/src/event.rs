//! What happens without a command.

use inferadb_recovery::pods::Gate;
use inferadb_recovery::{Request, Stamp};

use crate::bug::Bug;
use crate::gate::gate_beside;
use crate::world::{History, Site, World, name};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    Outage(usize),
    /// The site runs again, with its old role.
    Return(usize),
    /// The site is created again, with an empty database.
    Rebuild(usize),
    CutLink,
    RepairLink,
    /// A reverted commit, a push from a stale clone, or an apply names this site as the active one.
    Commit(usize),
    /// The clock of a site jumps by some minutes.
    Skew(usize, i32),
    /// Backups can no longer be read from the bucket of a site.
    BreakBucket(usize),
    /// Its source stops keeping mutations for this site.
    RemoveStandby(usize),
    ExchangeEpochs,
    CatchUp,
}

impl World {
    pub(crate) fn events(&self) -> Vec<Event> {
        let link = if self.is_cut {
            Event::RepairLink
        } else {
            Event::CutLink
        };
        let mut events = vec![link, Event::ExchangeEpochs, Event::CatchUp];
        for (site, it) in self.sites.iter().enumerate() {
            if it.is_up {
                events.push(Event::Outage(site));
            } else if !it.is_deleted {
                events.push(Event::Return(site));
            }
            events.push(Event::Rebuild(site));
            if self.branch != site || self.sites.iter().any(|other| other.active != site) {
                events.push(Event::Commit(site));
            }
            if it.is_busy() && it.saved.is_none() {
                events.push(Event::BreakBucket(site));
            }
            if it.keys.replication.is_running() {
                events.extend([Event::Skew(site, -10), Event::RemoveStandby(site)]);
            }
        }
        events
    }

    /// Applies an event, and lets a minute pass.
    pub fn happen(&mut self, event: Event, bug: Bug) {
        match event {
            Event::Outage(site) => {
                self.sites[site].is_up = false;
                self.sites[site].echo = None;
            }
            Event::Return(site) => self.sites[site].is_up = true,
            Event::Rebuild(site) => self.create(site, bug),
            Event::CutLink => self.is_cut = true,
            Event::RepairLink => self.is_cut = false,
            Event::Commit(site) => {
                self.branch = site;
                self.apply_git();
            }
            Event::Skew(site, minutes) => self.sites[site].skew += minutes,
            Event::BreakBucket(site) => self.sites[site].is_bucket_broken = true,
            Event::RemoveStandby(site) => self.remove_standby(site),
            Event::ExchangeEpochs => self.exchange_epochs(bug),
            Event::CatchUp => self.catch_up(),
        }
        self.pass_time();
    }

    /// Returns what `bootstrap` asks for a site.
    pub(crate) fn creation(&self, site: usize) -> Request {
        Request::Create {
            region: name(site),
            is_active: self.branch == site,
        }
    }

    /// Gives a site an empty database, and the role from Git.
    pub(crate) fn create(&mut self, site: usize, bug: Bug) {
        let root = self.histories.len();
        let serving = self.writers().into_iter().filter(|other| *other != site);
        let established = serving
            .map(|other| (name(other), self.sites[other].keys.stamp))
            .find(|(_, stamp)| stamp.is_some_and(Stamp::is_established));
        self.add_history(History {
            root,
            is_latecomer: established.is_some(),
            ..History::default()
        });
        self.sites[site] = Site::new(site, root, self.branch);
        if let Some((region, stamp)) = established.filter(|_| !matches!(bug, Bug::GateForgets)) {
            self.sites[site].gate = gate_beside(region, stamp);
        }
        self.remove_standby(site);
    }

    /// What a person does who wants to serve a new database after all.
    pub(crate) fn restart_gates(&mut self) {
        self.sites
            .iter_mut()
            .for_each(|it| it.gate = Gate::default());
        self.histories
            .iter_mut()
            .for_each(|it| it.is_latecomer = false);
    }

    fn remove_standby(&mut self, site: usize) {
        for source in &mut self.sites {
            source.keys.feeds.retain(|standby| *standby != name(site));
        }
    }
}
