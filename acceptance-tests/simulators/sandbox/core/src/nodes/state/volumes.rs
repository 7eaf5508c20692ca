//! The user's volumes on a node. Talos boots and reports a ready machine even if they fail.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::nodes::config::{MachineConfig, Place, Volume};

/// Whether each volume of the config is open, or why not, by its ID.
pub(crate) type VolumeStatuses = BTreeMap<String, Result<(), &'static str>>;

/// The partitions of a system disk that are not Talos' own.
#[derive(Clone, Default)]
pub(crate) struct Partitions {
    /// Decided at the first boot, because `EPHEMERAL` never shrinks.
    has_free_space: Option<bool>,
    /// The keys that open each partition, by the ID of its volume.
    keys: BTreeMap<String, Vec<Value>>,
}

impl Partitions {
    /// Creates and opens the volumes of a config. Those that are open stay as they are.
    pub(crate) fn open(
        &mut self,
        config: &MachineConfig,
        before: &VolumeStatuses,
    ) -> VolumeStatuses {
        self.has_free_space
            .get_or_insert_with(|| config.limits_ephemeral());
        let status = |volume: Volume| match before.get(&volume.id) {
            Some(Ok(())) => (volume.id, Ok(())),
            _ => (volume.id.clone(), self.open_volume(volume)),
        };
        config.volumes().into_iter().map(status).collect()
    }

    fn open_volume(&mut self, volume: Volume) -> Result<(), &'static str> {
        let Volume { id, place, keys } = volume;
        match (self.keys.get(&id), place) {
            (_, Place::NoPartition) => return Ok(()),
            (Some(old), _) if *old == keys || old.iter().any(|key| keys.contains(key)) => {}
            (Some(_), _) => return Err("error opening encrypted volume"),
            (None, Place::SystemDisk) if self.has_free_space == Some(true) => {}
            (None, _) => return Err("no disks matched for volume"),
        }
        self.keys.insert(id, keys);
        Ok(())
    }
}
