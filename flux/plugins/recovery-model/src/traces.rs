//! Random paths through the model, which tests replay through the real plugin.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use inferadb_recovery::{Epoch, Request};

use crate::bug::Bug;
use crate::command::{Command, End, is_guarded};
use crate::event::Event;
use crate::search::recoveries;
use crate::world::World;

/// After each move, the agents catch up, clients write for a minute, and the agents catch up again.
#[derive(Debug)]
pub enum Move {
    Event(Event),
    Run {
        request: Request,
        succeeds: bool,
    },
    /// The command is killed before its first step with this name.
    Kill {
        request: Request,
        before: String,
    },
}

/// What a site has after a move.
#[derive(Debug, PartialEq, Eq)]
pub struct Summary {
    pub epoch: Option<Epoch>,
    pub is_locked: bool,
    pub is_active: bool,
    /// The minutes whose commits it has.
    pub writes: Vec<u32>,
}

/// Returns moves from `world` on, each with the state of all sites after it.
pub fn sample(mut world: World, seed: u64, length: usize) -> Vec<(Move, Vec<Summary>)> {
    let mut hasher = DefaultHasher::new();
    let mut random = |count: usize| {
        seed.hash(&mut hasher);
        usize::try_from(hasher.finish() % count as u64).unwrap()
    };
    let mut trace = Vec::new();
    world.catch_up();
    while trace.len() < length {
        let next = if random(8) == 0 {
            let events = world.events();
            let event = events[random(events.len())];
            world.happen(event, Bug::None);
            Move::Event(event)
        } else {
            let requests = recoveries(world.sites.len());
            let before = world.clone();
            let request = requests[random(requests.len())].clone();
            let next = play(&mut world, request, 1 + random(10));
            // Most commands change nothing, and a few of those are enough.
            if world == before && random(6) != 0 {
                continue;
            }
            world.catch_up();
            world.write();
            next
        };
        world.catch_up();
        trace.push((next, summarize(&world)));
    }
    trace
}

/// Kills the command after it has taken this many kinds of guarded steps.
fn play(world: &mut World, request: Request, kinds: usize) -> Move {
    let Ok(mut command) = Command::start(world, &request, world.person(0), Bug::None) else {
        return Move::Run {
            request,
            succeeds: false,
        };
    };
    let mut taken = Vec::new();
    loop {
        if let Some(end) = command.advance(world, Bug::None).unwrap() {
            return Move::Run {
                request,
                succeeds: end == End::Done,
            };
        }
        let guarded = command.pending().filter(|step| is_guarded(step.action));
        if let Some(name) = guarded
            .map(|step| step.action.name())
            .filter(|name| !taken.contains(name))
        {
            if taken.len() == kinds {
                command.exit(world);
                return Move::Kill {
                    request,
                    before: name,
                };
            }
            taken.push(name);
        }
    }
}

fn summarize(world: &World) -> Vec<Summary> {
    let summary = |site: usize| {
        let it = &world.sites[site];
        let writes = it.content.map_or(0, |content| content.writes);
        Summary {
            epoch: it.keys.stamp.map(|stamp| stamp.epoch),
            is_locked: it.keys.is_locked,
            is_active: it.active == site,
            writes: (0..world.now)
                .filter(|minute| writes >> minute & 1 == 1)
                .collect(),
        }
    };
    world.all().map(summary).collect()
}
