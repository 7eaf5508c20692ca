//! Refuses to remove zones that still have volumes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clouds::MachineRole;
use talos::secrets::SecretsBundle;
use tf_provider::{Diagnostic, Diagnostics, PlanContext};
use tokio::time::timeout;

use super::groups::with_groups;
use super::zones::region_zones;
use crate::cluster::access::credentials::kubernetes_client;
use crate::cluster::model::{ClusterModel, parse_region_id};
use crate::cluster::spec::groups::desired_groups;
use crate::cluster::spec::nodes::DesiredNode;
use crate::provider_data::ProviderData;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Checks that the zones without workers after the apply have no volumes, because volumes cannot
/// move to another zone.
pub(super) async fn check_volumes(
    cx: &PlanContext<ProviderData>,
    prior: &ClusterModel,
    plan: &ClusterModel,
    planned: &BTreeMap<String, DesiredNode>,
    secrets: Option<&SecretsBundle>,
    errors: &mut Diagnostics,
) -> Result<(), Diagnostics> {
    // Without them, it is unknown which zones keep workers.
    if desired_groups(plan).is_none() {
        return Ok(());
    }
    let planned = &with_groups(None, plan, planned);
    let group_zones = group_zones(cx, prior, planned).await?;
    check_removed(
        cx,
        prior,
        &removed_zones(prior, &group_zones, planned),
        secrets,
        errors,
    )
    .await;
    Ok(())
}

/// Returns the zones of the existing groups by pool, for the pools whose `zones` change.
async fn group_zones(
    cx: &PlanContext<ProviderData>,
    prior: &ClusterModel,
    planned: &BTreeMap<String, DesiredNode>,
) -> Result<BTreeMap<String, Vec<String>>, Diagnostics> {
    let mut by_pool = BTreeMap::new();
    for (pool, group) in desired_groups(prior).unwrap_or_default() {
        let mut zones = group.node.zones.clone();
        if planned
            .get(&group.node.name())
            .is_none_or(|node| node.zones == zones)
        {
            continue;
        }
        let region_id = parse_region_id(&prior.region_id)?;
        if zones.is_empty()
            && let Some(connection) = cx
                .provider_data
                .connection_if_known(&region_id.cloud_region)
                .await?
        {
            zones = region_zones(cx, &connection, &region_id)
                .await?
                .unwrap_or_default();
        }
        by_pool.insert(pool, zones);
    }
    Ok(by_pool)
}

async fn check_removed(
    cx: &PlanContext<ProviderData>,
    prior: &ClusterModel,
    removed: &BTreeMap<&str, &DesiredNode>,
    secrets: Option<&SecretsBundle>,
    errors: &mut Diagnostics,
) {
    let (Some(endpoint), Some(secrets), Some(node)) = (
        prior.load_balancer_endpoint.as_str(),
        secrets,
        removed.values().next(),
    ) else {
        return;
    };
    let attribute = node.config_path().attribute("zones");
    let zones: Vec<String> = removed.keys().map(|zone| format!("`{zone}`")).collect();
    let zones = zones.join(", ");
    let volumes = match kubernetes_client(endpoint, secrets) {
        Ok(client) => timeout(REQUEST_TIMEOUT, client.zonal_volumes())
            .await
            .ok()
            .and_then(Result::ok),
        Err(_) => None,
    };
    let Some(volumes) = volumes else {
        cx.warn(
            Diagnostic::warning(format!("Cannot check for volumes in {zones}"))
                .detail(
                    "The Kubernetes API does not respond. Pods whose volumes are in a removed \
                     zone stay pending.",
                )
                .at(attribute),
        );
        return;
    };
    let is_removed =
        |zones: &[String]| zones.iter().all(|zone| removed.contains_key(zone.as_str()));
    let claims: BTreeSet<String> = volumes
        .into_iter()
        .filter(|volume| is_removed(&volume.zones))
        .map(|volume| format!("- `{}`", volume.claim))
        .collect();
    if !claims.is_empty() {
        errors.push(
            Diagnostic::error(format!("Volumes still exist in {zones}"))
                .detail(format!(
                    "Volumes cannot move to another zone, so the pods of these PersistentVolumeClaims would stay pending:\n\
                     {}\n\n\
                     Keep the zone. Or move the data to another zone, and delete the listed claims.",
                    claims.into_iter().collect::<Vec<_>>().join("\n")
                ))
                .at(attribute),
        );
    }
}

/// Returns the zones that no worker can be in after the apply, each with a node that leaves it.
fn removed_zones<'a>(
    prior: &'a ClusterModel,
    group_zones: &'a BTreeMap<String, Vec<String>>,
    planned: &'a BTreeMap<String, DesiredNode>,
) -> BTreeMap<&'a str, &'a DesiredNode> {
    let allows = |node: &DesiredNode, zone: &str| {
        node.zones.is_empty() || node.zones.iter().any(|other| other == zone)
    };
    let workers = || {
        planned
            .iter()
            .filter(|(_, node)| node.role == MachineRole::Worker)
    };
    let first_nodes = workers()
        .map(|(_, node)| node)
        .filter(|node| node.index == 0);
    let of_groups = first_nodes.flat_map(|node| {
        group_zones
            .get(&node.pool)
            .into_iter()
            .flatten()
            .map(move |zone| (zone.as_str(), node))
    });
    workers()
        .filter_map(|(name, node)| Some((prior.node(name)?.zone.as_str()?, node)))
        .chain(of_groups)
        .filter(|(zone, _)| !workers().any(|(_, node)| allows(node, zone)))
        .collect()
}
