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

/// Applies the pools that get more nodes, so that they need not wait for a drain.
///
/// Groups launch the specified kubelet, and Kubernetes does not support a kubelet that is newer
/// than an API server. So the rule passes until the API servers are upgraded. For example, one
/// apply raises a pool's minimum, and upgrades Kubernetes from 1.35 to 1.36. The pool only grows
/// once all API servers run 1.36.
pub(super) fn grow(view: &View<'_>) -> Rule {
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
/// room. For example, the autoscaler has grown a pool to ten nodes, and the user renames it. With a
/// minimum of one, the new pool would get one node for the pods of ten.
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

/// Returns how many nodes a pool takes over.
///
/// These are the pool's own named nodes, and the nodes of each pool that may have been renamed to
/// it. A number that is too high does no harm, because the autoscaler removes spare nodes.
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

/// Replaces the outdated nodes of a pool's groups, and deletes their surplus and detached machines.
///
/// The nodes of a group are never updated in place. A roll detaches an old machine, waits for its
/// replacement, and only then drains it, so the pool keeps its capacity. A detached machine counts
/// as a difference of its own. For example, an apply is killed after it has detached the last old
/// machine. The group then looks current, and the old machine would otherwise run forever.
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

/// Drains and deletes the groups that the spec no longer has, one pool at a time.
///
/// If a whole pool goes, the rule first waits for the named workers of the other pools. Otherwise,
/// its pods could be evicted with nowhere to run. For example, the user replaces a spot pool with a
/// pool of three named workers. The spot nodes stay until all three take pods.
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
