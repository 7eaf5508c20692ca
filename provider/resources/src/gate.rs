//! Lets one cluster at a time have a disruptive update, and none after a failure.
//!
//! Terraform updates the instances of a `for_each` at the same time, and continues with the others
//! if one fails. Without the gate, one bad patch would break every region. Terraform starts one
//! process for each provider configuration, so aliases do not share a gate.

use std::collections::BTreeMap;
use std::time::Duration;

use tf_provider::{ApplyContext, Diagnostic, Resource};
use tokio::sync::watch;
use tokio::time::{Instant, timeout};

pub(crate) const SKIP_GATE: &str = "INFERADB_SKIP_GATE";

/// How long a cluster may take from the plan during the apply to its update.
const RESUME_TIMEOUT: Duration = Duration::from_mins(2);

/// The order of the disruptive updates of one apply.
#[derive(Default)]
pub(crate) struct Gate {
    queue: watch::Sender<Queue>,
    is_skipped: bool,
}

/// Clusters by their IDs.
#[derive(Default)]
struct Queue {
    updating: Option<String>,
    failed: Option<String>,
    /// The clusters that go first, each with the time by which it has to arrive. `None` once it
    /// waits at the gate.
    resuming: BTreeMap<String, Option<Instant>>,
}

/// The right to disrupt one cluster. If it is dropped without [`Turn::pass`], the update has failed.
#[must_use]
pub(crate) struct Turn<'a> {
    /// `None` if the gate is skipped.
    queue: Option<&'a watch::Sender<Queue>>,
    has_passed: bool,
}

impl Gate {
    pub(crate) fn new(is_skipped: bool) -> Self {
        Self {
            is_skipped,
            ..Self::default()
        }
    }

    /// Returns whether the user has turned the gate off, for a repair.
    pub(crate) fn is_skipped(&self) -> bool {
        self.is_skipped
    }

    /// Lets a cluster whose last update has failed go first. Call it from the plan, which Terraform
    /// repeats just before each update.
    ///
    /// Otherwise, each attempt to apply a bad change could start in another region, and break that
    /// region too.
    pub(crate) fn resumes(&self, cluster: &str) {
        let arrival = Some(Instant::now() + RESUME_TIMEOUT);
        self.queue.send_modify(|queue| {
            queue.resuming.insert(cluster.to_owned(), arrival);
        });
    }

    /// Undoes [`Gate::resumes`], for an update that does not enter the gate.
    pub(crate) fn cancel(&self, cluster: &str) {
        self.queue.send_modify(|queue| {
            queue.resuming.remove(cluster);
        });
    }

    /// Waits until no other cluster is being updated, and fails if such an update has failed.
    ///
    /// The timeouts of the other updates limit the wait, so it does not count for this one's.
    pub(crate) async fn enter<R: Resource>(
        &self,
        cx: &ApplyContext<R>,
        cluster: &str,
    ) -> Result<Turn<'_>, Diagnostic> {
        cx.without_timeout(self.wait_for_turn(cluster)).await
    }

    async fn wait_for_turn(&self, cluster: &str) -> Result<Turn<'_>, Diagnostic> {
        let turn = |queue| Turn {
            queue,
            has_passed: false,
        };
        if self.is_skipped {
            return Ok(turn(None));
        }
        let mut changes = self.queue.subscribe();
        let mut reported = None;
        loop {
            let mut answer = Answer::Enter;
            self.queue.send_if_modified(|queue| {
                answer = queue.ask(cluster);
                false
            });
            match answer {
                Answer::Enter => return Ok(turn(Some(&self.queue))),
                Answer::Stop(failed) => return Err(not_started(cluster, &failed)),
                Answer::WaitFor(other) if reported.as_ref() != Some(&other) => {
                    tracing::info!(
                        target: provider_requests::PROGRESS_TARGET,
                        "{cluster}: waiting for the update of {other}"
                    );
                    reported = Some(other);
                }
                Answer::WaitFor(_) => {}
            }
            // Nothing signals that a resuming cluster is overdue.
            let _ = timeout(Duration::from_secs(1), changes.changed()).await;
        }
    }
}

enum Answer {
    Enter,
    WaitFor(String),
    Stop(String),
}

impl Queue {
    fn ask(&mut self, cluster: &str) -> Answer {
        let is_resuming = self.resuming.get_mut(cluster).map(Option::take).is_some();
        // A cluster that never arrives has failed in its plan.
        let is_overdue = |arrival: &Option<Instant>| arrival.is_some_and(|at| at <= Instant::now());
        let overdue = self.resuming.iter().find(|(_, at)| is_overdue(at));
        if let Some(failed) = self.failed.as_ref().or(overdue.map(|(id, _)| id)) {
            return Answer::Stop(failed.clone());
        }
        let first = self.resuming.keys().next().filter(|_| !is_resuming);
        if let Some(other) = self.updating.as_ref().or(first) {
            return Answer::WaitFor(other.clone());
        }
        self.resuming.remove(cluster);
        self.updating = Some(cluster.to_owned());
        Answer::Enter
    }
}

impl Turn<'_> {
    /// Ends the update with success, so that the next cluster starts.
    pub(crate) fn pass(mut self) {
        self.has_passed = true;
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        if let Some(queue) = self.queue {
            queue.send_modify(|queue| {
                queue.failed = queue.updating.take().filter(|_| !self.has_passed);
            });
        }
    }
}

fn not_started(cluster: &str, failed: &str) -> Diagnostic {
    Diagnostic::error(format!("The update of cluster `{cluster}` did not start")).detail(format!(
        "The update of cluster `{failed}` has failed, and the same change could break this \
         cluster too. Correct that failure, and apply again. To repair this cluster first, set \
         `{SKIP_GATE}=true`, and select the cluster with `-target`."
    ))
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn one_cluster_at_a_time_and_none_after_a_failure() {
        let gate = Gate::default();
        let first = gate.wait_for_turn("a").await.unwrap();
        let mut second = pin!(gate.wait_for_turn("b"));
        assert!(second.as_mut().now_or_never().is_none());
        first.pass();
        drop(second.await.unwrap());
        let error = gate.wait_for_turn("c").await.err().unwrap();
        assert!(error.detail_text().contains("cluster `b` has failed"));
    }

    #[tokio::test]
    async fn a_cluster_that_has_failed_before_goes_first() {
        let gate = Gate::default();
        gate.resumes("b");
        gate.resumes("c");
        let mut fresh = pin!(gate.wait_for_turn("a"));
        gate.wait_for_turn("c").await.unwrap().pass();
        assert!(fresh.as_mut().now_or_never().is_none());
        gate.cancel("b");
        fresh.await.unwrap().pass();
    }

    #[test]
    fn a_cluster_that_does_not_resume_counts_as_failed() {
        let mut queue = Queue::default();
        queue.resuming.insert("a".to_owned(), Some(Instant::now()));
        assert!(matches!(queue.ask("b"), Answer::Stop(failed) if failed == "a"));
    }

    #[tokio::test]
    async fn a_repair_neither_waits_nor_stops() {
        let gate = Gate::new(true);
        let first = gate.wait_for_turn("a").await.unwrap();
        drop(gate.wait_for_turn("b").await.unwrap());
        first.pass();
        gate.wait_for_turn("c").await.unwrap().pass();
    }
}
