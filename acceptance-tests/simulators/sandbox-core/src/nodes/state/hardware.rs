//! The hardware of a machine that no cloud has created.

/// What a machine has in every boot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hardware {
    /// The UUID in its firmware.
    pub uuid: String,
    /// Its disks, in the order in which Talos lists them.
    pub disks: Vec<HardDisk>,
}

/// A disk of a machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HardDisk {
    /// Such as `sda`.
    pub name: String,
    /// In bytes.
    pub size: u64,
    /// Many virtual disks have none.
    pub serial: Option<String>,
    /// What is on it.
    pub content: Content,
}

/// What is on a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Content {
    /// Nothing.
    Empty,
    /// A file system on the whole disk.
    FileSystem,
    /// A partition in an MBR table. Talos discovers nothing on such a disk, but the kernel lists the partition.
    Partition,
    /// The partition `EPHEMERAL` of an earlier installation.
    Ephemeral,
    /// An installation of Talos.
    Talos,
}

impl HardDisk {
    pub(crate) fn wwid(&self) -> Option<String> {
        self.serial.as_ref().map(|serial| format!("naa.{serial}"))
    }

    /// Evaluates a selector for a disk without Talos. The sandbox knows only conjunctions of
    /// `!system_disk`, and of comparisons with `disk.serial` and `disk.dev_path`.
    pub(crate) fn is_selected_by(&self, selector: &str) -> bool {
        selector.split("&&").all(|term| {
            let (field, value) = term.split_once("==").unwrap_or((term, ""));
            let value = value.trim().trim_matches(['\'', '"']);
            match field.trim() {
                "!system_disk" => true,
                "disk.serial" => self.serial.as_deref() == Some(value),
                "disk.dev_path" => value.strip_prefix("/dev/") == Some(&self.name),
                _ => false,
            }
        })
    }
}

impl Hardware {
    pub(crate) fn system_disk(&self) -> Option<&HardDisk> {
        self.disks
            .iter()
            .find(|disk| disk.content == Content::Talos)
    }
}
