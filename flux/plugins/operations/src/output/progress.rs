//! Progress on standard error: live lines on a terminal, and a line for each change elsewhere.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use backon::{BackoffBuilder as _, ExponentialBuilder};
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::{SCREEN, escape_line, print_escaped, print_message};
use inferadb_terminal::progress::LiveLine;
use tokio::task::JoinHandle;

use crate::output::duration::short;
use crate::output::one_line;

const REDRAW: Duration = Duration::from_millis(250);
/// Five rows of a terminal with 80 columns.
const MAX_LIVE_LENGTH: usize = 400;
/// CI systems end a job that prints nothing for long.
const REMINDER: Duration = Duration::from_mins(1);
/// The pauses between the checks of [`wait_until`].
const MIN_PAUSE: Duration = Duration::from_millis(100);
const MAX_PAUSE: Duration = Duration::from_secs(3);
/// The first checks may outlast a short timeout. A wait often has to make a request and then see
/// its effect, and the error has to say what is missing, however slow the machine is.
const FIRST_CHECKS: usize = 3;
const FIRST_CHECKS_TIMEOUT: Duration = Duration::from_secs(20);

/// A step of a command that is under way. Each has its own live line.
pub struct Step {
    line: Arc<Line>,
    ticker: JoinHandle<()>,
}

struct Line {
    title: String,
    detail: Mutex<String>,
    started: Instant,
    is_live: bool,
    live: LiveLine,
}

impl Step {
    /// Starts a step. The title says what happens, such as `Installing Flux in prod-nyc1`.
    pub fn start(title: impl Into<String>) -> Self {
        let is_live = LiveLine::is_supported();
        let line = Arc::new(Line {
            title: title.into(),
            detail: Mutex::default(),
            started: Instant::now(),
            is_live,
            live: LiveLine::default(),
        });
        line.show_change();
        let shown = Arc::clone(&line);
        let ticker = tokio::spawn(async move {
            loop {
                tokio::time::sleep(if is_live { REDRAW } else { REMINDER }).await;
                shown.show();
            }
        });
        Self { line, ticker }
    }

    /// Says what the step does or waits for now.
    pub fn update(&self, detail: impl Into<String>) {
        let detail = detail.into();
        let previous = std::mem::replace(
            &mut *self
                .line
                .detail
                .lock()
                .unwrap_or_else(PoisonError::into_inner),
            detail.clone(),
        );
        if previous != detail {
            self.line.show_change();
        }
    }

    /// Like [`Step::update`], for a detail that is not worth a line in a log.
    pub fn hint(&self, detail: impl Into<String>) {
        if self.line.is_live {
            self.update(detail);
        }
    }

    /// Ends the step with its result, such as `Installed Flux in prod-nyc1`. To end it without a
    /// line, drop it.
    pub fn finish(self, summary: impl AsRef<str>) {
        self.line.live.clear();
        Self::done(&format!("{}{}", summary.as_ref(), self.line.elapsed()));
    }

    /// Prints the result of a step that takes no time.
    pub fn done(summary: &str) {
        tracing::info!(target: SCREEN, "✓ {summary}");
        let has_colors = LiveLine::is_supported()
            && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty());
        let mark = if has_colors {
            "\x1b[32m✓\x1b[0m"
        } else {
            "✓"
        };
        print_escaped(&format!("{mark} {}", escape_line(summary)));
    }
}

impl Drop for Step {
    fn drop(&mut self) {
        self.ticker.abort();
        self.line.live.clear();
    }
}

impl Line {
    fn show_change(&self) {
        // Other lines are logged when they are printed.
        if self.is_live {
            tracing::info!(target: SCREEN, "{}", self.text());
        }
        self.show();
    }

    fn show(&self) {
        if self.is_live {
            self.live.show(&one_line(&self.text(), MAX_LIVE_LENGTH));
        } else {
            print_message(&self.text());
        }
    }

    fn text(&self) -> String {
        let detail = self
            .detail
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone();
        let separator = if detail.is_empty() { "" } else { ": " };
        escape_line(&format!(
            "► {}{}{separator}{detail}",
            self.title,
            self.elapsed()
        ))
    }

    fn elapsed(&self) -> String {
        let elapsed = self.started.elapsed();
        if elapsed < Duration::from_secs(2) {
            String::new()
        } else {
            format!(" ({})", short(elapsed))
        }
    }
}

/// What a check of [`wait_until`] found.
pub enum Poll<T> {
    /// The wait is over.
    Done(T),
    /// What is still missing.
    Pending(String),
}

/// Repeats a check until it is done, and shows what it waits for. A server that cannot be reached
/// is tried again. Other errors end the wait.
pub async fn wait_until<T>(
    step: &Step,
    timeout: Duration,
    mut check: impl AsyncFnMut() -> Result<Poll<T>>,
) -> Result<T> {
    let mut missing = "no answer".to_owned();
    let mut pauses = ExponentialBuilder::new()
        .with_min_delay(MIN_PAUSE)
        .with_max_delay(MAX_PAUSE)
        .without_max_times()
        .build();
    let started = Instant::now();
    let remaining = |checks| {
        let timeout = if checks < FIRST_CHECKS {
            timeout.max(FIRST_CHECKS_TIMEOUT)
        } else {
            timeout
        };
        timeout.saturating_sub(started.elapsed())
    };
    let mut checks = 0;
    while !remaining(checks).is_zero() {
        missing = match tokio::time::timeout(remaining(checks), check()).await {
            Ok(Ok(Poll::Done(value))) => return Ok(value),
            Ok(Ok(Poll::Pending(reason))) => reason,
            Ok(Err(error)) if error.status() == Status::Unreachable => error.problem().to_owned(),
            Ok(Err(error)) => return Err(error),
            Err(_) => break,
        };
        step.update(&missing);
        checks += 1;
        tokio::time::sleep(pauses.next().unwrap_or(MAX_PAUSE).min(remaining(checks))).await;
    }
    Err(Error::new(format!(
        "timed out after {}: {missing}",
        short(timeout)
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_slow_first_check_still_says_what_is_missing() {
        let check = async || {
            tokio::time::sleep(MIN_PAUSE).await;
            Ok(Poll::<()>::Pending("a pod".to_owned()))
        };
        let error = wait_until(&Step::start("Waiting"), Duration::ZERO, check).await;
        assert!(error.unwrap_err().problem().ends_with(": a pod"));
    }

    #[tokio::test]
    async fn a_short_timeout_leaves_time_to_see_the_effect_of_a_request() {
        let mut answers = ["requested", "accepted"].into_iter();
        let check = async || {
            let answer = answers.next().map(str::to_owned);
            Ok(answer.map_or(Poll::Done(()), Poll::Pending))
        };
        let result = wait_until(&Step::start("Waiting"), Duration::ZERO, check).await;
        assert!(result.is_ok());
    }
}
