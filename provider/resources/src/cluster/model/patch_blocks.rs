//! The blocks that can have patches, and their entries in `unstored_patches`.

use std::collections::BTreeSet;

use tf_provider::Value;

use super::cluster::ClusterModel;

type List = Value<Vec<Value<String>>>;

/// The resource itself, or one of its blocks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Block<'a> {
    Cluster,
    ControlPlane,
    Pool(&'a str),
    /// By its pool, which is empty in the control plane, and its index.
    Machine(&'a str, u32),
}

impl<'a> Block<'a> {
    /// Returns the block of a node. The pool of the control plane has no name.
    pub(crate) fn of_pool(name: &'a str) -> Self {
        if name.is_empty() {
            Self::ControlPlane
        } else {
            Self::Pool(name)
        }
    }

    /// Returns the entry for secrets that an import has left out.
    pub(crate) fn left_out(self) -> String {
        match self {
            Self::Cluster => "config_patches".to_owned(),
            Self::ControlPlane => "control_plane.config_patches".to_owned(),
            Self::Pool(name) => format!("worker_pool.{name}.config_patches"),
            Self::Machine("", index) => format!("control_plane.machine.{index}.config_patches"),
            Self::Machine(pool, index) => {
                format!("worker_pool.{pool}.machine.{index}.config_patches")
            }
        }
    }

    /// Returns the entry for write-only patches.
    pub(crate) fn write_only(self) -> String {
        format!("{}_wo", self.left_out())
    }
}

/// The two lists of patches in a block.
pub(crate) struct BlockPatches<'a> {
    pub(crate) block: Block<'a>,
    pub(crate) stored: &'a List,
    pub(crate) write_only: &'a List,
}

impl ClusterModel {
    /// Returns the patches of each block whose name is known.
    pub(crate) fn patch_blocks(&self) -> impl Iterator<Item = BlockPatches<'_>> {
        let cluster = BlockPatches {
            block: Block::Cluster,
            stored: &self.config_patches,
            write_only: &self.config_patches_wo,
        };
        let control_plane = self.control_plane.known().map(|it| BlockPatches {
            block: Block::ControlPlane,
            stored: &it.config_patches,
            write_only: &it.config_patches_wo,
        });
        let pools = self.pools().map(|(_, name, pool)| BlockPatches {
            block: Block::Pool(name),
            stored: &pool.config_patches,
            write_only: &pool.config_patches_wo,
        });
        let machines = self.machine_blocks().into_iter().filter_map(|it| {
            Some(BlockPatches {
                block: Block::Machine(it.pool?, it.index?),
                stored: &it.machine.config_patches,
                write_only: &it.machine.config_patches_wo,
            })
        });
        std::iter::once(cluster)
            .chain(control_plane)
            .chain(pools)
            .chain(machines)
    }

    /// Returns the entries of `unstored_patches`.
    pub(crate) fn unstored(&self) -> BTreeSet<String> {
        let entries = self.unstored_patches.known().into_iter().flatten();
        entries.filter_map(Value::known).cloned().collect()
    }

    /// Adds entries to `unstored_patches`.
    pub(crate) fn add_unstored(&mut self, entries: impl IntoIterator<Item = String>) {
        let mut all = self.unstored();
        all.extend(entries);
        self.unstored_patches = Value::Known(all.into_iter().collect());
    }
}
