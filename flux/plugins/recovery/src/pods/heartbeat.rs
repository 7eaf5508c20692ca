//! Whether a database serves, locks itself, or activates restored data.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::keys::{Activity, Keys};
use crate::database::RestoreState;
use crate::stamp::{Epoch, Identity, Name, NextCounter, Stamp};

/// How long a database may answer no read before it counts as unavailable. A recovery of
/// FoundationDB takes seconds, and must not take the region out of DNS.
const MAX_SILENCE: Duration = Duration::from_secs(30);
/// How long a standby's confirmation holds. Standbys confirm every five seconds.
const MAX_STANDBY_SILENCE: Duration = Duration::from_secs(25);

/// What clients would find.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Availability {
    /// The database answers reads.
    Available,
    /// It answers reads, but its standbys are silent and may have been promoted.
    Unconfirmed,
    /// Clients must not use it.
    Locked,
    /// It has answered no read for 30 seconds.
    Unavailable,
}

impl Availability {
    /// Returns the availability of a database whose last answered read was `silence` ago, and had
    /// the result `last`.
    pub fn after(last: Option<Self>, silence: Duration) -> Option<Self> {
        if silence < MAX_SILENCE {
            last
        } else {
            Some(Self::Unavailable)
        }
    }
}

/// What a heartbeat knows besides the keys.
#[derive(Clone, Copy, Debug)]
pub struct Pulse<'a> {
    /// The region of its pod.
    pub region: Name,
    /// Whether the data has the secret that signs epochs.
    pub has_secret: bool,
    /// The stamps that other regions have proven to have.
    pub heard: &'a [Stamp],
    /// The time since a standby last confirmed that it is locked, if any has.
    pub standby_silence: Option<Duration>,
    /// Whether the database began empty, and its bucket is not known to be without other data.
    pub may_hide_backup: bool,
}

/// What a heartbeat does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Beat {
    /// Stores the region, and what a new database does not have yet.
    Initialize {
        /// Whether it stores a random identity, with the counter 0.
        creates_identity: bool,
        /// Whether it stores a random secret.
        creates_secret: bool,
    },
    /// Stops offering its epoch to other regions, and looks for the end of a restore.
    Withdraw,
    /// Locks the database for good, because of this stamp.
    Fence(Stamp),
    /// Does nothing, because the database is already fenced and locked.
    StayFenced,
    /// Keeps clients from a locked database or a copy, and forgets when a standby last confirmed.
    /// Whoever unlocks the database decides that it is the active one, so it need not wait for its
    /// earlier standbys.
    StandBy,
    /// Lets clients use the database, unless it is withheld.
    Serve {
        /// Whether the gate must stay closed, because the database is new and may hide a backup.
        is_withheld: bool,
        /// Whether it has no standby, or one has recently confirmed that it is locked.
        is_confirmed: bool,
        /// Whether it commits a heartbeat with the current time.
        commits: bool,
    },
}

impl Beat {
    /// Decides what the heartbeat does in one round.
    ///
    /// A database only serves if it is unlocked, no command replaces its data, and its epoch names
    /// its own region. As soon as another region proves a higher epoch of the same data, the
    /// database locks itself for good. A promotion cannot lock a region that it cannot reach, so
    /// that region would otherwise stay a second writer. For example, nyc1 returns from an outage
    /// with `1.nyc1`, and hears of `102.sfo1`. It locks itself without any command, whatever its
    /// role.
    ///
    /// A database whose data is being replaced, or waits for a promotion, takes no part in that
    /// exchange. For example, a backup that was restored into sfo1 has the highest counter but old
    /// commits, and must not fence nyc1.
    ///
    /// A new database is withheld while its bucket may have the backup of other data. For example,
    /// an apply creates the only region again. Clients would get answers from an empty database, and
    /// the restore would later delete what they have written.
    pub fn decide(keys: &Keys, pulse: &Pulse<'_>) -> Self {
        let is_idle = keys.activity == Activity::Idle;
        let is_writable = is_idle && !keys.is_locked;
        let creates_identity = is_writable && keys.stamp.is_none();
        let creates_secret = is_writable && !pulse.has_secret;
        if keys.region != Some(pulse.region) || creates_identity || creates_secret {
            return Self::Initialize {
                creates_identity,
                creates_secret,
            };
        }
        if keys.is_withdrawn() {
            return Self::Withdraw;
        }
        if let Some(fence) = keys.fence.filter(|_| keys.is_fenced()) {
            // Somebody may have unlocked the fenced database by hand, so it is locked again.
            return if keys.is_locked {
                Self::StayFenced
            } else {
                Self::Fence(fence)
            };
        }
        let is_newer = |heard: &&Stamp| keys.stamp.is_some_and(|own| own.is_older_than(**heard));
        if let Some(newer) = pulse.heard.iter().find(is_newer) {
            return Self::Fence(*newer);
        }
        // A copy that somebody has unlocked must not accept writes in the epoch of another region.
        if keys.is_locked || !keys.has_own_epoch() {
            return Self::StandBy;
        }
        let silence = pulse.standby_silence;
        Self::Serve {
            is_withheld: pulse.may_hide_backup && !keys.stamp.is_some_and(Stamp::is_established),
            is_confirmed: silence.is_none_or(|silence| silence <= MAX_STANDBY_SILENCE),
            commits: is_idle,
        }
    }

    /// Returns what the gate learns, or `None` if that stays as it is.
    pub fn availability(self) -> Option<Availability> {
        match self {
            Self::Initialize { .. } => None,
            Self::Withdraw
            | Self::Fence(_)
            | Self::StayFenced
            | Self::StandBy
            | Self::Serve {
                is_withheld: true, ..
            } => Some(Availability::Locked),
            Self::Serve { is_confirmed, .. } if is_confirmed => Some(Availability::Available),
            Self::Serve { .. } => Some(Availability::Unconfirmed),
        }
    }

    /// Whether the region exchanges its epoch with others.
    pub fn offers_epoch(self) -> bool {
        !matches!(self, Self::Initialize { .. } | Self::Withdraw)
    }
}

/// Returns the stamp with which the pods activate restored data, or `None` if they must not.
///
/// The pods finish a restore whose command is gone. They must activate neither part of a backup,
/// nor data that was fenced meanwhile. The command has chosen `next` before anybody knew the
/// counter in the backup, and the new epoch must be above both. Otherwise, an old copy could look
/// newer than the restored data, and fence it. For example, the command has asked for the counter 4
/// and skips none, but the backup has `7.sfo1`. The restored data in nyc1 then gets `8.nyc1`.
///
/// The data keeps the identity of the backup. Data without a stamp gets `identity`.
pub fn restored_stamp(
    keys: &Keys,
    restore: RestoreState,
    (next, region): (NextCounter, Name),
    identity: Identity,
) -> Option<Stamp> {
    // The lock alone does not show the end of a restore, because an abort unlocks too.
    if restore != RestoreState::Completed || keys.is_locked || keys.fence.is_some() {
        return None;
    }
    let above_backup = |stamp: Stamp| {
        let increase = next.skipped.saturating_add(1);
        stamp.epoch.counter.saturating_add(increase)
    };
    let counter = next.counter.max(keys.stamp.map_or(0, above_backup));
    Some(Stamp {
        identity: keys.stamp.map_or(identity, |stamp| stamp.identity),
        epoch: Epoch { counter, region },
    })
}

#[cfg(test)]
mod tests {
    use super::super::keys::{keys, stamp};
    use super::*;

    fn pulse() -> Pulse<'static> {
        Pulse {
            region: "nyc1".parse().unwrap(),
            has_secret: true,
            heard: &[],
            standby_silence: None,
            may_hide_backup: false,
        }
    }

    fn serve(is_confirmed: bool, commits: bool) -> Beat {
        Beat::Serve {
            is_withheld: false,
            is_confirmed,
            commits,
        }
    }

    #[test]
    fn only_the_unlocked_original_of_an_epoch_serves() {
        for (text, expected) in [
            ("stamp=A.1.nyc1", serve(true, true)),
            ("stamp=A.2.nyc1 fence=A.1.sfo1", serve(true, true)),
            ("stamp=A.1.nyc1 manual", serve(true, false)),
            ("stamp=A.1.nyc1 busy", Beat::Withdraw),
            ("stamp=A.1.nyc1 restored", Beat::Withdraw),
            ("busy", Beat::Withdraw),
            ("stamp=A.1.nyc1 lock", Beat::StandBy),
            ("stamp=A.1.sfo1", Beat::StandBy),
            ("manual", Beat::StandBy),
            ("stamp=A.1.nyc1 fence=A.2.sfo1 lock", Beat::StayFenced),
            (
                "stamp=A.1.nyc1 fence=B.1.sfo1",
                Beat::Fence(stamp("B.1.sfo1")),
            ),
        ] {
            let beat = Beat::decide(&keys("nyc1", text), &pulse());
            assert_eq!(beat, expected, "{text}");
            let availability = match beat {
                Beat::Serve { .. } => Availability::Available,
                _ => Availability::Locked,
            };
            assert_eq!(beat.availability(), Some(availability), "{text}");
            assert_eq!(beat.offers_epoch(), beat != Beat::Withdraw, "{text}");
        }
    }

    #[test]
    fn only_a_writable_database_gets_an_identity_and_a_secret() {
        for (text, has_secret, creates_identity, creates_secret) in [
            ("", false, true, true),
            ("", true, true, false),
            ("stamp=A.1.nyc1", false, false, true),
            ("region= lock", false, false, false),
            ("region=sfo1 manual", false, false, false),
        ] {
            let pulse = Pulse {
                has_secret,
                ..pulse()
            };
            let beat = Beat::decide(&keys("nyc1", text), &pulse);
            let expected = Beat::Initialize {
                creates_identity,
                creates_secret,
            };
            assert_eq!(beat, expected, "{text}");
            assert!(beat.availability().is_none() && !beat.offers_epoch());
        }
    }

    #[test]
    fn only_the_same_data_in_a_higher_epoch_fences() {
        let heard = ["A.1.sfo1", "B.9.sfo1", "A.2.nyc1", "A.2.sfo1"].map(stamp);
        let decide = |text, heard| Beat::decide(&keys("nyc1", text), &Pulse { heard, ..pulse() });
        assert_eq!(decide("stamp=A.2.nyc1", &heard[..3]), serve(true, true));
        assert_eq!(decide("stamp=A.2.nyc1", &heard), Beat::Fence(heard[3]));
        assert_eq!(decide("stamp=A.2.nyc1 lock", &heard), Beat::Fence(heard[3]));
        assert_eq!(decide("stamp=A.2.nyc1 busy", &heard), Beat::Withdraw);
    }

    #[test]
    fn silence_changes_the_availability() {
        for (seconds, expected) in [
            (25, Availability::Available),
            (26, Availability::Unconfirmed),
        ] {
            let pulse = Pulse {
                standby_silence: Some(Duration::from_secs(seconds)),
                ..pulse()
            };
            let beat = Beat::decide(&keys("nyc1", "stamp=A.1.nyc1"), &pulse);
            assert_eq!(beat.availability(), Some(expected));
        }
        for last in [None, Some(Availability::Available)] {
            let after = |seconds| Availability::after(last, Duration::from_secs(seconds));
            assert_eq!(after(29), last);
            assert_eq!(after(30), Some(Availability::Unavailable));
        }
    }

    #[test]
    fn only_a_complete_restore_that_nobody_has_fenced_is_activated() {
        let restored = |keys: &Keys, restore, skipped| {
            let Stamp { identity, epoch } = stamp("B.4.nyc1");
            let counter = epoch.counter;
            let next = NextCounter { counter, skipped };
            restored_stamp(keys, restore, (next, epoch.region), identity)
        };
        for (text, restore, expected) in [
            ("stamp=A.1.sfo1", RestoreState::Completed, Some("A.4.nyc1")),
            ("stamp=A.7.sfo1", RestoreState::Completed, Some("A.8.nyc1")),
            ("", RestoreState::Completed, Some("B.4.nyc1")),
            ("stamp=A.1.sfo1", RestoreState::Aborted, None),
            ("stamp=A.1.sfo1 lock", RestoreState::Completed, None),
            (
                "stamp=A.1.sfo1 fence=A.1.lon1",
                RestoreState::Completed,
                None,
            ),
        ] {
            let keys = keys("nyc1", text);
            assert_eq!(restored(&keys, restore, 0), expected.map(stamp), "{text}");
        }
        let skipping = restored(&keys("nyc1", "stamp=A.7.sfo1"), RestoreState::Completed, 10);
        assert_eq!(skipping, Some(stamp("A.18.nyc1")));
    }
}
