//! Announcements, the wait for the holder, and the checks that nothing leaves with its data.

use std::collections::BTreeMap;

use super::executor::{Executor, Outcome, RELEASE, require};
use crate::config::Holder;
use crate::holder::HELD;
use crate::machine::{Id, Machine, Operation};
use crate::properties::Property;
use crate::world::Group;

impl Executor {
    pub(super) fn announce(&mut self, pools: &BTreeMap<String, holds::Pool>) -> Outcome {
        self.wait_for_api()?;
        let size = |world: &crate::World| world.board.held_pool().map_or(0, |pool| pool.size);
        let before = size(&self.world);
        self.operate(Operation::Announce, None, |world| {
            world.board.announce(pools.clone());
        })?;
        let world = &self.world;
        let joined = world.count(|machine| machine.id.pool == HELD && machine.is_registered);
        Ok(Property::Holds.forbids(
            size(world) > before && size(world) as usize > joined && !world.had_fault,
            "a larger size is announced before its nodes have joined",
        )?)
    }

    pub(super) fn wait_for_holder(&mut self) -> Outcome {
        require(
            self.provider.config.holder == Some(Holder::Releases),
            RELEASE,
        )?;
        let before = self.world.board.clone();
        self.operate(Operation::Release, None, |world| world.board.release())?;
        Ok(Property::Holds.forbids(
            self.world.board == before,
            "the apply waits for the release of something that it has not announced",
        )?)
    }

    pub(super) fn check_release_of_machine(&self, id: Id) -> Outcome {
        let machine = self.machine(id)?;
        let is_surplus = id.index >= self.provider.config.nodes(id.pool).count;
        let is_successor = |other: &Machine| other.id.place() == id.place() && other.id != id;
        let moves = self.world.any(is_successor)
            && !(self.world).any(|other| is_successor(other) && other.zone == machine.zone);
        let leaves = id.is_named() && (is_surplus || (moves && !machine.is_overdue));
        let key = String::from_utf8_lossy(&id.in_cloud()).into_owned();
        self.check_release(leaves && id.pool == HELD, &key)
    }

    /// `next` is the group once a machine is detached from it.
    pub(super) fn check_release_of_group(&self, next: Group) -> Outcome {
        let mut groups = self.world.groups.iter();
        let shrinks = groups
            .any(|group| (group.pool, group.zone) == (HELD, next.zone) && group.size > next.size);
        let key = format!("{}/{}", HELD.as_str(), next.zone);
        self.check_release(shrinks && next.pool == HELD, &key)
    }

    fn check_release(&self, leaves: bool, key: &str) -> Outcome {
        Ok(Property::Holds.forbids(
            leaves && self.provider.config.holder.is_some() && !self.world.board.is_emptied(key),
            "a node leaves for good with the holder's data",
        )?)
    }
}
