//! The settings for which Talos writes to a disk of its own choice, apart from the installation
//! (`controllers/block/internal/volumes` and `controllers/storage` of Talos).

use super::MachineConfig;
use super::disk_selector::may_match;
use crate::client::{Disk, Partition};
use crate::value::ConfigValue;

/// A volume or an array that needs space on a disk.
#[derive(Clone, PartialEq, Eq)]
pub struct DiskClaim {
    /// Its name in Talos, such as `u-data` or `EPHEMERAL`. A partition has it as its label.
    pub name: String,
    /// What it needs of a disk.
    pub usage: DiskUse,
    selector: Selector,
    /// With a smaller one, a volume that has waited for space can take a disk.
    min_size: Option<ConfigValue>,
}

/// What a claim needs of a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskUse {
    /// A new partition.
    Partition,
    /// The whole disk, unless it has a signature.
    WholeDisk,
    /// The whole disk, whatever it has.
    ArrayMember,
}

#[derive(Clone, PartialEq, Eq)]
enum Selector {
    /// An expression for disks.
    Disk(String),
    /// An expression for partitions, and for disks without any.
    Volume(String),
    /// A device, or a link to one.
    Device(String),
}

impl DiskClaim {
    /// Returns `false` only if Talos is known not to select the disk itself.
    pub fn may_select(&self, disk: &Disk) -> bool {
        match &self.selector {
            Selector::Disk(expression) => may_match(expression, disk, ""),
            Selector::Volume(expression) => {
                disk.partitions.is_empty() && may_match(expression, disk, "")
            }
            Selector::Device(device) => {
                let hides_links = disk.symlinks.is_empty() && device.starts_with("/dev/disk/");
                disk.path == *device || disk.symlinks.contains(device) || hides_links
            }
        }
    }

    /// Returns `false` only if Talos is known to overwrite no existing partition of a disk.
    pub fn may_overwrite_partition(&self, disk: &Disk) -> bool {
        let may_overwrite = |partition: &Partition| match &self.selector {
            Selector::Disk(_) => false,
            Selector::Volume(expression) => {
                // For a partition, all fields of `disk` are empty. So `!disk.rotational` matches.
                let empty = Disk {
                    is_system_disk: disk.is_system_disk,
                    ..Disk::default()
                };
                let is_usable = match self.usage {
                    DiskUse::ArrayMember => !disk.is_system_disk,
                    DiskUse::Partition | DiskUse::WholeDisk => partition.signature.is_none(),
                };
                is_usable && may_match(expression, &empty, &partition.label)
            }
            // `machine.disks` takes existing partitions by their numbers.
            Selector::Device(_) => {
                self.may_select(disk)
                    && matches!(partition.signature.as_deref(), None | Some("swap"))
            }
        };
        disk.partitions.iter().any(may_overwrite)
    }
}

fn keys(document: &ConfigValue) -> &[ConfigValue] {
    let keys = document.at(&["encryption", "keys"]);
    keys.and_then(ConfigValue::as_list).unwrap_or_default()
}

fn expression<'d>(document: &'d ConfigValue, selector: &str) -> Option<&'d str> {
    document.text_at(&["provisioning", selector, "match"])
}

impl MachineConfig {
    /// Returns everything that Talos puts on a disk that a setting selects.
    pub fn disk_claims(&self) -> Vec<DiskClaim> {
        let volumes = self.all_volume_documents().filter_map(|(name, document)| {
            let usage = match document.text_at(&["volumeType"]) {
                Some("directory") => return None,
                Some("disk") => DiskUse::WholeDisk,
                _ => DiskUse::Partition,
            };
            let selector = Selector::Disk(expression(document, "diskSelector")?.to_owned());
            Some(DiskClaim {
                name,
                usage,
                selector,
                min_size: document.at(&["provisioning", "minSize"]).cloned(),
            })
        });
        let kinds = [
            ("LVMVolumeGroupConfig", DiskUse::WholeDisk),
            ("RAIDArrayConfig", DiskUse::ArrayMember),
        ];
        let groups = kinds.into_iter().flat_map(|(kind, usage)| {
            self.documents.get_all(kind).filter_map(move |document| {
                let selector = expression(document, "volumeSelector")?.to_owned();
                Some(DiskClaim {
                    name: document.text_at(&["name"])?.to_owned(),
                    usage,
                    selector: Selector::Volume(selector),
                    min_size: None,
                })
            })
        });
        let disks = self
            .documents
            .machine(&["disks"])
            .and_then(ConfigValue::as_list);
        let disks = disks.unwrap_or_default().iter().filter_map(|disk| {
            Some(DiskClaim {
                name: "machine.disks".to_owned(),
                usage: DiskUse::Partition,
                selector: Selector::Device(disk.text_at(&["device"])?.to_owned()),
                min_size: None,
            })
        });
        volumes.chain(groups).chain(disks).collect()
    }

    /// Returns the user volumes whose data a reset of the system volumes destroys, each with the reason.
    pub fn volumes_lost_in_reset(&self) -> Vec<String> {
        let describe = |(name, document): (String, &ConfigValue)| {
            let is_locked = |key: &ConfigValue| {
                key.at(&["lockToState"]).and_then(ConfigValue::as_bool) == Some(true)
            };
            let keys = keys(document);
            if document.text_at(&["kind"]) == Some("VolumeConfig") {
                None
            } else if document.text_at(&["volumeType"]) == Some("directory") {
                Some(format!("`{name}`, which is a directory in `EPHEMERAL`"))
            } else {
                (!keys.is_empty() && keys.iter().all(is_locked))
                    .then(|| format!("`{name}`, whose keys are locked to `STATE`"))
            }
        };
        self.all_volume_documents().filter_map(describe).collect()
    }

    /// Returns the volumes from which Talos removes an encryption key if it gets `next`.
    pub fn volumes_losing_keys(&self, next: &Self) -> Vec<String> {
        let loses_key = |(name, before): &(String, &ConfigValue)| {
            let mut documents = next.all_volume_documents();
            documents.any(|(other, after)| {
                let is_kept = |key| keys(after).iter().any(|it| it.is_equivalent(key));
                other == *name && !keys(before).iter().all(is_kept)
            })
        };
        let volumes = self.all_volume_documents().filter(loses_key);
        volumes.map(|(name, _)| name).collect()
    }
}

#[cfg(test)]
mod tests {
    use test_support::versions::TALOS;

    use super::*;
    use crate::version::TalosVersion;

    fn config(documents: &[&str]) -> MachineConfig {
        let text = documents
            .join("\n---\n")
            .replace("{kind", "{apiVersion: v1alpha1, kind");
        MachineConfig::parse(&text, &TalosVersion::parse(TALOS).unwrap()).unwrap()
    }

    #[test]
    fn finds_each_setting_that_writes_to_a_disk() {
        let on = |kind: &str, name: &str, selector: &str| {
            format!(
                "{{kind: {kind}, name: {name}, provisioning: {{{selector}: {{match: 'true'}}}}}}"
            )
        };
        let claims = config(&[
            "machine: {disks: [{device: /dev/sdb, partitions: [{mountpoint: /var/a}]}]}",
            &on("VolumeConfig", "EPHEMERAL", "diskSelector"),
            &on("UserVolumeConfig", "a", "diskSelector"),
            &on("UserVolumeConfig, volumeType: disk", "b", "diskSelector"),
            "{kind: UserVolumeConfig, name: c, volumeType: directory}",
            &on("RawVolumeConfig", "d", "diskSelector"),
            &on("SwapVolumeConfig", "e", "diskSelector"),
            &on("LVMVolumeGroupConfig", "f", "volumeSelector"),
            &on("RAIDArrayConfig", "g", "volumeSelector"),
        ])
        .disk_claims();
        let claims: Vec<_> = claims
            .iter()
            .map(|it| (it.name.as_str(), it.usage))
            .collect();
        let expected = [
            ("EPHEMERAL", DiskUse::Partition),
            ("u-a", DiskUse::Partition),
            ("u-b", DiskUse::WholeDisk),
            ("r-d", DiskUse::Partition),
            ("s-e", DiskUse::Partition),
            ("f", DiskUse::WholeDisk),
            ("g", DiskUse::ArrayMember),
            ("machine.disks", DiskUse::Partition),
        ];
        assert_eq!(claims, expected);
    }

    #[test]
    fn finds_each_setting_that_overwrites_a_partition() {
        let on = |kind: &str, selector: &str| {
            format!(
                "{{kind: {kind}, name: a, provisioning: {{volumeSelector: {{match: \"{selector}\"}}}}}}"
            )
        };
        let raid = |selector| on("RAIDArrayConfig", selector);
        let lvm = |selector| on("LVMVolumeGroupConfig", selector);
        let by_number =
            "machine: {disks: [{device: /dev/sdb, partitions: [{mountpoint: /var/a}]}]}";
        for (document, signature, expected) in [
            (raid("disk.serial != 'PHOTOS'"), Some("ext4"), true),
            (raid("disk.serial == 'PHOTOS'"), Some("ext4"), false),
            (lvm("!disk.rotational"), None, true),
            (lvm("!disk.rotational"), Some("ext4"), false),
            (lvm("volume.partition_label == 'photos'"), None, true),
            (lvm("volume.partition_label == 'r-lvm'"), None, false),
            (by_number.to_owned(), None, true),
            (by_number.to_owned(), Some("xfs"), false),
        ] {
            let disk = Disk {
                path: "/dev/sdb".to_owned(),
                serial: Some("PHOTOS".to_owned()),
                is_rotational: true,
                partitions: vec![Partition {
                    label: "photos".to_owned(),
                    signature: signature.map(str::to_owned),
                }],
                ..Disk::default()
            };
            let claim = &config(&[&document]).disk_claims()[0];
            assert_eq!(
                claim.may_overwrite_partition(&disk),
                expected,
                "{document} {signature:?}"
            );
        }
    }

    #[test]
    fn a_reset_destroys_a_volume_only_if_no_key_is_left() {
        let volume = |name: &str, other_key: &str| {
            format!(
                "{{kind: UserVolumeConfig, name: {name}, encryption: {{provider: luks2, keys: \
                 [{{slot: 0, nodeID: {{}}, lockToState: true}}, {other_key}]}}}}"
            )
        };
        let lost = config(&[
            "{kind: UserVolumeConfig, name: c, volumeType: directory}",
            &volume("a", ""),
            &volume("b", "{slot: 1, static: {passphrase: c}}"),
        ])
        .volumes_lost_in_reset();
        let expected = [
            "`u-c`, which is a directory in `EPHEMERAL`",
            "`u-a`, whose keys are locked to `STATE`",
        ];
        assert_eq!(lost, expected);
    }
}
