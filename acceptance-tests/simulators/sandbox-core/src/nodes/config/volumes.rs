//! The volumes that a config adds to those of Talos (`volumeconfig/user_volumes.go` in Talos'
//! `controllers/block/internal/volumes`).

use serde_json::{Map, Value};

use super::MachineConfig;

/// The kinds of documents, with the prefixes of their volumes' IDs.
const KINDS: [(&str, &str); 5] = [
    ("UserVolumeConfig", "u-"),
    ("RawVolumeConfig", "r-"),
    ("SwapVolumeConfig", "s-"),
    ("ExistingVolumeConfig", "e-"),
    ("ExternalVolumeConfig", "x-"),
];

/// A volume in a config.
pub(crate) struct Volume {
    pub(crate) id: String,
    pub(crate) place: Place,
    /// Empty without encryption.
    pub(crate) keys: Vec<Value>,
}

/// Where a volume is.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Place {
    /// In a directory, or on another host.
    NoPartition,
    SystemDisk,
    /// With its selector. Only machines have other disks.
    OtherDisk(String),
}

fn at<'d>(document: &'d Map<String, Value>, field: &str, pointer: &str) -> Option<&'d Value> {
    document.get(field)?.pointer(pointer)
}

impl MachineConfig {
    pub(crate) fn volumes(&self) -> Vec<Volume> {
        let mut volumes = Vec::new();
        for (kind, prefix) in KINDS {
            for document in self.documents_of(kind) {
                let text = |field, pointer| at(document, field, pointer).and_then(Value::as_str);
                let place = if prefix == "x-" || text("volumeType", "") == Some("directory") {
                    Place::NoPartition
                } else if text("provisioning", "/diskSelector/match") == Some("system_disk") {
                    Place::SystemDisk
                } else {
                    let selector = text("provisioning", "/diskSelector/match");
                    Place::OtherDisk(selector.unwrap_or_default().to_owned())
                };
                let keys = at(document, "encryption", "/keys").and_then(Value::as_array);
                volumes.push(Volume {
                    id: format!("{prefix}{}", text("name", "").unwrap_or_default()),
                    place,
                    keys: keys.cloned().unwrap_or_default(),
                });
            }
        }
        volumes
    }

    /// Returns the selector of the disk for `EPHEMERAL`.
    pub(crate) fn ephemeral_selector(&self) -> Option<&str> {
        let mut documents = self.documents_of("VolumeConfig");
        let document =
            documents.find(|it| it.get("name").and_then(Value::as_str) == Some("EPHEMERAL"))?;
        at(document, "provisioning", "/diskSelector/match")?.as_str()
    }

    /// Whether `EPHEMERAL` leaves a part of the disk free when Talos creates it.
    pub(crate) fn limits_ephemeral(&self) -> bool {
        self.documents_of("VolumeConfig").any(|document| {
            document.get("name").and_then(Value::as_str) == Some("EPHEMERAL")
                && at(document, "provisioning", "/maxSize").is_some()
        })
    }
}
