//! A breadth-first search over the states between applies.
//!
//! A scenario begins with its first apply. Each operation of an apply leads to states in which it
//! was killed or has failed there. From these, the user applies any of the scenario's
//! configurations. When the bound allows no more interruptions, the user follows the errors until
//! an apply succeeds and the plan is empty.

use std::collections::{BTreeMap, HashSet, VecDeque};
use std::fmt;

use crate::apply::{Apply, Pace, Run};
use crate::config::Config;
use crate::fault::Fault;
use crate::plans::{Planner, Plans, fingerprint};
use crate::properties::{Property, Violation};
use crate::trace::{Event, Trace};
use crate::way_out;
use crate::world::World;

/// How many applies a user may need to follow all errors.
const MAX_ATTEMPTS: usize = 8;

/// A cluster, and what its user wants. Changes are names of [`crate::Change::ALL`], and relative to
/// `base`.
#[derive(Clone, Debug)]
pub struct Scenario {
    /// The configuration at the start.
    pub base: Config,
    /// Whether the cluster exists at the start.
    pub exists: bool,
    /// The changes of the first apply.
    pub first: Vec<&'static str>,
    /// What later applies can have, besides the same changes and none.
    pub others: Vec<Vec<&'static str>>,
    /// How much goes wrong.
    pub bound: Bound,
}

/// How much goes wrong in one trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Bound {
    /// How many applies are killed or fail, after any operation.
    pub interruptions: u8,
    /// The faults.
    pub faults: Faults,
}

/// When faults strike.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Faults {
    /// Never.
    None,
    /// Up to this many, before or between applies.
    BetweenApplies(u8),
    /// One, after any operation.
    DuringApply,
}

/// The result of a search.
#[derive(Default)]
pub struct Report {
    /// Number of valid scenarios.
    pub scenarios: usize,
    /// Number of distinct states between applies, summed over the scenarios.
    pub states: usize,
    /// Number of applies.
    pub applies: usize,
    /// Number of operations.
    pub transitions: usize,
    /// The shortest trace that was found for each violation.
    pub counterexamples: BTreeMap<Violation, Vec<String>>,
}

struct State {
    world: World,
    /// What can still go wrong.
    bound: Bound,
    is_first: bool,
    trace: Trace,
}

struct Search<'a> {
    scenario: &'a Scenario,
    report: &'a mut Report,
    plans: Plans,
    queue: VecDeque<State>,
    seen: HashSet<u64>,
    /// The worlds and configurations that were followed to their end.
    followed: HashSet<u64>,
    violations: BTreeMap<Violation, Trace>,
}

/// Checks all properties in all states of these scenarios. Skips configurations that are not valid.
pub fn check(planner: Planner, scenarios: impl IntoIterator<Item = Scenario>) -> Report {
    let mut report = Report::default();
    for scenario in scenarios
        .into_iter()
        .filter(|scenario| scenario.base.with(&scenario.first).is_some())
    {
        let (queue, seen, followed, violations) = Default::default();
        Search {
            scenario: &scenario,
            report: &mut report,
            plans: Plans::new(planner),
            queue,
            seen,
            followed,
            violations,
        }
        .run();
    }
    report
}

impl Search<'_> {
    fn run(mut self) {
        let Scenario {
            base,
            exists,
            first,
            others,
            bound,
        } = self.scenario;
        let changes = [first.as_slice(), &[]]
            .into_iter()
            .chain(others.iter().map(Vec::as_slice));
        let configs: Vec<_> = changes
            .filter_map(|changes| Some((base.with(changes)?, format!("{changes:?}"))))
            .collect();
        let world = if *exists {
            World::with(*base)
        } else {
            World::default()
        };
        self.add(State {
            world,
            bound: *bound,
            is_first: true,
            trace: Trace::default(),
        });
        while let Some(state) = self.queue.pop_front() {
            for (config, name) in configs
                .iter()
                .take(if state.is_first { 1 } else { usize::MAX })
            {
                self.try_config(&state, *config, name);
            }
            self.add(State {
                world: state.world.later(),
                trace: state.trace.then(Event::Other("ten minutes pass")),
                ..state
            });
            if let Faults::BetweenApplies(count @ 1..) = state.bound.faults {
                let bound = Bound {
                    faults: Faults::BetweenApplies(count - 1),
                    ..state.bound
                };
                for fault in Fault::all(&state.world) {
                    self.add(State {
                        world: fault.strike(&state.world),
                        bound,
                        trace: state.trace.then(Event::Fault(fault)),
                        ..state
                    });
                }
            }
        }
        self.report.scenarios += 1;
        self.report.states += self.seen.len();
        for (violation, trace) in self.violations {
            let lines = [
                vec![self.scenario.to_string()],
                trace.lines(&mut self.plans),
            ]
            .concat();

            if self
                .report
                .counterexamples
                .get(&violation)
                .is_none_or(|other| other.len() > lines.len())
            {
                self.report.counterexamples.insert(violation, lines);
            }
        }
    }

    fn add(&mut self, state: State) {
        if self
            .seen
            .insert(fingerprint(&(&state.world, state.bound, state.is_first)))
        {
            self.queue.push_back(state);
        }
    }

    fn try_config(&mut self, state: &State, config: Config, name: &str) {
        let is_in_motion = state.is_first || state.world.clone().progress(None).is_some();
        for pace in [Pace::Slow, Pace::Fast, Pace::Racing]
            .into_iter()
            .take(if is_in_motion { 3 } else { 1 })
        {
            let apply = Apply {
                config,
                pace,
                fault: None,
            };
            let Some((run, trace)) = self.try_apply(state, apply, name) else {
                continue;
            };
            for (index, moment) in run.history.iter().enumerate() {
                if let Some(interruptions) = state.bound.interruptions.checked_sub(1) {
                    for (how, world) in [
                        ("killed", moment.world.killed()),
                        ("fails", moment.world.saved()),
                    ] {
                        let trace = trace.then(Event::Interruption(how, index));
                        self.add(State {
                            world,
                            bound: Bound {
                                interruptions,
                                ..state.bound
                            },
                            is_first: false,
                            trace,
                        });
                    }
                }
                if state.bound.faults == Faults::DuringApply && pace == Pace::Slow {
                    for fault in Fault::all(&moment.world) {
                        self.try_apply(
                            state,
                            Apply {
                                fault: Some((index, fault)),
                                ..apply
                            },
                            name,
                        );
                    }
                }
            }
        }
    }

    fn apply(&mut self, world: &World, apply: Apply, name: &str, trace: &Trace) -> (Run, Trace) {
        let run = apply.run(world, &mut self.plans);
        self.report.applies += 1;
        self.report.transitions += run.history.len();
        (
            run,
            trace.then(Event::Apply(
                Box::new(world.clone()),
                apply,
                name.to_owned(),
            )),
        )
    }

    /// Runs an apply and those that its errors ask for. Returns the first one if no property is
    /// violated.
    fn try_apply(&mut self, state: &State, apply: Apply, name: &str) -> Option<(Run, Trace)> {
        let (run, trace) = self.apply(&state.world, apply, name, &state.trace);
        let mut rest = trace.clone();
        if let Err(violation) = self.follow(&state.world, apply, &run, &mut rest) {
            self.violations.entry(violation).or_insert(rest);
            return None;
        }
        if state.is_first && run.stop.is_some() {
            let bound = Bound {
                interruptions: 0,
                faults: Faults::None,
            };
            self.add(State {
                world: run.world.clone(),
                bound,
                is_first: false,
                trace: trace.clone(),
            });
        }
        Some((run, trace))
    }

    fn follow(
        &mut self,
        before: &World,
        first: Apply,
        run: &Run,
        trace: &mut Trace,
    ) -> Result<(), Violation> {
        let mut before = before.clone();
        let mut world = run.world.clone();
        let mut config = first.config;
        let mut stop = run.stop.clone();
        let mut path = Vec::new();
        for _ in 0..MAX_ATTEMPTS {
            if let Some(stop) = &stop {
                let Some(remedy) = way_out::follow(stop, &before, &mut world, &mut config)? else {
                    return Ok(());
                };
                *trace = trace.then(Event::Other(remedy));
            }
            let key = fingerprint(&(&world, config, stop.is_none()));
            if path.contains(&key) {
                break;
            } else if !self.followed.insert(key) {
                return Ok(());
            }
            path.push(key);
            let run;
            (run, *trace) = self.apply(&world, Apply::of(config), "again", trace);
            if run.stop.is_none() && run.history.is_empty() {
                return Ok(());
            }
            // The refresh can find an upgrade complete whose last node was still booting.
            let has_news = world.had_fault
                || run.world.applied.map(|it| it.talos) != world.applied.map(|it| it.talos);
            Property::Completeness.forbids(
                stop.is_none() && !has_news,
                "the plan after a complete apply is not empty",
            )?;
            before = world;
            world = run.world;
            stop = run.stop;
        }
        Err(Violation(
            Property::Convergence,
            "the user follows the errors in circles",
        ))
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Config {
            control_plane,
            workers,
            kubernetes,
            batch,
            ..
        } = self.base;
        write!(
            formatter,
            "{} + {} nodes, {batch} at a time, Kubernetes 1.{kubernetes}",
            control_plane.count, workers.count
        )?;
        if let Some(pod) = self.base.pod {
            write!(formatter, ", pod {pod:?}")?;
        }
        let traits = [
            (self.base.has_storage_pool, "storage pool"),
            (self.base.holder.is_some(), "a holder"),
            (self.base.autoscales, "autoscaling"),
            (self.base.rebuilds_machines, "the cloud rebuilds machines"),
            (self.base.restores, "from a snapshot"),
            (!self.exists, "not created yet"),
        ];
        traits
            .iter()
            .filter(|(applies, _)| *applies)
            .try_for_each(|(_, text)| write!(formatter, ", {text}"))
    }
}

impl fmt::Display for Report {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            scenarios,
            states,
            applies,
            transitions,
            counterexamples,
        } = self;
        write!(
            formatter,
            "{scenarios} scenarios, {states} states, {applies} applies, {transitions} transitions"
        )?;
        counterexamples
            .iter()
            .try_for_each(|(Violation(property, what), lines)| {
                write!(
                    formatter,
                    "\n\n{property:?}: {what}\n  {}",
                    lines.join("\n  ")
                )
            })
    }
}
