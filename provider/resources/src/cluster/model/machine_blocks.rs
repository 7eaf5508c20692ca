//! What a cluster's configuration says about its listed machines.

use clouds::MachineRole;
use tf_provider::{Path, Value, path};

use super::cluster::ClusterModel;
use super::listed::{Adopt, MachineBlock, MetalCluster};

/// A `machine` block, and where it is.
pub(crate) struct ListedBlock<'a> {
    pub(crate) path: Path,
    pub(crate) role: MachineRole,
    /// Empty in the control plane. `None` while it is unknown.
    pub(crate) pool: Option<&'a str>,
    pub(crate) index: Option<u32>,
    /// The name of its node. `None` while that is unknown.
    pub(crate) node: Option<String>,
    pub(crate) machine: &'a MachineBlock,
}

impl ClusterModel {
    /// Returns whether the user lists the machines. The plan checks that this fits the cloud.
    pub(crate) fn lists_machines(&self) -> bool {
        !self.metal.is_null()
    }

    /// Returns whether a flag of the block `metal` is known to be set.
    pub(crate) fn has_metal_flag(&self, flag: fn(&MetalCluster) -> &Value<bool>) -> bool {
        self.metal
            .known()
            .is_some_and(|metal| flag(metal).known() == Some(&true))
    }

    pub(crate) fn adoption(&self) -> Option<&Adopt> {
        self.metal.known()?.adopt.known()
    }

    /// Returns the known `machine` blocks, those of the control plane first.
    pub(crate) fn machine_blocks(&self) -> Vec<ListedBlock<'_>> {
        let control_plane = self.control_plane.known();
        let control_plane = control_plane.map(|it| {
            (
                path!("control_plane"),
                MachineRole::ControlPlane,
                Some(""),
                &it.machine,
            )
        });
        let pools = self.worker_pool.known().into_iter().flatten().enumerate();
        let pools = pools.map(|(index, it)| {
            (
                path!("worker_pool", [index]),
                MachineRole::Worker,
                it.name.as_str(),
                &it.machine,
            )
        });
        let mut blocks = Vec::new();
        for (parent, role, pool, machines) in control_plane.into_iter().chain(pools) {
            for (position, machine) in machines.known().into_iter().flatten().enumerate() {
                let index = machine.index.known().and_then(|it| u32::try_from(*it).ok());
                blocks.push(ListedBlock {
                    path: parent.clone().attribute("machine").element(position),
                    role,
                    pool,
                    index,
                    node: pool
                        .zip(index)
                        .map(|(pool, index)| clouds::machine_name(role, pool, index)),
                    machine,
                });
            }
        }
        blocks
    }

    /// Returns the same blocks as [`ClusterModel::machine_blocks`], in the same order.
    pub(crate) fn machines_mut(&mut self) -> impl Iterator<Item = &mut MachineBlock> {
        let control_plane = self.control_plane.known_mut().map(|it| &mut it.machine);
        let pools = self.worker_pool.known_mut().into_iter().flatten();
        let lists = control_plane
            .into_iter()
            .chain(pools.map(|it| &mut it.machine));
        lists.filter_map(Value::known_mut).flatten()
    }

    /// Returns the name that the state has for the node of a machine.
    pub(crate) fn name_of(&self, machine_id: &str) -> Option<&String> {
        let mut nodes = self.nodes.known()?.iter();
        nodes.find_map(|(name, node)| {
            (node.known()?.instance_id.as_str() == Some(machine_id)).then_some(name)
        })
    }

    /// Returns the address of the control-plane machine with the lowest index.
    pub(crate) fn first_address(&self) -> Value<String> {
        let machines = self.control_plane.known().and_then(|it| it.machine.known());
        let first = machines
            .into_iter()
            .flatten()
            .min_by_key(|it| it.index.known());
        first.map_or_else(Value::unknown, |machine| machine.address.clone())
    }
}
