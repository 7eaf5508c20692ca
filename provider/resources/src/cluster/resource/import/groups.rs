//! Reads spot and autoscaling pools from their groups, which may have no nodes.

use std::collections::{BTreeMap, BTreeSet};

use clouds::{Group, RootDisk};
use talos::config::MachineConfig;
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics, Value};

use super::patches::none;
use crate::capabilities::require;
use crate::cloud_blocks::Setting;
use crate::cluster::access::groups::list_groups;
use crate::cluster::access::region_context::RegionContext;
use crate::cluster::model::{Autoscaling, ClusterModel, Spot, WorkerPool};
use crate::cluster::spec::groups::{GROUP_LABEL, SPOT_LABEL, SPOT_TAINT};
use crate::cluster::spec::installation::{SCHEMATIC_ANNOTATION, VERSION_ANNOTATION};
use crate::cluster::spec::patches::storable_inputs;
use crate::diagnostics;
use crate::values::list_value;

/// The group that represents a pool, and the config that its nodes boot with.
pub(super) struct GroupSample {
    pub(super) group: Group,
    pub(super) config: MachineConfig,
}

/// Adds the pools that have groups to the model. They replace pools of the same name, whose nodes
/// an interrupted apply has left.
pub(super) async fn add_pools(
    region_context: &RegionContext,
    anchor_id: &str,
    version: &TalosVersion,
    model: &mut ClusterModel,
) -> Result<Vec<GroupSample>, Diagnostics> {
    let cloud = region_context.cloud.as_ref();
    let failed = |error: clouds::Error| {
        diagnostics::read_error("Cannot read the spot and autoscaling pools", &error)
    };
    let existing = list_groups(cloud, anchor_id).await.map_err(failed)?;
    let mut pools = model.worker_pool.take().known_or(Vec::new());
    let mut samples = Vec::new();
    for groups in existing.groups.chunk_by(|a, b| a.pool == b.pool) {
        let [first, ..] = groups else { continue };
        let api = require(cloud.groups(), "spot and autoscaling pools")?;
        let (user_data, disk) = api.group_template(first).await.map_err(failed)?;
        let text = std::str::from_utf8(&user_data).unwrap_or_default();
        // A pool can be one minor version ahead.
        let next = TalosVersion::parse(&format!("v1.{}.0", version.minor() + 1));
        let config = MachineConfig::parse(text, version)
            .or_else(|error| MachineConfig::parse(text, &next.map_err(|_| error)?))
            .map_err(|error| {
                Diagnostic::error(format!(
                    "Cannot parse the machine config of pool `{}`",
                    first.pool
                ))
                .detail(format!(
                    "{error}.\n\nDelete the versions that were added to launch template `{}`, and \
                 import again.",
                    first.id
                ))
            })?;
        pools.retain(|pool| pool.name.as_str() != Some(&first.pool));
        let zones = zones(region_context, first).await;
        pools.push(WorkerPool {
            machine: Vec::new().into(),
            zones,
            ..pool(region_context, first, groups, &config, &disk)
        });
        model.set_setting(Setting::GroupRole, first.role.clone().into());
        // The key comes from the template, because nodes keep the one that they were launched with.
        model.set_setting(Setting::DiskKey, disk.encryption_key.into());
        samples.push(GroupSample {
            group: first.clone(),
            config,
        });
    }
    pools.sort_by(|a, b| a.name.as_str().cmp(&b.name.as_str()));
    model.worker_pool = pools.into();
    Ok(samples)
}

fn pool(
    region_context: &RegionContext,
    first: &Group,
    groups: &[Group],
    config: &MachineConfig,
    disk: &RootDisk,
) -> WorkerPool {
    let sum = |number: fn(&Group) -> u32| {
        Value::Known(
            groups
                .iter()
                .map(|group| i64::from(number(group)))
                .sum::<i64>(),
        )
    };
    let cloud_region = &region_context.region_id.cloud_region;
    let mut inputs = storable_inputs(config);
    inputs.annotations.remove(VERSION_ANNOTATION);
    inputs.annotations.remove(SCHEMATIC_ANNOTATION);
    let mut implied = BTreeSet::from([
        (GROUP_LABEL, first.pool.as_str()),
        (
            "topology.kubernetes.io/region",
            &cloud_region.provider_region,
        ),
        ("topology.kubernetes.io/zone", &first.zone),
    ]);
    if first.spot.is_some() {
        implied.insert(SPOT_LABEL);
        inputs.taints.pop_if(|taint| taint == SPOT_TAINT);
    }
    inputs
        .labels
        .retain(|key, value| !implied.contains(&(key.as_str(), value.as_str())));
    let map = |map: BTreeMap<String, String>| {
        Value::Known(
            map.into_iter()
                .map(|(key, value)| (key, value.into()))
                .collect(),
        )
    };
    let machine_type = first.machine_types.first().map_or("", String::as_str);
    let spot = first.spot.as_ref().map(|spot| Spot {
        on_demand_base: sum(|group| group.spot.as_ref().map_or(0, |spot| spot.on_demand_base)),
        instance_types: list_value(first.machine_types.get(1..).unwrap_or_default()),
        max_price: spot.max_price.clone().into(),
    });
    let autoscaling = Autoscaling {
        min: sum(|group| group.size.min),
        max: sum(|group| group.size.max),
    };
    WorkerPool {
        machine: Vec::new().into(),
        name: first.pool.as_str().into(),
        count: sum(|group| group.desired),
        machine_type: cloud_region
            .descriptor()
            .machine_type_alias(machine_type)
            .into(),
        disk_size: i64::from(disk.size_gib).into(),
        disk_type: disk.volume_type.as_str().into(),
        zones: none(),
        talos_version: Value::Null,
        extensions: Value::Null,
        schematic_id: Value::Null,
        installer: Value::Null,
        max_surge: Value::Null,
        max_unavailable: Value::Null,
        labels: map(inputs.labels),
        annotations: map(inputs.annotations),
        taints: list_value(&inputs.taints),
        config_patches: none(),
        config_patches_wo: Value::Null,
        // Without either block, the pool would have no groups.
        autoscaling: (first.is_autoscaled || spot.is_none())
            .then_some(autoscaling)
            .into(),
        spot: spot.into(),
    }
}

/// Returns `zones`, or an empty list if the pool uses all zones of the region that offer its
/// machine type.
async fn zones(region_context: &RegionContext, group: &Group) -> Value<Vec<Value<String>>> {
    let name = group.machine_types.first().map_or("", String::as_str);
    let offered = region_context
        .cloud
        .machine_type(name)
        .await
        .ok()
        .flatten()
        .map(|machine_type| machine_type.zones);
    let mut all = region_context
        .region
        .subnets
        .iter()
        .map(|subnet| &subnet.zone);
    let uses_all = all.all(|zone| {
        group.pool_zones.contains(zone)
            || offered.as_ref().is_some_and(|zones| !zones.contains(zone))
    });
    if uses_all {
        none()
    } else {
        list_value(&group.pool_zones)
    }
}
