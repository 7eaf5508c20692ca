//! The settings of the installer, which Talos reads when a machine gets its first config.

use super::MachineConfig;
use crate::value::ConfigValue;

const DOCUMENT: &str = "UnattendedInstallConfig";

fn remove_fields(document: &mut ConfigValue, section: &[&str], fields: &[&str]) {
    let section = section
        .iter()
        .try_fold(document, |value, key| value.as_map_mut()?.get_mut(key));
    if let Some(section) = section.and_then(ConfigValue::as_map_mut) {
        for field in fields {
            section.remove(field);
        }
    }
}

impl MachineConfig {
    /// Returns whether both configs select the same disk to install to, in the same way.
    pub fn installs_like(&self, other: &Self) -> bool {
        let settings = |config: &Self| {
            let install = |field| config.documents.machine(&["install", field]).cloned();
            [
                install("disk"),
                install("diskSelector"),
                config.documents.get(DOCUMENT).cloned(),
            ]
        };
        settings(self)
            .iter()
            .zip(&settings(other))
            .all(|pair| match pair {
                (Some(one), Some(other)) => one.is_equivalent(other),
                (one, other) => one.is_none() && other.is_none(),
            })
    }

    /// Returns the installer's image.
    pub fn installer_image(&self) -> Option<&str> {
        let unattended = self.documents.get(DOCUMENT);
        let unattended = unattended.and_then(|it| it.text_at(&["installer", "image"]));
        unattended.or_else(|| self.documents.machine_text(&["install", "image"]))
    }

    /// Returns the kernel arguments that an installer adds to those of its image.
    pub fn installer_kernel_arguments(&self) -> Vec<&str> {
        let arguments = self.documents.machine(&["install", "extraKernelArgs"]);
        let arguments = arguments.and_then(ConfigValue::as_list).unwrap_or_default();
        arguments.iter().filter_map(ConfigValue::as_text).collect()
    }

    /// Returns the config without `cluster.clusterName`, which no patch may change. Workers got it
    /// only in v1.8.
    #[must_use]
    pub fn without_cluster_name(&self) -> Self {
        let mut documents = self.documents.clone();
        for document in documents.all_mut() {
            remove_fields(document, &["cluster"], &["clusterName"]);
        }
        Self::new(documents)
    }

    /// Returns the config without the settings that select a disk to install to.
    #[must_use]
    pub fn without_install_disk(&self) -> Self {
        let mut documents = self.documents.clone();
        let all = documents.all_mut();
        all.retain(|document| document.text_at(&["kind"]) != Some(DOCUMENT));
        for document in all {
            remove_fields(document, &["machine", "install"], &["disk", "diskSelector"]);
        }
        Self::new(documents)
    }

    /// Returns the config without the installer's image, extensions and kernel arguments. The
    /// provider chooses the installer of each upgrade, and its image has the other two.
    #[must_use]
    pub fn without_installer(&self) -> Self {
        let strip = |document: &ConfigValue| {
            let mut document = document.clone();
            let is_unattended = document.text_at(&["kind"]) == Some(DOCUMENT);
            let path: &[&str] = if is_unattended {
                &["installer"]
            } else {
                &["machine", "install"]
            };
            remove_fields(
                &mut document,
                path,
                &["image", "extensions", "extraKernelArgs"],
            );
            document
        };
        Self::new(super::Documents::new(
            self.documents.iter().map(strip).collect(),
        ))
    }
}
