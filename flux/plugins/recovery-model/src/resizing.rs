//! A model of one database, its operator, the provider and up to two holders, while a person
//! changes and reverts the pool. The holders' decisions are the product's.
//!
//! The three processes of a node move as one group. A holder observes in one step, and can then
//! pause before each of its writes.

use std::collections::{BTreeSet, HashSet};

use inferadb_recovery::Volume;
use inferadb_recovery::pods::{Class, Decision, Place, Pool, ProcessGroup, Removal};

type Nodes = BTreeSet<String>;

const MINIMUM: usize = 3;
const MAX_ROUNDS: usize = 40;

/// Changes a holder's observation, to plant a bug.
pub type Blindness = fn(&mut Pool);

#[derive(Clone, Copy)]
pub struct Resizing {
    /// The pool at the start, with a letter for each node.
    pub nodes: &'static str,
    /// The pools that the person can ask for.
    pub pools: &'static [&'static str],
    /// Whether pods are evicted. Beside a second holder, a late mark of an evicted pod can let its
    /// replacement start on a released node, with the same outcome as a late eviction.
    pub evicts: bool,
    /// The number of nodes that the data needs.
    pub needs: usize,
    pub holders: usize,
    /// Changes of the pool, and evictions.
    pub disturbances: u8,
    pub blindness: Blindness,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct Group {
    id: usize,
    place: Place,
    removal: Removal,
}

/// What a holder writes, in this order.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
enum Object {
    Hold,
    Budget,
    Cluster,
}

/// A decision that a holder has not written completely.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Pending {
    announcement: u8,
    released: Nodes,
    budget: usize,
    decision: Decision,
    /// The objects that it still has to write, and whether each has changed since it was read.
    writes: Vec<(Object, bool)>,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct State {
    wanted: Nodes,
    nodes: Nodes,
    /// The ID, the size, and the leaving nodes.
    announcement: (u8, usize, Nodes),
    /// The ID of an announcement, and the released nodes.
    hold: (u8, Nodes),
    acknowledged: u8,
    count: usize,
    budget: usize,
    groups: Vec<Group>,
    holders: Vec<Option<Pending>>,
    disturbances: u8,
    /// Nothing keeps an evicted pod from a released node. The drain then moves it, with its volume.
    has_late_eviction: bool,
}

type Checked<T = ()> = Result<T, &'static str>;

fn nodes(letters: &str) -> Nodes {
    letters.chars().map(String::from).collect()
}

impl Group {
    fn has_data_on(&self, node: &str) -> bool {
        matches!(&self.place, Place::On(own) | Place::Left(own) if own == node)
            && self.removal != Removal::Emptied
    }

    fn runs(&self) -> bool {
        matches!(self.place, Place::On(_)) && self.removal != Removal::Emptied
    }
}

impl State {
    fn unmarked(&self) -> impl Iterator<Item = &Group> {
        let groups = self.groups.iter();
        groups.filter(|group| group.removal == Removal::Unmarked)
    }

    fn with(&self, change: impl FnOnce(&mut Self)) -> Self {
        let mut next = self.clone();
        change(&mut next);
        next
    }

    /// Gives an object another `resourceVersion`.
    fn touch(&mut self, object: Object) {
        let pending = self.holders.iter_mut().flatten();
        for (written, has_changed) in pending.flat_map(|pending| &mut pending.writes) {
            *has_changed |= *written == object;
        }
    }
}

impl Resizing {
    /// Visits every state, and returns their number.
    ///
    /// # Errors
    ///
    /// With the rule that a state breaks.
    pub fn check(&self) -> Checked<usize> {
        let nodes = nodes(self.nodes);
        let group = |(id, node): (usize, &String)| Group {
            id,
            place: Place::On(node.clone()),
            removal: Removal::Unmarked,
        };
        let start = State {
            wanted: nodes.clone(),
            announcement: (0, nodes.len(), Nodes::new()),
            hold: (0, Nodes::new()),
            acknowledged: 0,
            count: nodes.len(),
            budget: nodes.len(),
            groups: nodes.iter().enumerate().map(group).collect(),
            holders: vec![None; self.holders],
            disturbances: self.disturbances,
            has_late_eviction: false,
            nodes,
        };
        let mut seen = HashSet::from([start.clone()]);
        let mut open = vec![start];
        while let Some(state) = open.pop() {
            self.check_state(&state)?;
            if state.holders.iter().all(Option::is_none) {
                self.check_ending(state.clone())?;
            }
            let mut next = self.operator(&state);
            next.extend(provider(&state)?);
            next.extend((0..self.holders).filter_map(|index| self.holder(&state, index)));
            next.extend(disturbances(self, &state));
            open.extend(next.into_iter().filter(|next| seen.insert(next.clone())));
        }
        Ok(seen.len())
    }

    fn check_state(&self, state: &State) -> Checked {
        let running = state.groups.iter().filter(|group| group.runs());
        // A late second holder can lower a budget until the next round.
        let is_budgeted = self.holders > 1 || state.budget >= running.count();
        if state.unmarked().count() > state.count {
            Err("the operator chooses the processes that leave")
        } else if state.count < MINIMUM.max(self.needs) {
            Err("the database shrinks although it does not fit")
        } else if !is_budgeted {
            Err("a budget allows two evictions")
        } else {
            Ok(())
        }
    }

    /// Lets everybody work until nothing is left to do.
    fn check_ending(&self, mut state: State) -> Checked {
        for _ in 0..MAX_ROUNDS {
            let before = state.clone();
            while let Some(next) = self.operator(&state).into_iter().next() {
                state = next;
            }
            while let Some(next) = self.holder(&state, 0) {
                state = next;
                if state.holders[0].is_none() {
                    break;
                }
            }
            self.check_state(&state)?;
            state = provider(&state)?.into_iter().next().unwrap_or(state);
            if state != before {
                continue;
            }
            let fits = state.wanted.len() >= MINIMUM.max(self.needs);
            let is_refused = matches!(
                self.observe(&state).decide(),
                Decision::Hold(obstacle) if obstacle.is_refusal()
            );
            let is_done = state.nodes == state.wanted && state.count == state.nodes.len();
            let is_reconciled = state.groups.iter().all(Group::runs)
                && [state.groups.len(), state.budget] == [state.count; 2];
            if is_reconciled && if fits { is_done } else { is_refused } {
                return Ok(());
            }
        }
        Err("the change neither ends nor is refused")
    }

    /// Returns what the operator and the scheduler can do. A free node that stays comes first.
    fn operator(&self, state: &State) -> Vec<State> {
        let mut next = Vec::new();
        let mut change_status = |change: &dyn Fn(&mut Vec<Group>)| {
            next.push(state.with(|state| {
                change(&mut state.groups);
                state.touch(Object::Cluster);
            }));
        };
        if state.unmarked().count() < state.count {
            let is_free = |id: &usize| state.groups.iter().all(|group| group.id != *id);
            let group = Group {
                id: (0..usize::MAX).find(is_free).unwrap(),
                place: Place::Nowhere,
                removal: Removal::Unmarked,
            };
            change_status(&|groups| groups.push(group.clone()));
        }
        let has_room = state.unmarked().filter(|group| group.runs()).count() >= self.needs;
        for (index, group) in state.groups.iter().enumerate() {
            match group.removal {
                Removal::Marked if has_room || group.place == Place::Nowhere => {
                    change_status(&|groups| groups[index].removal = Removal::Emptied);
                }
                Removal::Emptied => change_status(&|groups| drop(groups.remove(index))),
                Removal::Marked | Removal::Unmarked => {}
            }
        }
        let mut free: Vec<&String> = state.nodes.iter().collect();
        let is_taken = |node: &String| {
            let mut places = state.groups.iter().map(|group| &group.place);
            places.any(|place| matches!(place, Place::On(own) if own == node))
        };
        free.retain(|node| !is_taken(node));
        free.sort_by_key(|node| !state.wanted.contains(*node));
        for (index, group) in state.groups.iter().enumerate() {
            if !group.runs() && group.removal != Removal::Emptied {
                next.extend(free.iter().map(|node| {
                    state.with(|state| state.groups[index].place = Place::On((*node).clone()))
                }));
            }
        }
        next
    }

    fn observe(&self, state: &State) -> Pool {
        let has_data =
            |group: &&Group| group.place != Place::Nowhere && group.removal != Removal::Emptied;
        let servers = state.groups.iter().filter(has_data).count().max(1);
        let volume = Volume {
            total: 1000,
            available: 1000_u64.saturating_sub((750 * self.needs / servers) as u64),
        };
        let of_class = |group: &Group, class: Class| ProcessGroup {
            id: format!("{}-{}", class.as_str(), group.id),
            class,
            place: group.place.clone(),
            removal: group.removal,
            volume: (class == Class::Storage && group.runs()).then_some(volume),
        };
        let groups = state.groups.iter();
        let (id, size, leaving) = state.announcement.clone();
        let mut pool = Pool {
            size,
            leaving,
            is_acknowledged: state.acknowledged == id,
            mode: "double".to_owned(),
            count: state.count,
            groups: groups
                .flat_map(|group| Class::ALL.map(|class| of_class(group, class)))
                .collect(),
        };
        (self.blindness)(&mut pool);
        pool
    }

    /// Lets a holder observe or write. Returns `None` if it has nothing to write.
    fn holder(&self, state: &State, index: usize) -> Option<State> {
        let mut next = state.clone();
        let Some(mut pending) = next.holders[index].take() else {
            next.holders[index] = Some(self.decide(state)?);
            return Some(next);
        };
        let (object, has_changed) = pending.writes.remove(0);
        if has_changed {
            return Some(next);
        }
        match (object, &pending.decision) {
            (Object::Hold, _) => next.hold = (pending.announcement, pending.released.clone()),
            (Object::Cluster, Decision::Resize { count, marks }) => {
                (next.count, next.acknowledged) = (*count, pending.announcement);
                for group in &mut next.groups {
                    if marks.contains(&format!("storage-{}", group.id)) {
                        group.removal = Removal::Marked;
                    }
                }
            }
            _ => next.budget = pending.budget,
        }
        next.touch(object);
        next.holders[index] = Some(pending).filter(|pending| !pending.writes.is_empty());
        Some(next)
    }

    fn decide(&self, state: &State) -> Option<Pending> {
        let pool = self.observe(state);
        let decision = pool.decide();
        let (announcement, _, leaving) = &state.announcement;
        let released = match &decision {
            Decision::Release { except } => leaving - except,
            Decision::Resize { .. } | Decision::Hold(_) => Nodes::new(),
        };
        let budget = pool.budgeted(Class::Storage, &decision);
        let writes = [
            (
                Object::Hold,
                state.hold != (*announcement, released.clone()),
            ),
            (Object::Budget, state.budget != budget),
            (Object::Cluster, matches!(decision, Decision::Resize { .. })),
        ];
        let writes = writes.into_iter().filter(|(_, differs)| *differs);
        let pending = Pending {
            announcement: *announcement,
            released,
            budget,
            decision,
            writes: writes.map(|(object, _)| (object, false)).collect(),
        };
        (!pending.writes.is_empty()).then_some(pending)
    }
}

/// The provider creates the missing nodes, announces the pool, and deletes the released nodes.
fn provider(state: &State) -> Checked<Vec<State>> {
    let (id, size, leaving) = &state.announcement;
    if !state.wanted.is_subset(&state.nodes) {
        let nodes = &state.nodes | &state.wanted;
        return Ok(vec![state.with(|state| state.nodes = nodes)]);
    }
    let surplus = &state.nodes - &state.wanted;
    if *size != state.wanted.len() || leaving & &state.nodes != surplus {
        let announcement = (id + 1, state.wanted.len(), surplus);
        return Ok(vec![state.with(|state| state.announcement = announcement)]);
    }
    let released = surplus.intersection(&state.hold.1);
    let delete = |node: &String| {
        let mut next = state.clone();
        next.nodes.remove(node);
        for group in &mut next.groups {
            if group.has_data_on(node) && !state.has_late_eviction {
                return Err("a node is deleted with its data");
            } else if group.place == Place::On(node.clone()) {
                group.place = Place::Left(node.clone());
            }
        }
        Ok(next)
    };
    let released = released.filter(|_| state.hold.0 == *id);
    released.map(delete).collect()
}

fn disturbances(bounds: &Resizing, state: &State) -> Vec<State> {
    let Some(left) = state.disturbances.checked_sub(1) else {
        return Vec::new();
    };
    let state = state.with(|state| state.disturbances = left);
    let pools = bounds.pools.iter().copied().map(nodes);
    let mut next: Vec<State> = pools
        .filter(|pool| *pool != state.wanted)
        .map(|pool| state.with(|state| state.wanted = pool))
        .collect();
    for (index, group) in state.groups.iter().enumerate() {
        if bounds.evicts
            && let Place::On(node) = &group.place
        {
            next.push(state.with(|state| {
                state.groups[index].place = Place::Left(node.clone());
                let pending = state.holders.iter().flatten();
                let mut released = pending
                    .map(|pending| &pending.released)
                    .chain([&state.hold.1]);
                state.has_late_eviction |= released.any(|nodes| !nodes.is_empty());
            }));
        }
    }
    next
}
