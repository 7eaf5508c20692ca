//! The nodes that a configuration asks for.

use std::collections::{BTreeMap, BTreeSet};

use clouds::{MachineRole, ProviderType};
use tf_provider::{Diagnostic, Diagnostics, Path, Value, path};

use super::model::{ClusterModel, ControlPlane, WorkerPool};
use crate::values::{string_map, strings};

/// A node in the configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct DesiredNode {
    pub(super) role: MachineRole,
    /// Name of the worker pool. Empty for the control plane.
    pub(super) pool: String,
    /// Index of the `worker_pool` block.
    pub(super) block_index: usize,
    /// Index of the node in the control plane or the pool.
    pub(super) index: u32,
    /// Machine type as configured: InferaDB's or the cloud's name.
    pub(super) machine_type: String,
    pub(super) disk_size: u32,
    pub(super) disk_type: String,
    /// Zones to choose from. Empty for all zones of the region.
    pub(super) zones: Vec<String>,
    pub(super) labels: BTreeMap<String, String>,
    pub(super) annotations: BTreeMap<String, String>,
    pub(super) taints: Vec<String>,
    /// The cluster's patches, then those of the control plane or pool.
    pub(super) patches: Vec<String>,
    /// Whether it stands for the nodes that a group launches, which have no names and can have several machine types.
    pub(super) in_group: bool,
}

impl DesiredNode {
    /// Returns the name of the node, such as `control-plane-0` or `general-2`. Its machine has the same name.
    pub(super) fn name(&self) -> String {
        clouds::machine_name(self.role, &self.pool, self.index)
    }

    pub(super) fn is_control_plane(&self) -> bool {
        self.role == MachineRole::ControlPlane
    }

    /// Returns ``the control plane`` or ``pool `NAME` `` for messages.
    pub(super) fn group(&self) -> String {
        if self.is_control_plane() { "the control plane".to_owned() } else { format!("pool `{}`", self.pool) }
    }

    /// Returns whether a machine can be this node. One with another machine type, or in a zone that is no longer configured, has
    /// to be replaced.
    pub(super) fn fits(&self, cloud: ProviderType, machine_type: &str, zone: &str) -> bool {
        cloud.descriptor().machine_type(&self.machine_type) == machine_type
            && (self.zones.is_empty() || self.zones.iter().any(|other| other == zone))
    }

    /// Returns the path of the node's block in the configuration.
    pub(super) fn config_path(&self) -> Path {
        if self.is_control_plane() { path!("control_plane") } else { path!("worker_pool").element(self.block_index) }
    }
}

/// Returns all nodes by name, except for those of groups, or `None` if a value that they need is unknown.
pub(super) fn desired_nodes(model: &ClusterModel) -> Option<BTreeMap<String, DesiredNode>> {
    let cluster_patches = strings(&model.config_patches)?;
    let mut nodes = BTreeMap::new();
    if !model.control_plane.is_null() {
        add_control_plane(model.control_plane.known()?, &cluster_patches, &mut nodes)?;
    }
    if !model.worker_pool.is_null() {
        for (block_index, pool) in model.worker_pool.known()?.iter().enumerate() {
            add_workers(block_index, pool, &cluster_patches, &mut nodes)?;
        }
    }
    Some(nodes)
}

/// Returns the nodes of an applied plan. Fails if they are still unknown, because the apply would delete all existing nodes.
pub(super) fn require_desired_nodes(plan: &ClusterModel) -> Result<BTreeMap<String, DesiredNode>, Diagnostics> {
    desired_nodes(plan).filter(|nodes| nodes.values().any(DesiredNode::is_control_plane)).ok_or_else(|| {
        Diagnostic::error("The nodes of the cluster are unknown during the apply").detail("Nothing was changed.").bug().into()
    })
}

fn add_control_plane(block: &ControlPlane, cluster_patches: &[String], nodes: &mut BTreeMap<String, DesiredNode>) -> Option<()> {
    let template = DesiredNode {
        role: MachineRole::ControlPlane,
        pool: String::new(),
        block_index: 0,
        index: 0,
        machine_type: block.machine_type.known()?.clone(),
        disk_size: u32::try_from(*block.disk_size.known()?).ok()?,
        disk_type: block.disk_type.known()?.clone(),
        zones: zones(&block.zones)?,
        labels: BTreeMap::new(),
        annotations: BTreeMap::new(),
        taints: Vec::new(),
        patches: cluster_patches.iter().cloned().chain(strings(&block.config_patches)?).collect(),
        in_group: false,
    };
    add_nodes(*block.count.known()?, &template, nodes)
}

fn add_workers(
    block_index: usize,
    pool: &WorkerPool,
    cluster_patches: &[String],
    nodes: &mut BTreeMap<String, DesiredNode>,
) -> Option<()> {
    if pool.has_groups()? {
        return Some(());
    }
    add_nodes(*pool.count.known()?, &pool_node(block_index, pool, cluster_patches)?, nodes)
}

/// Returns the first node of a pool.
pub(super) fn pool_node(block_index: usize, pool: &WorkerPool, cluster_patches: &[String]) -> Option<DesiredNode> {
    Some(DesiredNode {
        role: MachineRole::Worker,
        pool: pool.name.known()?.clone(),
        block_index,
        index: 0,
        machine_type: pool.machine_type.known()?.clone(),
        disk_size: u32::try_from(*pool.disk_size.known()?).ok()?,
        disk_type: pool.disk_type.known()?.clone(),
        zones: zones(&pool.zones)?,
        labels: string_map(&pool.labels)?,
        annotations: string_map(&pool.annotations)?,
        taints: strings(&pool.taints)?,
        patches: cluster_patches.iter().cloned().chain(strings(&pool.config_patches)?).collect(),
        in_group: false,
    })
}

/// Sorts the zones and removes duplicates, so that their order in the configuration does not matter.
fn zones(list: &Value<Vec<Value<String>>>) -> Option<Vec<String>> {
    Some(strings(list)?.into_iter().collect::<BTreeSet<_>>().into_iter().collect())
}

fn add_nodes(count: i64, template: &DesiredNode, nodes: &mut BTreeMap<String, DesiredNode>) -> Option<()> {
    for index in 0..u32::try_from(count).ok()? {
        let node = DesiredNode { index, ..template.clone() };
        nodes.insert(node.name(), node);
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pool(count: i64) -> WorkerPool {
        WorkerPool {
            name: "general".to_owned().into(),
            count: count.into(),
            machine_type: "large".to_owned().into(),
            disk_size: 50.into(),
            disk_type: clouds::DEFAULT_DISK_TYPE.to_owned().into(),
            zones: Value::Null,
            max_surge: Value::Null,
            max_unavailable: Value::Null,
            labels: Value::Null,
            annotations: Value::Null,
            taints: Value::Null,
            config_patches: Value::from(vec!["b".to_owned().into()]),
            spot: Value::Null,
            autoscaling: Value::Null,
        }
    }

    #[test]
    fn the_clusters_patches_come_before_those_of_the_pool() {
        let mut nodes = BTreeMap::new();
        add_workers(0, &pool(2), &["a".to_owned()], &mut nodes).unwrap();
        assert_eq!(nodes.keys().collect::<Vec<_>>(), ["general-0", "general-1"]);
        assert_eq!(nodes["general-1"].patches, ["a", "b"]);
        assert_eq!(nodes["general-1"].index, 1);
    }

    #[test]
    fn nodes_are_unknown_if_the_count_is() {
        let mut nodes = BTreeMap::new();
        let unknown = WorkerPool { count: Value::unknown(), ..pool(1) };
        assert!(add_workers(0, &unknown, &[], &mut nodes).is_none());
    }
}
