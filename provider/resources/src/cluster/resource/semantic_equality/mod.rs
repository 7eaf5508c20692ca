//! Avoids changes between values that mean the same.
//!
//! A cluster can be configured in several ways: with `large` or the cloud's own machine type, with
//! labels or with a patch that sets them, with one patch for the cluster or one for each pool. An
//! import finds only one of them. If the configured value means the same as the one in the state,
//! the plan keeps the state. Terraform allows this for computed attributes even if they are not
//! configured, so the attributes below are optional and computed. With the next real change, the
//! plan uses the configured values.

use std::collections::{BTreeMap, BTreeSet};

use clouds::{MachineRole, ProviderType, machine_name};
use talos::secrets::SecretsBundle;
use talos::version::{KubernetesVersion, TalosVersion};
use tf_provider::Value;

use crate::cidr;
use crate::cluster::model::{ClusterModel, WorkerPool, firewall_rules};
use crate::cluster::spec::groups::desired_groups;
use crate::cluster::spec::machine_config::{ConfigInput, PLACEHOLDER_ZONE};
use crate::cluster::spec::nodes::{DesiredNode, desired_nodes, reserved};
use crate::firewall::allowed_cidrs;
use crate::ids::RegionId;
use crate::values::strings;

type List = Value<Vec<Value<String>>>;

/// Sets the plan to the configured values, including null. Terraform proposes the prior or an
/// unknown value for computed attributes.
pub(super) fn use_config(config: &ClusterModel, plan: &mut ClusterModel) {
    let default_disk: Value<String> = match config.cloud() {
        Some(cloud) => cloud
            .descriptor()
            .disk_types
            .first()
            .map_or(Value::Null, |name| (*name).into()),
        None => Value::unknown(),
    };
    let disk_type = |configured: &Value<String>| {
        if configured.is_null() {
            default_disk.clone()
        } else {
            configured.clone()
        }
    };
    // The default disk size applies only on clouds with root disks. On the others, the state would
    // have a value that is not a valid configuration.
    let disk_size = |configured: &Value<i64>, proposed: &Value<i64>| {
        if configured.is_null() {
            default_disk.as_ref().and_then(|_| proposed.clone())
        } else {
            proposed.clone()
        }
    };
    plan.kubernetes_api_allowed_cidrs = config.kubernetes_api_allowed_cidrs.clone();
    plan.talos_api_allowed_cidrs = config.talos_api_allowed_cidrs.clone();
    plan.firewall_rules = config.firewall_rules.clone();
    plan.cert_sans = config.cert_sans.clone();
    plan.config_patches = config.config_patches.clone();
    if let (Some(plan), Some(config)) =
        (plan.control_plane.known_mut(), config.control_plane.known())
    {
        plan.disk_type = disk_type(&config.disk_type);
        plan.disk_size = disk_size(&config.disk_size, &plan.disk_size);
        plan.zones = config.zones.clone();
        plan.config_patches = config.config_patches.clone();
    }
    for (plan, config) in plan
        .worker_pool
        .known_mut()
        .into_iter()
        .flatten()
        .zip(config.worker_pool.known().into_iter().flatten())
    {
        plan.count = match config.autoscaling.known() {
            Some(limits) if config.count.is_null() => limits.min.clone(),
            None if config.count.is_null() && config.autoscaling.is_unknown() => Value::unknown(),
            _ => config.count.clone(),
        };
        if let (Some(plan), Some(config)) = (plan.spot.known_mut(), config.spot.known()) {
            plan.instance_types = config.instance_types.clone();
        }
        plan.disk_type = disk_type(&config.disk_type);
        plan.disk_size = disk_size(&config.disk_size, &plan.disk_size);
        plan.zones = config.zones.clone();
        plan.schematic_id = config.schematic_id.clone();
        plan.labels = config.labels.clone();
        plan.annotations = config.annotations.clone();
        plan.taints = config.taints.clone();
        plan.config_patches = config.config_patches.clone();
    }
    for (plan, config) in plan.machines_mut().zip(config.machine_blocks()) {
        plan.schematic_id = config.machine.schematic_id.clone();
    }
}

/// Keeps the prior values that mean the same as the planned ones, and the prior order of the pools
/// if nothing else has changed.
pub(super) fn keep_equal(
    bundle: Option<&SecretsBundle>,
    config: &ClusterModel,
    prior: &ClusterModel,
    plan: &mut ClusterModel,
) {
    keep_equal_with(Configs::Compare(bundle), config, prior, plan);
}

/// Like [`keep_equal`], but assumes that the prior values give the same machine configs.
pub(super) fn with_prior_configs(
    config: &ClusterModel,
    prior: &ClusterModel,
    mut plan: ClusterModel,
) -> ClusterModel {
    keep_equal_with(Configs::AreEqual, config, prior, &mut plan);
    plan
}

/// How to find out whether two models give the same machine configs.
#[derive(Clone, Copy)]
enum Configs<'a> {
    /// Generate them. Without the secrets, they count as different.
    Compare(Option<&'a SecretsBundle>),
    AreEqual,
}

fn keep_equal_with(
    configs: Configs<'_>,
    config: &ClusterModel,
    prior: &ClusterModel,
    plan: &mut ClusterModel,
) {
    let configured = plan.clone();
    keep_equal_values(Compare::SameName, configs, prior, plan);
    let (Some(config_pools), Some(prior_pools), Some(planned_pools)) = (
        config.worker_pool.known(),
        prior.worker_pool.known(),
        plan.worker_pool.known(),
    ) else {
        return;
    };
    let prior_index = |name: &Value<String>| prior_pools.iter().position(|pool| pool.name == *name);
    if planned_pools
        .iter()
        .enumerate()
        .all(|(index, pool)| prior_index(&pool.name).is_none_or(|prior| prior == index))
    {
        return;
    }
    let is_unchanged = |pool: &WorkerPool| {
        prior_index(&pool.name).is_some_and(|index| prior_pools[index] == *pool)
    };
    let is_allowed = config_pools
        .iter()
        .zip(prior_pools)
        .all(|(config, prior)| can_plan_prior(config, prior));
    if planned_pools.len() == prior_pools.len()
        && planned_pools.iter().all(is_unchanged)
        && is_allowed
    {
        plan.worker_pool = prior.worker_pool.clone();
    } else {
        // Terraform accepts a prior value only in the block with the same index.
        *plan = configured;
        keep_equal_values(Compare::SameNameAndIndex, configs, prior, plan);
    }
}

/// Which prior pool a planned pool is compared with.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Compare {
    SameName,
    SameNameAndIndex,
}

fn keep_equal_values(
    compare: Compare,
    configs: Configs<'_>,
    prior: &ClusterModel,
    plan: &mut ClusterModel,
) {
    keep_if(
        &mut plan.talos_version,
        &prior.talos_version,
        |plan, prior| parse_equal(plan, prior, TalosVersion::parse),
    );
    keep_if(
        &mut plan.kubernetes_version,
        &prior.kubernetes_version,
        |plan, prior| parse_equal(plan, prior, KubernetesVersion::parse),
    );
    keep_if(
        &mut plan.kubernetes_api_allowed_cidrs,
        &prior.kubernetes_api_allowed_cidrs,
        equal_cidrs,
    );
    keep_if(
        &mut plan.talos_api_allowed_cidrs,
        &prior.talos_api_allowed_cidrs,
        equal_cidrs,
    );
    keep_if(
        &mut plan.firewall_rules,
        &prior.firewall_rules,
        |plan, prior| firewall_rules(plan) == firewall_rules(prior),
    );
    if let Some(region) = prior
        .region_id
        .as_str()
        .and_then(|id| id.parse::<RegionId>().ok())
    {
        let cloud = region.cloud_region.provider_type;
        let equal_machine_types = |plan: &Value<String>, prior: &Value<String>| {
            parse_equal(plan, prior, |name| {
                Ok::<_, ()>(cloud.descriptor().machine_type(name).to_owned())
            })
        };
        if let (Some(plan), Some(prior)) =
            (plan.control_plane.known_mut(), prior.control_plane.known())
        {
            keep_if(
                &mut plan.machine_type,
                &prior.machine_type,
                equal_machine_types,
            );
        }
        for (_, plan, prior) in pools(compare, plan, prior) {
            keep_if(
                &mut plan.machine_type,
                &prior.machine_type,
                equal_machine_types,
            );
            keep_equal_groups(cloud, plan, prior);
            keep_if(
                &mut plan.talos_version,
                &prior.talos_version,
                |plan, prior| parse_equal(plan, prior, TalosVersion::parse),
            );
            if plan.extensions.is_known()
                && plan.extensions == prior.extensions
                && plan.schematic_id.is_null()
            {
                plan.schematic_id = prior.schematic_id.clone();
            }
        }
    }
    if let (Some(plan), Some(before)) =
        (plan.control_plane.known_mut(), prior.control_plane.known())
        && equal_zones(
            MachineRole::ControlPlane,
            "",
            &plan.count,
            (&plan.zones, &before.zones),
            prior,
        )
    {
        keep(&mut plan.zones, &before.zones);
    }
    for (name, plan, before) in pools(compare, plan, prior) {
        // The nodes of groups are not in the state, and each zone has a group.
        let count = if plan.has_groups() == Some(false) {
            &plan.count
        } else {
            &Value::Null
        };
        if equal_zones(
            MachineRole::Worker,
            name,
            count,
            (&plan.zones, &before.zones),
            prior,
        ) {
            keep(&mut plan.zones, &before.zones);
        }
    }
    keep_equal_configs(compare, configs, prior, plan);
}

/// Keeps `count` of a pool that the autoscaler resizes, and the instance types and the price if
/// they mean the same.
fn keep_equal_groups(cloud: ProviderType, plan: &mut WorkerPool, prior: &WorkerPool) {
    if plan.autoscaling.is_known() && prior.autoscaling.is_known() {
        keep(&mut plan.count, &prior.count);
    }
    let machine_type = plan
        .machine_type
        .as_str()
        .map(|name| cloud.descriptor().machine_type(name));
    let other_types = |list: &List| {
        let names = strings(list)?
            .into_iter()
            .map(|name| cloud.descriptor().machine_type(&name).to_owned());
        Some(
            names
                .filter(|name| Some(name.as_str()) != machine_type)
                .collect::<Vec<_>>(),
        )
    };
    if let (Some(spot), Some(prior)) = (plan.spot.known_mut(), prior.spot.known()) {
        keep_if(
            &mut spot.instance_types,
            &prior.instance_types,
            |plan, prior| other_types(plan) == other_types(prior),
        );
        keep_if(&mut spot.max_price, &prior.max_price, |plan, prior| {
            parse_equal(plan, prior, str::parse::<f64>)
        });
    }
}

/// Returns whether Terraform allows the plan to have the prior pool instead of the configured one.
/// A configured attribute cannot become null.
fn can_plan_prior(config: &WorkerPool, prior: &WorkerPool) -> bool {
    let lists = |pool: &WorkerPool| {
        [
            pool.zones.is_null(),
            pool.schematic_id.is_null(),
            pool.taints.is_null(),
            pool.config_patches.is_null(),
        ]
    };
    let maps = |pool: &WorkerPool| [pool.labels.is_null(), pool.annotations.is_null()];
    let is_allowed =
        |(config_is_null, prior_is_null): (bool, bool)| config_is_null || !prior_is_null;
    // These are not computed, so they must be null in both or in neither.
    let others = |pool: &WorkerPool| {
        let max_price = pool.spot.known().map(|spot| spot.max_price.is_null());
        (
            max_price,
            pool.autoscaling.is_null(),
            pool.talos_version.is_null(),
            pool.extensions.is_null(),
            pool.installer.is_null(),
            pool.max_surge.is_null(),
            pool.max_unavailable.is_null(),
        )
    };
    let instance_types = |pool: &WorkerPool| {
        pool.spot
            .known()
            .is_none_or(|spot| spot.instance_types.is_null())
    };
    lists(config).into_iter().zip(lists(prior)).all(is_allowed)
        && maps(config).into_iter().zip(maps(prior)).all(is_allowed)
        && is_allowed((instance_types(config), instance_types(prior)))
        && others(config) == others(prior)
        // The same would have to hold for each `machine` block.
        && [config, prior].iter().all(|it| it.machine.known().is_none_or(Vec::is_empty))
}

/// Keeps all prior patches, labels, annotations, taints and SANs if the machine configs of all
/// nodes stay the same.
fn keep_equal_configs(
    compare: Compare,
    configs: Configs<'_>,
    prior: &ClusterModel,
    plan: &mut ClusterModel,
) {
    let mut kept = plan.clone();
    keep(&mut kept.cert_sans, &prior.cert_sans);
    keep(&mut kept.config_patches, &prior.config_patches);
    if let (Some(kept), Some(prior)) = (kept.control_plane.known_mut(), prior.control_plane.known())
    {
        keep(&mut kept.config_patches, &prior.config_patches);
    }
    for (_, kept, prior) in pools(compare, &mut kept, prior) {
        keep(&mut kept.labels, &prior.labels);
        keep(&mut kept.annotations, &prior.annotations);
        keep(&mut kept.taints, &prior.taints);
        keep(&mut kept.config_patches, &prior.config_patches);
    }
    let are_equal = || match configs {
        Configs::Compare(bundle) => {
            bundle.and_then(|it| equal_configs(it, prior, &kept, plan)) == Some(true)
        }
        Configs::AreEqual => true,
    };
    if kept != *plan && are_equal() {
        *plan = kept;
    }
}

/// Returns whether two models give the same machine config and labels to all nodes, or `None` if a
/// value is unknown.
fn equal_configs(
    bundle: &SecretsBundle,
    prior: &ClusterModel,
    one: &ClusterModel,
    other: &ClusterModel,
) -> Option<bool> {
    let configs = ConfigInput::new(one)?.with_secrets(bundle);
    let other_configs = ConfigInput::new(other)?.with_secrets(bundle);
    let nodes = nodes_of_all_pools(one)?;
    let other_nodes = nodes_of_all_pools(other)?;
    let mut compared = BTreeSet::new();
    for (name, node) in &nodes {
        let existing = prior.node(name);
        let zone = existing
            .and_then(|node| node.zone.as_str())
            .unwrap_or(PLACEHOLDER_ZONE);
        let machine_type = existing
            .and_then(|node| node.machine_type.as_str())
            .unwrap_or(&node.machine_type);
        if !compared.insert((node.role, node.pool.as_str(), zone, machine_type))
            && node.listed.is_none()
        {
            continue;
        }
        let other_node = other_nodes.get(name)?;
        let config = configs.node_config(node, zone, machine_type).ok()?;
        let other_config = other_configs
            .node_config(other_node, zone, machine_type)
            .ok()?;
        if !config.is_equivalent(&other_config, configs.talos_version_of(node))
            || !reserved(node).eq(reserved(other_node))
        {
            return Some(false);
        }
    }
    Some(true)
}

/// Returns all nodes, and one node for each empty pool and for each pool with groups.
fn nodes_of_all_pools(model: &ClusterModel) -> Option<BTreeMap<String, DesiredNode>> {
    let mut model = model.clone();
    for pool in model.worker_pool.known_mut().into_iter().flatten() {
        if pool.count.known() == Some(&0) {
            pool.count = 1.into();
        }
    }
    let mut nodes = desired_nodes(&model)?;
    nodes.extend(
        desired_groups(&model)?
            .into_values()
            .map(|group| (group.node.name(), group.node)),
    );
    Some(nodes)
}

/// Returns the pools that are in both models, with their names.
fn pools<'m>(
    compare: Compare,
    plan: &'m mut ClusterModel,
    prior: &'m ClusterModel,
) -> impl Iterator<Item = (&'m str, &'m mut WorkerPool, &'m WorkerPool)> {
    let pools = plan
        .worker_pool
        .known_mut()
        .into_iter()
        .flatten()
        .enumerate();
    pools.filter_map(move |(index, pool)| {
        let (prior_index, name, prior) = prior
            .pools()
            .find(|(_, name, _)| pool.name.as_str() == Some(*name))?;
        (compare == Compare::SameName || prior_index == index).then_some((name, pool, prior))
    })
}

fn keep_if<T: Clone>(
    plan: &mut Value<T>,
    prior: &Value<T>,
    is_equal: impl Fn(&Value<T>, &Value<T>) -> bool,
) {
    if is_equal(plan, prior) {
        keep(plan, prior);
    }
}

/// Keeps the prior value. Terraform does not allow null if a value is configured.
fn keep<T: Clone>(plan: &mut Value<T>, prior: &Value<T>) {
    if prior.is_known() && !plan.is_unknown() {
        *plan = prior.clone();
    }
}

fn parse_equal<T: PartialEq, E>(
    plan: &Value<String>,
    prior: &Value<String>,
    parse: impl Fn(&str) -> Result<T, E>,
) -> bool {
    let parse = |value: &Value<String>| value.as_str().and_then(|text| parse(text).ok());
    matches!((parse(plan), parse(prior)), (Some(plan), Some(prior)) if plan == prior)
}

/// Compares CIDR blocks in any order. Null is the default.
fn equal_cidrs(plan: &List, prior: &List) -> bool {
    let parse = |list: &List| {
        allowed_cidrs(list)?
            .iter()
            .map(|text| cidr::parse(text).ok())
            .collect::<Option<BTreeSet<_>>>()
    };
    matches!((parse(plan), parse(prior)), (Some(plan), Some(prior)) if plan == prior)
}

/// Returns whether the zones are the same in any order, or the planned zones place all nodes where
/// they already are.
fn equal_zones(
    role: MachineRole,
    pool: &str,
    count: &Value<i64>,
    (plan, prior): (&List, &List),
    state: &ClusterModel,
) -> bool {
    let sorted = |list: &List| Some(strings(list)?.into_iter().collect::<BTreeSet<_>>());
    let (Some(planned), Some(before)) = (sorted(plan), sorted(prior)) else {
        return false;
    };
    if planned == before {
        return true;
    }
    let planned: Vec<String> = planned.into_iter().collect();
    let Some(count) = count.known().and_then(|count| u32::try_from(*count).ok()) else {
        return false;
    };
    let zone = |index: u32| state.node(&machine_name(role, pool, index))?.zone.as_str();
    !planned.is_empty()
        && (0..count)
            .all(|index| zone(index) == Some(planned[index as usize % planned.len()].as_str()))
}

#[cfg(test)]
mod tests;
