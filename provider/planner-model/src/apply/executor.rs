//! Operations and waits, which all steps consist of.

use std::rc::Rc;

use planner::{Action, Component, MachineId, Plan, Refusal, Step, Task};

use crate::config::{Pool, Zone};
use crate::fault::Fault;
use crate::machine::{Id, Machine, Operation};
use crate::observe::Provider;
use crate::properties::{Property, Violation, check_action, check_capacity, check_operation};
use crate::workloads::{check_disruption, check_drain};
use crate::world::World;

/// What a step lacks if a workload blocks it.
pub(crate) const EVICTION: &str = "the eviction of pods";
/// What a step lacks if it does not begin because of a budget.
pub(crate) const DISRUPTIONS: &str = "a budget that allows disruptions";
/// What a step lacks if it does not begin because the workloads cannot be read.
pub(crate) const VOLUMES: &str = "the list of volumes";
/// What a step lacks if a holder refuses it.
pub(crate) const RELEASE: &str = "the release of nodes";
/// What a step lacks if etcd refuses its writes.
pub(crate) const SPACE: &str = "space in etcd";

/// When machines boot, join and register.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pace {
    /// Only when the apply waits for it.
    Slow,
    /// Before each observation.
    Fast,
    /// Between each observation and its step.
    Racing,
}

/// Why an apply has not succeeded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stop {
    /// The planner refuses.
    Refused(Refusal),
    /// The plan did not show this disruption.
    NeedsNewPlan(String),
    /// A step has failed, because it did not get this.
    Lacks(&'static str),
    /// The planner has a bug.
    Violated(Violation),
}

/// An operation and its result.
pub struct Moment {
    /// The operation.
    pub operation: Operation,
    /// Its machine.
    pub id: Option<Id>,
    /// The world afterwards.
    pub world: World,
    /// How many steps have begun.
    pub(crate) steps: usize,
}

pub(super) type Outcome = Result<(), Stop>;

pub(super) struct Executor {
    pub(super) world: World,
    pub(super) provider: Provider,
    pub(super) history: Vec<Moment>,
    /// The plan that the user has approved.
    pub(super) shown: Option<Rc<Plan>>,
    pub(super) plans: Vec<Rc<Plan>>,
    /// The zones of new nodes.
    pub(super) placed: Vec<(Pool, Zone)>,
    /// Whether a fault has struck since the last observation. No planner can account for that.
    pub(super) is_surprised: bool,
    pace: Pace,
    fault: Option<(usize, Fault)>,
}

impl From<Violation> for Stop {
    fn from(violation: Violation) -> Self {
        Self::Violated(violation)
    }
}

pub(super) fn require(condition: bool, what: &'static str) -> Outcome {
    if condition {
        Ok(())
    } else {
        Err(Stop::Lacks(what))
    }
}

impl Executor {
    pub(super) fn new(
        world: World,
        provider: Provider,
        pace: Pace,
        fault: Option<(usize, Fault)>,
    ) -> Self {
        let (history, plans, placed) = Default::default();
        Self {
            world,
            provider,
            history,
            shown: None,
            plans,
            placed,
            is_surprised: false,
            pace,
            fault,
        }
    }

    pub(super) fn machine(&self, id: Id) -> Result<Machine, Stop> {
        self.world
            .machine(id)
            .copied()
            .ok_or(Stop::Lacks("the machine"))
    }

    /// Returns the world at the last observation.
    pub(super) fn observed_world(&self) -> &World {
        self.history
            .iter()
            .rfind(|moment| moment.steps < self.plans.len())
            .map_or(&self.world, |moment| &moment.world)
    }

    pub(super) fn observed(&self, id: Id) -> Option<Machine> {
        self.observed_world().machine(id).copied()
    }

    pub(super) fn find(&self, id: &MachineId) -> Result<Machine, Stop> {
        self.world
            .named()
            .find(|machine| machine.id.in_cloud() == id.0.as_bytes())
            .copied()
            .ok_or(Stop::Lacks("the machine"))
    }

    /// Checks the choice of a plan's first step.
    pub(super) fn begin(&mut self, plan: &Rc<Plan>) -> Outcome {
        self.plans.push(plan.clone());
        self.is_surprised = false;
        require(plan.steps[0].awaited_budgets.is_empty(), DISRUPTIONS)?;
        self.world.is_committed |= plan.steps[0].is_irreversible;
        let observed = self.observed_world();
        let is_writable = observed.api_responds() && !observed.is_etcd_full;
        self.world.has_missed_addon_mark |= !is_writable
            && !self.world.has_addon_mark
            && self
                .world
                .addon_patch
                .is_some_and(|patch| patch != self.provider.config.addon_patch);
        let Step::Nodes {
            action, targets, ..
        } = &plan.steps[0].step
        else {
            return Ok(());
        };
        for target in targets {
            let machine = self.find(&target.id)?;
            check_action(&self.world, &self.provider.config, *action, &machine)?;
            let is_risky = matches!(
                action,
                Action::UpgradeTalos
                    | Action::Rebuild
                    | Action::Remove(_)
                    | Action::SetVersion(Component::ApiServer)
            );
            let is_saved =
                self.provider.completed.contains(&Task::Snapshot) || !self.world.has_quorum();
            Property::Snapshots.forbids(
                is_risky && machine.votes() && !is_saved,
                "no snapshot precedes a risk to etcd",
            )?;
        }
        Ok(())
    }

    pub(super) fn operate(
        &mut self,
        operation: Operation,
        id: Option<Id>,
        change: impl FnOnce(&mut World),
    ) -> Outcome {
        change(&mut self.world);
        let mut result = Ok(());
        if let Some(before) = self
            .history
            .last()
            .filter(|_| self.world.applied.is_some() && !self.is_surprised)
        {
            let is_announced = self
                .plans
                .last()
                .is_some_and(|plan| plan.steps[0].interrupts_api)
                && before.world.voters() == 1;
            // A reboot that is meant to bring the quorum back can coincide with its return.
            let may_interrupt = is_announced
                || (operation == Operation::Reboot && !self.observed_world().has_quorum());
            result = check_operation(
                [&before.world, &self.world],
                &self.provider.config,
                (operation, id),
                may_interrupt,
            );
            if let Some(old) = id.and_then(|id| before.world.machine(id)) {
                let config = &self.provider.config;
                result = result.and(check_disruption(&self.world, config, operation, old));
                if operation == Operation::Cordon
                    && self.observed(old.id).is_some_and(|it| it.takes_pods())
                {
                    result = result.and(check_drain(&self.world, config, old));
                }
            }
            // A machine that has only begun to serve since the observation has no pods yet.
            if id.is_none_or(|id| {
                !id.is_named() || self.observed(id).is_some_and(|machine| machine.serves())
            }) {
                result = result.and(check_capacity(
                    [&before.world, &self.world],
                    &self.provider.config,
                    operation,
                ));
            }
        }
        if let Some((_, fault)) = self.fault.filter(|(index, _)| *index == self.history.len()) {
            self.world = fault.strike(&self.world);
            self.is_surprised = true;
        }
        self.history.push(Moment {
            operation,
            id,
            world: self.world.clone(),
            steps: self.plans.len(),
        });
        let is_hidden =
            self.world.applied.is_some() && id.is_some_and(|id| !self.has_shown(operation, id));
        Ok(result.and(
            Property::Approval.forbids(is_hidden, "the plan did not show a reboot or a deletion"),
        )?)
    }

    fn has_shown(&self, operation: Operation, id: Id) -> bool {
        let shows = |step: &Step| match step {
            Step::Nodes {
                action, targets, ..
            } if action.deletes() || (action.reboots() && operation == Operation::Reboot) => {
                targets.iter().any(|target| target.node == id.node())
            }
            Step::ApplyGroups { pool, .. }
            | Step::RollGroups { pool, .. }
            | Step::RemoveGroups { pool, .. } => !id.is_named() && pool == id.pool.as_str(),
            _ => false,
        };
        !matches!(operation, Operation::Reboot | Operation::Terminate)
            || self
                .shown
                .iter()
                .flat_map(|plan| &plan.steps)
                .any(|planned| shows(&planned.step))
    }

    /// Runs an operation on a machine, unless it would change nothing.
    pub(super) fn change(
        &mut self,
        operation: Operation,
        id: Id,
        change: impl FnOnce(&mut Machine),
    ) -> Outcome {
        let before = self.machine(id)?;
        let mut after = before;
        change(&mut after);
        after.is_overdue &= !after.is_ready();
        if after == before {
            Ok(())
        } else {
            self.operate(operation, Some(id), |world| {
                world.update(id, |it| *it = after);
            })
        }
    }

    pub(super) fn wait(
        &mut self,
        what: &'static str,
        first: Option<Id>,
        condition: impl Fn(&World) -> bool,
    ) -> Outcome {
        while !condition(&self.world) {
            let (operation, id) = self.world.progress(first).ok_or(Stop::Lacks(what))?;
            self.operate(operation, Some(id), |_| ())?;
        }
        Ok(())
    }

    pub(super) fn wait_for(
        &mut self,
        what: &'static str,
        id: Id,
        condition: fn(&Machine) -> bool,
    ) -> Outcome {
        self.wait(what, Some(id), |world| {
            world.machine(id).is_some_and(condition)
        })
    }

    pub(super) fn wait_for_api(&mut self) -> Outcome {
        self.wait("the Kubernetes API", None, World::api_responds)
    }

    pub(super) fn wait_for_quorum(&mut self) -> Outcome {
        self.wait("etcd's quorum", None, World::has_quorum)
    }

    pub(super) fn settle_at(&mut self, pace: Pace) -> Outcome {
        while self.pace == pace
            && let Some((operation, id)) = self.world.progress(None)
        {
            self.operate(operation, Some(id), |_| ())?;
        }
        Ok(())
    }
}
