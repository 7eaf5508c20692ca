//! The groups that a configuration asks for.

use std::collections::BTreeMap;

use clouds::{GroupSize, NodeTemplate, ProviderType, Spot};
use sha2::{Digest, Sha256};
use talos::config::MachineConfig;
use tf_provider::{Diagnostics, Value};

use crate::cluster::desired::{DesiredNode, pool_node};
use crate::cluster::machine_config::{ConfigGenerator, PLACEHOLDER_ZONE};
use crate::cluster::model::{ClusterModel, WorkerPool};
use crate::values::strings;

/// Node label with the name of the pool. It is the same in all zones, so that the cluster autoscaler balances them.
pub(in crate::cluster) const GROUP_LABEL: &str = "inferadb.com/group";

/// Label of all nodes of a spot pool, unless the pool sets its key.
pub(in crate::cluster) const SPOT_LABEL: (&str, &str) = ("node.kubernetes.io/lifecycle", "spot");

/// Taint of all nodes of a spot pool, unless the pool has one with its key.
pub(in crate::cluster) const SPOT_TAINT: &str = "spot-instance=true:NoSchedule";

/// A spot or autoscaling pool in the configuration. Its numbers are for all zones together.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::cluster) struct DesiredGroup {
    /// Settings that all its nodes share.
    pub(in crate::cluster) node: DesiredNode,
    /// Further machine types, as configured.
    pub(in crate::cluster) other_types: Vec<String>,
    pub(in crate::cluster) size: GroupSize,
    pub(in crate::cluster) initial_size: u32,
    pub(in crate::cluster) spot: Option<Spot>,
    pub(in crate::cluster) is_autoscaled: bool,
}

impl DesiredGroup {
    /// Returns the cloud's names of all machine types, that of the pool first.
    pub(in crate::cluster) fn machine_types(&self, cloud: ProviderType) -> Vec<String> {
        let mut names: Vec<String> = Vec::new();
        for name in std::iter::once(&self.node.machine_type).chain(&self.other_types) {
            let name = cloud.descriptor().machine_type(name);
            if !names.iter().any(|other| other == name) {
                names.push(name.to_owned());
            }
        }
        names
    }

    /// Returns the part of the pool in one of its zones. Earlier zones get the remainders.
    pub(super) fn in_zone(&self, zone: &str, zones: &[String]) -> Self {
        let count = u32::try_from(zones.len()).unwrap_or(u32::MAX).max(1);
        let index = zones.iter().position(|other| other == zone).and_then(|index| u32::try_from(index).ok()).unwrap_or(0);
        let share = |total: u32| total / count + u32::from(index < total % count);
        Self {
            node: DesiredNode { zones: vec![zone.to_owned()], ..self.node.clone() },
            size: GroupSize { min: share(self.size.min), max: share(self.size.max) },
            initial_size: share(self.initial_size),
            spot: self.spot.clone().map(|spot| Spot { on_demand_base: share(spot.on_demand_base), ..spot }),
            ..self.clone()
        }
    }
}

/// Returns the spot and autoscaling pools by name, or `None` if a value that they need is unknown.
pub(in crate::cluster) fn desired_groups(model: &ClusterModel) -> Option<BTreeMap<String, DesiredGroup>> {
    let mut groups = BTreeMap::new();
    if model.worker_pool.is_null() {
        return Some(groups);
    }
    for (block_index, pool) in model.worker_pool.known()?.iter().enumerate() {
        if pool.has_groups()? {
            let group = desired_group(pool, pool_node(block_index, pool, &strings(&model.config_patches)?)?)?;
            groups.insert(group.node.pool.clone(), group);
        }
    }
    Some(groups)
}

fn desired_group(pool: &WorkerPool, mut node: DesiredNode) -> Option<DesiredGroup> {
    let number = |value: &Value<i64>| u32::try_from(*value.known()?).ok();
    let count = number(&pool.count)?;
    let size = match &pool.autoscaling {
        Value::Null => GroupSize { min: count, max: count },
        limits => GroupSize { min: number(&limits.known()?.min)?, max: number(&limits.known()?.max)? },
    };
    node.in_group = true;
    node.labels.insert(GROUP_LABEL.to_owned(), node.pool.clone());
    let (mut spot, mut other_types) = (None, Vec::new());
    if !pool.spot.is_null() {
        let block = pool.spot.known().filter(|block| !block.max_price.is_unknown())?;
        spot = Some(Spot { on_demand_base: number(&block.on_demand_base)?, max_price: block.max_price.known().cloned() });
        other_types = strings(&block.instance_types)?;
        node.labels.entry(SPOT_LABEL.0.to_owned()).or_insert_with(|| SPOT_LABEL.1.to_owned());
        if !node.taints.iter().any(|taint| taint_key(taint) == taint_key(SPOT_TAINT)) {
            node.taints.push(SPOT_TAINT.to_owned());
        }
    }
    let initial_size = count.min(size.max).max(size.min);
    Some(DesiredGroup { node, other_types, size, initial_size, spot, is_autoscaled: pool.autoscaling.is_known() })
}

fn taint_key(taint: &str) -> &str {
    taint.split(['=', ':']).next().unwrap_or_default()
}

/// Returns a hash of the settings that are fixed when a node launches. Nodes with a different hash are replaced.
pub(in crate::cluster) fn revision(
    model: &ClusterModel,
    configs: &ConfigGenerator<'_>,
    node: &DesiredNode,
) -> Result<String, Diagnostics> {
    let config = configs.node_config(node, PLACEHOLDER_ZONE, &node.machine_type)?;
    // Parsed again, so that patches that mean the same, such as those of an import, give the same hash.
    let config = MachineConfig::parse(config.to_yaml(), configs.talos_version()).unwrap_or(config);
    let parts = [
        config.fingerprint(),
        configs.bundle_fingerprint(),
        configs.talos_version().to_string(),
        model.node_schematic().and_then(Value::into_known).unwrap_or_default(),
        model.worker_instance_profile.as_str().unwrap_or_default().to_owned(),
        node.disk_size.to_string(),
        node.disk_type.clone(),
        model.disk_kms_key_arn.as_str().unwrap_or_default().to_owned(),
    ];
    let digest = Sha256::digest(parts.join("\n"));
    Ok(digest.iter().take(8).map(|byte| format!("{byte:02x}")).collect())
}

/// Returns the labels and taints of a pool's nodes, also those from patches.
pub(in crate::cluster) fn node_template(configs: &ConfigGenerator<'_>, node: &DesiredNode) -> Result<NodeTemplate, Diagnostics> {
    let mut inputs = configs.node_config(node, PLACEHOLDER_ZONE, &node.machine_type)?.detect_inputs();
    // The autoscaler derives them from the group.
    inputs.labels.retain(|key, _| !key.starts_with("topology.kubernetes.io/"));
    Ok(NodeTemplate { labels: inputs.labels, taints: inputs.taints })
}
