//! Creates, updates and deletes the groups of a pool.

use std::collections::BTreeMap;

use clouds::{GroupSize, GroupSpec};
use futures_util::future::try_join_all;
use planner::Trust;
use tf_provider::Diagnostics;

use super::pool::PoolGroups;
use crate::cluster::execute::run::Context;
use crate::cluster::execute::steps::load_balancers::wait_for_others;
use crate::diagnostics;

/// Gives each group its settings, and at least this many nodes.
pub(crate) async fn apply_groups(
    cx: &Context<'_>,
    pool: &str,
    sizes: &BTreeMap<String, u32>,
    trust: Trust,
) -> Result<(), Diagnostics> {
    cx.report("Applying the settings of its groups");
    let groups = &PoolGroups::new(cx, pool, trust).await?;
    if cx.run.spec.reattaches_machines() && cx.observed.facts.detached.contains(pool) {
        groups.reattach(pool).await?;
    }
    let observed = &cx.observed.observation.groups;
    let existing = |zone: &str| {
        observed
            .iter()
            .find(|group| group.pool == pool && group.zone == zone)
    };
    let mut changes = Vec::new();
    for spec in &groups.specs {
        let size = sizes
            .get(&spec.machine.zone)
            .copied()
            .unwrap_or(spec.size.min);
        let grows =
            existing(&spec.machine.zone).is_some_and(|group| size > group.size.max(spec.size.min));
        changes.push(async move {
            // An existing group ignores `initial_size`, so its minimum is raised for a moment. It
            // keeps the size when the minimum is lowered again.
            if grows {
                groups
                    .apply(&GroupSpec {
                        size: GroupSize {
                            min: size,
                            ..spec.size
                        },
                        ..spec.clone()
                    })
                    .await?;
            }
            groups
                .apply(&GroupSpec {
                    initial_size: size,
                    ..spec.clone()
                })
                .await
        });
    }
    try_join_all(changes).await?;
    cx.run.journal().applied_pools.insert(pool.to_owned());

    // Wait for the nodes only if they are needed: before old nodes are drained, or if the pool
    // grows. Otherwise, a shortage of Spot Instances would block all other changes.
    let spec = cx.run.spec;
    let changes = sizes.iter().any(|(zone, size)| {
        existing(zone).is_none_or(|group| group.size < *size || group.launches != Some(trust))
    });
    let is_surplus = |node: &planner::NodeName| {
        !node.is_control_plane() && !spec.nodes.contains_key(&node.to_string())
    };
    let takes_over = cx
        .observed
        .observation
        .machines
        .iter()
        .any(|machine| is_surplus(&machine.node))
        || observed.iter().any(|group| {
            !spec.groups.contains_key(&group.pool)
                || (group.pool == pool && !sizes.contains_key(&group.zone))
        });
    // Compare with the state, not with the groups. An interrupted apply may have changed the groups
    // without getting their nodes.
    let before_and_after = cx
        .run
        .prior()
        .and_then(|prior| prior.groups.get(pool))
        .zip(spec.groups.get(pool));
    let grows = before_and_after
        .is_none_or(|(old, new)| old.size.min < new.size.min || old.node.zones != new.node.zones);
    if changes || takes_over || grows {
        groups
            .taint_outdated(pool, &groups.wait_for_nodes(pool).await?)
            .await?;
    }
    Ok(())
}

fn max_surge(cx: &Context<'_>, pool: &str) -> usize {
    cx.run
        .spec
        .rollouts
        .get(pool)
        .or_else(|| cx.run.prior()?.rollouts.get(pool))
        .map_or(1, |rollout| rollout.max_surge)
}

pub(crate) async fn roll_groups(
    cx: &Context<'_>,
    pool: &str,
    trust: Trust,
) -> Result<(), Diagnostics> {
    cx.report("Replacing outdated nodes and deleting surplus ones");
    PoolGroups::new(cx, pool, trust)
        .await?
        .roll(pool, max_surge(cx, pool))
        .await
}

pub(crate) async fn remove_groups(
    cx: &Context<'_>,
    pool: &str,
    zones: &[String],
) -> Result<(), Diagnostics> {
    cx.report("Deleting groups");
    let groups = PoolGroups::without_specs(cx)?;
    let is_removed = |other: &String, zone: &String| other == pool && zones.contains(zone);
    let mut removed = cx.run.groups().await?.groups;
    removed.retain(|group| is_removed(&group.pool, &group.zone));
    if let Some(ingress) = cx
        .run
        .region_context
        .region
        .ingress
        .as_ref()
        .filter(|_| cx.run.spec.ingress)
    {
        let leaving: Vec<String> = removed
            .iter()
            .flat_map(|group| &group.machines)
            .map(|machine| machine.id.clone())
            .collect();
        // If these groups have the only healthy targets, deleting them would stop the ingress.
        wait_for_others(cx, &ingress.target_group_ids, &leaving).await?;
    }
    let machines = removed.iter().flat_map(|group| &group.machines);
    groups
        .taint(machines.map(|machine| (machine, true)).collect())
        .await?;
    for group in &removed {
        groups.empty(group, max_surge(cx, pool)).await?;
    }
    for machine in &cx.run.groups().await?.detached {
        if machine.pool == pool {
            groups.delete_node(machine).await?;
        }
    }
    delete_groups(cx, is_removed).await
}

/// Deletes the groups with these pools and zones, and launch templates that have no group.
pub(crate) async fn delete_groups(
    cx: &Context<'_>,
    is_removed: impl Fn(&String, &String) -> bool,
) -> Result<(), Diagnostics> {
    let groups = cx
        .observed
        .facts
        .groups
        .iter()
        .filter(|group| !is_removed(&group.pool, &group.zone));
    let kept = groups
        .map(|group| (group.pool.clone(), group.zone.clone()))
        .collect();
    let Some(api) = cx.run.cloud().groups() else {
        return Ok(());
    };
    let deleted = api.delete_groups_except(&cx.run.cluster_ref(), &kept).await;
    deleted.map_err(|error| {
        diagnostics::apply_error("Cannot delete the groups of removed pools", &error).into()
    })
}
