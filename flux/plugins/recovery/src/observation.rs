//! What is observed of all regions, and what follows from comparing them.

use crate::database::Database;
use crate::stamp::{Epoch, Name, Stamp};

/// A fact, unless it could not be read or was not understood.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Observed<T> {
    /// The fact was read.
    Known(T),
    /// Nothing is known, so the rules must not assume any value.
    Unknown,
}

impl<T> Observed<T> {
    /// Returns the fact, if it was read.
    pub fn known(&self) -> Option<&T> {
        match self {
            Self::Known(value) => Some(value),
            Self::Unknown => None,
        }
    }
}

/// What Flux runs in a region. It says nothing about the data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    /// Engine and control.
    Active,
    /// DR agents with a route to this region.
    StandbyOf(Name),
    /// DR agents with a route to a region that the observer does not know.
    StandbyOfUnknown,
    /// The objects disagree.
    Mixed,
}

/// What the DR agents of a region reach.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Link {
    /// The region of the database that answers them.
    pub to: Name,
    /// Whether the agents for the other direction run.
    pub can_reverse: bool,
}

/// One region of the environment.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Region {
    /// Its name.
    pub name: Name,
    /// Unknown if its Kubernetes API does not answer.
    pub role: Observed<Role>,
    /// Whether a network policy keeps clients from its database.
    pub is_disconnected: Observed<bool>,
    /// Can be known although the role is not, because a standby's DR agents also reach it.
    pub database: Observed<Database>,
    /// Unknown if nothing answers its DR agents.
    pub link: Observed<Link>,
}

/// The regions of an environment that the observer knows. An old checkout can know too few.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Observation {
    /// Includes the regions that do not answer.
    pub regions: Vec<Region>,
    /// The further regions, which are known to have no database.
    pub absent: Vec<Name>,
}

impl Observation {
    pub(crate) fn region(&self, name: Name) -> Option<&Region> {
        self.regions.iter().find(|region| region.name == name)
    }

    /// Returns a database, if it has answered.
    pub fn database(&self, name: Name) -> Option<&Database> {
        self.region(name)?.database.known()
    }

    pub(crate) fn role(&self, name: Name) -> Option<Role> {
        self.region(name)?.role.known().copied()
    }

    pub(crate) fn link(&self, from: Name, to: Name) -> Option<Link> {
        let link = self.region(from)?.link.known().copied();
        link.filter(|link| link.to == to)
    }

    pub(crate) fn is_disconnected(&self, name: Name) -> bool {
        self.region(name)
            .is_some_and(|region| region.is_disconnected == Observed::Known(true))
    }

    pub(crate) fn databases(&self) -> impl Iterator<Item = &Database> {
        self.regions
            .iter()
            .filter_map(|region| region.database.known())
    }

    pub(crate) fn others(&self, name: Name) -> impl Iterator<Item = &Database> {
        self.databases().filter(move |other| other.name != name)
    }

    /// Returns the regions whose database has not answered.
    pub fn silent(&self) -> impl Iterator<Item = Name> {
        let is_silent = |region: &&Region| region.database.known().is_none();
        self.regions
            .iter()
            .filter(is_silent)
            .map(|region| region.name)
    }

    /// Returns the database whose data should serve.
    ///
    /// The data decides, and the role only breaks ties, because Git can be reverted and a region
    /// can be rebuilt. For example, a rebuilt nyc1 has the role `active` and an empty database, and
    /// sfo1 has a copy of `1.nyc1`. sfo1 is the leader. Otherwise, `replicate` would replace the
    /// only real data with the empty database.
    pub fn leader(&self) -> Option<&Database> {
        let is_active = |database: &Database| self.role(database.name) == Some(Role::Active);
        let is_accepted = |own: Stamp| {
            let mut all = self.databases().filter_map(Database::data);
            all.any(|other| other.identity == own.identity && other.is_established())
        };
        // A new, empty database only counts as the active writer, and only if no region knows of
        // real data. Otherwise, a rebuilt region could lead.
        let is_candidate = |database: &&Database| {
            database.data().is_some()
                || (database.is_writer() && is_active(database) && !self.is_superseded(database))
        };
        self.databases()
            .filter(is_candidate)
            .max_by_key(|database| {
                // Earlier criteria win. A decided failover comes first, because it cannot be
                // cancelled. The next four criteria keep a rebuilt, discarded, empty or restored
                // database from replacing the live data. Then come the highest epoch, its original,
                // and its most current copy.
                let established = database.data().filter(|stamp| stamp.is_established());
                (
                    self.promise(database),
                    database.data().is_some_and(is_accepted),
                    !database.is_discarded(),
                    database.data().is_some(),
                    !database.is_restored,
                    established.map(|stamp| stamp.epoch),
                    database.is_original(),
                    database.heartbeat.filter(|_| established.is_some()),
                    is_active(database),
                )
            })
    }

    /// Returns the other regions that answer, but do not get the commits of `active`.
    pub fn not_following(&self, active: Name) -> impl Iterator<Item = Name> {
        let source = self.database(active);
        let others = self.others(active);
        let others =
            others.filter(move |other| !source.is_some_and(|source| other.follows(source)));
        others.map(|other| other.name)
    }

    /// Returns the epoch of a decided but unfinished failover. One that another failover has
    /// overtaken does not count, because finishing it would bring back old data.
    pub(crate) fn promise(&self, database: &Database) -> Option<Epoch> {
        let counter = database.promised_counter()?;
        let region = database.name;
        let is_current = self.newer_copy(database).is_none() && !database.is_discarded();
        is_current.then_some(Epoch { counter, region })
    }

    /// Returns a database with the same identity in a higher epoch. Restored data does not count:
    /// its counter is high, but its commits are old.
    pub(crate) fn newer_copy(&self, database: &Database) -> Option<&Database> {
        let own = database.data()?;
        let is_newer = |stamp| own.is_older_than(stamp);
        self.others(database.name)
            .filter(|other| !other.is_restored && other.data().is_some_and(is_newer))
            .max_by_key(|other| (other.stamp.map(|stamp| stamp.epoch), other.is_original()))
    }

    /// Returns the stamps of all epochs that are known to have begun.
    ///
    /// It leaves out announced epochs and restored data that waits for a promotion. Neither has
    /// accepted a write, and counting them would make the active region look outdated.
    pub(crate) fn stamps(&self) -> impl Iterator<Item = Stamp> {
        self.databases().flat_map(|database| {
            let copied = database.source.filter(|_| database.successor().is_none());
            [
                database.stamp.filter(|_| !database.is_restored),
                database.fence,
                copied,
            ]
            .into_iter()
            .flatten()
        })
    }

    /// Returns a region that the observer does not know, and that can have the newest data.
    ///
    /// An epoch that a later one has replaced does not count: old copies keep the name of a region
    /// that was removed. Neither does discarded data, or restored data, whose backup can be from
    /// anywhere.
    pub(crate) fn unknown_region(&self) -> Option<Name> {
        let named = self.databases().flat_map(|database| {
            let own = database
                .stamp
                .filter(|_| database.is_intact() && !database.is_restored);
            let is_kept = |stamp: &Stamp| {
                let is_own = database
                    .stamp
                    .is_some_and(|own| own.identity == stamp.identity);
                !is_own || !database.is_discarded()
            };
            [own, database.source, database.fence]
                .into_iter()
                .flatten()
                .filter(is_kept)
        });
        named
            .filter(|stamp| !self.stamps().any(|other| stamp.yields_to(other)))
            .map(|stamp| stamp.epoch.region)
            .find(|name| self.region(*name).is_none() && !self.absent.contains(name))
    }

    /// Whether any region knows that a database has old data.
    pub(crate) fn is_superseded(&self, database: &Database) -> bool {
        let is_old = |own: Stamp| self.stamps().any(|other| own.yields_to(other));
        database.is_fenced() || database.stamp.is_some_and(is_old)
    }

    /// Returns the highest counter that has begun or is planned. A new epoch must be above it, or
    /// another region would not yield.
    ///
    /// `except` leaves out the epochs planned for one region. Otherwise, a failover would outbid
    /// its own announcement at every step.
    pub(crate) fn highest_counter(&self, except: Option<Name>) -> u32 {
        let planned = self.databases().flat_map(|database| {
            let successor = database.successor().map(|stamp| stamp.epoch);
            let successor = successor.filter(|epoch| Some(epoch.region) != except);
            let promised = database
                .promised_counter()
                .filter(|_| Some(database.name) != except);
            let own = database.stamp.map(|stamp| stamp.epoch.counter);
            [
                successor.map(|epoch| epoch.counter),
                promised,
                own,
                Some(database.ceiling),
            ]
        });
        let begun = self.stamps().map(|stamp| stamp.epoch.counter);
        planned.flatten().chain(begun).max().unwrap_or(0)
    }

    /// Returns the target of the failover that `database` was handed over to, if cancelling is
    /// safe.
    pub(crate) fn cancellable_failover(&self, database: &Database) -> Option<Name> {
        let planned = database.successor()?;
        let target = self.database(planned.epoch.region)?;
        // The target must prove that it was never promoted, or unlocking `database` could create a
        // second writer. Its ceiling still shows a promotion after its data was replaced.
        let is_unchanged = target.data()?.is_older_than(planned)
            && target.promised_counter().is_none()
            && target.ceiling < planned.epoch.counter;
        // A decided failover to a third region also relies on the lock.
        let has_rival = self
            .others(database.name)
            .any(|other| self.promise(other).is_some());
        // Unlocking must not expose data that is outdated, or that a command or a replication
        // changes.
        let can_resume = database.operation.is_none()
            && !database.replication.is_running()
            && !self.is_superseded(database);
        (is_unchanged && can_resume && !has_rival).then_some(target.name)
    }
}
