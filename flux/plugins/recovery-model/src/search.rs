//! Visits every state within some bounds.

use std::collections::HashSet;
use std::fmt;
use std::hash::{DefaultHasher, Hash, Hasher};

use inferadb_recovery::{Method, Request, Step};

use crate::actions::inner_points;
use crate::bug::Bug;
use crate::command::Command;
use crate::event::Event;
use crate::properties::{Checked, Violation};
use crate::way_out::{check_abort, follow};
use crate::world::{Person, World, name};

/// How much can happen, in any order. The commands that follow advice come on top.
#[derive(Clone, Copy, Debug, Hash)]
pub struct Bounds {
    pub commands: u8,
    /// Events, kills, old checkouts, and pauses in which another person works.
    pub disturbances: u8,
}

pub struct Counterexample {
    pub violation: Violation,
    path: Vec<Transition>,
}

#[derive(Clone, Debug)]
enum Transition {
    /// With the number of sites in the person's checkout.
    Start(Request, usize),
    Advance(Option<Step>),
    /// With the number of parts of the pending step that still happen.
    Kill(u8),
    /// The running command pauses, and a paused one continues.
    Pause,
    Resume,
    Event(Event),
}

#[derive(Clone, Hash)]
struct State {
    world: World,
    running: Option<Command>,
    paused: Option<Command>,
    left: Bounds,
}

struct Search {
    bug: Bug,
    states: HashSet<u64>,
    idle_worlds: HashSet<u64>,
    path: Vec<Transition>,
}

/// Returns the number of states.
pub fn check(world: &World, bounds: Bounds, bug: Bug) -> Result<usize, Counterexample> {
    let mut search = Search {
        bug,
        states: HashSet::new(),
        idle_worlds: HashSet::new(),
        path: Vec::new(),
    };
    let state = State {
        world: world.clone(),
        running: None,
        paused: None,
        left: bounds,
    };
    match search.visit(&state) {
        Ok(()) => Ok(search.states.len()),
        Err(violation) => Err(Counterexample {
            violation,
            path: search.path,
        }),
    }
}

/// Returns all commands for the first sites.
fn requests(world: &World, sites: usize) -> Vec<Request> {
    let mut all = recoveries(sites);
    for (site, it) in world.sites[..sites].iter().enumerate() {
        let region = name(site);
        let retire = |is_lost| Request::Retire { region, is_lost };
        all.push(retire(false));
        all.extend((!it.is_up).then(|| retire(true)));
        all.extend(it.is_deleted.then(|| world.creation(site)));
    }
    all
}

pub(crate) fn recoveries(sites: usize) -> Vec<Request> {
    let for_region = |region| {
        [
            Request::failover(region, Method::Best),
            Request::failover(region, Method::Promotion),
            Request::failover(region, Method::WithoutLock),
            Request::replicate(region),
            Request::Replicate {
                standby: Some(region),
                rebuilds: true,
            },
            Request::Restore(region),
            Request::AbortFailover(region),
            Request::AbortReplicate(Some(region)),
            Request::AbortRestore(region),
        ]
    };
    (0..sites).map(name).flat_map(for_region).collect()
}

/// Collects the bytes of a value. Hashing them at once is several times faster.
struct Bytes(Vec<u8>);

impl Hasher for Bytes {
    fn write(&mut self, bytes: &[u8]) {
        self.0.extend_from_slice(bytes);
    }

    fn finish(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        hasher.write(&self.0);
        hasher.finish()
    }
}

fn fingerprint(value: &impl Hash) -> u64 {
    let mut bytes = Bytes(Vec::with_capacity(4096));
    value.hash(&mut bytes);
    bytes.finish()
}

impl Search {
    fn visit(&mut self, state: &State) -> Checked {
        if !self.states.insert(fingerprint(state)) {
            return Ok(());
        }
        for transition in Self::transitions(state) {
            self.path.push(transition.clone());
            if let Some(next) = self.apply(state.clone(), &transition)? {
                self.visit(&next)?;
            }
            self.path.pop();
        }
        if state.running.is_none() && state.paused.is_none() {
            self.check_idle(&state.world)?;
        }
        Ok(())
    }

    /// Follows the advice of each command that would be refused now, and of a failover to each
    /// region.
    fn check_idle(&mut self, world: &World) -> Checked {
        if !self.idle_worlds.insert(fingerprint(world)) {
            return Ok(());
        }
        let person = world.person(u8::MAX);
        let mut followed = Vec::new();
        for request in &requests(world, person.sites) {
            match Command::start(world, request, person, self.bug) {
                Ok(_) => check_abort(world, request, self.bug)?,
                Err(refusal) if followed.contains(&refusal) => {}
                Err(refusal) => {
                    follow(world.clone(), request, person, 0, self.bug)?;
                    followed.push(refusal);
                }
            }
        }
        for site in world.all() {
            let request = Request::failover(name(site), Method::Best);
            follow(world.clone(), &request, person, site, self.bug)?;
        }
        let old = Person {
            sites: person.sites - 1,
            ..person
        };
        let request = Request::failover(name(0), Method::Best);
        follow(world.clone(), &request, old, 0, self.bug)
    }

    fn transitions(state: &State) -> Vec<Transition> {
        let mut all = Vec::new();
        let can_disturb = state.left.disturbances > 0;
        if let Some(command) = &state.running {
            all.push(Transition::Advance(command.pending()));
            if can_disturb && let Some(step) = command.pending() {
                all.extend((1..=inner_points(step.action) + 1).map(Transition::Kill));
            }
            all.extend(can_disturb.then_some(Transition::Pause));
        } else {
            all.extend(state.paused.is_some().then_some(Transition::Resume));
            if state.left.commands > 0 {
                let current = state.world.sites.len();
                for sites in [current]
                    .into_iter()
                    .chain(can_disturb.then_some(current - 1))
                {
                    let requests = requests(&state.world, sites).into_iter();
                    all.extend(requests.map(|request| Transition::Start(request, sites)));
                }
            }
        }
        if can_disturb {
            all.extend(state.world.events().into_iter().map(Transition::Event));
        }
        all
    }

    fn apply(&self, mut state: State, transition: &Transition) -> Checked<Option<State>> {
        let world = &mut state.world;
        match transition {
            Transition::Start(request, sites) => {
                state.left.commands -= 1;
                state.left.disturbances -= u8::from(*sites < world.sites.len());
                world.pass_time();
                let person = Person {
                    id: state.left.commands,
                    sites: *sites,
                };
                let Ok(command) = Command::start(world, request, person, self.bug) else {
                    return Ok(None);
                };
                state.running = Some(command);
            }
            Transition::Advance(_) => {
                let command = state.running.as_mut().unwrap();
                let mut end = command.advance(world, self.bug)?;
                // Nothing else can happen before its end.
                while end.is_none() && state.left.disturbances == 0 {
                    end = command.advance(world, self.bug)?;
                }
                state.running.take_if(|_| end.is_some());
            }
            Transition::Kill(parts) => {
                state.left.disturbances -= 1;
                let mut command = state.running.take().unwrap();
                command.take(world, *parts, self.bug)?;
                command.exit(world);
            }
            Transition::Pause | Transition::Resume => {
                state.left.disturbances -= u8::from(state.running.is_some());
                std::mem::swap(&mut state.running, &mut state.paused);
                world.pass_time();
            }
            Transition::Event(event) => {
                state.left.disturbances -= 1;
                world.happen(*event, self.bug);
                world.check_writers(self.bug)?;
            }
        }
        Ok(Some(state))
    }
}

impl fmt::Display for Counterexample {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for transition in &self.path {
            match transition {
                Transition::Advance(None) => {}
                Transition::Advance(Some(step)) => {
                    writeln!(f, "    {} {}", step.action.name(), step.region)?;
                }
                other => writeln!(f, "  {other:?}")?,
            }
        }
        write!(f, "{:?}: {}", self.violation.rule, self.violation.detail)
    }
}
