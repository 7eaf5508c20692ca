//! How the checker has reached a state, and how that prints.

use std::rc::Rc;

use planner::Step;

use crate::apply::{Apply, Moment, Run, Stop};
use crate::fault::Fault;
use crate::plans::Plans;
use crate::world::World;

pub(crate) enum Event {
    /// An apply in this world, with the name of its configuration.
    Apply(Box<World>, Apply, String),
    /// The apply ends in this way after the operation with this index.
    Interruption(&'static str, usize),
    Fault(Fault),
    Other(&'static str),
}

/// The last event, and those before it.
#[derive(Clone, Default)]
pub(crate) struct Trace(Option<Rc<(Event, Trace)>>);

impl Trace {
    pub(crate) fn then(&self, event: Event) -> Self {
        Self(Some(Rc::new((event, self.clone()))))
    }

    /// Returns a line for each event and step. It runs the applies again, so that the search need
    /// not keep their steps.
    pub(crate) fn lines(&self, plans: &mut Plans) -> Vec<String> {
        let mut events = Vec::new();
        let mut interruption = None;
        for (event, _) in
            std::iter::successors(self.0.as_deref(), |(_, earlier)| earlier.0.as_deref())
        {
            match event {
                Event::Interruption(how, index) => interruption = Some((*how, *index)),
                Event::Apply(world, apply, name) => {
                    events.push(describe(
                        apply,
                        name,
                        &apply.run(world, plans),
                        interruption.take(),
                    ));
                }
                Event::Fault(fault) => events.push(vec![fault.to_string()]),
                Event::Other(text) => events.push(vec![(*text).to_owned()]),
            }
        }
        events.into_iter().rev().flatten().collect()
    }
}

fn describe(
    apply: &Apply,
    name: &str,
    run: &Run,
    interruption: Option<(&str, usize)>,
) -> Vec<String> {
    let after = |moment: &Moment| {
        format!(
            "after {:?}{}",
            moment.operation,
            moment.id.map_or_default(|id| format!(" {id}"))
        )
    };
    let count = interruption.map_or(run.plans.len(), |(_, index)| run.history[index].steps);
    let mut lines: Vec<String> = run
        .plans
        .iter()
        .take(count)
        .map(|plan| step(&plan.steps[0].step, run))
        .collect();
    if let Some((index, fault)) = apply.fault {
        lines.insert(
            run.history[index].steps.min(count),
            format!("{fault} {}", after(&run.history[index])),
        );
    }
    lines.push(match (interruption, &run.stop) {
        (Some((how, index)), _) => format!("{how} {}", after(&run.history[index])),
        (_, Some(Stop::Violated(_))) => {
            format!("violation {}", run.history.last().map_or_default(after))
        }
        (_, Some(stop)) => format!("{stop:?}"),
        (_, None) => "complete".to_owned(),
    });
    [format!("apply {name} ({:?})", apply.pace)]
        .into_iter()
        .chain(lines.iter().map(|line| format!("  {line}")))
        .collect()
}

fn step(step: &Step, run: &Run) -> String {
    match step {
        Step::Create { nodes, .. } => nodes.iter().fold("Create".to_owned(), |text, new| {
            format!("{text} {} ({})", new.node, new.zone)
        }),
        Step::Nodes {
            action, targets, ..
        } => {
            let ids = || {
                run.history
                    .iter()
                    .flat_map(|moment| moment.world.named())
                    .map(|machine| machine.id)
            };
            let targets = targets
                .iter()
                .filter_map(|target| ids().find(|id| id.in_cloud() == target.id.0.as_bytes()));
            targets.fold(format!("{action:?}"), |text, id| format!("{text} {id}"))
        }
        Step::SetTargets(_) => "SetTargets".to_owned(),
        Step::Task(task) => format!("{task:?}"),
        step => format!("{step:?}"),
    }
}
