//! One run of a command, from its question to its end.

use crate::database::Lease;
use crate::loss::Limit;
use crate::observation::Observation;
use crate::plan::{Action, Plan, Stake, Step};
use crate::refusal::{Advice, Reason, Refusal};
use crate::request::Request;
use crate::rules;

/// All that a command keeps in memory. The next run starts without it, and resumes from what the
/// databases have stored.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Run {
    request: Request,
    approved: Vec<Stake>,
    limit: Limit,
    taken: Vec<Step>,
}

impl Run {
    /// Starts a run, for which nothing is approved yet.
    pub fn new(request: Request) -> Self {
        Self {
            request,
            approved: Vec::new(),
            limit: Limit::ZERO,
            taken: Vec::new(),
        }
    }

    /// Returns the command.
    pub fn request(&self) -> &Request {
        &self.request
    }

    /// Returns the plan to show.
    pub fn propose(&self, observation: &Observation) -> Result<Plan, Refusal> {
        rules::decide(&self.request, observation, &self.taken)
    }

    /// Notes what the person has seen and accepted.
    pub fn approve(&mut self, plan: &Plan, limit: Limit) {
        self.approved.clone_from(&plan.stakes);
        self.limit = limit;
    }

    /// Returns the remaining steps, if the approval covers them.
    pub fn next(&self, observation: &Observation) -> Result<Plan, Refusal> {
        // Whoever has taken a lease may have undone steps that this run remembers as taken, such as
        // a backup. Continuing would skip them, and would take the lease back from that person.
        for step in self
            .taken
            .iter()
            .filter(|step| step.action == Action::Lease)
        {
            let database = observation.database(step.region);
            if database.is_some_and(|database| database.lease != Lease::Ours) {
                return Err(Reason::LeaseLost(step.region).advise(Advice::Review));
            }
        }
        let plan = self.propose(observation)?;
        // The loss grows while the question is open, so the bound that was shown can be too low
        // now.
        if !self.limit.allows(plan.loss) {
            return Err(Reason::TooMuchLoss(plan.loss).advise(Advice::AcceptLoss));
        }
        // The regions can have changed since the question. Without this check, a late "yes" could
        // delete a database that has become the active one, or turn a switch into a promotion.
        if !plan.stakes.iter().all(|stake| self.covers(*stake)) {
            return Err(Reason::PlanChanged.advise(Advice::Review));
        }
        Ok(plan)
    }

    fn covers(&self, stake: Stake) -> bool {
        // The person has accepted that a silent source stays unlocked. If it answers again, locking
        // it only loses less, and asking again would prolong the outage.
        let has_returned = |region, data| {
            self.approved.contains(&Stake::StaysUnlocked(region))
                && (self.approved.iter())
                    .any(|approved| matches!(approved, Stake::Promotes(_, own) if *own == data))
        };
        self.approved.contains(&stake)
            || matches!(stake, Stake::Stops(region, data) if has_returned(region, data))
    }

    /// Whether the command continues if a step fails. The active region serves without the others,
    /// so a broken old region must not fail the command.
    pub fn can_skip(&self, step: Step) -> bool {
        let (Request::Failover { to: own, .. } | Request::Restore(own)) = self.request else {
            return false;
        };
        step.region != own && matches!(step.action, Action::Fence(_) | Action::Pin(_))
    }

    /// Notes that a step was taken or skipped.
    pub fn record(&mut self, step: Step) {
        if !self.taken.contains(&step) {
            self.taken.push(step);
        }
    }
}
