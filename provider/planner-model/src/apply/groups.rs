//! The steps for autoscaling pools.

use std::collections::BTreeMap;

use planner::{Limits, Trust};

use super::executor::{Executor, Outcome, Stop};
use crate::config::{Config, Pool};
use crate::machine::{Id, Machine, Operation, Template};
use crate::properties::Property;
use crate::world::{Group, World};

fn put(world: &mut World, group: Group) {
    world
        .groups
        .retain(|other| (other.pool, other.zone) != (group.pool, group.zone));
    world.groups.push(group);
    world.groups.sort_by_key(|group| (group.pool, group.zone));
    world
        .machines
        .iter_mut()
        .filter(|machine| group.has(machine))
        .for_each(|machine| machine.is_target = group.is_target);
}

impl Executor {
    fn group(&self, pool: Pool, zone: &str) -> Option<Group> {
        self.world
            .groups
            .iter()
            .find(|group| group.pool == pool && zone.starts_with(group.zone))
            .copied()
    }

    pub(super) fn apply_groups(
        &mut self,
        pool: &str,
        sizes: &BTreeMap<String, u32>,
        trust: Trust,
    ) -> Outcome {
        let pool = Pool::named(pool);
        let config = self.provider.config;
        let takes_over =
            self.world
                .groups
                .iter()
                .any(|group| config.limits(group.pool, group.zone).is_none())
                || self.world.named().any(|it| {
                    !it.is_control_plane() && it.id.index >= config.nodes(it.id.pool).count
                });
        let had_groups = |old: Config| {
            old.autoscales && old.main_pool == pool && old.workers.zones == config.workers.zones
        };
        let mut waits = takes_over || !self.world.applied.is_some_and(had_groups);
        for (zone, size) in sizes {
            let old = self.group(pool, zone);
            let zone = zone.parse().unwrap_or_default();
            let Some(limits) = config.limits(pool, zone) else {
                continue;
            };
            let template = self.provider.template(pool, trust);
            let old_size = match old {
                Some(old) => self.reattach(old, template, limits)?,
                None => 0,
            };
            let group = Group {
                pool,
                zone,
                size: old_size.max(*size),
                limits,
                template,
                is_target: config.ingress,
            };
            waits |= old.is_none_or(|old| old.size < *size || old.template != template);
            if old != Some(group) {
                self.operate(Operation::ChangeGroup, None, |world| put(world, group))?;
            }
        }
        self.provider.has_applied_groups = true;
        if waits {
            self.wait_for_groups(pool)
        } else {
            Ok(())
        }
    }

    /// Returns detached machines that fit to their group. Returns its size.
    fn reattach(
        &mut self,
        mut group: Group,
        template: Template,
        limits: Limits,
    ) -> Result<u32, Stop> {
        let place = (group.pool, group.zone);
        let fits = |it: &Machine| {
            !it.id.is_named() && (it.id.pool, it.zone) == place && it.template() == template
        };
        while self.provider.config.reattaches_machines
            && self.world.count(|it| fits(it) && !it.is_detached) < limits.max as usize
            && let Some(machine) = self
                .world
                .machines
                .iter()
                .find(|it| fits(it) && it.is_detached && it.is_ready())
        {
            let id = machine.id;
            self.change(Operation::Uncordon, id, |it| it.is_cordoned = false)?;
            group.size += 1;
            self.operate(Operation::Attach, Some(id), |world| {
                world.update(id, |it| it.is_detached = false);
                put(world, group);
            })?;
        }
        Ok(group.size)
    }

    /// Outdated nodes that are not ready are detached, so that others replace them.
    fn wait_for_groups(&mut self, pool: Pool) -> Outcome {
        let mut groups = self.world.groups.clone();
        groups.retain(|group| {
            group.pool == pool && self.provider.config.limits(pool, group.zone).is_some()
        });
        for group in &groups {
            while let Some(broken) = self
                .world
                .machines
                .iter()
                .find(|it| group.has(it) && !it.is_ready() && it.template() != group.template)
            {
                self.detach(broken.id, *group)?;
            }
        }
        self.wait("the nodes of a group", None, |world| {
            groups.iter().all(|group| {
                world.count(|it| group.has(it) && it.is_ready()) >= group.size as usize
            })
        })
    }

    pub(super) fn roll_groups(&mut self, pool: &str, trust: Trust) -> Outcome {
        let pool = Pool::named(pool);
        let config = self.provider.config;
        let template = self.provider.template(pool, trust);
        loop {
            self.wait_for_groups(pool)?;
            self.remove_detached(pool)?;
            let groups =
                self.world.groups.iter().filter(|group| {
                    group.pool == pool && config.limits(pool, group.zone).is_some()
                });
            let members = groups.flat_map(|group| {
                self.world
                    .machines
                    .iter()
                    .filter(|it| group.has(it))
                    .map(|it| (*group, *it))
            });
            let next = members
                .filter(|(group, machine)| {
                    group.size > group.limits.max || machine.template() != template
                })
                .min_by_key(|(_, machine)| machine.template() == template);
            let Some((group, machine)) = next else {
                return Ok(());
            };
            Property::Convergence.forbids(
                group.template != template,
                "a group is rolled that launches outdated nodes",
            )?;
            self.detach(
                machine.id,
                Group {
                    size: group.size - u32::from(group.size > group.limits.max),
                    ..group
                },
            )?;
        }
    }

    pub(super) fn remove_groups(&mut self, pool: &str, zones: &[String]) -> Outcome {
        let pool = Pool::named(pool);
        self.remove_detached(pool)?;
        for zone in zones {
            let Some(mut group) = self.group(pool, zone) else {
                continue;
            };
            let ids: Vec<Id> = self
                .world
                .machines
                .iter()
                .filter(|machine| group.has(machine))
                .map(|it| it.id)
                .collect();
            group.limits = Limits {
                min: 0,
                ..group.limits
            };
            group.size = u32::try_from(ids.len()).unwrap_or(0);
            self.operate(Operation::ChangeGroup, None, |world| put(world, group))?;
            for id in ids {
                group.size -= 1;
                self.detach(id, group)?;
                self.remove(id)?;
            }
            self.operate(Operation::ChangeGroup, None, |world| {
                world.groups.retain(|other| *other != group);
            })?;
        }
        Ok(())
    }

    fn detach(&mut self, id: Id, group: Group) -> Outcome {
        self.check_release_of_group(group)?;
        self.operate(Operation::Detach, Some(id), |world| {
            world.update(id, |machine| {
                machine.is_detached = true;
                machine.is_target = false;
            });
            put(world, group);
        })
    }

    fn remove_detached(&mut self, pool: Pool) -> Outcome {
        while let Some(machine) = self
            .world
            .machines
            .iter()
            .find(|machine| machine.id.pool == pool && machine.is_detached)
        {
            self.remove(machine.id)?;
        }
        Ok(())
    }
}
