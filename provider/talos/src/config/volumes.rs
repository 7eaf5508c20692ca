//! The volumes that a config adds to those of Talos.

use super::MachineConfig;
use crate::value::ConfigValue;
use crate::yaml::{self, Node, YamlError};

/// The kinds of documents, with the prefixes of their volumes' IDs (`pkg/machinery/constants` of
/// Talos).
const KINDS: [(&str, &str); 5] = [
    ("UserVolumeConfig", "u-"),
    ("RawVolumeConfig", "r-"),
    ("SwapVolumeConfig", "s-"),
    ("ExistingVolumeConfig", "e-"),
    ("ExternalVolumeConfig", "x-"),
];

/// Returns the IDs of the volumes that a node boots without, such as `u-data`. Takes text, because
/// it needs no schema.
pub(crate) fn user_volumes(config: &str) -> Result<Vec<String>, YamlError> {
    let id = |document: &Node| {
        let text = |field| document.get(field).and_then(Node::scalar);
        let (_, prefix) = KINDS.iter().find(|(kind, _)| text("kind") == Some(kind))?;
        Some(format!("{prefix}{}", text("name")?))
    };
    Ok(yaml::parse(config)?.iter().filter_map(id).collect())
}

impl MachineConfig {
    /// Returns the documents of all volumes with their IDs, also those of Talos' own.
    pub(super) fn all_volume_documents(&self) -> impl Iterator<Item = (String, &ConfigValue)> {
        let kinds = std::iter::once(("VolumeConfig", "")).chain(KINDS);
        kinds.flat_map(|(kind, prefix)| {
            self.documents().get_all(kind).filter_map(move |document| {
                Some((
                    format!("{prefix}{}", document.text_at(&["name"])?),
                    document,
                ))
            })
        })
    }
}
