//! Spot and autoscaling pools.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow::{Break, Continue};

use super::guards::Rule;
use crate::observation::Group;
use crate::refusal::Refusal;
use crate::spec::{GroupPool, PoolName};
use crate::step::{Removal, Step};
use crate::view::View;

fn group<'a>(view: &View<'a>, pool: &str, zone: &str) -> Option<&'a Group> {
    view.observed
        .groups
        .iter()
        .find(|group| group.pool == pool && group.zone == zone)
}

pub(super) fn apply(view: &View<'_>) -> Rule {
    apply_if(view, |_, _| true)
}

/// Applies the pools that get more nodes.
pub(super) fn grow(view: &View<'_>) -> Rule {
    // Groups launch the specified kubelet. It must not be newer than an API server, which
    // Kubernetes does not support.
    if view
        .oldest_api_server()
        .is_some_and(|(_, oldest)| *oldest < view.spec.kubernetes)
    {
        return Continue(());
    }
    apply_if(view, |name, pool| {
        sizes(view, name, pool).iter().any(|(zone, size)| {
            let max = pool.zones.get(zone).map_or(0, |limits| limits.max);
            group(view, name, zone).is_none_or(|group| group.size < *size || group.max < max)
        })
    })
}

fn apply_if(view: &View<'_>, condition: impl Fn(&str, &GroupPool) -> bool) -> Rule {
    let trust = view.rotation.trust_of_workers();
    for (name, pool) in &view.spec.group_pools {
        // Without a zone, the pool would get no group, and the apply would succeed without its
        // nodes.
        if pool.zones.is_empty() {
            return Break(Err(Refusal::NoZone(PoolName::Workers(name.clone()))));
        }
        let is_current = |group: &Group| !group.has_other_settings && group.launches == Some(trust);
        if !pool
            .zones
            .keys()
            .all(|zone| group(view, name, zone).is_some_and(is_current))
            && condition(name, pool)
        {
            return Break(Ok(Step::ApplyGroups {
                pool: name.clone(),
                sizes: sizes(view, name, pool),
                trust,
            }));
        }
    }
    Continue(())
}

/// Returns the size of each group. Together, they have as many nodes as the pool has now or takes
/// over, within the limits.
///
/// If the groups started at their minimum, the pods of the nodes that they replace would have no
/// room.
fn sizes(view: &View<'_>, name: &str, pool: &GroupPool) -> BTreeMap<String, u32> {
    let own = view
        .observed
        .groups
        .iter()
        .filter(|group| group.pool == name)
        .map(|group| group.size)
        .reduce(|a, b| a + b);
    let is_new = own.is_none() || !view.observed.applied_pools.contains(name);
    let total =
        own.unwrap_or(0)
            .max(inherited(view, name))
            .max(if is_new { pool.initial_size } else { 0 });
    let size = |zone: &str| group(view, name, zone).map_or(0, |group| group.size);
    let mut sizes: Vec<_> = pool
        .zones
        .iter()
        .map(|(zone, limits)| (zone, size(zone).max(limits.min).min(limits.max), limits.max))
        .collect();
    for _ in sizes.iter().map(|(_, size, _)| size).sum()..total {
        if let Some((_, size, _)) = sizes
            .iter_mut()
            .filter(|(_, size, max)| size < max)
            .min_by_key(|(_, size, _)| *size)
        {
            *size += 1;
        }
    }
    sizes
        .into_iter()
        .map(|(zone, size, _)| (zone.clone(), size))
        .collect()
}

/// Returns how many nodes a pool takes over: its own named nodes, and those of the pools that it
/// may be a new name for. Too many do no harm, because the autoscaler removes them.
fn inherited(view: &View<'_>, name: &str) -> u32 {
    let applied = &view.observed.applied_pools;
    let is_predecessor = |pool: &str| {
        let stays = view.spec.group_pools.contains_key(pool)
            || view
                .spec
                .pools
                .contains_key(&PoolName::Workers(pool.to_owned()));
        // A pool that exists but was never applied is left from an interrupted rename that is being
        // reverted. Its nodes may already run this pool's pods.
        !stays && (!applied.contains(name) || !applied.contains(pool))
    };
    let named = view
        .going_as(Removal::Surplus)
        .map(|machine| match &machine.node.pool {
            PoolName::Workers(pool) => u32::from(pool == name || is_predecessor(pool)),
            PoolName::ControlPlane => 0,
        });
    named
        .chain(
            view.observed
                .groups
                .iter()
                .filter(|group| is_predecessor(&group.pool))
                .map(|group| group.size),
        )
        .sum()
}

pub(super) fn roll(view: &View<'_>) -> Rule {
    let trust = view.rotation.trust_of_workers();
    for (name, pool) in &view.spec.group_pools {
        let mut groups = pool
            .zones
            .iter()
            .filter_map(|(zone, limits)| Some((group(view, name, zone)?, limits)));
        let differs = groups.any(|(group, limits)| {
            group.size > limits.max || group.nodes.iter().any(|node| *node != Some(trust))
        });
        if differs || view.observed.detached.contains(name) {
            return Break(Ok(Step::RollGroups {
                pool: name.clone(),
                trust,
            }));
        }
    }
    Continue(())
}

pub(super) fn remove(view: &View<'_>) -> Rule {
    let surplus = || {
        view.observed
            .groups
            .iter()
            .filter(|group| view.spec.limits(&group.pool, &group.zone).is_none())
    };
    let pools: BTreeSet<&String> = surplus()
        .map(|group| &group.pool)
        .chain(&view.observed.detached)
        .collect();
    let Some(pool) = pools.first().copied() else {
        return Continue(());
    };
    // The whole pool goes. Without the wait, its pods could be evicted with nowhere to run.
    if !view.spec.group_pools.contains_key(pool) {
        view.wait_for_capacity(&PoolName::Workers(pool.clone()))?;
    }
    let zones = surplus()
        .filter(|group| group.pool == *pool)
        .map(|group| group.zone.clone())
        .collect();
    Break(Ok(Step::RemoveGroups {
        pool: pool.clone(),
        zones,
    }))
}
