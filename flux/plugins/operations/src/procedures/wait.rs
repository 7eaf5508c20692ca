//! Waits whose length depends on the size of the data.

use std::time::{Duration, Instant};

use inferadb_terminal::error::{Error, Result};

use crate::output::duration::short;
use crate::output::progress::{Poll, Step, wait_until};

/// Only keeps a bug from waiting forever.
const LONGEST_WAIT: Duration = Duration::from_hours(24 * 30);
/// A machine that was too busy to look has not seen a stall.
const MIN_IDLE_CHECKS: u32 = 4;

pub(super) enum Progress<T> {
    Done(T),
    /// The phase and the amount of work done in it, and a description for people.
    At((u8, u64), String),
}

/// Repeats a check until it is done, or has shown no progress for `patience`. A fixed deadline
/// would fail the healthy copy or restore of a large database.
pub(super) async fn while_progressing<T>(
    step: &Step,
    patience: Duration,
    mut check: impl AsyncFnMut() -> Result<Progress<T>>,
) -> Result<T> {
    let mut furthest = None;
    let mut advanced = Instant::now();
    let mut idle_checks = 0;
    wait_until(step, LONGEST_WAIT, async || {
        idle_checks += 1;
        let is_last_chance = idle_checks >= MIN_IDLE_CHECKS && advanced.elapsed() > patience;
        let stalled =
            |detail: &str| Error::new(format!("no progress for {}: {detail}", short(patience)));
        match check().await {
            Ok(Progress::Done(value)) => Ok(Poll::Done(value)),
            Ok(Progress::At(mark, detail)) if Some(mark) > furthest => {
                furthest = Some(mark);
                advanced = Instant::now();
                idle_checks = 0;
                Ok(Poll::Pending(detail))
            }
            Ok(Progress::At(_, detail)) if is_last_chance => Err(stalled(&detail)),
            Ok(Progress::At(_, detail)) => Ok(Poll::Pending(detail)),
            Err(error) if is_last_chance => Err(stalled(error.problem())),
            Err(error) => Err(error),
        }
    })
    .await
}

/// Repeats a check that has no measure of its progress.
pub(super) async fn until(
    step: &Step,
    patience: Duration,
    missing: &str,
    mut is_done: impl AsyncFnMut() -> Result<bool>,
) -> Result<()> {
    while_progressing(step, patience, async || {
        Ok(if is_done().await? {
            Progress::Done(())
        } else {
            Progress::At((0, 0), missing.to_owned())
        })
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_several_checks_without_progress_are_a_stall() {
        let step = Step::start("Waiting");
        for (needed, succeeds) in [(3, true), (u32::MAX, false)] {
            let mut checks = 0;
            let is_done = async || {
                checks += 1;
                Ok(checks == needed)
            };
            let result = until(&step, Duration::ZERO, "a pod", is_done).await;
            assert_eq!(result.is_ok(), succeeds);
        }
    }
}
