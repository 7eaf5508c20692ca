//! The settings for which Talos writes to a disk of its own choice, apart from the installation
//! (`controllers/block/internal/volumes` and `controllers/storage` of Talos).

use super::MachineConfig;
use super::disk_selector::may_match;
use crate::client::Disk;
use crate::value::ConfigValue;

/// A volume or an array that needs space on a disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DiskClaim {
    /// Its name in Talos, such as `u-data` or `EPHEMERAL`. A partition has it as its label.
    pub name: String,
    /// What it needs of a disk.
    pub usage: DiskUse,
    selector: Selector,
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

#[derive(Clone, Debug, PartialEq, Eq)]
enum Selector {
    Expression(String),
    /// A device, or a link to one.
    Device(String),
}

impl DiskClaim {
    /// Returns `false` only if Talos is known not to select a disk.
    pub fn may_select(&self, disk: &Disk) -> bool {
        match &self.selector {
            Selector::Expression(expression) => may_match(expression, disk),
            Selector::Device(device) => {
                let hides_links = disk.symlinks.is_empty() && device.starts_with("/dev/disk/");
                disk.path == *device || disk.symlinks.contains(device) || hides_links
            }
        }
    }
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
            let selector = Selector::Expression(expression(document, "diskSelector")?.to_owned());
            Some(DiskClaim {
                name,
                usage,
                selector,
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
                    selector: Selector::Expression(selector),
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
            })
        });
        volumes.chain(groups).chain(disks).collect()
    }

    /// Returns the volumes whose data a reset of the system volumes destroys, although they can be
    /// on other disks, each with the reason.
    pub fn volumes_lost_in_reset(&self) -> Vec<String> {
        let describe = |(name, document): (String, &ConfigValue)| {
            if document.text_at(&["kind"]) == Some("VolumeConfig") {
                let selector = expression(document, "diskSelector")?;
                let is_elsewhere = selector != "system_disk" && name != "IMAGECACHE";
                return is_elsewhere.then(|| format!("`{name}` on the disk with `{selector}`"));
            }
            let keys = document.at(&["encryption", "keys"])?.as_list()?;
            let is_locked = |key: &ConfigValue| {
                key.at(&["lockToState"]).and_then(ConfigValue::as_bool) == Some(true)
            };
            (!keys.is_empty() && keys.iter().all(is_locked))
                .then(|| format!("`{name}`, whose keys are locked to `STATE`"))
        };
        self.all_volume_documents().filter_map(describe).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::version::TalosVersion;

    fn config(documents: &[&str]) -> MachineConfig {
        let text = documents
            .join("\n---\n")
            .replace("{kind", "{apiVersion: v1alpha1, kind");
        MachineConfig::parse(&text, &TalosVersion::parse("v1.14.1").unwrap()).unwrap()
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
    fn a_reset_destroys_a_volume_only_if_no_key_is_left() {
        let volume = |name: &str, other_key: &str| {
            format!(
                "{{kind: UserVolumeConfig, name: {name}, encryption: {{provider: luks2, keys: \
                 [{{slot: 0, nodeID: {{}}, lockToState: true}}, {other_key}]}}}}"
            )
        };
        let lost = config(&[
            "{kind: VolumeConfig, name: EPHEMERAL, provisioning: {diskSelector: {match: disk.rotational}}}",
            &volume("a", ""),
            &volume("b", "{slot: 1, static: {passphrase: c}}"),
        ])
        .volumes_lost_in_reset();
        let expected = [
            "`EPHEMERAL` on the disk with `disk.rotational`",
            "`u-a`, whose keys are locked to `STATE`",
        ];
        assert_eq!(lost, expected);
    }
}
