//! One `terraform apply`: refresh and plan, and then observe, plan and run the first step until
//! none is left.

mod cluster;
mod executor;
mod groups;
mod holds;
mod nodes;

use std::rc::Rc;

use planner::{Action, Approval, Plan, Refusal, Step};

pub(crate) use self::executor::{DISRUPTIONS, EVICTION, RELEASE, SPACE, VOLUMES};
use self::executor::{Executor, require};
pub use self::executor::{Moment, Pace, Stop};
use crate::config::{Config, Pod, Pool};
use crate::fault::Fault;
use crate::machine::{Checkpoint, Machine, Operation};
use crate::observe::Provider;
use crate::plans::Plans;
use crate::properties::{Property, Violation, check_result, check_zones};
use crate::workloads::{
    check_blocked, check_foreseen, check_revocation, check_volumes, lacks_node,
};
use crate::world::World;

/// Far more steps than a cluster of the model needs.
const MAX_STEPS: usize = 200;

/// An apply and its circumstances.
#[derive(Clone, Copy, Debug)]
pub struct Apply {
    /// The configuration.
    pub config: Config,
    /// How fast machines are.
    pub pace: Pace,
    /// A fault, and the index of the operation after which it strikes.
    pub fault: Option<(usize, Fault)>,
}

/// What an apply has done.
pub struct Run {
    /// Its operations.
    pub history: Vec<Moment>,
    /// The world afterwards.
    pub world: World,
    /// Why it has not succeeded.
    pub stop: Option<Stop>,
    /// The plans whose first step it has begun.
    pub(crate) plans: Vec<Rc<Plan>>,
}

impl Apply {
    /// Returns an apply without faults.
    pub fn of(config: Config) -> Self {
        Self {
            config,
            pace: Pace::Slow,
            fault: None,
        }
    }

    /// Runs it to its end.
    pub fn run(self, before: &World, plans: &mut Plans) -> Run {
        let mut world = before.clone();
        let provider = Provider::refresh(&mut world, self.config);
        let mut size = usize::from(self.config.workers.count);
        // The autoscaler makes up for lost nodes, if it needs them.
        if self.config.autoscales && world.had_fault {
            size = size.min(world.count(|machine| machine.id.pool.is_main()));
        }
        world.promised = [
            world.promised[0].min(size),
            world.promised[1].min(if self.config.ingress { size } else { 0 }),
        ];
        let mut executor = Executor::new(world, provider, self.pace, self.fault);
        let mut stop = self.converge(before, &mut executor, plans).err();
        if let Some(Stop::Lacks(what)) = stop
            && let Err(violation) = self.check_failure(before, &executor, what)
        {
            stop = Some(violation.into());
        }
        // A failing health check also holds back the drains of a revert.
        let is_revert = before.applied == Some(self.config)
            && !before.is_degraded()
            && !before.is_committed
            && !before.had_fault
            && self.fault.is_none();
        let differs = |it: &Machine| {
            it.image.talos != self.config.talos_of(it.id.pool) || it.stored_ca != before.ca.0
        };
        let is_kept = match &stop {
            None => executor.provider.config != self.config || executor.world.any(differs),
            Some(stop) => matches!(
                stop,
                Stop::Refused(
                    Refusal::KubernetesSkew(..)
                        | Refusal::TalosSkew(..)
                        | Refusal::StrandedVolumes(_)
                ) | Stop::Lacks(EVICTION | DISRUPTIONS)
            ),
        };
        if is_revert && is_kept {
            stop = Some(
                Violation(
                    Property::Revert,
                    "a step cannot be undone, but was not marked",
                )
                .into(),
            );
        }
        let world = if executor.history.is_empty() && stop.is_some() {
            before.clone()
        } else {
            executor.world.saved()
        };
        Run {
            history: executor.history,
            world,
            stop,
            plans: executor.plans,
        }
    }

    fn check_failure(
        self,
        before: &World,
        executor: &Executor,
        what: &str,
    ) -> Result<(), Violation> {
        let world = &executor.world;
        let Some(shown) = executor.shown.as_ref().filter(|_| self.fault.is_none()) else {
            return Ok(());
        };
        Property::Foresight.forbids(what == SPACE, "a drain begins although etcd is full")?;
        // Without its lost members, etcd tolerates at least as many failures as with them.
        let only_lacks_lost_members = world.voters() == before.voters() - before.lost_voters;
        Property::Foresight.forbids(
            what == VOLUMES && before.voters() % 2 > world.voters() % 2 && !only_lacks_lost_members,
            "unreadable volumes leave etcd with an even number of members",
        )?;
        Property::Health.forbids(
            before.is_degraded()
                && world.voters()
                    > before
                        .voters()
                        .max(executor.provider.config.control_plane.count.into()),
            "a health check leaves etcd with a member too many",
        )?;
        // New machines need the new CAs or the new issuer, from which there is no way back.
        let config = &executor.provider.config;
        let needs_commitment = executor.provider.rotates() || config.integration;
        if what == VOLUMES && before.lost_voters > 0 && !needs_commitment {
            Property::Progress.forbids(
                lacks_node(world, config, Pool::ControlPlane),
                "unreadable volumes keep a lost member from being replaced",
            )?;
        }
        if what == RELEASE {
            return check_blocked(world, config);
        }
        if ![EVICTION, DISRUPTIONS].contains(&what) {
            return Ok(());
        }
        if what == EVICTION || !needs_commitment {
            check_blocked(world, config)?;
        }
        let is_untouched = before.named().count() == before.zones.len() && !before.had_fault;
        if before.any(Machine::is_protected)
            && before.api_responds()
            && is_untouched
            && before.applied != Some(*config)
        {
            check_foreseen([before, world], shown)?;
        }
        Ok(())
    }

    fn converge(
        self,
        before: &World,
        executor: &mut Executor,
        plans: &mut Plans,
    ) -> Result<(), Stop> {
        let config = executor.provider.config;
        let observed = executor.provider.observe(&executor.world);
        let shown = plans.get(&config, &observed).map_err(Stop::Refused)?;
        check_revocation(&executor.world, &shown)?;
        if shown.steps.is_empty()
            && before
                .applied
                .is_some_and(|applied| applied == config || applied == self.config)
        {
            return Ok(check_result(
                &executor.world,
                &executor.provider,
                &shown.warnings,
            )?);
        }
        let is_update = before.applied.is_some();
        let approval = if is_update {
            Approval::of(&observed, &shown)
        } else {
            Approval::default()
        };
        // The plan cannot know what a silent machine runs, or who is a member of an etcd without a
        // quorum.
        let is_hidden = |it: &Machine| {
            !it.is_up()
                && (it.checkpoint.config != Some(it.config)
                    || it.checkpoint.image != Some(it.image))
        };
        // After a fault, a machine that is still joining can turn out to be the better one of its
        // node.
        let is_open = before.had_fault && before.any(Machine::is_learner);
        // Beside a cordon, a worker that becomes ready can turn out to be the last one for pods.
        let may_become_needed =
            before.any(|it| it.is_cordoned_by_user) && before.any(|it| !it.is_ready());
        let is_foreseeable = !may_become_needed
            && self.fault.is_none()
            && !is_open
            && before.api_responds()
            && !executor.world.named().any(is_hidden);
        executor.provider.is_applying = true;
        executor.shown = Some(shown.clone());
        executor.operate(Operation::Plan, None, |_| ())?;
        for _ in 0..MAX_STEPS {
            executor.settle_at(Pace::Fast)?;
            let mut observed = executor.provider.observe(&executor.world);
            approval.defer_repairs(&mut observed);
            let plan = plans.get(&config, &observed);
            Property::Approval.forbids(
                is_foreseeable && plan.is_err(),
                "the apply is refused after its plan was accepted",
            )?;
            let plan = plan.map_err(Stop::Refused)?;
            let waits = plan.steps.first().is_some_and(|it| {
                matches!(
                    it.step,
                    Step::Nodes {
                        action: Action::Contact,
                        ..
                    }
                )
            });
            if is_update
                && !waits
                && let Some(excess) = approval.excess(&plan).pop_first()
            {
                Property::Approval
                    .forbids(is_foreseeable, "the apply needs more than its plan showed")?;
                return Err(Stop::NeedsNewPlan(excess));
            }
            let Some(first) = plan.steps.first() else {
                if self.fault.is_none() {
                    check_result(&executor.world, &executor.provider, &plan.warnings)?;
                    check_zones(&executor.world, &config, &executor.placed)?;
                    check_volumes([before, &executor.world], &config)?;
                }
                executor.record_nodes();
                executor.world.applied = Some(config);
                executor.world.promise(&config);
                return Ok(());
            };
            if first.needs_workloads && !executor.world.lists_workloads() {
                executor.wait_for_api()?;
                require(executor.world.lists_workloads(), VOLUMES)?;
                continue;
            }
            if !first.awaited_holds.is_empty() {
                executor.wait_for_holder()?;
                continue;
            }
            executor.begin(&plan)?;
            executor.settle_at(Pace::Racing)?;
            executor.run_step(&first.step)?;
        }
        Err(Violation(Property::Convergence, "the apply does not end").into())
    }
}

impl Executor {
    fn record_nodes(&mut self) {
        let machines = self.world.machines.iter_mut();
        for machine in machines.filter(|it| it.id.is_named() && it.is_up()) {
            machine.checkpoint = Checkpoint {
                image: Some(machine.image),
                config: Some(machine.config),
            };
        }
    }

    fn run_step(&mut self, step: &Step) -> Result<(), Stop> {
        match step {
            Step::Create { nodes, kubernetes } => nodes
                .iter()
                .try_for_each(|node| self.create(node, kubernetes)),
            Step::Nodes {
                action,
                targets,
                at_once,
            } => self.change_nodes(*action, targets, *at_once),
            Step::RemoveLostMembers => self.remove_lost_members(),
            Step::SetTargets(targets) => self.set_targets(targets),
            Step::ApplyGroups { pool, sizes, trust } => self.apply_groups(pool, sizes, *trust),
            Step::RollGroups { pool, trust } => self.roll_groups(pool, *trust),
            Step::RemoveGroups { pool, zones } => self.remove_groups(pool, zones),
            Step::Announce(pools) => self.announce(pools),
            Step::Task(task) => self.run_task(*task),
        }
    }
}

impl World {
    /// Returns a world with this cluster. Its autoscaling pool has as many nodes as it may.
    pub fn with(config: Config) -> Self {
        let mut world = Self::default();
        for ca_generation in 0..=config.ca_generation {
            let config = Config {
                ca_generation,
                ..config
            };
            world = Apply::of(config).run(&world, &mut Plans::default()).world;
            Provider::refresh(&mut world, config);
        }
        world = world.scaled_up(&config);
        let has_workers = world.any(|it| it.id.pool.is_main());
        let can_run_pod = |it: &&mut Machine| it.id.pool.is_main() || !has_workers;
        if let Some(last) = world.machines.iter_mut().rfind(can_run_pod) {
            last.pod = config.pod;
            world.volume_zone = (config.pod == Some(Pod::ZonalVolume)).then_some(last.zone);
        }
        world.is_committed = false;
        world
    }

    /// Returns what a plan for this configuration sees.
    pub fn observe(&self, config: Config) -> planner::Observation {
        let mut world = self.clone();
        Provider::refresh(&mut world, config).observe(&world)
    }
}
