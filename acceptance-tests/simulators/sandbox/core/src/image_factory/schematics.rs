//! Schematics with system extensions. Their ID is a hash of their canonical form (`pkg/schematic`
//! of siderolabs/image-factory).

use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use serde_json::Value as Json;

use crate::hash::hex;

/// Extensions that exist for all versions of Talos.
pub(crate) const EXTENSIONS: &[&str] = &[
    "siderolabs/ecr-credential-provider",
    "siderolabs/gvisor",
    "siderolabs/iscsi-tools",
    "siderolabs/tailscale",
    "siderolabs/util-linux-tools",
];

/// The schematics that clients have created. Clones share them.
#[derive(Clone)]
pub struct Schematics(Arc<Mutex<BTreeMap<String, Vec<String>>>>);

impl Default for Schematics {
    /// Contains the schematic without extensions, and that of the official AMIs.
    fn default() -> Self {
        let schematics = Self(Arc::default());
        schematics.insert(Vec::new());
        schematics.insert(vec!["siderolabs/ecr-credential-provider".to_owned()]);
        schematics
    }
}

impl Schematics {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, Vec<String>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn insert(&self, names: Vec<String>) -> String {
        let id = hex(canonical(&names).as_bytes());
        self.lock().insert(id.clone(), names);
        id
    }

    /// Creates a schematic from YAML or JSON. Returns its ID and its canonical form. Like the real
    /// one, accepts extensions that do not exist.
    pub(crate) fn create(&self, text: &[u8]) -> Result<(String, String), String> {
        let schematic: Json = serde_saphyr::from_str(&String::from_utf8_lossy(text))
            .map_err(|error| error.to_string())?;
        let mut value = &schematic;
        for key in ["customization", "systemExtensions", "officialExtensions"] {
            let unknown = value
                .as_object()
                .into_iter()
                .flat_map(|fields| fields.keys())
                .find(|field| *field != key);
            if let Some(unknown) = unknown {
                return Err(format!(
                    "field {unknown} not found, or not supported by the sandbox"
                ));
            }
            value = &value[key];
        }
        let names = value.as_array().cloned().unwrap_or_default();
        let names: Vec<String> = names
            .iter()
            .filter_map(Json::as_str)
            .map(str::to_owned)
            .collect();
        let yaml = canonical(&names);
        Ok((self.insert(names), yaml))
    }

    /// Returns the extensions of a schematic, if it exists.
    pub(crate) fn extensions(&self, id: &str) -> Option<Vec<String>> {
        self.lock().get(id).cloned()
    }

    /// Returns the canonical form of a schematic, if it exists.
    pub(crate) fn yaml(&self, id: &str) -> Option<String> {
        self.extensions(id).map(|names| canonical(&names))
    }
}

fn canonical(names: &[String]) -> String {
    if names.is_empty() {
        return "customization: {}\n".to_owned();
    }
    let mut yaml =
        "customization:\n    systemExtensions:\n        officialExtensions:\n".to_owned();
    for name in names {
        let _ = writeln!(yaml, "            - {name}");
    }
    yaml
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_those_of_the_real_image_factory() {
        let schematics = Schematics::default();
        // From the Image Factory's documentation, and from Talos'
        // `tools/cloud-image-uploader/options.go`.
        for id in [
            "376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba",
            "10e276a06c1f86b182757a962258ac00655d3425e5957f617bdc82f06894e39b",
        ] {
            assert!(schematics.yaml(id).is_some(), "{id}");
        }
    }

    #[test]
    fn refuses_unknown_fields() {
        let schematics = Schematics::default();
        assert!(
            schematics
                .create(
                    br#"{"customization": {"systemExtensions": {"officialExtensions": ["a/b"]}}}"#
                )
                .is_ok()
        );
        assert!(
            schematics
                .create(b"customization:\n  extensions: []\n")
                .is_err()
        );
    }
}
