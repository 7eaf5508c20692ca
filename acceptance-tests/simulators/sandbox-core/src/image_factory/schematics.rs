//! Schematics with extensions, kernel arguments and overlays. Their ID is a hash of their canonical form (`pkg/schematic`
//! of siderolabs/image-factory).

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use serde::Deserialize;

use crate::hash::hex;

/// Extensions that exist for all versions of Talos.
pub(crate) const EXTENSIONS: &[&str] = &[
    "siderolabs/ecr-credential-provider",
    "siderolabs/gvisor",
    "siderolabs/iscsi-tools",
    "siderolabs/tailscale",
    "siderolabs/util-linux-tools",
];

/// The schematics that clients have created, and the installers that they have built themselves.
/// Clones share them.
#[derive(Clone)]
pub struct Schematics(Arc<Mutex<Images>>);

#[derive(Default)]
struct Images {
    schematics: BTreeMap<String, Schematic>,
    repositories: BTreeSet<String>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Schematic {
    overlay: Option<Overlay>,
    customization: Customization,
}

#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields)]
struct Overlay {
    image: String,
    name: String,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
struct Customization {
    extra_kernel_args: Vec<String>,
    system_extensions: SystemExtensions,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
struct SystemExtensions {
    official_extensions: Vec<String>,
}

impl Default for Schematics {
    /// Contains the schematic without extensions, and that of the official AMIs.
    fn default() -> Self {
        let schematics = Self(Arc::default());
        let mut schematic = Schematic::default();
        schematics.insert(schematic.clone());
        let extensions = &mut schematic.customization.system_extensions;
        extensions.official_extensions = vec!["siderolabs/ecr-credential-provider".to_owned()];
        schematics.insert(schematic);
        schematics
    }
}

impl Schematics {
    fn lock(&self) -> MutexGuard<'_, Images> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn insert(&self, schematic: Schematic) -> String {
        let id = hex(schematic.canonical().as_bytes());
        self.lock().schematics.insert(id.clone(), schematic);
        id
    }

    /// Creates a schematic from YAML or JSON. Returns its ID and its canonical form. Like the real
    /// one, accepts extensions that do not exist.
    pub fn create(&self, text: &[u8]) -> Result<(String, String), String> {
        let schematic: Schematic = serde_saphyr::from_str(&String::from_utf8_lossy(text))
            .map_err(|error| format!("invalid, or not supported by the sandbox: {error}"))?;
        let yaml = schematic.canonical();
        Ok((self.insert(schematic), yaml))
    }

    /// Publishes an installer without a schematic for each release of Talos.
    pub fn publish_installer(&self, repository: &str) {
        self.lock().repositories.insert(repository.to_owned());
    }

    pub(crate) fn has_installer(&self, repository: &str) -> bool {
        self.lock().repositories.contains(repository)
    }

    /// Returns the extensions of a schematic, if it exists.
    pub(crate) fn extensions(&self, id: &str) -> Option<Vec<String>> {
        let schematic = self.lock().schematics.get(id).cloned()?;
        Some(
            schematic
                .customization
                .system_extensions
                .official_extensions,
        )
    }

    /// Returns the canonical form of a schematic, if it exists.
    pub(crate) fn yaml(&self, id: &str) -> Option<String> {
        self.lock().schematics.get(id).map(Schematic::canonical)
    }
}

impl Schematic {
    fn canonical(&self) -> String {
        let mut yaml = String::new();
        if let Some(Overlay { image, name }) = &self.overlay {
            let _ = writeln!(yaml, "overlay:\n    image: {image}\n    name: {name}");
        }
        let arguments = &self.customization.extra_kernel_args;
        let extensions = &self.customization.system_extensions.official_extensions;
        if arguments.is_empty() && extensions.is_empty() {
            return yaml + "customization: {}\n";
        }
        yaml.push_str("customization:\n");
        for (head, indent, items) in [
            ("    extraKernelArgs:\n", 8, arguments),
            (
                "    systemExtensions:\n        officialExtensions:\n",
                12,
                extensions,
            ),
        ] {
            if !items.is_empty() {
                yaml.push_str(head);
            }
            for item in items {
                let _ = writeln!(yaml, "{:indent$}- {item}", "");
            }
        }
        yaml
    }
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
