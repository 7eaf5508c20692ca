//! Runs operations until they complete, fail, panic, time out or are interrupted.

use std::future::Future;
use std::thread;
use std::time::{Duration, Instant};

use tokio::sync::{oneshot, watch};
use tokio_util::sync::CancellationToken;

use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::panics;
use crate::timeouts::{deadline_after, format_duration};

/// Runs one operation.
pub(crate) struct Runner<'a> {
    /// Describes the operation in error messages: "Creating `example_disk`".
    pub(crate) description: &'a str,
    /// Sentences for the error message after an interrupt, a panic or a timeout. They tell the user
    /// what to do next.
    pub(crate) advice: &'a str,
    /// A sentence that tells the user how to increase the timeout, if that is possible.
    pub(crate) timeout_advice: Option<&'a str>,
    pub(crate) timeout: Duration,
    /// Cancelled when the user interrupts Terraform.
    pub(crate) stop: &'a CancellationToken,
}

impl Runner<'_> {
    /// Returns when the operation times out if it starts now.
    pub(crate) fn deadline(&self) -> Instant {
        deadline_after(self.timeout)
    }

    /// Runs `future`, and drops it if it times out or is interrupted.
    pub(crate) async fn run<T>(
        &self,
        future: impl Future<Output = Result<T, Diagnostics>>,
    ) -> Result<T, Diagnostics> {
        self.run_until(&Clock::new(self.deadline()), future).await
    }

    /// Like [`Runner::run`], with a timeout that the future can pause.
    pub(crate) async fn run_until<T>(
        &self,
        clock: &Clock,
        future: impl Future<Output = Result<T, Diagnostics>>,
    ) -> Result<T, Diagnostics> {
        let Self {
            description,
            advice,
            timeout,
            stop,
            ..
        } = self;
        tokio::select! {
            biased;
            () = stop.cancelled() => {
                Err(Diagnostic::error("Interrupted").detail(format!("{description} was interrupted. {advice}")).into())
            }
            result = panics::catch_panic(description, future) => result.unwrap_or_else(|crash_error| {
                Err(Diagnostic { detail: format!("{} {advice}", crash_error.detail), ..crash_error }.into())
            }),
            () = clock.expired() => {
                let mut detail = format!("{description} did not complete within {}. {advice}", format_duration(*timeout));
                if let Some(timeout_advice) = self.timeout_advice {
                    detail = format!("{detail} {timeout_advice}");
                }
                Err(Diagnostic::error("Timeout").detail(detail).into())
            }
        }
    }
}

/// The deadline of an operation, and since when its timeout is paused.
pub(crate) struct Clock(watch::Sender<(Instant, Option<Instant>)>);

impl Clock {
    pub(crate) fn new(deadline: Instant) -> Self {
        Self(watch::Sender::new((deadline, None)))
    }

    pub(crate) fn deadline(&self) -> Instant {
        self.0.borrow().0
    }

    /// Runs `wait`, and moves the deadline by the time that it takes.
    pub(crate) async fn paused<T>(&self, wait: impl Future<Output = T>) -> T {
        self.0
            .send_modify(|(_, pause)| *pause = Some(Instant::now()));
        let _pause = Pause(self);
        wait.await
    }

    async fn expired(&self) {
        let mut changes = self.0.subscribe();
        loop {
            let (deadline, pause) = *changes.borrow_and_update();
            tokio::select! {
                biased;
                _ = changes.changed() => {}
                () = tokio::time::sleep_until(deadline.into()), if pause.is_none() => return,
            }
        }
    }
}

/// Resumes the timeout, also if the wait is dropped.
struct Pause<'a>(&'a Clock);

impl Drop for Pause<'_> {
    fn drop(&mut self) {
        self.0.0.send_modify(|(deadline, pause)| {
            *deadline += pause.take().map_or_default(|since| since.elapsed());
        });
    }
}

/// Runs a blocking function on its own thread, and returns an error if it panics or times out.
///
/// A thread cannot be cancelled. After a timeout, it keeps running until the function returns or
/// the process exits.
pub(crate) async fn run_blocking<T: Send + 'static>(
    description: &str,
    timeout: Duration,
    function: impl FnOnce() -> Result<T, Diagnostics> + Send + 'static,
) -> Result<T, Diagnostics> {
    let (sender, receiver) = oneshot::channel();
    let name = description.to_owned();
    let run = move || {
        let result =
            panics::catch_panic_sync(&name, function).unwrap_or_else(|panic| Err(panic.into()));
        // Nobody receives it after the timeout.
        let _ = sender.send(result);
    };
    if let Err(error) = thread::Builder::new().spawn(run) {
        return Err(Diagnostic::error("Cannot start a thread")
            .detail(format!("{description} failed: {error}."))
            .into());
    }
    if let Ok(Ok(result)) = tokio::time::timeout(timeout, receiver).await {
        return result;
    }
    let detail = format!(
        "{description} did not complete within {}. Very large values in the configuration can \
         cause this: make them smaller.",
        format_duration(timeout)
    );
    Err(Diagnostic::error("Timeout").detail(detail).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_pause_does_not_count_for_the_timeout() {
        let clock = Clock::new(Instant::now());
        let before = clock.deadline();
        let wait = Duration::from_millis(20);
        tokio::select! {
            biased;
            () = clock.paused(tokio::time::sleep(wait)) => {}
            () = clock.expired() => panic!("the timeout has not paused"),
        }
        assert!(clock.deadline() >= before + wait / 2);
        clock.expired().await;
    }

    #[tokio::test]
    async fn blocking_functions_have_a_timeout() {
        let wait = |time: Duration| {
            run_blocking(
                "Validating `notes_note`",
                Duration::from_secs(1),
                move || {
                    thread::sleep(time);
                    Ok(7)
                },
            )
        };
        assert_eq!(wait(Duration::ZERO).await, Ok(7));
        let errors = wait(Duration::from_secs(10)).await.unwrap_err();
        insta::assert_snapshot!(errors.iter().next().unwrap(), @"Timeout: Validating `notes_note` did not complete within 1s. Very large values in the configuration can cause this: make them smaller.");
    }
}
