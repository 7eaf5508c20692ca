//! The health of targets, which follows their checks with a delay.

use std::collections::BTreeMap;
use std::net::SocketAddrV4;
use std::time::{Duration, Instant};

use serde_json::Value as Json;

/// Returns the longest time that a load balancer takes to notice a change: as many intervals as its
/// threshold says.
pub fn check_time(interval_seconds: &Json, threshold: &Json) -> Duration {
    let product = interval_seconds.as_u64().zip(threshold.as_u64());
    Duration::from_secs(product.map_or(0, |(interval, threshold)| interval * threshold))
}

/// Whether each target counts as healthy, and when a check last agreed with that.
#[derive(Default)]
pub(super) struct Health {
    previous: BTreeMap<SocketAddrV4, (bool, Instant)>,
    current: BTreeMap<SocketAddrV4, (bool, Instant)>,
}

impl Health {
    /// Forgets the targets that the last round has not checked. They start as unhealthy again.
    pub(super) fn begin_round(&mut self) {
        self.previous = std::mem::take(&mut self.current);
    }

    /// Records a check, and returns whether the target gets connections.
    pub(super) fn record(&mut self, target: SocketAddrV4, passed: bool, delay: Duration) -> bool {
        let now = Instant::now();
        let (was_healthy, since) = self.previous.get(&target).copied().unwrap_or((false, now));
        let state = if passed == was_healthy || now - since >= delay {
            (passed, now)
        } else {
            (was_healthy, since)
        };
        self.current.insert(target, state);
        state.0
    }
}
