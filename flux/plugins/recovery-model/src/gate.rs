//! The product's gate without its timers. They only close it more often.

use std::time::Duration;

use inferadb_recovery::pods::{Beat, Gate, Keys, Peer, Public, Sight, Verdict};
use inferadb_recovery::{Name, Stamp};

/// Returns the gate of a new database, which starts while another region serves with this stamp.
pub fn gate_beside(region: Name, stamp: Option<Stamp>) -> Gate {
    let peer = Peer {
        region: Some(region),
        serves: true,
        stamp,
        verdict: Verdict::Unknown,
    };
    let sight = Sight {
        public: Public::Other(peer),
        stamp: None,
        database: None,
    };
    let mut gate = Gate::default();
    gate.decide(&sight, Duration::ZERO);
    gate
}

/// Whether a gate opens once no other region has answered for long.
pub fn opens(mut gate: Gate, keys: &Keys, beat: Beat) -> bool {
    let sight = Sight {
        public: Public::NoOtherRegion,
        stamp: keys.stamp.filter(|_| beat.offers_epoch()),
        database: beat.availability(),
    };
    gate.decide(&sight, Duration::from_hours(1));
    gate.is_open() == Some(true)
}
