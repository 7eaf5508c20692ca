//! Whether a machine in maintenance mode may get its first config, and which disk that erases.
//!
//! Talos takes the first disk that matches, and overwrites it whatever it has. So the choice has to
//! be unambiguous before Talos sees it.

use std::fmt;

use super::inventory::InventoryEntry;

/// What the configuration says about a machine.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct InstallRequest {
    /// The name of its node.
    pub node: String,
    /// Whether it joins etcd.
    pub is_control_plane: bool,
    /// Its UUID, in lower case.
    pub uuid: Option<String>,
    /// Where to install Talos.
    pub disk: Option<DiskRequest>,
}

/// The disk to install Talos to.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct DiskRequest {
    /// Which one.
    pub selector: DiskSelector,
    /// Whether the user accepts the loss of what it has.
    pub erases_data: bool,
}

/// How to tell a disk from the others.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum DiskSelector {
    /// By its serial number.
    Serial(String),
    /// By its World Wide Identifier.
    Wwid(String),
    /// By its device and its size in bytes. Devices can change places at each boot.
    Path(String, u64),
}

/// What a machine in maintenance mode says about itself.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct WaitingMachine {
    /// Its UUID, in lower case.
    pub uuid: String,
    /// The disks that can be written to.
    pub disks: Vec<HardDisk>,
    /// Whether its upgrades need a disk in the config, even if Talos is installed.
    pub needs_disk_in_config: bool,
    /// Whether its system disk can have the data of an earlier member of etcd.
    pub may_have_etcd_data: bool,
}

/// A disk of a machine.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct HardDisk {
    /// Its device, such as `/dev/sda`.
    pub path: String,
    /// Its size in bytes.
    pub size: u64,
    /// Its serial number.
    pub serial: Option<String>,
    /// Its World Wide Identifier.
    pub wwid: Option<String>,
    /// Whether it may have data: it is not known to have neither partitions nor a signature.
    pub has_data: bool,
    /// What Talos finds on the disk itself.
    pub signature: Signature,
    /// The labels of its partitions.
    pub labels: Vec<String>,
    /// Whether it has a partition that Talos would take for one of its system volumes.
    pub has_system_volumes: bool,
    /// Whether Talos is installed on it. Talos then installs nothing, on any disk.
    pub is_system_disk: bool,
}

/// What Talos recognizes at the start of a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Signature {
    /// Nothing. The disk can still have an MBR table.
    None,
    /// A GUID partition table.
    Gpt,
    /// A file system, or the header of an array.
    Other,
}

/// Why a machine gets no config.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum InstallRefusal {
    /// The configuration or the node's entry has this other UUID.
    OtherMachine(String),
    /// The machine is this other node.
    OtherNode(String),
    /// The configuration selects no disk.
    NoDisk,
    /// The selector matches this number of disks, which is not 1.
    Matches(usize),
    /// The disk at this path has a serial number or a WWID, which must be used instead.
    HasIdentifier(String),
    /// The disk at this path has data.
    HasData(String),
    /// The disk at this path has data, and neither it nor its machine is identified.
    Unidentified(String),
    /// Talos is installed on the disk at this path, which is not the selected one.
    InstalledElsewhere(String),
    /// The disk at this path has system volumes, although Talos will not run from it.
    VolumesElsewhere(String),
    /// etcd would start as an earlier member, and never join.
    OldEtcdData,
}

impl DiskSelector {
    /// Returns whether it selects a disk.
    pub fn matches(&self, disk: &HardDisk) -> bool {
        match self {
            Self::Serial(serial) => disk.serial.as_ref() == Some(serial),
            Self::Wwid(wwid) => disk.wwid.as_ref() == Some(wwid),
            Self::Path(path, size) => disk.path == *path && disk.size == *size,
        }
    }
}

impl fmt::Display for DiskSelector {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Serial(serial) => write!(formatter, "the disk with the serial {serial}"),
            Self::Wwid(wwid) => write!(formatter, "the disk with the WWID {wwid}"),
            Self::Path(path, size) => write!(formatter, "the disk {path} with {size} bytes"),
        }
    }
}

/// Checks a machine against the configuration and the cluster's inventory. Returns the disk that
/// Talos will erase, or `None` if it is installed already.
///
/// Besides the right machine and the right disk, an installation needs a machine without harmful
/// remains of an earlier one. With old data of etcd, a control-plane node would start as the
/// earlier member, and never join. Talos also finds its system volumes by their labels, on any
/// disk. For example, a machine once ran Talos from a second disk, which still has the volume
/// `EPHEMERAL`. The new installation would write to that volume, and a reset would erase it.
pub fn check_install<'m>(
    request: &InstallRequest,
    machine: &'m WaitingMachine,
    inventory: &[InventoryEntry],
) -> Result<Option<&'m HardDisk>, InstallRefusal> {
    check_identity(request, &machine.uuid, inventory)?;
    let erased = select_disk(request, machine)?;
    if request.is_control_plane && machine.may_have_etcd_data {
        return Err(InstallRefusal::OldEtcdData);
    }
    let is_other = |disk: &&HardDisk| !disk.is_system_disk && erased != Some(*disk);
    let mut others = machine.disks.iter().filter(is_other);
    match others.find(|disk| disk.has_system_volumes) {
        Some(disk) => Err(InstallRefusal::VolumesElsewhere(disk.path.clone())),
        None => Ok(erased),
    }
}

/// Returns the disk that the installation erases, or `None` if Talos is installed already.
///
/// The selector must match exactly one disk, and a disk with data needs the user's consent. Devices
/// can change places at each boot, so a path only selects a disk that has neither a serial number
/// nor a WWID. For example, the user allows erasing `/dev/sda`, and the machine has a second disk
/// of the same size, whose data must stay. After the next boot, the second disk can be `/dev/sda`,
/// and Talos would overwrite it.
fn select_disk<'m>(
    request: &InstallRequest,
    machine: &'m WaitingMachine,
) -> Result<Option<&'m HardDisk>, InstallRefusal> {
    let installed = machine.disks.iter().find(|disk| disk.is_system_disk);
    let Some(DiskRequest {
        selector,
        erases_data,
    }) = &request.disk
    else {
        let needs_none = installed.is_some() && !machine.needs_disk_in_config;
        return if needs_none {
            Ok(None)
        } else {
            Err(InstallRefusal::NoDisk)
        };
    };
    let matches: Vec<&HardDisk> = machine
        .disks
        .iter()
        .filter(|disk| selector.matches(disk))
        .collect();
    let [disk] = matches[..] else {
        return Err(InstallRefusal::Matches(matches.len()));
    };
    let is_by_path = matches!(selector, DiskSelector::Path(..));
    let path = disk.path.clone();
    match installed {
        _ if is_by_path && (disk.serial.is_some() || disk.wwid.is_some()) => {
            Err(InstallRefusal::HasIdentifier(path))
        }
        Some(installed) if installed == disk => Ok(None),
        Some(installed) => Err(InstallRefusal::InstalledElsewhere(installed.path.clone())),
        None if !disk.has_data => Ok(Some(disk)),
        None if !erases_data => Err(InstallRefusal::HasData(path)),
        // Without a UUID, or with a second disk of the same size, the consent to erase would hold
        // for any disk that comes up at this path and address.
        None if is_by_path && (request.uuid.is_none() || has_twin(&machine.disks, disk)) => {
            Err(InstallRefusal::Unidentified(path))
        }
        None => Ok(Some(disk)),
    }
}

/// Returns whether only the path tells a disk from another one.
pub(super) fn has_twin(disks: &[HardDisk], disk: &HardDisk) -> bool {
    disks.iter().any(|other| {
        let is_anonymous = other.serial.is_none() && other.wwid.is_none();
        other.path != disk.path && other.size == disk.size && is_anonymous
    })
}

/// Refuses a machine that is not the one which the configuration and the inventory expect for this
/// node.
///
/// An address only says where to look. For example, an apply is killed after it has recorded
/// general-0, and DHCP then gives that address to another machine in maintenance mode. Without the
/// check, the next apply could erase a disk of that other machine, and give it the cluster's
/// secrets.
fn check_identity(
    request: &InstallRequest,
    uuid: &str,
    inventory: &[InventoryEntry],
) -> Result<(), InstallRefusal> {
    let (own, others): (Vec<&InventoryEntry>, Vec<&InventoryEntry>) = inventory
        .iter()
        .partition(|entry| entry.node == request.node);
    let mut expected = request
        .uuid
        .iter()
        .chain(own.iter().map(|entry| &entry.uuid));
    if let Some(expected) = expected.find(|expected| *expected != uuid) {
        return Err(InstallRefusal::OtherMachine(expected.clone()));
    }
    match others.iter().find(|entry| entry.uuid == uuid) {
        Some(entry) => Err(InstallRefusal::OtherNode(entry.node.clone())),
        None => Ok(()),
    }
}
