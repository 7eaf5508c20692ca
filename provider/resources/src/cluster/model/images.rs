//! The attributes that choose the image of nodes, in the cluster, a pool or a machine.

use tf_provider::{Path, Set, Value, path};

use super::cluster::ClusterModel;
use super::listed::MachineBlock;
use super::pools::WorkerPool;

/// What one block says about the image. A block that says anything replaces all of its parent's.
#[derive(Clone, Copy)]
pub(crate) struct ImageChoice<'a> {
    pub(crate) extensions: &'a Value<Set<String>>,
    pub(crate) schematic_id: &'a Value<String>,
    pub(crate) installer: &'a Value<String>,
}

impl ImageChoice<'_> {
    /// Returns the names of the attributes that are not null.
    pub(crate) fn attributes(self) -> Vec<&'static str> {
        let all = [
            ("extensions", self.extensions.is_null()),
            ("schematic_id", self.schematic_id.is_null()),
            ("installer", self.installer.is_null()),
        ];
        let set = all.into_iter().filter(|(_, is_null)| !is_null);
        set.map(|(name, _)| name).collect()
    }
}

impl WorkerPool {
    pub(crate) fn image(&self) -> ImageChoice<'_> {
        ImageChoice {
            extensions: &self.extensions,
            schematic_id: &self.schematic_id,
            installer: &self.installer,
        }
    }
}

impl MachineBlock {
    pub(crate) fn image(&self) -> ImageChoice<'_> {
        ImageChoice {
            extensions: &self.extensions,
            schematic_id: &self.schematic_id,
            installer: &self.installer,
        }
    }
}

impl ClusterModel {
    /// Returns the choice that counts for a pool, or for its node with this index. `pool` is empty
    /// for the control plane.
    pub(crate) fn image_of(&self, pool: &str, index: Option<u32>) -> ImageChoice<'_> {
        let block = self.pool(pool);
        let machines = match (block, self.control_plane.known()) {
            (Some(block), _) => block.machine.known(),
            (None, Some(control_plane)) if pool.is_empty() => control_plane.machine.known(),
            (None, _) => None,
        };
        let machine = index
            .map(i64::from)
            .and_then(|index| machines?.iter().find(|it| it.index.known() == Some(&index)));
        let own = [
            machine.map(MachineBlock::image),
            block.map(WorkerPool::image),
        ];
        let mut own = own.into_iter().flatten();
        own.find(|it| !it.attributes().is_empty())
            .unwrap_or(ImageChoice {
                extensions: &self.extensions,
                schematic_id: &self.schematic_id,
                installer: &Value::Null,
            })
    }

    /// Returns the choices of all pools and machines, each with the path of its block.
    pub(crate) fn image_choices(&self) -> Vec<(Path, ImageChoice<'_>)> {
        let pools = self.pools();
        let pools = pools.map(|(index, _, pool)| (path!("worker_pool", [index]), pool.image()));
        let machines = self.machine_blocks().into_iter();
        pools
            .chain(machines.map(|it| (it.path, it.machine.image())))
            .collect()
    }
}
