//! How the database follows its pool of nodes: how many processes it has, which of them leave, and
//! which nodes the provider may delete. Start with [`Pool::decide`].
//!
//! The rules rely on fdb-kubernetes-operator v2.33.0. It adds process groups until each class has
//! as many unmarked ones as its count (`add_process_groups.go`). If a class has more, it chooses
//! those that leave (`choose_removals.go`). Nothing takes back a mark. It deletes the pod of a
//! marked group once the data has left (`remove_process_groups.go`).

use std::collections::BTreeSet;
use std::fmt;

use crate::capacity::{
    MAX_PERCENT_AFTER_SHRINK, NoRoom, Redundancy, TooFewNodes, Volume, check_shrink,
};

/// A class of processes. Each node runs one process of each.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[expect(missing_docs, reason = "they are FoundationDB's")]
pub enum Class {
    Storage,
    Log,
    Stateless,
}

impl Class {
    /// All classes.
    pub const ALL: [Self; 3] = [Self::Storage, Self::Log, Self::Stateless];

    /// Returns the operator's name for it.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Storage => "storage",
            Self::Log => "log",
            Self::Stateless => "stateless",
        }
    }
}

/// Where the pod of a process group is. Each name is that of a Node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Place {
    /// It has never had a node.
    Nowhere,
    /// It is bound to this node.
    On(String),
    /// It has no node now, and last ran on this one.
    Left(String),
}

/// How far the removal of a process group is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Removal {
    /// It stays.
    Unmarked,
    /// It leaves, and may still have data.
    Marked,
    /// Its data has left, and its pod is deleted. A node that hangs never ends that pod.
    Emptied,
}

/// One process with its pod and its volume.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "see the types")]
pub struct ProcessGroup {
    pub id: String,
    pub class: Class,
    pub place: Place,
    pub removal: Removal,
    /// What it reports, if it is a storage server that answers.
    pub volume: Option<Volume>,
}

/// The database and what the provider has announced for its pool.
#[derive(Clone, Debug)]
pub struct Pool {
    /// The announced number of nodes, without the leaving ones.
    pub size: usize,
    /// The nodes that leave for good.
    pub leaving: BTreeSet<String>,
    /// Whether the `FoundationDBCluster` names this announcement as the last one that was followed.
    pub is_acknowledged: bool,
    /// The redundancy mode.
    pub mode: String,
    /// The number of processes that each class should have.
    pub count: usize,
    /// All process groups.
    pub groups: Vec<ProcessGroup>,
}

/// What the holder does next. It first answers the provider, and then sets the budgets.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Decision {
    /// It releases no node, writes the change, and acknowledges the announcement. That is one
    /// patch, which fails if the `FoundationDBCluster` has changed.
    Resize {
        /// The new count of each class.
        count: usize,
        /// The IDs of further process groups to remove.
        marks: BTreeSet<String>,
    },
    /// It releases no node.
    Hold(Obstacle),
    /// It releases the leaving nodes that are empty.
    Release {
        /// The leaving nodes that it still holds.
        except: BTreeSet<String>,
    },
}

/// Why no node may leave. Each text is the ID of a process group.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Obstacle {
    /// The redundancy mode does not work on the announced number of nodes.
    TooFewNodes(TooFewNodes),
    /// The data would fill this percentage of the remaining volumes.
    NoRoom(u64),
    /// More nodes keep their processes than were announced.
    UnannouncedNodes,
    /// The operator still removes this group, which is on no leaving node.
    EarlierRemoval(String),
    /// The pod of this group has no node.
    Unscheduled(String),
    /// Not all storage servers that stay report their free space.
    UnknownRoom,
    /// The operator has not created all process groups yet.
    Growing,
}

impl Obstacle {
    /// Whether it stays until a person changes something.
    pub fn is_refusal(&self) -> bool {
        matches!(self, Self::TooFewNodes(_) | Self::NoRoom(_))
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooFewNodes(problem) => problem.fmt(f),
            Self::NoRoom(percent) => write!(
                f,
                "the data would fill {percent}% of the remaining volumes, and the limit is \
                 {MAX_PERCENT_AFTER_SHRINK}%. Revert the change of the pool. To shrink later, \
                 first raise `database.volume_size`, and apply that alone."
            ),
            Self::UnannouncedNodes => f.write_str(
                "more nodes run the database than the pool keeps. Remove the label \
                 `inferadb.com/pool=database` from nodes that are not in the pool, and drain them.",
            ),
            Self::EarlierRemoval(id) => write!(f, "the operator first finishes removing {id}."),
            Self::Unscheduled(id) => write!(
                f,
                "the pod of {id} has no node. If that lasts, revert the change of the pool, and \
                 repair the database first."
            ),
            Self::UnknownRoom => f.write_str(
                "not all remaining storage servers report their free space. If that lasts, revert \
                 the change of the pool, and repair the database first.",
            ),
            Self::Growing => f.write_str("the operator first adds processes."),
        }
    }
}

impl ProcessGroup {
    fn node(&self) -> Option<&String> {
        match &self.place {
            Place::Nowhere => None,
            Place::On(node) | Place::Left(node) => Some(node),
        }
    }

    fn is_scheduled(&self) -> bool {
        matches!(self.place, Place::On(_))
    }
}

impl Pool {
    /// Decides the next step.
    ///
    /// A release needs the acknowledgement, because an agent can pause between its observation and
    /// its patch. For example, an agent sees a reverted shrink, and is about to add processes.
    /// Meanwhile, the shrink is applied again, and another agent releases the empty node. The late
    /// patch would start processes on a node that is being deleted. The acknowledgement has changed
    /// the `FoundationDBCluster`, so that patch fails.
    pub fn decide(&self) -> Decision {
        let marks = match self.choose_marks() {
            Ok(marks) => marks,
            Err(obstacle) => return Decision::Hold(obstacle),
        };
        let count = self.next_count();
        if count != self.count || !marks.is_empty() || !self.is_acknowledged {
            let marks = marks.iter().map(|group| group.id.clone()).collect();
            return Decision::Resize { count, marks };
        }
        self.check_settled().map_or_else(Decision::Hold, |()| {
            let used = self.in_use().filter(|group| self.is_leaving(group));
            let except = used.filter_map(ProcessGroup::node).cloned().collect();
            Decision::Release { except }
        })
    }

    /// Returns how many processes of a class can run before or after a decision.
    ///
    /// A budget has a fixed minimum, so each process that it does not expect allows another
    /// eviction. For example, four storage servers run until the data has left one of them. A
    /// budget for three would let two nodes drain at once.
    pub fn budgeted(&self, class: Class, decision: &Decision) -> usize {
        let of_class = || self.groups.iter().filter(|group| group.class == class);
        let marked = of_class().filter(|group| group.removal == Removal::Marked);
        let after = match decision {
            Decision::Resize { count, marks } => {
                count + of_class().filter(|group| marks.contains(&group.id)).count()
            }
            Decision::Hold(_) | Decision::Release { .. } => 0,
        };
        self.count.max(after) + marked.count()
    }

    /// A node that is being emptied has no place for a new process. After a reverted shrink, pods
    /// that wait for that place would count as missing, and slow down the operator's exclusions.
    fn next_count(&self) -> usize {
        let emptying = self.emptying_staying_nodes();
        let occupied: BTreeSet<_> = emptying.map(ProcessGroup::node).collect();
        let usable = self.size.saturating_sub(occupied.len());
        usable.max(self.count).min(self.size)
    }

    /// Returns the groups to mark, so that no class has more unmarked groups than the pool's size.
    ///
    /// Otherwise, the operator would choose among all groups, and not those on the leaving nodes.
    /// A volume stays in its zone, so the pod of a deleted node might never find another node. A
    /// group without a node only leaves if all remaining nodes have a process of its class.
    /// Until then, its own node may just be rebooting.
    fn choose_marks(&self) -> Result<Vec<&ProcessGroup>, Obstacle> {
        if self.size < self.count {
            Redundancy::from_name(&self.mode)
                .ok_or_else(|| TooFewNodes {
                    mode: self.mode.clone(),
                    needed: "its previous value",
                })
                .and_then(|mode| mode.check_nodes(self.size))
                .map_err(Obstacle::TooFewNodes)?;
        }
        let mut marks = Vec::new();
        for class in Class::ALL {
            let (leaving, others): (Vec<_>, Vec<_>) =
                (self.unmarked(class)).partition(|group| self.is_leaving(group));
            let has_surplus = others.len() > self.size;
            let (staying, unscheduled): (Vec<_>, Vec<_>) =
                others.into_iter().partition(|group| group.is_scheduled());
            if staying.len() > self.size {
                return Err(Obstacle::UnannouncedNodes);
            } else if staying.len() == self.size {
                marks.extend(unscheduled);
            } else if let Some(group) = unscheduled.first()
                && (has_surplus || !leaving.is_empty())
            {
                return Err(Obstacle::Unscheduled(group.id.clone()));
            }
            marks.extend(leaving);
        }
        let has_data = |group: &&ProcessGroup| group.node().is_some();
        if marks.iter().any(has_data) {
            self.check_room(&marks)?;
        }
        Ok(marks)
    }

    /// Fails unless the data fits on the storage servers that stay, and all of those can take it.
    ///
    /// FoundationDB refuses an exclusion that does not fit, but only after the mark, which stays for
    /// good. For example, four volumes are 70% full. Three would be 93% full, so the operator would
    /// never finish, even after a revert.
    fn check_room(&self, marks: &[&ProcessGroup]) -> Result<(), Obstacle> {
        if let Some(group) = self.emptying_staying_nodes().next() {
            return Err(Obstacle::EarlierRemoval(group.id.clone()));
        }
        let servers = || (self.unmarked(Class::Storage)).filter(|group| group.node().is_some());
        let is_marked = |group: &ProcessGroup| marks.iter().any(|mark| mark.id == group.id);
        if !servers().all(|group| group.volume.is_some() || is_marked(group)) {
            return Err(Obstacle::UnknownRoom);
        }
        let volumes: Vec<Volume> = self.in_use().filter_map(|group| group.volume).collect();
        let before = servers().count();
        match check_shrink(&volumes, before, self.size) {
            Ok(()) => Ok(()),
            Err(NoRoom::Needs { percent }) => Err(Obstacle::NoRoom(percent)),
            // New servers take the place of the leaving ones.
            Err(NoRoom::Unknown) if self.size >= before => Ok(()),
            Err(NoRoom::Unknown) => Err(Obstacle::UnknownRoom),
        }
    }

    /// Fails while a pod is still to be scheduled. A leaving node is not cordoned before its
    /// release, so that pod could start on the node that was just emptied, and get data there.
    fn check_settled(&self) -> Result<(), Obstacle> {
        if let Some(group) = self.in_use().find(|group| !group.is_scheduled()) {
            return Err(match group.removal {
                Removal::Unmarked => Obstacle::Unscheduled(group.id.clone()),
                _ => Obstacle::EarlierRemoval(group.id.clone()),
            });
        }
        let is_complete = |class| self.unmarked(class).count() == self.size;
        match self.emptying_staying_nodes().next() {
            _ if Class::ALL.into_iter().all(is_complete) => Ok(()),
            Some(group) => Err(Obstacle::EarlierRemoval(group.id.clone())),
            None => Err(Obstacle::Growing),
        }
    }

    fn is_leaving(&self, group: &ProcessGroup) -> bool {
        group.node().is_some_and(|node| self.leaving.contains(node))
    }

    fn in_use(&self) -> impl Iterator<Item = &ProcessGroup> {
        let groups = self.groups.iter();
        groups.filter(|group| group.removal != Removal::Emptied)
    }

    fn unmarked(&self, class: Class) -> impl Iterator<Item = &ProcessGroup> {
        let groups = self.groups.iter();
        groups.filter(move |group| group.class == class && group.removal == Removal::Unmarked)
    }

    fn emptying_staying_nodes(&self) -> impl Iterator<Item = &ProcessGroup> {
        self.groups.iter().filter(|group| {
            group.removal == Removal::Marked && group.is_scheduled() && !self.is_leaving(group)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each word of `groups` is a group of each class: `a` runs on that node, `a?` does not answer,
    /// `(a)` has left it, and `-` has never had one. `!` follows a marked group, and `.` an emptied one.
    fn pool(count: usize, groups: &str, size: usize, leaving: &str) -> Pool {
        let group = |class: Class, word: &str| {
            let node = word.trim_matches(|sign: char| !sign.is_alphabetic());
            let place = match word.as_bytes()[0] {
                b'-' => Place::Nowhere,
                b'(' => Place::Left(node.to_owned()),
                _ => Place::On(node.to_owned()),
            };
            let answers = matches!(place, Place::On(_)) && !word.contains('?');
            let (total, available) = (100, 50);
            ProcessGroup {
                id: format!("{}-{word}", class.as_str()),
                class,
                removal: match word.as_bytes()[word.len() - 1] {
                    b'!' => Removal::Marked,
                    b'.' => Removal::Emptied,
                    _ => Removal::Unmarked,
                },
                volume: (answers && class == Class::Storage).then_some(Volume { total, available }),
                place,
            }
        };
        let words = groups.split_whitespace();
        let groups = words.flat_map(|word| Class::ALL.map(|class| group(class, word)));
        Pool {
            size,
            leaving: leaving.split_whitespace().map(str::to_owned).collect(),
            is_acknowledged: true,
            mode: "double".to_owned(),
            count,
            groups: groups.collect(),
        }
    }

    fn resize(count: usize, words: &str) -> Decision {
        let ids = |word| Class::ALL.map(|class| format!("{}-{word}", class.as_str()));
        let marks = words.split_whitespace().flat_map(ids).collect();
        Decision::Resize { count, marks }
    }

    fn release(except: &str) -> Decision {
        let except = except.split_whitespace().map(str::to_owned).collect();
        Decision::Release { except }
    }

    #[test]
    fn the_processes_follow_the_announcement() {
        for (pool, expected, budgeted) in [
            (pool(3, "a b c", 3, ""), release(""), 3),
            (pool(3, "a b c", 4, ""), resize(4, ""), 4),
            (pool(4, "a b c d", 3, "d"), resize(3, "d"), 4),
            (pool(3, "a b c d!", 3, "d"), release("d"), 4),
            (pool(3, "a b c d. e!", 3, "d e"), release("e"), 4),
            // After a revert, the node is emptied first.
            (pool(3, "a b c d.", 4, ""), resize(4, ""), 4),
            // The leaving node hangs, is drained, or is lost.
            (pool(4, "a b c d?", 3, "d"), resize(3, "d?"), 4),
            (pool(4, "a b c (d)", 3, "d"), resize(3, "(d)"), 4),
            (pool(4, "a b c (d)", 3, ""), resize(3, "(d)"), 4),
            // The database was created for more nodes than the pool has.
            (pool(4, "a? b? c? -", 3, ""), resize(3, "-"), 4),
            // A node in another zone replaces one.
            (pool(3, "a b c", 3, "c"), resize(3, "c"), 4),
            (pool(3, "a b c?", 3, "c"), resize(3, "c?"), 4),
        ] {
            assert_eq!(pool.decide(), expected, "{pool:?}");
            assert_eq!(pool.budgeted(Class::Log, &expected), budgeted, "{pool:?}");
        }
    }

    #[test]
    fn nothing_is_marked_or_released_beside_an_obstacle() {
        use Obstacle::{EarlierRemoval, Growing, UnannouncedNodes, UnknownRoom, Unscheduled};
        let id = |word| format!("storage-{word}");
        for (pool, expected) in [
            (pool(4, "a b c d", 3, ""), UnannouncedNodes),
            (pool(4, "a b? c d", 3, "d"), UnknownRoom),
            (pool(4, "a (b) c d", 3, "d"), Unscheduled(id("(b)"))),
            (pool(4, "a (b) c (d)", 3, ""), Unscheduled(id("(b)"))),
            (pool(3, "a (b) c d.", 3, "d"), Unscheduled(id("(b)"))),
            (pool(3, "a b c d!", 4, ""), EarlierRemoval(id("d!"))),
            (pool(3, "a b c! d", 3, "d"), EarlierRemoval(id("c!"))),
            (pool(3, "a b c.", 3, "c"), Growing),
        ] {
            assert!(!expected.is_refusal());
            assert_eq!(pool.decide(), Decision::Hold(expected), "{pool:?}");
        }
    }

    #[test]
    fn a_pool_that_cannot_work_is_refused() {
        for (pool, reason) in [
            (pool(3, "a b c", 2, "c"), "at least 3"),
            (pool(3, "a b c", 0, "a b c"), "at least 3"),
            (pool(5, "a b c d e", 3, "d e"), "would fill 84%"),
        ] {
            let Decision::Hold(obstacle) = pool.decide() else {
                panic!("{pool:?}");
            };
            assert!(obstacle.is_refusal() && obstacle.to_string().contains(reason));
        }
    }

    #[test]
    fn the_last_process_of_any_class_holds_its_node() {
        for class in Class::ALL {
            let mut pool = pool(3, "a b c d!", 3, "d");
            let stays = |group: &ProcessGroup| group.removal == Removal::Unmarked;
            pool.groups
                .retain(|group| stays(group) || group.class == class);
            assert_eq!(pool.decide(), release("d"));
        }
    }
}
