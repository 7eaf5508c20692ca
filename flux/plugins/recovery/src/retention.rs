//! How far back a backup must reach.

use std::time::Duration;

/// Returns the part of a retention that is certain to be kept. The expiry counts versions, which run
/// ahead of the clock at each recovery.
pub fn kept_period(retention_days: u64) -> Duration {
    const NINE_TENTHS_OF_A_DAY: u64 = 24 * 3600 * 9 / 10;
    Duration::from_secs(retention_days.saturating_mul(NINE_TENTHS_OF_A_DAY))
}
