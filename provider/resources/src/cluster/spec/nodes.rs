//! The nodes that a configuration asks for.

use std::collections::{BTreeMap, BTreeSet};

use clouds::{MachineRole, ProviderType};
use talos::validate::worker_label;
use talos::version::TalosVersion;
use tf_provider::{Path, Value, path};

use super::listed::ListedMachine;
use super::patches::{self, NodePatch};
use crate::cluster::model::MachineBlock;
use crate::cluster::model::{ClusterModel, ControlPlane, WorkerPool};
use crate::values::{string_map, strings};

/// A node in the configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DesiredNode {
    pub(crate) role: MachineRole,
    /// Name of the worker pool. Empty for the control plane.
    pub(crate) pool: String,
    /// Index of the `worker_pool` block.
    pub(crate) block_index: usize,
    /// Index of the node in the control plane or the pool.
    pub(crate) index: u32,
    /// Machine type as configured: InferaDB's or the cloud's name.
    pub(crate) machine_type: String,
    /// The pool's own version of Talos.
    pub(crate) talos_version: Option<TalosVersion>,
    pub(crate) disk_size: u32,
    pub(crate) disk_type: String,
    /// Zones to choose from. Empty for all zones of the region.
    pub(crate) zones: Vec<String>,
    pub(crate) labels: BTreeMap<String, String>,
    pub(crate) annotations: BTreeMap<String, String>,
    pub(crate) taints: Vec<String>,
    /// The cluster's patches, then those of the control plane or pool.
    pub(crate) patches: Vec<NodePatch>,
    /// Whether it stands for the nodes that a group launches, which have no names and can have
    /// several machine types.
    pub(crate) in_group: bool,
    /// Its block, if the user lists the machines.
    pub(crate) listed: Option<ListedMachine>,
}

impl DesiredNode {
    /// Returns the name of the node, such as `control-plane-0` or `general-2`. Its machine has the
    /// same name.
    pub(crate) fn name(&self) -> String {
        clouds::machine_name(self.role, &self.pool, self.index)
    }

    pub(crate) fn is_control_plane(&self) -> bool {
        self.role == MachineRole::ControlPlane
    }

    /// Returns whether it stands for the nodes with its settings. A listed machine has its own.
    pub(crate) fn is_sample(&self) -> bool {
        self.index == 0 || self.listed.is_some()
    }

    /// Returns the nodes with its settings for messages, such as ``pool `NAME` ``.
    pub(crate) fn group(&self) -> String {
        if self.listed.is_some() {
            format!("node `{}`", self.name())
        } else if self.is_control_plane() {
            "the control plane".to_owned()
        } else {
            format!("pool `{}`", self.pool)
        }
    }

    /// Returns whether a machine can be this node. One with another machine type, or in a zone that
    /// is no longer configured, has to be replaced.
    pub(crate) fn fits(&self, cloud: ProviderType, machine_type: &str, zone: &str) -> bool {
        cloud.descriptor().machine_type(&self.machine_type) == machine_type
            && (self.zones.is_empty() || self.zones.iter().any(|other| other == zone))
    }

    /// Returns the path of the node's block in the configuration.
    pub(crate) fn config_path(&self) -> Path {
        if self.is_control_plane() {
            path!("control_plane")
        } else {
            path!("worker_pool").element(self.block_index)
        }
    }
}

/// Returns all nodes by name, except for those of groups, or `None` if a value that they need is
/// unknown.
pub(crate) fn desired_nodes(model: &ClusterModel) -> Option<BTreeMap<String, DesiredNode>> {
    let cluster_patches = patches::of_cluster(model)?;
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

fn add_control_plane(
    block: &ControlPlane,
    cluster_patches: &[NodePatch],
    nodes: &mut BTreeMap<String, DesiredNode>,
) -> Option<()> {
    let template = DesiredNode {
        role: MachineRole::ControlPlane,
        pool: String::new(),
        block_index: 0,
        index: 0,
        machine_type: text(&block.machine_type)?,
        talos_version: None,
        disk_size: disk_size(&block.disk_size)?,
        disk_type: text(&block.disk_type)?,
        zones: zones(&block.zones)?,
        labels: BTreeMap::new(),
        annotations: BTreeMap::new(),
        taints: Vec::new(),
        patches: patches::append(
            cluster_patches,
            &path!("control_plane"),
            &block.config_patches,
            &block.config_patches_wo,
        )?,
        in_group: false,
        listed: None,
    };
    add_nodes(&block.count, &block.machine, &template, nodes)
}

fn add_workers(
    block_index: usize,
    pool: &WorkerPool,
    cluster_patches: &[NodePatch],
    nodes: &mut BTreeMap<String, DesiredNode>,
) -> Option<()> {
    if pool.has_groups()? {
        return Some(());
    }
    add_nodes(
        &pool.count,
        &pool.machine,
        &pool_node(block_index, pool, cluster_patches)?,
        nodes,
    )
}

/// Returns the first node of a pool.
pub(crate) fn pool_node(
    block_index: usize,
    pool: &WorkerPool,
    cluster_patches: &[NodePatch],
) -> Option<DesiredNode> {
    Some(DesiredNode {
        role: MachineRole::Worker,
        pool: pool.name.known()?.clone(),
        block_index,
        index: 0,
        machine_type: text(&pool.machine_type)?,
        talos_version: match &pool.talos_version {
            Value::Null => None,
            version => Some(TalosVersion::parse(version.as_str()?).ok()?),
        },
        disk_size: disk_size(&pool.disk_size)?,
        disk_type: text(&pool.disk_type)?,
        zones: zones(&pool.zones)?,
        labels: string_map(&pool.labels)?,
        annotations: string_map(&pool.annotations)?,
        taints: strings(&pool.taints)?,
        patches: patches::append(
            cluster_patches,
            &path!("worker_pool", [block_index]),
            &pool.config_patches,
            &pool.config_patches_wo,
        )?,
        in_group: false,
        listed: None,
    })
}

/// Empty on clouds without machine types or root disks.
fn text(value: &Value<String>) -> Option<String> {
    match value {
        Value::Null => Some(String::new()),
        value => value.known().cloned(),
    }
}

/// 0 on clouds without root disks.
fn disk_size(value: &Value<i64>) -> Option<u32> {
    match value {
        Value::Null => Some(0),
        value => u32::try_from(*value.known()?).ok(),
    }
}

/// Sorts the zones and removes duplicates, so that their order in the configuration does not
/// matter.
fn zones(list: &Value<Vec<Value<String>>>) -> Option<Vec<String>> {
    Some(
        strings(list)?
            .into_iter()
            .collect::<BTreeSet<_>>()
            .into_iter()
            .collect(),
    )
}

fn add_nodes(
    count: &Value<i64>,
    machines: &Value<Vec<MachineBlock>>,
    template: &DesiredNode,
    nodes: &mut BTreeMap<String, DesiredNode>,
) -> Option<()> {
    if count.is_null() {
        for (position, machine) in machines.known()?.iter().enumerate() {
            let mut node = template.clone();
            let path = template
                .config_path()
                .attribute("machine")
                .element(position);
            node.index = u32::try_from(*machine.index.known()?).ok()?;
            node.patches = patches::append(
                &node.patches,
                &path,
                &machine.config_patches,
                &machine.config_patches_wo,
            )?;
            node.listed = Some(ListedMachine::parse(path, node.role, node.name(), machine)?);
            nodes.insert(node.name(), node);
        }
        return Some(());
    }
    for index in 0..u32::try_from(*count.known()?).ok()? {
        let node = DesiredNode {
            index,
            ..template.clone()
        };
        nodes.insert(node.name(), node);
    }
    Some(())
}

/// Returns whether only the Kubernetes API can set a label.
pub(crate) fn is_reserved(key: &str) -> bool {
    worker_label(key).is_err()
}

/// Returns the labels of a node that are not in its machine config.
pub(crate) fn reserved(node: &DesiredNode) -> impl Iterator<Item = (&String, &String)> {
    node.labels.iter().filter(|(key, _)| is_reserved(key))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pool(count: i64) -> WorkerPool {
        WorkerPool {
            machine: Value::Null,
            name: "general".to_owned().into(),
            count: count.into(),
            machine_type: "large".to_owned().into(),
            disk_size: 50.into(),
            disk_type: "gp3".to_owned().into(),
            zones: Value::Null,
            talos_version: Value::Null,
            extensions: Value::Null,
            schematic_id: Value::Null,
            installer: Value::Null,
            max_surge: Value::Null,
            max_unavailable: Value::Null,
            labels: Value::Null,
            annotations: Value::Null,
            taints: Value::Null,
            config_patches: Value::from(vec!["b".to_owned().into()]),
            config_patches_wo: Value::Null,
            spot: Value::Null,
            autoscaling: Value::Null,
        }
    }

    #[test]
    fn the_clusters_patches_come_before_those_of_the_pool() {
        let mut nodes = BTreeMap::new();
        let list = Value::from(vec!["a".into()]);
        let of_cluster = patches::append(&[], &Path::root(), &list, &list).unwrap();
        add_workers(0, &pool(2), &of_cluster, &mut nodes).unwrap();
        assert_eq!(nodes.keys().collect::<Vec<_>>(), ["general-0", "general-1"]);
        assert_eq!(
            format!("{:?}", nodes["general-1"].patches),
            "[config_patches[0], config_patches_wo[0], worker_pool[0].config_patches[0]]"
        );
        assert_eq!(nodes["general-1"].index, 1);
    }

    #[test]
    fn nodes_are_unknown_if_the_count_is() {
        let mut nodes = BTreeMap::new();
        let unknown = WorkerPool {
            count: Value::unknown(),
            ..pool(1)
        };
        assert!(add_workers(0, &unknown, &[], &mut nodes).is_none());
    }
}
