//! What the DR agents of a standby do, after they have read both databases.

use std::time::Duration;

use super::keys::Keys;
use crate::database::Version;
use crate::stamp::Stamp;

/// One of the two databases.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    /// The database in the region where the agents run.
    Local,
    /// The database in the region with the role `active`.
    Remote,
}

/// The result of a check of both databases.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Link {
    /// Whether agents may copy the remote database into the local one. Their tasks do not name
    /// their source, so they would continue a copy from any database.
    pub copies_in: bool,
    /// Whether agents may copy in the other direction, as they do after a switch.
    pub copies_back: bool,
    /// The database that must be locked because it has old data, and the stamp that it yields to.
    pub fence: Option<(Side, Stamp)>,
    /// Whether the standby tells the remote database that it has not been promoted.
    pub confirms: bool,
}

impl Link {
    /// How long the agents may run after a check. If they ran on without new checks, another
    /// database could replace the source unnoticed.
    pub const VALIDITY: Duration = Duration::from_secs(30);

    /// Decides which agents may run, which database is fenced, and whether the standby confirms.
    ///
    /// The agents copy from whichever database answers at the source's address. So they only run
    /// while that database has the stamp that the copy began with. For example, nyc1 is rebuilt,
    /// and its new database has another identity. Without the check, the agents would continue from
    /// that database, and could damage the copy in sfo1, which is the only one left.
    ///
    /// A confirmation tells the active region that this standby was not promoted, and lets its gate
    /// open after an outage. So only a standby that is locked, idle and still fed confirms.
    /// `is_fed` says whether the remote database keeps its mutations for the local one.
    pub fn decide(local: &Keys, remote: &Keys, is_fed: bool) -> Self {
        let successor = remote.source.map(|stamp| stamp.epoch.region);
        let is_successor = successor.is_some() && successor == local.region;
        // A switch to a third region is about to reverse the replication into the source, and the
        // source would pass those commits on to this copy. The copy would then have the new stamp
        // without following the new active region, so nothing would fence it. A promotion, which
        // the seal shows, copies nothing into the source.
        let is_switching_away =
            remote.is_locked && !remote.is_sealed && successor.is_some() && !is_successor;
        let copies_in = local.source == remote.stamp
            && remote.has_own_epoch()
            && !remote.is_withdrawn()
            && !is_switching_away;
        let fence = match (yielding(local, remote), yielding(remote, local)) {
            (Some(newer), _) => (!local.is_fenced()).then_some((Side::Local, newer)),
            (_, Some(newer)) => (!remote.is_fenced()).then_some((Side::Remote, newer)),
            (None, None) => None,
        };
        let is_standby = local.is_locked && !local.is_busy() && !local.is_fenced();
        Self {
            copies_in,
            // Only the region that a switch has announced feeds the old one.
            copies_back: is_successor && (copies_in || remote.source == local.stamp),
            fence,
            // A removed standby can get new commits after a gap. It must not look current.
            confirms: copies_in && is_standby && is_fed && !remote.is_locked,
        }
    }
}

/// Returns the stamp of `other` if `own` must be fenced because of it.
///
/// A fence is permanent, so a stamp only counts while no command replaces the data of either
/// database, and never if it belongs to restored data that waits for a promotion. For example, a
/// backup that was restored into sfo1 has the highest counter but old commits, and must not fence
/// the live data in nyc1.
fn yielding(own: &Keys, other: &Keys) -> Option<Stamp> {
    let (stamp, newer) = own.stamp.zip(other.stamp)?;
    (stamp.yields_to(newer) && !own.is_busy() && !other.is_withdrawn()).then_some(newer)
}

/// What a standby writes into the active database when it confirms. Once the replication has
/// brought it back, the copy has all commits before that moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Echo {
    /// The version of the standby's own database.
    pub version: Version,
    /// The standby's time since 1970.
    pub time: Duration,
}

impl Echo {
    /// Returns the age of the copy, at the standby's current version and time.
    ///
    /// The age bounds the loss of a promotion, so it must never be too low. It is the larger of
    /// what the versions and the clock say, so a wrong clock can only add to it. For example, if
    /// the standby's clock was set back by an hour, its versions still show that the echo is ten
    /// minutes old. The version stands still while a database is down, so the caller must discard
    /// an echo from before the last recovery.
    pub fn age(self, version: Version, now: Duration) -> Option<Duration> {
        let by_clock = now.saturating_sub(self.time);
        Some(version.since(self.version)?.max(by_clock))
    }
}

#[cfg(test)]
mod tests {
    use super::super::keys::{keys, stamp};
    use super::*;

    const STANDBY: &str = "stamp=A.1.nyc1 source=A.1.nyc1 lock";

    fn decide(local: &str, remote: &str) -> Link {
        Link::decide(&keys("sfo1", local), &keys("nyc1", remote), true)
    }

    #[test]
    fn agents_only_run_for_the_database_that_they_began_with() {
        for (remote, expected) in [
            ("stamp=A.1.nyc1", [true, false, true]),
            ("stamp=A.1.nyc1 manual", [true, false, true]),
            ("stamp=A.1.nyc1 lock", [true, false, false]),
            ("stamp=A.1.nyc1 source=A.2.sfo1", [true, true, true]),
            ("stamp=A.1.nyc1 source=A.2.lon1", [true, false, true]),
            ("stamp=A.1.nyc1 lock source=A.2.sfo1", [true, true, false]),
            ("stamp=A.1.nyc1 lock source=A.2.lon1", [false; 3]),
            (
                "stamp=A.1.nyc1 lock source=A.2.lon1 seal",
                [true, false, false],
            ),
            ("stamp=A.1.nyc1 region=lon1", [false; 3]),
            ("stamp=A.1.nyc1 busy", [false; 3]),
            ("stamp=A.1.nyc1 restored", [false; 3]),
            ("stamp=A.2.nyc1", [false; 3]),
            ("stamp=A.2.nyc1 source=A.3.sfo1", [false; 3]),
            ("stamp=B.1.nyc1", [false; 3]),
            ("", [false; 3]),
        ] {
            let link = decide(STANDBY, remote);
            let actual = [link.copies_in, link.copies_back, link.confirms];
            assert_eq!(actual, expected, "{remote}");
        }
        assert!(!decide("", "").copies_in && !decide("region=", "").copies_back);
    }

    #[test]
    fn after_a_switch_only_the_new_region_feeds_the_old_one() {
        let old = "stamp=A.1.nyc1 lock source=A.2.sfo1";
        assert!(decide("stamp=A.2.sfo1", old).copies_back);
        assert!(!decide("stamp=A.2.sfo1 region=lon1", old).copies_back);
    }

    #[test]
    fn only_a_locked_standby_that_is_fed_confirms() {
        for local in [
            STANDBY.replace("lock", ""),
            format!("{STANDBY} fence=A.2.lon1"),
            format!("{STANDBY} busy"),
        ] {
            assert!(!decide(&local, "stamp=A.1.nyc1").confirms, "{local}");
        }
        let remote = keys("nyc1", "stamp=A.1.nyc1");
        assert!(!Link::decide(&keys("sfo1", STANDBY), &remote, false).confirms);
    }

    #[test]
    fn the_database_with_old_data_is_locked_once() {
        for (old, new, is_fenced) in [
            ("stamp=A.1.nyc1", "stamp=A.2.sfo1", true),
            ("stamp=A.2.nyc1", "stamp=A.2.sfo1", true),
            ("stamp=B.0.nyc1", "stamp=A.2.sfo1", true),
            ("stamp=A.1.nyc1 restored", "stamp=A.2.sfo1 manual", true),
            ("stamp=A.1.nyc1 fence=A.2.lon1", "stamp=A.2.sfo1", false),
            ("stamp=A.1.nyc1 busy", "stamp=A.2.sfo1", false),
            ("stamp=A.1.nyc1", "stamp=A.2.sfo1 busy", false),
            ("stamp=A.1.nyc1", "stamp=A.2.sfo1 restored", false),
            ("stamp=B.0.nyc1", "stamp=A.0.sfo1", false),
            ("stamp=B.1.nyc1", "stamp=A.2.sfo1", false),
            ("stamp=A.2.sfo1", "stamp=A.2.sfo1", false),
        ] {
            let fence = |side| is_fenced.then_some((side, stamp("A.2.sfo1")));
            assert_eq!(decide(old, new).fence, fence(Side::Local), "{old}, {new}");
            assert_eq!(decide(new, old).fence, fence(Side::Remote), "{old}, {new}");
        }
    }

    #[test]
    fn no_clock_makes_a_copy_look_younger() {
        let echo = Echo {
            version: Version(5),
            time: Duration::from_secs(10_000),
        };
        for (now, expected) in [(10_600, 600), (10_000, 600), (1000, 600), (10_660, 660)] {
            let age = echo.age(Version(600_000_005), Duration::from_secs(now));
            assert_eq!(age, Some(Duration::from_secs(expected)));
        }
        assert_eq!(echo.age(Version(4), echo.time), None);
    }
}
