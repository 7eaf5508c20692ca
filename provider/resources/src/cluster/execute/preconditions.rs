//! Holds a step back while the workloads are unknown, or known to block the apply.

use std::time::Duration;

use planner::PlannedStep;
use tf_provider::Diagnostic;
use tokio::time::{Instant, sleep};

use super::objections;
use super::progress::Position;
use super::refusals::how_to_unblock;
use super::run::{Context, RESPONSE_TIMEOUT};

const SHORTEST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);

/// Since when the next step has been waiting, and whether for a hold. `None` while no step waits.
#[derive(Default)]
pub(super) struct Preconditions(Option<(Instant, bool)>);

impl Preconditions {
    /// Returns whether the step may begin. If not, it pauses, and the caller observes again.
    ///
    /// A budget gets as much time as in a drain. Pods that were just evicted use it up for a
    /// moment, so failing at once would stop every rollout. A hold gets all the time of the apply,
    /// because moving data can take hours. It comes first, because its holder may keep a budget at
    /// zero meanwhile.
    pub(super) async fn are_met(
        &mut self,
        cx: &Context<'_>,
        planned: &PlannedStep,
        position: Position<'_>,
    ) -> Result<bool, Diagnostic> {
        let spec = cx.run.spec;
        let cluster = &spec.id.name;
        let facts = &cx.observed.facts;
        let holds = &planned.awaited_holds;
        let (limit, activity, error) = if !holds.is_empty() {
            let error = objections::held_nodes(cluster, holds, Diagnostic::error);
            if objections::is_final(holds) {
                return Err(error);
            }
            let activity = objections::activity(holds);
            (Duration::MAX, activity, error)
        } else if !planned.awaited_budgets.is_empty() {
            let names = Vec::from_iter(planned.awaited_budgets.clone()).join(", ");
            let error = Diagnostic::error(format!(
                "Disruption budgets block the changes to cluster `{cluster}`"
            ))
            .detail(how_to_unblock(&planned.awaited_budgets));
            (
                spec.drain_timeout,
                format!("Waiting for disruption budgets: {names}"),
                error,
            )
        } else if planned.needs_workloads && (facts.workloads.is_none() || facts.holds.is_none()) {
            let error = Diagnostic::error(format!(
                "Cannot read the {} of cluster `{cluster}`",
                facts.unread_objects()
            ))
            .detail(
                "The apply stopped before a change that could lose data or cannot be undone. Check \
                 that `kubectl get pv,pdb,pods,configmaps -A` works. Then apply again.",
            );
            (
                RESPONSE_TIMEOUT,
                "Waiting for the Kubernetes API".to_owned(),
                error,
            )
        } else {
            self.0 = None;
            return Ok(true);
        };
        // The hours of a hold must not use up the time that a budget gets afterwards.
        let is_held = !holds.is_empty();
        self.0.take_if(|(_, was_held)| *was_held != is_held);
        let elapsed = self.0.get_or_insert((Instant::now(), is_held)).0.elapsed();
        let pause = (elapsed / 10).clamp(SHORTEST_PAUSE, LONGEST_PAUSE);
        // Fail shortly before the deadline. Otherwise, the apply's general timeout would hide the
        // cause.
        if elapsed >= limit || Instant::now() + pause * 3 >= cx.run.deadline {
            return Err(error);
        }
        position.report("", &activity);
        sleep(pause).await;
        Ok(false)
    }
}
