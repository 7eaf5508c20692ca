//! What was read from all regions, and its translation for the rules.

use std::collections::BTreeMap;
use std::time::Duration;

use inferadb_recovery::{
    Database, Lease, Link, Name, Observation, Observed, Region, RestoreState, Role,
};
use inferadb_terminal::error::{Error, ErrorKind, Result};

use crate::database::{Holder, State};

/// How long a lease lasts without renewal. A wrong clock can end it early, but that is safe: once
/// another run takes the lease, the guarded steps of the earlier holder fail.
pub(super) const LEASE_DURATION: Duration = Duration::from_mins(5);

/// Who observes, and for what.
pub(super) struct Observer {
    pub(super) holder: Holder,
    pub(super) takes_over: bool,
    /// The options of a restore. `None` matches any restore.
    pub(super) restore_options: Option<String>,
}

pub(super) struct Reading {
    pub(super) cluster: Result<ClusterReading>,
    pub(super) database: Result<DatabaseReading>,
    pub(super) link: Observed<Link>,
}

pub(super) struct ClusterReading {
    pub(super) role: Role,
    pub(super) is_disconnected: bool,
}

pub(super) struct DatabaseReading {
    pub(super) state: State,
    pub(super) restore: RestoreState,
    /// Whether its continuous backup runs. Only the deletion of a region reads that.
    pub(super) is_backed_up: Option<bool>,
    /// The region whose pod has read the database: its own, or a standby through the link.
    pub(super) via: Name,
}

pub(super) struct Snapshot {
    pub(super) readings: BTreeMap<Name, Reading>,
    /// The regions that are known to have no database.
    pub(super) absent: Vec<Name>,
}

impl Snapshot {
    /// Fails if a database has a newer format. The rules take such a region for a silent one, and
    /// would promote a standby with a loss although that region serves.
    pub(super) fn check_formats(&self) -> Result<()> {
        for (name, reading) in &self.readings {
            if let Err(error) = &reading.database
                && error.kind() == ErrorKind::NewerFormat
            {
                return Err(error.clone().context(format!("cannot read {name}")));
            }
        }
        Ok(())
    }

    pub(super) fn database(&self, region: Name) -> Result<&DatabaseReading> {
        let reading = self
            .readings
            .get(&region)
            .ok_or_else(|| no_cluster(region))?;
        reading.database.as_ref().map_err(Clone::clone)
    }

    pub(super) fn state(&self, region: Name) -> Result<&State> {
        Ok(&self.database(region)?.state)
    }

    pub(super) fn states(&self) -> impl Iterator<Item = (Name, &State)> {
        self.readings
            .keys()
            .filter_map(|name| Some((*name, self.state(*name).ok()?)))
    }

    /// Returns why something of a region is unknown.
    pub(super) fn problem(&self, region: Name) -> Option<&Error> {
        let reading = self.readings.get(&region)?;
        reading
            .cluster
            .as_ref()
            .err()
            .or(reading.database.as_ref().err())
    }

    pub(super) fn observation(&self, observer: &Observer) -> Observation {
        let region = |(name, reading): (&Name, &Reading)| Region {
            name: *name,
            role: observed(&reading.cluster, |it| it.role),
            is_disconnected: observed(&reading.cluster, |it| it.is_disconnected),
            database: observed(&reading.database, |it| self.translate(*name, it, observer)),
            link: reading.link,
        };
        Observation {
            regions: self.readings.iter().map(region).collect(),
            absent: self.absent.clone(),
        }
    }

    fn translate(&self, name: Name, reading: &DatabaseReading, observer: &Observer) -> Database {
        let state = &reading.state;
        let fed = self.states().filter(|(_, other)| state.feeds(other));
        let feeds: Vec<Name> = fed.map(|(name, _)| name).collect();
        let known_copies = feeds.len() + usize::from(reading.is_backed_up == Some(true));
        let restore = state.details.as_ref().and_then(|it| it.restore.as_ref());
        let wanted = observer.restore_options.as_ref();
        Database {
            name,
            stamp: state.stamp,
            is_empty: state.is_empty,
            is_locked: state.is_locked,
            fence: state.fence,
            source: state.source,
            ceiling: state.ceiling,
            is_restored: state.is_restored,
            operation: state.operation,
            last_attempt: state.details.as_ref().map(|it| it.started.0),
            lease: observer.lease(state),
            replication: state.replication,
            has_silent_standby: state.copies() > known_copies
                || (state.has_standby && feeds.is_empty()),
            feeds,
            version: state.version,
            heartbeat: state.heartbeat,
            seal: state.seal,
            // The age comes from the echo of the reading pod's region. Read through a link, it
            // would describe the wrong copy.
            age: state.age.filter(|_| reading.via == name),
            restore: reading.restore,
            has_same_restore: restore
                .is_some_and(|it| wanted.is_none_or(|wanted| *wanted == it.options)),
            is_delegated: state.is_delegated,
            is_unreported: state.is_unreported,
        }
    }
}

impl Observer {
    fn lease(&self, state: &State) -> Lease {
        let has_expired = state
            .renewed
            .is_some_and(|time| state.time.since(time) > LEASE_DURATION);
        // A person's own earlier run does not block them, or resuming after a kill would have to
        // wait until the lease expires.
        match &state.holder {
            Some(holder) if *holder == self.holder => Lease::Ours,
            Some(holder)
                if holder.person != self.holder.person && !has_expired && !self.takes_over =>
            {
                Lease::Taken
            }
            _ => Lease::Available,
        }
    }
}

fn observed<T, U>(result: &Result<T>, select: impl FnOnce(&T) -> U) -> Observed<U> {
    result
        .as_ref()
        .map_or(Observed::Unknown, |value| Observed::Known(select(value)))
}

pub(super) fn no_cluster(region: Name) -> Error {
    Error::new(format!("the environment has no cluster in {region}"))
        .next("Run `git pull`. If the region is new, run `flux inferadb bootstrap` for it.")
}
