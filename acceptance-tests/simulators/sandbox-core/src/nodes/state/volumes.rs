//! The user's volumes on a node. Talos boots and reports a ready machine even if they fail.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::hardware::{Content, HardDisk, Hardware};
use crate::nodes::config::{MachineConfig, Place, Volume};

/// Whether each volume of the config is open, or why not, by its ID.
pub(crate) type VolumeStatuses = BTreeMap<String, Result<(), &'static str>>;

/// The partitions that Talos has created for the volumes of a config.
#[derive(Clone, Default)]
pub(crate) struct Partitions {
    /// Decided at the first boot, because `EPHEMERAL` never shrinks.
    has_free_space: Option<bool>,
    /// The keys that open each partition, by the ID of its volume.
    keys: BTreeMap<String, Vec<Value>>,
    /// The name of the disk of each partition that is not on the system disk, by its label.
    pub(crate) elsewhere: BTreeMap<String, String>,
    /// The disks to which Talos has written a GPT. It stays when a reset deletes the last partition.
    pub(crate) tables: BTreeSet<String>,
    /// The disks that have got a new partition table, until a test asks for them.
    pub(crate) erased: Vec<String>,
}

impl Partitions {
    /// Creates and opens the volumes of a config. Those that are open stay as they are.
    pub(crate) fn open(
        &mut self,
        config: &MachineConfig,
        hardware: Option<&Hardware>,
        before: &VolumeStatuses,
    ) -> VolumeStatuses {
        self.has_free_space
            .get_or_insert_with(|| config.limits_ephemeral());
        let disks = hardware.map_or(&[][..], |it| &it.disks);
        if let Some(selector) = config.ephemeral_selector() {
            let _ = self.provision("EPHEMERAL", selector, disks);
        }
        let status = |volume: Volume| match before.get(&volume.id) {
            Some(Ok(())) => (volume.id, Ok(())),
            _ => (volume.id.clone(), self.open_volume(volume, disks)),
        };
        config.volumes().into_iter().map(status).collect()
    }

    /// Creates a partition on the first disk that matches. Talos takes a disk without a signature
    /// for empty (`CheckDiskForProvisioning`).
    fn provision(
        &mut self,
        label: &str,
        selector: &str,
        disks: &[HardDisk],
    ) -> Result<(), &'static str> {
        if self.elsewhere.contains_key(label) {
            return Ok(());
        }
        let has_room =
            |disk: &&HardDisk| matches!(disk.content, Content::Empty | Content::Partition);
        let disk = disks
            .iter()
            .filter(has_room)
            .find(|disk| disk.is_selected_by(selector));
        let name = &disk.ok_or("no disks matched for volume")?.name;
        if self.tables.insert(name.clone()) {
            self.erased.push(name.clone());
        }
        self.elsewhere.insert(label.to_owned(), name.clone());
        Ok(())
    }

    fn open_volume(&mut self, volume: Volume, disks: &[HardDisk]) -> Result<(), &'static str> {
        let Volume { id, place, keys } = volume;
        match (self.keys.get(&id), place) {
            (_, Place::NoPartition) => return Ok(()),
            (Some(old), _) if *old == keys || old.iter().any(|key| keys.contains(key)) => {}
            (Some(_), _) => return Err("error opening encrypted volume"),
            (None, Place::SystemDisk) if self.has_free_space == Some(true) => {}
            (None, Place::OtherDisk(selector)) => self.provision(&id, &selector, disks)?,
            (None, _) => return Err("no disks matched for volume"),
        }
        self.keys.insert(id, keys);
        Ok(())
    }
}
