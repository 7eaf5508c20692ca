//! The Cilium that this release supplies, and the short patch that stands for it.
//!
//! Cilium's manifest has over a thousand lines, and a plan prints each patch. So configurations
//! have only a reference, which the provider replaces when it generates a machine config.

use std::borrow::Cow;
use std::sync::LazyLock;

use serde_json::Value as Json;
use talos::config::MachineConfig;

/// The name of the inline manifest.
pub(crate) const MANIFEST: &str = "cilium";

/// How each reference starts. Its version follows.
const REFERENCE: &str = "apiVersion: inferadb.com/v1alpha1\nkind: Cilium\nversion: ";

/// The patches, by what follows the version in a reference.
const PATCHES: [(&str, &str); 2] = [
    (
        "",
        include_str!("../../../terraform/talos/patches/common/cilium.yaml"),
    ),
    (
        "encryption: false",
        include_str!("../../../terraform/talos/patches/dev/cilium-unencrypted.yaml"),
    ),
];

/// Returns the version, such as `1.20.6`. The patches start with `# Cilium VERSION`.
pub(crate) fn version() -> &'static str {
    let [(_, patch), _] = PATCHES;
    patch.split(' ').nth(2).unwrap_or_default()
}

/// Returns the patch that stands for this release's Cilium.
pub(crate) fn reference() -> String {
    format!("{REFERENCE}{}\n", version())
}

/// Returns the patch that a reference stands for, and any other patch as it is.
///
/// Returns an error for a reference to another Cilium than this release has.
pub(crate) fn resolve(patch: &str) -> Result<&str, String> {
    let Some(rest) = patch.strip_prefix(REFERENCE) else {
        return Ok(patch);
    };
    let (wanted, variant) = rest.split_once('\n').unwrap_or((rest, ""));
    let found = PATCHES.iter().find(|(name, _)| *name == variant.trim_end());
    match found {
        Some((_, patch)) if wanted == version() => Ok(patch),
        _ => Err(format!(
            "This release of the provider has only Cilium {}. Use the result of `cilium_patches` as \
             it is, or the module `talos-patches` of the provider's release.",
            version()
        )),
    }
}

/// Like [`resolve`], but also for a state, which can refer to the Cilium of an earlier release.
///
/// That manifest is no longer at hand. A plan only needs to see that it differs from this one, and
/// the validation keeps such a reference out of every config that a node gets.
pub(crate) fn resolve_stored(patch: &str) -> Cow<'_, str> {
    resolve(patch).map_or_else(
        |_| {
            let manifest = serde_json::json!({ "name": MANIFEST, "contents": patch });
            let earlier = serde_json::json!({ "cluster": { "inlineManifests": [manifest] } });
            earlier.to_string().into()
        },
        Cow::Borrowed,
    )
}

/// Returns the objects of Cilium in a config, if they are those of this release. A manifest of the
/// user's own stays the user's concern.
pub(crate) fn supplied_in(config: &MachineConfig) -> Option<&str> {
    static MANIFESTS: LazyLock<[Option<Json>; 2]> = LazyLock::new(|| {
        PATCHES.map(|(_, patch)| {
            let mut patch: Json = talos::yaml::deserialize(patch).ok()?;
            Some(
                patch
                    .pointer_mut("/cluster/inlineManifests/0/contents")?
                    .take(),
            )
        })
    });
    let manifest = config.inline_manifest(MANIFEST)?;
    let mut supplied = MANIFESTS.iter().flatten();
    supplied.any(|own| *own == manifest).then_some(manifest)
}

#[cfg(test)]
mod tests {
    use talos::version::TalosVersion;
    use test_support::versions::TALOS;

    use super::*;

    fn config(patch: &str) -> MachineConfig {
        let version = TalosVersion::parse(TALOS).unwrap();
        MachineConfig::parse(&resolve_stored(patch), &version).unwrap()
    }

    #[test]
    fn a_reference_stands_for_the_manifest_of_this_release() {
        let encrypted = config(&reference());
        let plain = config(&format!("{}encryption: false\n", reference()));
        let image = format!("cilium/cilium:v{}", version());
        for (config, is_encrypted) in [(encrypted, true), (plain, false)] {
            let manifest = supplied_in(&config).unwrap();
            assert!(manifest.contains(&image));
            assert_eq!(manifest.contains("enable-wireguard"), is_encrypted);
        }
    }

    #[test]
    fn only_a_state_can_refer_to_another_release() {
        for other in [
            format!("{REFERENCE}1.0.0\n"),
            format!("{}mtu: 1400\n", reference()),
        ] {
            assert!(resolve(&other).unwrap_err().contains(version()));
            let config = config(&other);
            assert!(config.inline_manifest(MANIFEST).is_some());
            assert_eq!(supplied_in(&config), None);
        }
    }
}
