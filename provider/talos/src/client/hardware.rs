//! What a machine says about its hardware. It also does in maintenance mode.

use serde::Deserialize;

use super::{Client, Error, ErrorKind};

/// What some firmware reports on every board.
const PLACEHOLDER_UUIDS: [&str; 5] = [
    "",
    "00000000-0000-0000-0000-000000000000",
    "00020003-0004-0005-0006-000700080009",
    "03000200-0400-0500-0006-000700080009",
    "ffffffff-ffff-ffff-ffff-ffffffffffff",
];

/// The labels of the partitions that Talos uses on whichever disk it finds them.
const SYSTEM_LABELS: [&str; 7] = [
    "META",
    "STATE",
    "EPHEMERAL",
    "ETCD",
    "CRI",
    "KUBELET",
    "LOG",
];

/// A disk that can be written to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Disk {
    /// Its device, such as `/dev/sda`.
    pub path: String,
    /// Its size in bytes.
    pub size: u64,
    /// Its model.
    pub model: Option<String>,
    /// Its serial number.
    pub serial: Option<String>,
    /// Its World Wide Identifier.
    pub wwid: Option<String>,
    /// How it is attached, such as `nvme`.
    pub transport: Option<String>,
    /// Where it is attached.
    pub bus_path: Option<String>,
    /// Whether it spins.
    pub is_rotational: bool,
    /// The links to its device, such as those in `/dev/disk/by-id`.
    pub symlinks: Vec<String>,
    /// What Talos has found on the disk itself, such as `gpt` or `xfs`. An MBR table has none.
    pub signature: Option<String>,
    /// The partitions in its GPT. Talos does not read an MBR table.
    pub partitions: Vec<Partition>,
    /// Whether it has partitions or a signature that Talos knows, or has not been probed yet.
    pub has_data: bool,
    /// Whether Talos is installed on it.
    pub is_system_disk: bool,
}

/// A partition in a GPT.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Partition {
    /// Its label, such as `EPHEMERAL` or `u-data`. It can be empty.
    pub label: String,
    /// What Talos has found in it, such as `xfs`. Talos does not know NTFS, for example.
    pub signature: Option<String>,
}

impl Disk {
    /// Returns the labels of its partitions that Talos takes for its system volumes.
    pub fn system_volumes(&self) -> impl Iterator<Item = &str> {
        let labels = self.partitions.iter().map(|it| it.label.as_str());
        labels.filter(|label| SYSTEM_LABELS.contains(label))
    }

    /// Returns whether it has a file system that can have the data of an etcd member.
    pub fn has_etcd_volume(&self) -> bool {
        self.partitions.iter().any(|partition| {
            matches!(partition.label.as_str(), "EPHEMERAL" | "ETCD")
                && partition.signature.is_some()
        })
    }
}

/// A physical network link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    /// Its name, such as `enp1s0`.
    pub name: String,
    /// Its MAC address.
    pub mac_address: String,
    /// Whether it has a carrier.
    pub is_up: bool,
}

/// What decides which installer a machine needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Platform {
    /// Such as `metal`, `nocloud` or `hcloud`.
    pub name: String,
    /// Whether its firmware starts only signed images.
    pub has_secure_boot: bool,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct SystemInformation {
    uuid: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct NodeIdentity {
    node_id: String,
}

#[derive(Deserialize)]
struct DiskSpec {
    dev_path: String,
    size: u64,
    #[serde(default)]
    readonly: bool,
    #[serde(default)]
    cdrom: bool,
    model: Option<String>,
    serial: Option<String>,
    wwid: Option<String>,
    transport: Option<String>,
    bus_path: Option<String>,
    #[serde(default)]
    rotational: bool,
    #[serde(default)]
    symlinks: Vec<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct DiscoveredVolume {
    /// The ID of the disk of a partition.
    parent: String,
    /// The signature, such as `gpt` or `ext4`.
    name: String,
    partition_label: String,
}

/// A device of the kernel.
#[derive(Default, Deserialize)]
#[serde(default)]
struct BlockDevice {
    /// The ID of the disk of a partition.
    parent: String,
}

#[derive(Deserialize)]
struct SystemDisk {
    #[serde(rename = "diskID")]
    disk_id: String,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct LinkStatus {
    #[serde(rename = "type")]
    link_type: String,
    kind: String,
    hardware_addr: String,
    permanent_addr: String,
    link_state: bool,
}

#[derive(Deserialize)]
struct PlatformMetadata {
    platform: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct SecurityState {
    secure_boot: bool,
}

impl Client {
    /// Returns what tells the machine from all others: its UUID in lower case. If its firmware has
    /// none, that is its lowest MAC address, and in a container the ID of its node.
    pub async fn hardware_id(&self) -> Result<String, Error> {
        let system: Option<SystemInformation> = self
            .optional_spec(
                "hardware",
                "SystemInformations.hardware.talos.dev",
                "systeminformation",
            )
            .await?;
        if let Some(system) = &system {
            let uuid = system.uuid.to_lowercase();
            if !PLACEHOLDER_UUIDS.contains(&uuid.as_str()) {
                return Ok(uuid);
            }
        }
        let links = self.links().await?;
        match links.into_iter().map(|link| link.mac_address).min() {
            // Early in a boot, the UUID is only missing because Talos has not read it yet.
            Some(address) if system.is_some() => Ok(address),
            None if self.platform().await?.name == "container" => {
                let identity: NodeIdentity = self
                    .spec("cluster", "Identities.cluster.talos.dev", "local")
                    .await?;
                Ok(identity.node_id.to_lowercase())
            }
            _ => {
                let cause = "the machine has not read its UUID yet".to_owned();
                Err(self.error("cosi.resource.State/Get", ErrorKind::Unavailable(cause)))
            }
        }
    }

    /// Returns the disks that can be written to.
    pub async fn disks(&self) -> Result<Vec<Disk>, Error> {
        let (disks, devices, volumes, system_disk) = tokio::try_join!(
            self.specs_with_ids::<DiskSpec>("runtime", "Disks.block.talos.dev"),
            self.specs::<BlockDevice>("runtime", "BlockDevices.block.talos.dev"),
            self.specs_with_ids::<DiscoveredVolume>("runtime", "DiscoveredVolumes.block.talos.dev"),
            self.system_disk(),
        )?;
        let text = |value: Option<String>| value.filter(|text| !text.is_empty());
        let describe = |(id, disk): (String, DiskSpec)| {
            let own = volumes.iter().find(|(other, _)| *other == id);
            let signature = text(own.map(|(_, volume)| volume.name.clone()));
            let partitions = volumes.iter().filter(|(_, volume)| volume.parent == id);
            let partitions = partitions.map(|(_, volume)| Partition {
                label: volume.partition_label.clone(),
                signature: text(Some(volume.name.clone())),
            });
            // Talos discovers only the partitions of a GPT. The kernel also finds those of an MBR.
            let has_partitions = devices.iter().any(|device| device.parent == id);
            Disk {
                path: disk.dev_path,
                size: disk.size,
                model: text(disk.model),
                serial: text(disk.serial),
                wwid: text(disk.wwid),
                transport: text(disk.transport),
                bus_path: text(disk.bus_path),
                is_rotational: disk.rotational,
                symlinks: disk.symlinks,
                has_data: own.is_none() || signature.is_some() || has_partitions,
                is_system_disk: system_disk.as_ref() == Some(&id),
                signature,
                partitions: partitions.collect(),
            }
        };
        let writable = disks
            .into_iter()
            .filter(|(_, disk)| !disk.readonly && !disk.cdrom);
        Ok(writable.map(describe).collect())
    }

    /// Returns the name of the disk that Talos is installed on, such as `sda`.
    pub async fn system_disk(&self) -> Result<Option<String>, Error> {
        let disk: Option<SystemDisk> = self
            .optional_spec("runtime", "SystemDisks.block.talos.dev", "system-disk")
            .await?;
        Ok(disk.map(|disk| disk.disk_id))
    }

    /// Returns the physical network links.
    pub async fn links(&self) -> Result<Vec<Link>, Error> {
        let mut links: Vec<(String, LinkStatus)> = self
            .specs_with_ids("network", "LinkStatuses.net.talos.dev")
            .await?;
        links.retain(|(_, link)| link.link_type == "ether" && link.kind.is_empty());
        let link = |(name, link): (String, LinkStatus)| Link {
            name,
            // A bond gives its links another address.
            mac_address: Some(link.permanent_addr)
                .filter(|address| !address.is_empty())
                .unwrap_or(link.hardware_addr),
            is_up: link.link_state,
        };
        Ok(links.into_iter().map(link).collect())
    }

    /// Returns the platform that the machine has booted for.
    pub async fn platform(&self) -> Result<Platform, Error> {
        let metadata: PlatformMetadata = self
            .spec("runtime", "PlatformMetadatas.talos.dev", "platformmetadata")
            .await?;
        let security: Option<SecurityState> = self
            .optional_spec("runtime", "SecurityStates.talos.dev", "securitystate")
            .await?;
        Ok(Platform {
            name: metadata.platform,
            has_secure_boot: security.is_some_and(|state| state.secure_boot),
        })
    }
}

impl Platform {
    /// Returns the name of its installer in the Image Factory.
    pub fn installer(&self) -> String {
        let suffix = if self.has_secure_boot {
            "-secureboot"
        } else {
            ""
        };
        format!("{}-installer{suffix}", self.name)
    }
}
