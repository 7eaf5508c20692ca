//! Compares the existing groups with the state. Nodes that come and go are not drift, but outdated
//! nodes are.

use std::collections::BTreeSet;

use clouds::{Group, Groups};
use planner::Trust;
use talos::secrets::SecretsBundle;

use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::groups::{DesiredGroup, is_outdated};

/// HTTP and HTTPS have a target group each.
const INGRESS_PORTS: usize = 2;

/// Returns what the next apply reverts or completes.
pub(crate) fn drift_of_groups(
    spec: &Spec,
    bundle: Option<&SecretsBundle>,
    existing: &Groups,
) -> BTreeSet<String> {
    let desired = &spec.groups;
    let configs = bundle.map(|bundle| spec.configs(bundle));
    let mut drift = BTreeSet::new();
    for (pool, desired) in desired {
        let revision = configs
            .as_ref()
            .and_then(|configs| spec.revision(configs, &desired.node, Trust::New).ok());
        let groups: Vec<&Group> = existing.of_pool(pool).collect();
        if groups.is_empty() {
            drift.insert(format!("pool `{pool}` has no groups"));
        }
        for group in &groups {
            let missing = group
                .pool_zones
                .iter()
                .filter(|zone| !groups.iter().any(|group| group.zone == **zone));
            drift.extend(missing.map(|zone| format!("pool `{pool}` has no group in `{zone}`")));

            let differences = differences(spec, desired, revision.as_deref(), group);
            drift.extend(differences.map(|text| format!("group `{}` {text}", group.id)));
            if groups
                .iter()
                .any(|other| other.pool_zones != group.pool_zones)
            {
                drift.insert(format!(
                    "a change of the zones of pool `{pool}` was interrupted"
                ));
            }
        }
    }
    let surplus = existing
        .groups
        .iter()
        .filter(|group| !desired.contains_key(&group.pool));
    drift.extend(surplus.map(|group| format!("group `{}` belongs to no pool", group.id)));
    drift.extend(existing.detached.iter().map(|it| {
        format!(
            "the deletion of `{}` in pool `{}` was interrupted",
            it.id, it.pool
        )
    }));
    drift
}

/// Returns how a group differs from its pool. `revision` is `None` without the cluster's secrets.
fn differences(
    spec: &Spec,
    pool: &DesiredGroup,
    revision: Option<&str>,
    group: &Group,
) -> impl Iterator<Item = &'static str> {
    let cloud = spec.cloud();
    let part = pool.in_zone(&group.zone, &group.pool_zones);
    let has_outdated = group
        .machines
        .iter()
        .any(|machine| is_outdated(machine, &group.revision, &group.machine_types));
    // The cloud does not report its default role.
    let is_default = |role: &str| {
        cloud
            .descriptor()
            .default_group_role
            .is_some_and(|end| role.ends_with(end))
    };
    let role = spec.group_role.as_deref().filter(|role| !is_default(role));
    [
        (
            !pool.node.zones.is_empty() && !pool.node.zones.contains(&group.zone),
            "is outside the zones of its pool",
        ),
        (group.size != part.size, "has different size limits"),
        (
            group.machine_types != pool.machine_types(cloud),
            "has different instance types",
        ),
        (
            group.spot != part.spot,
            "has different settings for Spot Instances",
        ),
        (
            group.is_autoscaled != pool.is_autoscaled,
            "has different tags for the cluster autoscaler",
        ),
        (
            group.target_group_ids.len() != if spec.ingress { INGRESS_PORTS } else { 0 },
            "has different target groups",
        ),
        (
            group.role.as_deref() != role,
            "has a different service-linked role",
        ),
        (
            revision.is_some_and(|revision| revision != group.revision),
            "launches nodes with a different version, config or disk",
        ),
        (has_outdated, "has outdated nodes"),
        (group.detaching > 0, "is detaching nodes"),
    ]
    .into_iter()
    .filter_map(|(differs, text)| differs.then_some(text))
}
