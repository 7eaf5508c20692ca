//! Whether the clients of a region are ready. `docs/operate/fencing.md` has the rules as a table.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::heartbeat::Availability;
use crate::stamp::{Name, Stamp};

const MINUTE: Duration = Duration::from_mins(1);
const MAX_WAIT_FOR_STANDBY: Duration = Duration::from_mins(5);

/// How the epoch of another region compares with the epoch of the gate's own region.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// It is the same data in a higher epoch.
    Newer,
    /// It is the same data in a lower epoch.
    Older,
    /// It is the same epoch or other data, or it was not proven.
    Unknown,
}

impl Verdict {
    /// Compares the region's own stamp with another one, whose signature the caller has verified.
    pub fn of(own: Stamp, other: Stamp) -> Self {
        if own.is_older_than(other) {
            Self::Newer
        } else if other.is_older_than(own) {
            Self::Older
        } else {
            Self::Unknown
        }
    }
}

/// What a gate has seen in one round.
#[derive(Clone, Copy, Debug)]
pub struct Sight {
    /// Who answers the public name.
    pub public: Public,
    /// The stamp that its own region offers.
    pub stamp: Option<Stamp>,
    /// The state of the region's database. `None` if no heartbeat has reported it.
    pub database: Option<Availability>,
}

/// Who answers the public name.
#[derive(Clone, Copy, Debug)]
pub enum Public {
    /// Nothing on the internet answers.
    CutOff {
        /// Whether a request from outside has arrived since the last round.
        is_reachable: bool,
    },
    /// The gate's own region, or none.
    NoOtherRegion,
    /// Another region.
    Other(Peer),
}

/// Another region that answers the public name.
#[derive(Clone, Copy, Debug)]
pub struct Peer {
    /// `None` if the answer has no valid name.
    pub region: Option<Name>,
    /// Whether it is healthy. A standby answers with an error.
    pub serves: bool,
    /// The stamp that it claims to have.
    pub stamp: Option<Stamp>,
    /// What its signature proves.
    pub verdict: Verdict,
}

/// Why a gate has its state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// Another region proves a higher epoch.
    HigherEpoch,
    /// Another region serves.
    OtherRegionServes,
    /// Another region has served within the last minute.
    OtherRegionHasServed,
    /// Other data has served, and the own database is new or does not answer.
    OtherData,
    /// The database is locked.
    Locked,
    /// The database does not answer.
    Unavailable,
    /// Without the internet, the state stays as it is.
    CutOff,
    /// Nothing has passed in either direction for a minute, and a standby may have been promoted.
    Isolated,
    /// After an outage, no standby has confirmed that it was not promoted.
    Unconfirmed,
    /// Nothing speaks against serving.
    Free,
}

/// The state of a gate, and what it remembers. Times count from any fixed moment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Deserialize, Serialize)]
pub struct Gate {
    is_open: Option<bool>,
    has_seen_other_data: bool,
    other_region: Option<Duration>,
    outage: Option<Duration>,
    online: Option<Duration>,
    /// The last traffic to or from the internet.
    contact: Option<Duration>,
}

impl Gate {
    /// Returns whether the gate is open, or `None` until it has decided. While it has not, ready
    /// pods stay ready, and new pods wait.
    pub fn is_open(&self) -> Option<bool> {
        self.is_open
    }

    /// Opens or closes the gate for what it has seen in one round, and returns the reason.
    ///
    /// A closed gate makes all clients of the database unready, so closing by mistake is an outage.
    /// The gate therefore keeps its state while it merely cannot look. For example, the NAT gateway
    /// of nyc1 fails, so the gate cannot ask the public name, but requests still arrive and are
    /// served.
    pub fn decide(&mut self, sight: &Sight, now: Duration) -> Reason {
        let reason = self.judge(sight, now);
        self.is_open = match reason {
            Reason::Free => Some(true),
            // A failed NAT gateway or DNS server must not make all ready clients unready.
            Reason::CutOff => self.is_open,
            // A gate that has not decided yet may just be a new pod in a region that serves. It
            // stays undecided, so that the ready clients stay ready.
            Reason::Unconfirmed => self.is_open.map(|_| false),
            Reason::HigherEpoch
            | Reason::OtherRegionServes
            | Reason::OtherRegionHasServed
            | Reason::OtherData
            | Reason::Isolated
            | Reason::Locked
            | Reason::Unavailable => Some(false),
        };
        reason
    }

    /// Returns the reason for the gate's state. The first check that matches decides.
    ///
    /// A region cannot know whether a standby was promoted while it was gone, and Git may still
    /// give it the role `active`. If it passed its health check at once, DNS would send clients to
    /// old data, and their writes would be lost. For example, nyc1 is cut off for an hour, and sfo1
    /// is promoted. The gate of nyc1 closes after a minute without traffic and without a standby's
    /// confirmation, so it is already closed when nyc1 returns. It then sees sfo1 under the public
    /// name, and stays closed.
    ///
    /// If no other region answers after an outage, the gate waits for a standby to confirm that it
    /// is still locked. The wait ends after five minutes, so that a lost standby cannot keep the
    /// active region down.
    fn judge(&mut self, sight: &Sight, now: Duration) -> Reason {
        let within = |limit, event: Option<Duration>| {
            event.is_some_and(|time| now.saturating_sub(time) < limit)
        };
        let is_silent = matches!(sight.public, Public::CutOff { is_reachable } if !is_reachable);
        // A new gate counts from its start, because it has not watched for a minute yet.
        if !is_silent || self.contact.is_none() {
            self.contact = Some(now);
        }
        let is_established = sight.stamp.is_some_and(Stamp::is_established);
        if let Public::Other(peer) = sight.public
            && let Some(reason) = self.meet(&peer, is_established, now)
        {
            return reason;
        }
        // A new database cannot verify the epoch of other data, so nothing locks it. It must not
        // take over when that data has an outage.
        if self.has_seen_other_data && !is_established {
            return Reason::OtherData;
        }
        self.has_seen_other_data = false;

        let refusal = match sight.database {
            Some(Availability::Locked) => Some(Reason::Locked),
            Some(Availability::Unavailable) => Some(Reason::Unavailable),
            Some(Availability::Available | Availability::Unconfirmed) | None => None,
        };
        if let Some(reason) = refusal {
            self.outage = Some(now);
            return reason;
        }
        // Closing now costs nothing, because no client can reach the region. Closing later would be
        // too late: after the outage, clients arrive before the gate's next round.
        if !within(MINUTE, self.contact) && sight.database == Some(Availability::Unconfirmed) {
            return Reason::Isolated;
        }
        if matches!(sight.public, Public::CutOff { .. }) {
            return Reason::CutOff;
        }
        // The region may have been gone before the gate started, or while it was cut off.
        if !within(MINUTE, self.online) {
            self.outage = Some(now);
        }
        self.online = Some(now);

        if within(MINUTE, self.other_region) {
            return Reason::OtherRegionHasServed;
        }
        let is_confirmed = sight.database == Some(Availability::Available);
        if !is_confirmed && within(MAX_WAIT_FOR_STANDBY, self.outage) {
            return Reason::Unconfirmed;
        }
        self.outage = None;
        Reason::Free
    }

    /// Returns why the gate yields to another region that answers the public name, if it does.
    ///
    /// The gate yields to a region that proves a higher epoch, or that serves. The exception is a
    /// region with older data, or with a new database while the gate's own data is established. DNS
    /// prefers the primary region, so always yielding would keep the wrong data in service. For
    /// example, nyc1 returns with `1.nyc1`, and answers the public name again. The gate of sfo1,
    /// which has `2.sfo1`, stays open, and nyc1 locks itself when it learns of that epoch.
    fn meet(&mut self, peer: &Peer, is_established: bool, now: Duration) -> Option<Reason> {
        let is_new = peer.stamp.is_some_and(|stamp| !stamp.is_established());
        let is_original = peer
            .stamp
            .is_some_and(|stamp| Some(stamp.epoch.region) == peer.region);
        if peer.verdict == Verdict::Newer {
            self.other_region = Some(now);
            Some(Reason::HigherEpoch)
        } else if is_original && (peer.verdict == Verdict::Older || (is_new && is_established)) {
            // The other region locks itself now, or closes its gate once it sees this region.
            self.other_region = None;
            None
        } else if peer.serves {
            self.other_region = Some(now);
            self.has_seen_other_data |= !is_new;
            Some(Reason::OtherRegionServes)
        } else {
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::keys::stamp;
    use super::*;
    use Availability::{Available, Locked, Unavailable, Unconfirmed};

    /// The gate of nyc1.
    #[derive(Default)]
    struct Watch {
        gate: Gate,
        now: Duration,
    }

    impl Watch {
        fn after(&mut self, seconds: u64, sight: &Sight) -> (Reason, Option<bool>) {
            self.now += Duration::from_secs(seconds);
            (self.gate.decide(sight, self.now), self.gate.is_open())
        }
    }

    fn alone(own: &str) -> Sight {
        Sight {
            public: Public::NoOtherRegion,
            stamp: Some(stamp(own)),
            database: Some(Available),
        }
    }

    /// sfo1 answers the public name.
    fn beside(own: &str, other: Option<&str>, serves: bool) -> Sight {
        let other = other.map(stamp);
        let public = Public::Other(Peer {
            region: "sfo1".parse().ok(),
            serves,
            stamp: other,
            verdict: other.map_or(Verdict::Unknown, |other| Verdict::of(stamp(own), other)),
        });
        Sight {
            public,
            ..alone(own)
        }
    }

    #[test]
    fn it_yields_unless_the_other_region_has_older_or_no_data() {
        for (own, other, serves, expected) in [
            ("A.1.nyc1", Some("A.2.sfo1"), false, Reason::HigherEpoch),
            ("A.2.nyc1", Some("A.2.sfo1"), true, Reason::HigherEpoch),
            ("A.10.nyc1", Some("A.9.sfo1"), true, Reason::Free),
            ("A.1.nyc1", Some("B.0.sfo1"), true, Reason::Free),
            ("A.1.nyc1", Some("A.1.nyc1"), false, Reason::Free),
            // The stamp is from a region that has not answered the public name.
            (
                "A.2.nyc1",
                Some("A.1.lon1"),
                true,
                Reason::OtherRegionServes,
            ),
            (
                "A.1.nyc1",
                Some("B.1.sfo1"),
                true,
                Reason::OtherRegionServes,
            ),
            (
                "A.0.nyc1",
                Some("B.0.sfo1"),
                true,
                Reason::OtherRegionServes,
            ),
            ("A.1.nyc1", None, true, Reason::OtherRegionServes),
        ] {
            let actual = Watch::default().after(0, &beside(own, other, serves));
            let is_open = Some(expected == Reason::Free);
            assert_eq!(actual, (expected, is_open), "{own}, {other:?}");
        }
    }

    #[test]
    fn only_a_lasting_failure_of_the_other_region_opens_it() {
        let own = "A.1.nyc1";
        for other in [None, Some("A.2.sfo1")] {
            let mut watch = Watch::default();
            watch.after(0, &beside(own, other, true));
            let closed = (Reason::OtherRegionHasServed, Some(false));
            assert_eq!(watch.after(59, &alone(own)), closed);
            assert_eq!(watch.after(1, &alone(own)), (Reason::Free, Some(true)));
        }
        // It does not wait for a region that turns out to have old data.
        let mut watch = Watch::default();
        watch.after(0, &beside(own, None, true));
        let older = beside(own, Some("A.0.sfo1"), true);
        assert_eq!(watch.after(5, &older).0, Reason::Free);
    }

    #[test]
    fn a_new_database_that_has_seen_the_data_never_takes_the_traffic() {
        let (new, silent) = (
            alone("B.0.nyc1"),
            Sight {
                stamp: None,
                ..alone("B.0.nyc1")
            },
        );
        for (other, expected) in [
            (Some("A.102.sfo1"), Reason::OtherData),
            (None, Reason::OtherData),
            (Some("A.0.sfo1"), Reason::Free),
        ] {
            let mut watch = Watch::default();
            watch.after(0, &beside("B.0.nyc1", other, true));
            // A further new database does not make it forget.
            watch.after(5, &beside("B.0.nyc1", Some("A.0.sfo1"), true));
            assert_eq!(watch.after(1000, &new).0, expected, "{other:?}");
            assert_eq!(watch.after(5, &silent).0, expected, "{other:?}");
            // A restore raises its counter.
            assert_eq!(watch.after(5, &alone("A.103.nyc1")).0, Reason::Free);
            assert_eq!(watch.after(5, &silent).0, Reason::Free);
        }
    }

    fn offline(is_reachable: bool, database: Availability) -> Sight {
        Sight {
            public: Public::CutOff { is_reachable },
            database: Some(database),
            ..alone("A.1.nyc1")
        }
    }

    #[test]
    fn an_isolated_region_with_a_silent_standby_is_closed_before_it_returns() {
        let mut watch = Watch::default();
        watch.after(0, &alone("A.1.nyc1"));
        // Only the NAT gateway has failed.
        assert_eq!(watch.after(600, &offline(true, Unconfirmed)).1, Some(true));
        assert_eq!(watch.after(59, &offline(false, Unconfirmed)).1, Some(true));
        let isolated = watch.after(1, &offline(false, Unconfirmed));
        assert_eq!(isolated, (Reason::Isolated, Some(false)));
        assert_eq!(watch.after(5, &offline(true, Unconfirmed)).1, Some(false));
        assert_eq!(watch.after(5, &alone("A.1.nyc1")).1, Some(true));
    }

    #[test]
    fn without_the_internet_only_the_database_changes_it() {
        let cut_off = |database| offline(false, database);
        let mut watch = Watch::default();
        assert_eq!(watch.after(0, &cut_off(Available)), (Reason::CutOff, None));
        watch.after(5, &alone("A.1.nyc1"));
        assert_eq!(watch.after(600, &cut_off(Available)).1, Some(true));
        assert_eq!(watch.after(5, &cut_off(Locked)).1, Some(false));
        assert_eq!(watch.after(5, &cut_off(Available)).1, Some(false));
    }

    #[test]
    fn it_waits_for_the_standby_only_after_an_outage() {
        let mut watch = Watch::default();
        let mut after = |seconds, database| {
            let sight = Sight {
                database,
                ..alone("A.1.nyc1")
            };
            watch.after(seconds, &sight)
        };
        let (open, waiting) = (
            (Reason::Free, Some(true)),
            (Reason::Unconfirmed, Some(false)),
        );
        assert_eq!(after(0, Some(Unconfirmed)), (Reason::Unconfirmed, None));
        assert_eq!(after(5, Some(Available)), open);
        // The active region depends neither on the standby nor on the heartbeat's pods.
        assert_eq!(after(5, Some(Unconfirmed)), open);
        assert_eq!(after(59, None), open);
        assert_eq!(after(60, Some(Unconfirmed)), waiting);
        assert_eq!(after(5, Some(Available)), open);
        assert_eq!(after(5, Some(Locked)), (Reason::Locked, Some(false)));
        assert_eq!(after(5, None), waiting);
        assert_eq!(
            after(5, Some(Unavailable)),
            (Reason::Unavailable, Some(false))
        );
        let states = [30; 10].map(|seconds| after(seconds, Some(Unconfirmed)));
        assert_eq!([states[8], states[9]], [waiting, open]);
    }
}
