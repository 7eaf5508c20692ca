//! Polling with a deadline.

use std::time::Duration;

use tokio::time::Instant;

use crate::{Error, Result};

/// Paces the repeated checks of something that takes time, until a deadline.
pub struct Poll {
    pause: Duration,
    /// The factor from one pause to the next.
    growth: f64,
    longest: Duration,
    timeout: Duration,
    deadline: Instant,
}

impl Poll {
    /// Starts the timeout. Pauses grow up to `longest`.
    pub fn new(timeout: Duration, longest: Duration) -> Self {
        Self {
            pause: Duration::from_millis(200),
            growth: 1.5,
            longest,
            timeout,
            deadline: Instant::now() + timeout,
        }
    }

    /// Like [`Poll::new`], but ends sooner after the awaited event, for twice as many early checks.
    /// Use it where a rolling update waits for each node, because those delays add up.
    pub fn frequent(timeout: Duration, longest: Duration) -> Self {
        Self {
            pause: Duration::from_millis(100),
            growth: 1.2,
            ..Self::new(timeout, longest)
        }
    }

    /// Sleeps until the next check. Returns `false` if the deadline has passed.
    pub async fn pause(&mut self) -> bool {
        if Instant::now() >= self.deadline {
            return false;
        }
        tokio::time::sleep(self.pause.mul_f64(0.75 + 0.5 * rand::random::<f64>())).await;
        self.pause = self.pause.mul_f64(self.growth).min(self.longest);
        true
    }

    /// Sleeps until the next check, or fails with [`Error::Timeout`] if the deadline has passed.
    pub async fn pause_or_timeout(&mut self, object: &str, awaited: &'static str) -> Result<()> {
        if self.pause().await {
            return Ok(());
        }
        Err(Error::Timeout {
            object: object.to_owned(),
            awaited,
            seconds: self.timeout.as_secs(),
        })
    }
}
