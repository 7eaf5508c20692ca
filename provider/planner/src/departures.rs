//! What leaves the worker pools for good, and who holds it.
//!
//! A replacement in the same zone is no departure: its pods and their volumes find the new node.

use std::collections::{BTreeMap, BTreeSet};

use holds::{Hold, Leaving};

use crate::observation::{Group, Holds, Machine};
use crate::spec::PoolName;
use crate::step::{Action, Removal, Step};
use crate::view::View;

/// Why a hold keeps a step from beginning.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Objection {
    /// The holder has not seen the announcement yet.
    Unanswered,
    /// The holder needs time, for this reason.
    Waits(String),
    /// The holder will not release the nodes, for this reason.
    Refuses(String),
    /// The hold cannot be read, for this reason. It holds everything.
    Unreadable(String),
    /// The pool says that it has a holder, and no hold names the pool. The objection has the pool's
    /// name. For example, one apply shrinks a database and brings the release with its holder.
    Missing,
}

/// Objections by the name of their hold.
pub type Objections = BTreeMap<String, Objection>;

impl Holds {
    /// Returns the objections to a destroy of the cluster.
    pub fn of_cluster(&self) -> Objections {
        self.objections(|hold| hold.cluster.clone().map(Objection::Refuses))
    }

    /// Returns the objections to the departures with these keys.
    fn of_pool(&self, pool: &str, keys: &BTreeSet<String>) -> Objections {
        let id = self.announcement.as_ref().map(|current| &current.id);
        self.objections(|hold| {
            let Some((id, answer)) = id.and_then(|id| Some((id, hold.answer_to(id)?))) else {
                return hold.pools.contains(pool).then_some(Objection::Unanswered);
            };
            let objection = if answer.refused {
                Objection::Refuses
            } else {
                Objection::Waits
            };
            let is_held = keys.iter().any(|key| hold.holds(id, pool, key));
            is_held.then(|| objection(answer.reason.clone()))
        })
    }

    fn objections(&self, of: impl Fn(&Hold) -> Option<Objection>) -> Objections {
        let objection = |hold: &Result<Hold, String>| match hold {
            Ok(hold) => of(hold),
            Err(problem) => Some(Objection::Unreadable(problem.clone())),
        };
        let holders = self.holders.iter();
        holders
            .filter_map(|(name, hold)| Some((name.clone(), objection(hold)?)))
            .collect()
    }
}

/// Returns the key of a group in an announcement. That of a machine is its ID.
pub(crate) fn group_key(pool: &str, zone: &str) -> String {
    format!("{pool}/{zone}")
}

impl<'a> View<'a> {
    /// Returns the machines of a pool that get no successor in their zone, and why they go.
    ///
    /// A machine that moves to another zone counts only once its successor exists. Before that, a
    /// holder would have no room for the machine's data.
    fn departing_machines(&self, pool: &str) -> impl Iterator<Item = (&'a Machine, Removal)> {
        self.going().filter(move |(machine, reason)| {
            let moves = || {
                self.machine_of(&machine.node)
                    .is_some_and(|successor| successor.zone != machine.zone)
            };
            matches!(&machine.node.pool, PoolName::Workers(name) if name == pool)
                && (*reason == Removal::Surplus || moves())
        })
    }

    /// Returns the groups of a pool that lose nodes without a replacement.
    fn shrinking_groups(&self, pool: &str) -> impl Iterator<Item = &'a Group> {
        self.observed.groups.iter().filter(move |group| {
            group.pool == pool
                && match self.spec.limits(pool, &group.zone) {
                    Some(limits) => group.size > limits.max,
                    None => group.size > 0 || !group.nodes.is_empty(),
                }
        })
    }

    /// Returns all that leaves a pool for good, by its key in an announcement.
    pub(crate) fn departures(&self, pool: &str) -> BTreeMap<String, Leaving> {
        let machines = self.departing_machines(pool).map(|(machine, _)| {
            let node = Leaving::Node {
                name: machine.node.to_string(),
                kubernetes_name: machine.kubernetes_name.clone(),
            };
            (machine.id.0.clone(), node)
        });
        let groups = self.shrinking_groups(pool).map(|group| {
            let zone = group.zone.clone();
            (group_key(pool, &zone), Leaving::Group { zone })
        });
        machines.chain(groups).collect()
    }

    /// Returns the pool from which a step takes something for good, and the keys that a holder has
    /// to release first.
    ///
    /// The replacement of a failed machine needs no release, even if it moves to another zone. The
    /// machine's data is out of reach already, and the holder may be waiting for this very repair.
    pub(crate) fn taken_by(&self, step: &Step) -> Option<(String, BTreeSet<String>)> {
        let of_groups = |pool: &String, is_specified: bool| {
            let groups = self
                .shrinking_groups(pool)
                .filter(|group| self.spec.limits(pool, &group.zone).is_some() == is_specified);
            let keys = groups.map(|group| group_key(pool, &group.zone));
            (pool.clone(), keys.collect())
        };
        let (pool, keys): (String, BTreeSet<String>) = match step {
            Step::Nodes {
                action: Action::Remove(_),
                targets,
                ..
            } => {
                let PoolName::Workers(pool) = &targets.first()?.node.pool else {
                    return None;
                };
                let taken = self.departing_machines(pool).filter(|(machine, reason)| {
                    let has_failed = machine.is_unhealthy && !machine.is_ready;
                    (*reason == Removal::Surplus || !has_failed)
                        && targets.iter().any(|target| target.id == machine.id)
                });
                let keys = taken.map(|(machine, _)| machine.id.0.clone());
                (pool.clone(), keys.collect())
            }
            Step::RollGroups { pool, .. } => of_groups(pool, true),
            Step::RemoveGroups { pool, .. } => of_groups(pool, false),
            _ => return None,
        };
        (!keys.is_empty()).then_some((pool, keys))
    }

    /// Returns the holds that keep a step from beginning, by name.
    pub(crate) fn objections_to(&self, step: &Step) -> Objections {
        let Some(holds) = &self.observed.holds else {
            return BTreeMap::new();
        };
        let Some((pool, keys)) = self.taken_by(step) else {
            return BTreeMap::new();
        };
        let may_name_pool = |hold: &Result<Hold, String>| {
            hold.as_ref()
                .map_or(true, |hold| hold.pools.contains(&pool))
        };
        if self.observed.pools_with_holder.contains(&pool)
            && !holds.holders.values().any(may_name_pool)
        {
            return BTreeMap::from([(pool, Objection::Missing)]);
        }
        holds.of_pool(&pool, &keys)
    }
}
