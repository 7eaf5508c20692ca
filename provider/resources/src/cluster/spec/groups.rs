//! The groups that a configuration asks for.

use std::collections::BTreeMap;

use clouds::{Group, GroupMachine, GroupSize, NodeTemplate, ProviderType, Spot};
use tf_provider::{Diagnostics, Value};

use super::machine_config::{ConfigGenerator, PLACEHOLDER_ZONE};
use super::nodes::{DesiredNode, pool_node};
use crate::cluster::model::{ClusterModel, WorkerPool};
use crate::values::strings;

/// Node label with the name of the pool. It is the same in all zones, so that the cluster
/// autoscaler balances them.
pub(crate) const GROUP_LABEL: &str = "inferadb.com/group";

/// Label of all nodes of a spot pool, unless the pool sets its key.
pub(crate) const SPOT_LABEL: (&str, &str) = ("node.kubernetes.io/lifecycle", "spot");

/// Taint of all nodes of a spot pool, unless the pool has one with its key.
pub(crate) const SPOT_TAINT: &str = "spot-instance=true:NoSchedule";

/// A spot or autoscaling pool in the configuration. Its numbers are for all zones together.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct DesiredGroup {
    /// Settings that all its nodes share.
    pub(crate) node: DesiredNode,
    /// Further machine types, as configured.
    pub(crate) other_types: Vec<String>,
    pub(crate) size: GroupSize,
    pub(crate) initial_size: u32,
    pub(crate) spot: Option<Spot>,
    pub(crate) is_autoscaled: bool,
}

impl DesiredGroup {
    /// Returns the cloud's names of all machine types, that of the pool first.
    pub(crate) fn machine_types(&self, cloud: ProviderType) -> Vec<String> {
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
    pub(crate) fn in_zone(&self, zone: &str, zones: &[String]) -> Self {
        let index = zones.iter().position(|other| other == zone).unwrap_or(0);
        let share = |total: u32| planner::share(total, index, zones.len());
        Self {
            node: DesiredNode {
                zones: vec![zone.to_owned()],
                ..self.node.clone()
            },
            size: GroupSize {
                min: share(self.size.min),
                max: share(self.size.max),
            },
            initial_size: share(self.initial_size),
            spot: self.spot.clone().map(|spot| Spot {
                on_demand_base: share(spot.on_demand_base),
                ..spot
            }),
            ..self.clone()
        }
    }
}

/// Returns the spot and autoscaling pools by name, or `None` if a value that they need is unknown.
pub(crate) fn desired_groups(model: &ClusterModel) -> Option<BTreeMap<String, DesiredGroup>> {
    let mut groups = BTreeMap::new();
    if model.worker_pool.is_null() {
        return Some(groups);
    }
    for (block_index, pool) in model.worker_pool.known()?.iter().enumerate() {
        if pool.has_groups()? {
            let group = desired_group(
                pool,
                pool_node(block_index, pool, &super::patches::of_cluster(model)?)?,
            )?;
            groups.insert(group.node.pool.clone(), group);
        }
    }
    Some(groups)
}

fn desired_group(pool: &WorkerPool, mut node: DesiredNode) -> Option<DesiredGroup> {
    let number = |value: &Value<i64>| u32::try_from(*value.known()?).ok();
    let count = number(&pool.count)?;
    let size = match &pool.autoscaling {
        Value::Null => GroupSize {
            min: count,
            max: count,
        },
        limits => GroupSize {
            min: number(&limits.known()?.min)?,
            max: number(&limits.known()?.max)?,
        },
    };
    node.in_group = true;
    node.labels
        .insert(GROUP_LABEL.to_owned(), node.pool.clone());
    let mut spot = None;
    let mut other_types = Vec::new();
    if !pool.spot.is_null() {
        let block = pool
            .spot
            .known()
            .filter(|block| !block.max_price.is_unknown())?;
        spot = Some(Spot {
            on_demand_base: number(&block.on_demand_base)?,
            max_price: block.max_price.known().cloned(),
        });
        other_types = strings(&block.instance_types)?;
        node.labels
            .entry(SPOT_LABEL.0.to_owned())
            .or_insert_with(|| SPOT_LABEL.1.to_owned());
        if !node
            .taints
            .iter()
            .any(|taint| taint_key(taint) == taint_key(SPOT_TAINT))
        {
            node.taints.push(SPOT_TAINT.to_owned());
        }
    }
    let initial_size = count.min(size.max).max(size.min);
    Some(DesiredGroup {
        node,
        other_types,
        size,
        initial_size,
        spot,
        is_autoscaled: pool.autoscaling.is_known(),
    })
}

fn taint_key(taint: &str) -> &str {
    taint.split(['=', ':']).next().unwrap_or_default()
}

/// Returns the labels and taints of a pool's nodes, also those from patches.
pub(crate) fn node_template(
    configs: &ConfigGenerator<'_>,
    node: &DesiredNode,
) -> Result<NodeTemplate, Diagnostics> {
    let mut inputs = configs
        .node_config(node, PLACEHOLDER_ZONE, &node.machine_type)?
        .detect_inputs();
    // The autoscaler derives the topology labels from the group.
    inputs
        .labels
        .retain(|key, _| !key.starts_with("topology.kubernetes.io/"));
    Ok(NodeTemplate {
        labels: inputs.labels,
        taints: inputs.taints,
    })
}

/// Returns whether a machine differs from those that have this revision and one of these types.
pub(crate) fn is_outdated(
    machine: &GroupMachine,
    revision: &str,
    machine_types: &[String],
) -> bool {
    machine.revision != revision || !machine_types.contains(&machine.machine_type)
}

/// Returns how many machines a group has above a maximum. Machines beyond the desired size do not
/// count, because they only overlap with one that they replace.
pub(crate) fn surplus(group: &Group, max: u32) -> usize {
    group
        .machines
        .len()
        .min(group.desired as usize)
        .saturating_sub(max as usize)
}
