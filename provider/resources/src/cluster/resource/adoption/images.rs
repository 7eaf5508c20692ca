//! What a running node says about its image, beyond its schematic.

use talos::config::MachineConfig;

use crate::cluster::model::VERSION_PLACEHOLDER;

/// The installers that Sidero Labs publishes without a schematic.
const STOCK: [&str; 2] = ["siderolabs/installer", "talos-systems/installer"];

/// Returns the value of `installer` for a node, if it runs an image that somebody has built.
///
/// Upgrades do not change the config, so its image can be outdated. A schematic that the node
/// reports is more certain.
pub(super) fn custom_installer(config: &MachineConfig, schematic: Option<&str>) -> Option<String> {
    let image = config
        .installer_image()
        .filter(|it| !it.is_empty() && schematic.is_none())?;
    let image = image.split('@').next()?;
    let (repository, tag) = match image.rsplit_once(':') {
        Some((repository, tag)) if !tag.contains('/') => (repository, tag),
        _ => (image, ""),
    };
    let is_schematic =
        |name: &str| name.len() == 64 && name.bytes().all(|it| it.is_ascii_hexdigit());
    let is_stock = STOCK.iter().any(|name| repository.ends_with(name));
    if is_stock || repository.rsplit('/').next().is_some_and(is_schematic) {
        return None;
    }
    let (prefix, version) = tag.split_once("v1.").unwrap_or_default();
    let suffix = version.trim_start_matches(|it: char| it.is_ascii_digit() || it == '.');
    Some(format!(
        "{repository}:{prefix}{VERSION_PLACEHOLDER}{suffix}"
    ))
}

/// Returns the keys of the kernel arguments that a node has from its config. The values can be secret.
pub(super) fn kernel_arguments(config: &MachineConfig) -> Vec<&str> {
    let arguments = config.installer_kernel_arguments().into_iter();
    arguments
        .filter_map(|argument| argument.split('=').next())
        .collect()
}

#[cfg(test)]
mod tests {
    use talos::version::TalosVersion;

    use super::*;

    #[test]
    fn keeps_each_installer_that_is_not_a_stock_one() {
        let of = |image: &str, schematic| {
            let text = format!("machine: {{install: {{image: '{image}'}}}}");
            let version = TalosVersion::parse("v1.12.0").unwrap();
            custom_installer(&MachineConfig::parse(&text, &version).unwrap(), schematic)
        };
        for (image, expected) in [
            ("a.io/b:v1.11.3", "a.io/b:{version}"),
            (
                "a.io:5000/b:v1.12.0-rpi5@sha256:00",
                "a.io:5000/b:{version}-rpi5",
            ),
            ("a.io:5000/b", "a.io:5000/b:{version}"),
            ("a.io/b:latest", "a.io/b:{version}"),
        ] {
            assert_eq!(of(image, None).as_deref(), Some(expected));
            assert_eq!(of(image, Some("0123")), None);
        }
        assert_eq!(of("ghcr.io/siderolabs/installer:v1.12.0", None), None);
        assert_eq!(
            of(&format!("a.io/installer/{}:v1.12.0", "a".repeat(64)), None),
            None
        );
    }
}
