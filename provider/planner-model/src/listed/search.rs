//! A breadth-first search over the states between applies.

use std::collections::{BTreeMap, BTreeSet, HashSet, VecDeque};

use planner::listed::Erasures;

use super::apply::{Apply, Stop, Template};
use super::world::{Config, Fault, World};
use super::{Harm, Rules};

/// How much can happen in one history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Limits {
    /// Applies, each of any configuration. Each can be killed after any operation.
    pub applies: u8,
    /// Faults, before an apply or after any of its operations.
    pub faults: u8,
}

/// The result of [`check`].
#[derive(Debug, Default)]
pub struct Report {
    /// How many applies it has run.
    pub applies: usize,
    /// The shortest history that leads to each harm.
    pub counterexamples: BTreeMap<Harm, Vec<String>>,
}

struct Search {
    rules: Rules,
    template: Template,
    report: Report,
    seen: HashSet<(World, Limits)>,
    queue: VecDeque<(World, Limits, Vec<String>)>,
}

/// Checks all histories that begin with waiting machines, or with a running cluster.
pub fn check(rules: Rules, limits: Limits) -> Report {
    let (report, seen, queue) = Default::default();
    let mut search = Search {
        rules,
        template: Template::new(),
        report,
        seen,
        queue,
    };
    let configs = Config::all();
    let (_, created) = search.apply(&World::new(), &configs[0], None, &[]);
    search.add(World::new(), limits, vec!["waiting machines".to_owned()]);
    search.add(
        created.last().cloned().unwrap_or_else(World::new),
        limits,
        vec!["a running cluster".to_owned()],
    );
    while let Some((world, left, trace)) = search.queue.pop_front() {
        for fault in Fault::all().into_iter().filter(|_| left.faults > 0) {
            let mut struck = world.clone();
            struck.strike(fault);
            search.add(
                struck,
                Limits {
                    faults: left.faults - 1,
                    ..left
                },
                then(&trace, format!("{fault:?}")),
            );
        }
        for config in &configs {
            search.try_config(&world, config, left, &trace, left.faults == limits.faults);
        }
    }
    search.report
}

fn then(trace: &[String], event: String) -> Vec<String> {
    trace.iter().cloned().chain([event]).collect()
}

impl Search {
    fn add(&mut self, world: World, left: Limits, trace: Vec<String>) {
        if left.applies > 0 && self.seen.insert((world.clone(), left)) {
            self.queue.push_back((world, left, trace));
        }
    }

    /// Returns whether the apply has succeeded, and the world after each of its operations.
    fn apply(
        &mut self,
        world: &World,
        config: &Config,
        fault: Option<(usize, Fault)>,
        trace: &[String],
    ) -> (bool, Vec<World>) {
        let mut apply = Apply {
            rules: self.rules,
            template: &self.template,
            config,
            world: world.clone(),
            history: Vec::new(),
            fault,
            erasures: Erasures::default(),
            completed: BTreeSet::new(),
        };
        let outcome = apply.run();
        self.report.applies += 1;
        if let Err(Stop::Harmed(harm)) = outcome {
            self.report
                .counterexamples
                .entry(harm)
                .or_insert_with(|| trace.to_vec());
        }
        (outcome.is_ok(), apply.history)
    }

    fn try_config(
        &mut self,
        world: &World,
        config: &Config,
        left: Limits,
        trace: &[String],
        is_unharmed: bool,
    ) {
        let is_first = trace.len() == 1;
        let trace = then(trace, format!("apply `{}`", config.name));
        let left = Limits {
            applies: left.applies - 1,
            ..left
        };
        let (has_succeeded, history) = self.apply(world, config, None, &trace);
        let must_succeed = is_first && is_unharmed && config.is_sound;
        let mut is_stuck = must_succeed && !has_succeeded;
        for (index, moment) in history.iter().enumerate() {
            let killed = then(&trace, format!("killed after operation {index}"));
            is_stuck |= must_succeed && !self.apply(moment, config, None, &killed).0;
            self.add(moment.clone(), left, killed);
            for fault in Fault::all().into_iter().filter(|_| left.faults > 0) {
                let trace = then(&trace, format!("{fault:?} after operation {index}"));
                let (_, history) = self.apply(world, config, Some((index, fault)), &trace);
                for moment in history.into_iter().skip(index) {
                    self.add(
                        moment,
                        Limits {
                            faults: left.faults - 1,
                            ..left
                        },
                        trace.clone(),
                    );
                }
            }
        }
        if is_stuck {
            self.report
                .counterexamples
                .entry(Harm::Stuck)
                .or_insert(trace);
        }
    }
}
