//! Bounds the loss of a promotion. It never compares the clocks of two regions.

use std::time::Duration;

use crate::database::{Database, Replication};
use crate::loss::{Doubt, Loss};
use crate::observation::Observation;

/// How long a promotion may take from its observation to its `Commit`. An unlocked source accepts
/// writes meanwhile, so the bound includes this time.
pub const COMMIT_WINDOW: Duration = Duration::from_secs(10);

/// Returns the database that `copy` was replicated from. Restored data has no source.
pub(super) fn source_of<'a>(seen: &'a Observation, copy: &Database) -> Option<&'a Database> {
    seen.others(copy.name)
        .find(|other| other.is_original() && other.stamp == copy.stamp && !copy.is_restored)
}

/// Whether the source has stopped keeping mutations for a copy.
///
/// The heartbeat cannot show such a gap. A removed standby shares its log of mutations with the
/// backup, so it gets new heartbeats after the gap, and would look current. For example, nyc1
/// discards the mutations for sfo1 while sfo1 is down. When sfo1 returns, its heartbeat is soon
/// seconds old again, although the discarded commits never arrive.
pub(super) fn has_gap(copy: &Database, source: &Database) -> bool {
    // A failover ends the replication on purpose. That must not count as a gap when it resumes.
    let has_ended_itself =
        copy.promised_counter().is_some() && copy.replication != Replication::Complete;
    !has_ended_itself && !source.feeds.contains(&copy.name)
}

/// Returns why the age of a copy does not bound the loss, or `None` if it does.
///
/// The age only covers the commits that are still on their way from the source. A person who saw
/// that small number could approve a much larger loss. For example, lon1 stopped copying from nyc1
/// two seconds before sfo1 was promoted. If sfo1 fails a day later, promoting lon1 loses those two
/// seconds, and also the whole day that sfo1 has served.
pub(super) fn doubt(seen: &Observation, copy: &Database) -> Option<Doubt> {
    let source = source_of(seen, copy);
    let original = source.unwrap_or(copy);
    // A later epoch may have commits that the copy's age does not cover. Such an epoch is possible
    // if a region knows of it, if the source was locked for a third region, or if this database is
    // the old original and a silent region may have replaced it.
    let successor = original.successor().filter(|_| original.is_locked);
    if copy.is_restored {
        Some(Doubt::Restored)
    } else if seen.is_superseded(copy)
        || successor.is_some_and(|stamp| stamp.epoch.region != copy.name)
        || (copy.is_original() && seen.silent().next().is_some())
    {
        Some(Doubt::LaterEpoch)
    } else if source.is_some_and(|source| has_gap(copy, source)) {
        Some(Doubt::Gap)
    } else {
        None
    }
}

/// Returns how far a copy is behind. If that cannot be measured, the loss has no bound.
///
/// `--max-loss` relies on the result, so it must never be too low. The clocks of two regions can
/// differ, so the bound compares commit versions of the source, or uses the age that the copy has
/// measured by itself if the source is gone. For example, the last heartbeat in sfo1 is 30 seconds
/// behind the version of nyc1. While nyc1 is unlocked, the bound is 40 seconds, because nyc1 can
/// accept writes for another `COMMIT_WINDOW`.
pub(super) fn measure(seen: &Observation, copy: &Database) -> Loss {
    if copy.is_original() {
        return Loss::None;
    }
    let growing = |age: Duration| age.saturating_add(COMMIT_WINDOW);
    // A seal only marks the last commit while the source stays locked.
    let bound = match source_of(seen, copy).zip(copy.heartbeat) {
        None => copy.age.map(growing),
        Some((source, heartbeat)) => match source.seal.filter(|_| source.is_locked) {
            Some(seal) if heartbeat >= seal => return Loss::None,
            Some(seal) => seal.since(heartbeat),
            // The copy is read after its source, so it can be ahead.
            None => Some(growing(source.version.since(heartbeat).unwrap_or_default())),
        },
    };
    bound.map_or(Loss::Unbounded(Doubt::UnknownAge), Loss::AtMost)
}
