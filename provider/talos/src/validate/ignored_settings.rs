//! Settings that Talos accepts, but that have no effect on the provider's nodes.

use crate::config::MachineConfig;

use super::{Violation, list, non_empty};

/// Returns the settings of the installer in a config.
///
/// Nodes boot from disk images, and the provider chooses the installer of each upgrade. Since
/// v1.13, upgrades do not read the kernel arguments of the config either.
pub fn ignored_settings(config: &MachineConfig) -> Vec<Violation> {
    const IMAGE: &str = "the provider chooses the installer. Set `talos_version`, and \
                         `extensions`, `schematic_id` or `installer` instead.";
    let documents = config.documents();
    let install = |field| documents.machine(&["install", field]);
    let unattended = documents
        .get("UnattendedInstallConfig")
        .and_then(|document| document.at(&["installer", "image"]));
    let settings = [
        (
            "machine.install.image",
            non_empty(install("image")).is_some(),
            IMAGE,
        ),
        (
            "UnattendedInstallConfig: installer.image",
            non_empty(unattended).is_some(),
            IMAGE,
        ),
        (
            "machine.install.extensions",
            !list(install("extensions")).is_empty(),
            "nodes get their extensions from their image. Set the attribute `extensions` instead.",
        ),
        (
            "machine.install.extraKernelArgs",
            !list(install("extraKernelArgs")).is_empty(),
            "nodes get their kernel arguments from their image. Add them to a schematic of the \
             Image Factory, and set `schematic_id`.",
        ),
    ];
    settings
        .into_iter()
        .filter(|(_, is_set, _)| *is_set)
        .map(|(path, _, message)| Violation {
            path: path.to_owned(),
            message: message.to_owned(),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use test_support::versions::TALOS;

    use super::*;
    use crate::version::TalosVersion;

    #[test]
    fn finds_the_settings_of_the_installer() {
        let paths = |text: &str| -> Vec<String> {
            let version = TalosVersion::parse(TALOS).unwrap();
            let config = MachineConfig::parse(text, &version).unwrap();
            ignored_settings(&config)
                .into_iter()
                .map(|it| it.path)
                .collect()
        };
        assert_eq!(
            paths("machine: {install: {image: a, extensions: [{image: b}], extraKernelArgs: [c]}}"),
            ["image", "extensions", "extraKernelArgs"].map(|it| format!("machine.install.{it}"))
        );
        assert_eq!(
            paths("{apiVersion: v1alpha1, kind: UnattendedInstallConfig, installer: {image: a}}"),
            ["UnattendedInstallConfig: installer.image"]
        );
        assert_eq!(
            paths("machine: {install: {disk: /dev/sda, extraKernelArgs: []}}"),
            [] as [String; 0]
        );
    }
}
