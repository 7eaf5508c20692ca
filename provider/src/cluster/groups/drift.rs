//! Compares the existing groups with the state. Nodes that come and go are not drift, but outdated nodes are.

use std::collections::BTreeSet;

use clouds::{Cloud, Group, ProviderType};
use talos::secrets::SecretsBundle;

use super::{DesiredGroup, desired_groups, is_outdated, revision};
use crate::cluster::machine_config::ConfigGenerator;
use crate::cluster::model::ClusterModel;

/// Adds what the next apply reverts or completes to `drift` of a finished cluster.
pub(in crate::cluster) async fn add_drift(
    cloud: &dyn Cloud,
    anchor_id: &str,
    bundle: Option<&SecretsBundle>,
    state: &mut ClusterModel,
) -> Result<(), clouds::Error> {
    if state.status.as_str() != Some(crate::ownership::READY) {
        return Ok(());
    }
    let existing = cloud.groups(anchor_id).await?;
    let desired = desired_groups(state).unwrap_or_default();
    let configs = bundle.filter(|_| !desired.is_empty()).and_then(|bundle| ConfigGenerator::new(state, bundle).ok());
    let mut drift = BTreeSet::new();
    for (pool, desired) in &desired {
        let revision = configs.as_ref().and_then(|configs| revision(state, configs, &desired.node).ok());
        let groups: Vec<&Group> = existing.of_pool(pool).collect();
        if groups.is_empty() {
            drift.insert(format!("pool `{pool}` has no groups"));
        }
        for group in &groups {
            let missing = group.pool_zones.iter().filter(|zone| !groups.iter().any(|group| group.zone == **zone));
            drift.extend(missing.map(|zone| format!("pool `{pool}` has no group in `{zone}`")));
            let cloud = cloud.cloud_region().provider_type;
            let differences = differences(cloud, state, desired, revision.as_deref(), group);
            drift.extend(differences.map(|text| format!("group `{}` {text}", group.id)));
            if groups.iter().any(|other| other.pool_zones != group.pool_zones) {
                drift.insert(format!("a change of the zones of pool `{pool}` was interrupted"));
            }
        }
    }
    let surplus = existing.groups.iter().filter(|group| !desired.contains_key(&group.pool));
    drift.extend(surplus.map(|group| format!("group `{}` belongs to no pool", group.id)));
    drift.extend(existing.detached.iter().map(|it| format!("the deletion of `{}` in pool `{}` was interrupted", it.id, it.pool)));
    if let Some(all) = state.drift.known_mut() {
        all.extend(drift.into_iter().map(Into::into));
    }
    Ok(())
}

/// Returns how a group differs from its pool. `revision` is `None` without the cluster's secrets.
fn differences(
    cloud: ProviderType,
    state: &ClusterModel,
    pool: &DesiredGroup,
    revision: Option<&str>,
    group: &Group,
) -> impl Iterator<Item = &'static str> {
    let part = pool.in_zone(&group.zone, &group.pool_zones);
    let has_outdated = group.machines.iter().any(|machine| is_outdated(machine, &group.revision, &group.machine_types));
    // The cloud does not report its default role.
    let is_default = |role: &str| cloud.descriptor().default_group_role.is_some_and(|end| role.ends_with(end));
    let role = state.autoscaling_role_arn.as_str().filter(|role| !is_default(role));
    [
        (!pool.node.zones.is_empty() && !pool.node.zones.contains(&group.zone), "is outside the zones of its pool"),
        (group.size != part.size, "has different size limits"),
        (group.machine_types != pool.machine_types(cloud), "has different instance types"),
        (group.spot != part.spot, "has different settings for Spot Instances"),
        (group.is_autoscaled != pool.is_autoscaled, "has different tags for the cluster autoscaler"),
        (group.target_group_ids.is_empty() == (state.ingress.known() == Some(&true)), "has different target groups"),
        (group.role.as_deref() != role, "has a different service-linked role"),
        (revision.is_some_and(|revision| revision != group.revision), "launches nodes with a different version, config or disk"),
        (has_outdated, "has outdated nodes"),
        (group.detaching > 0, "is detaching nodes"),
    ]
    .into_iter()
    .filter_map(|(differs, text)| differs.then_some(text))
}
