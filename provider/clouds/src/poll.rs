//! Polling with a deadline.

use std::time::Duration;

use tokio::time::Instant;

use crate::{Error, Result};

/// Paces the repeated checks of something that takes time, until a deadline.
pub struct Poll {
    pause: Duration,
    longest: Duration,
    timeout: Duration,
    deadline: Instant,
}

impl Poll {
    /// Starts the timeout. Pauses grow up to `longest`.
    pub fn new(timeout: Duration, longest: Duration) -> Self {
        Self {
            pause: Duration::from_millis(200),
            longest,
            timeout,
            deadline: Instant::now() + timeout,
        }
    }

    /// Sleeps until the next check. Returns `false` if the deadline has passed.
    pub async fn pause(&mut self) -> bool {
        if Instant::now() >= self.deadline {
            return false;
        }
        tokio::time::sleep(self.pause.mul_f64(0.75 + 0.5 * rand::random::<f64>())).await;
        self.pause = self.pause.mul_f64(1.5).min(self.longest);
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
