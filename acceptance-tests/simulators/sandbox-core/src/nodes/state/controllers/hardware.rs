//! The hardware of a machine (`pkg/machinery/resources/{hardware,block,network}` of Talos).

use std::fmt::Write as _;

use super::{Kind, Outputs, Spec};
use crate::nodes::state::{Content, HardDisk, Node};

const SYSTEM: Kind = (
    "hardware",
    "SystemInformations.hardware.talos.dev",
    "hardware.SystemInfoController",
);
const DISK: Kind = ("runtime", "Disks.block.talos.dev", "block.DisksController");
const DEVICE: Kind = (
    "runtime",
    "BlockDevices.block.talos.dev",
    "block.DevicesController",
);
const VOLUME: Kind = (
    "runtime",
    "DiscoveredVolumes.block.talos.dev",
    "block.DiscoveryController",
);
const SYSTEM_DISK: Kind = (
    "runtime",
    "SystemDisks.block.talos.dev",
    "block.SystemDiskController",
);
const LINK: Kind = (
    "network",
    "LinkStatuses.net.talos.dev",
    "network.LinkStatusController",
);

/// Returns the signature of a disk, and the label and the signature of each partition.
fn layout<'n>(node: &'n Node, disk: &HardDisk) -> (&'static str, Vec<(&'n str, &'static str)>) {
    let volumes = node.disk.partitions.elsewhere.iter();
    let volumes = volumes.filter(|(_, name)| **name == disk.name);
    let volumes: Vec<_> = volumes.map(|(label, _)| (label.as_str(), "xfs")).collect();
    match disk.content {
        _ if node.disk.partitions.tables.contains(&disk.name) => ("gpt", volumes),
        Content::Empty => ("", Vec::new()),
        Content::FileSystem => ("ext4", Vec::new()),
        Content::Partition => ("", vec![("", "")]),
        Content::Ephemeral => ("gpt", vec![("EPHEMERAL", "xfs")]),
        Content::Talos => {
            let has_config = node.disk.config.is_some();
            let is_elsewhere = node.disk.partitions.elsewhere.contains_key("EPHEMERAL");
            let has_ephemeral = (has_config || node.disk.etcd.is_some()) && !is_elsewhere;
            let mut partitions = vec![("META", "talosmeta")];
            partitions.extend(has_config.then_some(("STATE", "xfs")));
            partitions.extend(has_ephemeral.then_some(("EPHEMERAL", "xfs")));
            ("gpt", partitions)
        }
    }
}

impl Outputs {
    pub(super) fn hardware(&mut self, node: &Node) {
        let Some(hardware) = &node.hardware else {
            return;
        };
        let mut add = |kind, id: &str, yaml: String| self.add(kind, id, yaml, Spec::default());
        add(
            SYSTEM,
            "systeminformation",
            format!("uuid: {}\n", hardware.uuid),
        );
        // The root file system, and the boot medium.
        add(
            DISK,
            "loop0",
            "dev_path: /dev/loop0\nsize: 75000000\nreadonly: true\ncdrom: false\n".to_owned(),
        );
        add(
            DISK,
            "sr0",
            "dev_path: /dev/sr0\nsize: 300000000\nreadonly: false\ncdrom: true\n".to_owned(),
        );
        for disk in &hardware.disks {
            let name = &disk.name;
            let mut yaml = format!(
                "dev_path: /dev/{name}\nsize: {}\nreadonly: false\ncdrom: false\n",
                disk.size
            );
            if let Some((serial, wwid)) = disk.serial.as_ref().zip(disk.wwid()) {
                let _ = write!(yaml, "serial: {serial:?}\nwwid: {wwid}\n");
            }
            add(DISK, name, yaml);
            let (signature, partitions) = layout(node, disk);
            add(
                VOLUME,
                name,
                format!("dev_path: /dev/{name}\ntype: disk\nname: {signature:?}\n"),
            );
            add(DEVICE, name, "type: disk\n".to_owned());
            let has_gpt = signature == "gpt";
            for ((label, signature), number) in partitions.into_iter().zip(1..) {
                let id = format!("{name}{number}");
                add(DEVICE, &id, format!("type: partition\nparent: {name}\n"));
                // Only the kernel reads an MBR table.
                if !has_gpt {
                    continue;
                }
                let yaml = format!(
                    "dev_path: /dev/{name}{number}\ntype: partition\nparent: {name}\n\
                     name: {signature:?}\npartition_label: {label:?}\n"
                );
                add(VOLUME, &id, yaml);
            }
        }
        if let Some(disk) = hardware.system_disk() {
            add(
                SYSTEM_DISK,
                "system-disk",
                format!("diskID: {0}\ndevPath: /dev/{0}\n", disk.name),
            );
        }
        let address = format!("52:54:00:00:00:{}", hardware.uuid.get(34..).unwrap_or("00"));
        add(
            LINK,
            "eth0",
            format!(
                "type: ether\nkind: \"\"\nhardwareAddr: {address}\npermanentAddr: {address}\nlinkState: true\n"
            ),
        );
        add(
            LINK,
            "bond0",
            "type: ether\nkind: bond\nhardwareAddr: 02:00:00:00:00:01\nlinkState: false\n"
                .to_owned(),
        );
        add(
            LINK,
            "lo",
            "type: loopback\nkind: \"\"\nhardwareAddr: 00:00:00:00:00:00\nlinkState: true\n"
                .to_owned(),
        );
    }
}
