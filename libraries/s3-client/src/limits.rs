//! The limits on the rate of requests and on retries.

use std::time::Duration;

use backon::{BackoffBuilder as _, ExponentialBuilder};

/// The defaults are those of the Terraform provider `digitalocean/digitalocean`.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Maximum number of retries after a server error or a lost response.
    pub max_retries: u32,
    /// Pause before the first retry.
    pub shortest_pause: Duration,
    /// Maximum pause before a retry.
    pub longest_pause: Duration,
    /// Minimum time between two requests.
    pub interval: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            max_retries: 4,
            shortest_pause: Duration::from_secs(1),
            longest_pause: Duration::from_secs(30),
            interval: Duration::ZERO,
        }
    }
}

impl Limits {
    /// Returns the pause before each retry.
    pub fn pauses(self) -> impl Iterator<Item = Duration> {
        let pauses = ExponentialBuilder::new()
            .with_jitter()
            .with_min_delay(self.shortest_pause)
            .with_max_delay(self.longest_pause)
            .with_max_times(self.max_retries as usize);
        // Jitter comes on top of the limit.
        pauses
            .build()
            .map(move |pause| pause.min(self.longest_pause))
    }
}
