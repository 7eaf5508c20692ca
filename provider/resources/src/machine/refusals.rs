//! Why a machine gets no config, and what to do about it.

use planner::listed::InstallRefusal;

use super::waiting::{Waiting, describe_disk};

pub(crate) fn explain(refusal: &InstallRefusal, machine: &Waiting) -> String {
    let uuid = &machine.uuid;
    let problem = match refusal {
        InstallRefusal::OtherMachine(expected) => {
            return format!(
                "The machine at this address has the UUID `{uuid}`, not `{expected}`. Correct \
                 `address`. To use another machine than before, give it another `index`."
            );
        }
        InstallRefusal::OtherNode(node) => {
            return format!(
                "The machine at this address has the UUID `{uuid}`, like node `{node}`. Correct \
                 `address`, or give a cloned VM its own UUID."
            );
        }
        InstallRefusal::OldEtcdData => {
            return "Its volume `EPHEMERAL` is from an earlier node. etcd would start with that data, \
                    and never join. Choose \"Reset Talos installation\" in its boot menu, which \
                    erases the data of its pods too."
                .to_owned();
        }
        InstallRefusal::NoDisk => {
            "Talos needs to know its disk. Add the block `install_disk`.".to_owned()
        }
        InstallRefusal::Matches(count) => {
            format!("`install_disk` matches {count} disks. Select exactly one.")
        }
        InstallRefusal::HasIdentifier(path) => format!(
            "`{path}` can be another disk after the next boot. Select it by `serial` or `wwid`."
        ),
        InstallRefusal::HasData(path) => format!(
            "`{path}` has partitions or a file system. Select another disk, or set `erase_data = \
             true` in `install_disk` to lose them."
        ),
        InstallRefusal::Unidentified(path) => format!(
            "`{path}` has data, and its path and size do not identify it. Set the machine's \
             `uuid`. If it has two such disks of the same size, give them serial numbers."
        ),
        InstallRefusal::InstalledElsewhere(path) => format!(
            "Talos is already installed on `{path}`, and would ignore `install_disk`. Select that \
             disk, or wipe it first."
        ),
        InstallRefusal::VolumesElsewhere(path) => format!(
            "`{path}` has partitions of an earlier installation of Talos. The node would use them, \
             and its reset would erase them. Disconnect that disk, or wipe them."
        ),
    };
    let disks = machine.disks.iter().map(|disk| {
        let content = match (disk.is_system_disk, disk.has_data) {
            (true, _) => "has Talos",
            (false, true) => "has data",
            (false, false) => "empty",
        };
        format!("- {} ({content})", describe_disk(disk))
    });
    let disks: Vec<String> = disks.collect();
    format!(
        "{problem}\n\nMachine `{uuid}` has these disks:\n{}",
        disks.join("\n")
    )
}
