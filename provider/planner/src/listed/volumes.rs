//! Which disks the volumes of a machine config can take, and whether that loses data.
//!
//! Talos takes the first disk that matches and has room, in an order that can change at each boot.
//! So each match counts.

use std::collections::BTreeSet;

use super::install::{HardDisk, Signature, has_twin};

/// A volume that a machine's next config adds.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct VolumeRequest {
    /// Its name, which is also the label of its partition.
    pub name: String,
    /// What it needs of a disk.
    pub usage: Usage,
    /// The paths of the disks that its selector may match.
    pub matches: BTreeSet<String>,
    /// The paths of the disks with an existing partition that it may take.
    pub matches_partitions_of: BTreeSet<String>,
}

/// What a volume needs of a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Usage {
    /// A new partition.
    Partition,
    /// The whole disk, unless it has a signature.
    WholeDisk,
    /// The whole disk, whatever it has.
    ArrayMember,
}

/// What Talos may do to a disk for a volume.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct VolumeWrite<'m> {
    /// The name of the volume.
    pub volume: String,
    /// The disk.
    pub disk: &'m HardDisk,
    /// What happens to it.
    pub effect: Effect,
}

/// What a write does to a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Effect {
    /// It formats a disk that has no data.
    Formats,
    /// It uses free space, and keeps the other partitions.
    AddsPartition,
    /// It destroys data.
    Overwrites,
}

impl HardDisk {
    /// Returns what the user calls the disk: its serial number, its WWID, or else its path.
    pub fn name(&self) -> &str {
        self.serial
            .as_ref()
            .or(self.wwid.as_ref())
            .unwrap_or(&self.path)
    }

    /// Returns whether one of the names stands for this disk, and can stand for no other disk.
    ///
    /// The names are the user's consent to lose data, which must not extend to a second disk. For
    /// example, two disks of the same size have neither a serial number nor a WWID. They can swap
    /// their paths at the next boot, so `/dev/sdb` names neither of them.
    fn is_among(&self, names: &BTreeSet<String>, disks: &[HardDisk]) -> bool {
        let has = |disk: &HardDisk, name: &String| {
            disk.serial.as_ref() == Some(name) || disk.wwid.as_ref() == Some(name)
        };
        if self.serial.is_none() && self.wwid.is_none() {
            return names.contains(&self.path) && !has_twin(disks, self);
        }
        let is_unique = |name: &String| disks.iter().filter(|disk| has(disk, name)).count() == 1;
        names.iter().any(|name| has(self, name) && is_unique(name))
    }
}

/// Returns the writes that new volumes can cause, apart from writes to the system disk's free
/// space.
///
/// Talos can take any disk that matches, and takes a disk with an MBR table for empty. For example,
/// the selector `!disk.rotational` matches an empty SSD, and another SSD with data in MBR
/// partitions. Talos could overwrite the second one, so the volume is refused unless `given_up`
/// names that disk, which means that the user has given up its data.
///
/// # Errors
///
/// The writes that would destroy other data.
pub fn check_volumes<'m>(
    requests: &[VolumeRequest],
    disks: &'m [HardDisk],
    given_up: &BTreeSet<String>,
) -> Result<Vec<VolumeWrite<'m>>, Vec<VolumeWrite<'m>>> {
    let mut writes = Vec::new();
    for request in requests {
        // Talos first looks on all disks for a partition with the volume's label. If one exists,
        // the volume needs no new partition.
        let exists = disks.iter().any(|disk| disk.labels.contains(&request.name));
        if exists && request.usage == Usage::Partition {
            continue;
        }
        writes.extend(disks.iter().filter_map(|disk| {
            let effect = if request.matches_partitions_of.contains(&disk.path) {
                Effect::Overwrites
            } else {
                effect(request.usage, disk).filter(|_| request.matches.contains(&disk.path))?
            };
            Some(VolumeWrite {
                volume: request.name.clone(),
                disk,
                effect,
            })
        }));
    }
    let mut refused = writes.clone();
    refused.retain(|write| {
        write.effect == Effect::Overwrites && !write.disk.is_among(given_up, disks)
    });
    if refused.is_empty() {
        Ok(writes)
    } else {
        Err(refused)
    }
}

/// Returns what Talos would do to a disk that matches, or `None` if it would pass the disk over or
/// the disk is the system disk.
///
/// This follows `CheckDiskForProvisioning` of Talos, which takes a disk without a signature for
/// empty.
fn effect(usage: Usage, disk: &HardDisk) -> Option<Effect> {
    match (usage, disk.signature) {
        _ if disk.is_system_disk => None,
        _ if !disk.has_data => Some(Effect::Formats),
        (Usage::ArrayMember, _) | (_, Signature::None) => Some(Effect::Overwrites),
        (Usage::Partition, Signature::Gpt) => Some(Effect::AddsPartition),
        (Usage::Partition | Usage::WholeDisk, _) => None,
    }
}
