//! Kubernetes objects that Talos creates from the machine config of control-plane nodes.

use serde_json::json;
use talos::version::TalosVersion;

/// Since this config contract, inline manifests and credential providers have documents of their
/// own.
pub(super) const SEPARATE_DOCUMENTS_SINCE: u16 = 14;

/// Returns the patch that adds a manifest, which is in YAML.
pub(super) fn patch(name: &str, manifest: &str, contract: &TalosVersion) -> String {
    let patch = if contract.minor() >= SEPARATE_DOCUMENTS_SINCE {
        json!({
            "apiVersion": "v1alpha1",
            "kind": "KubeInlineManifestConfig",
            "name": name,
            "manifest": manifest,
        })
    } else {
        json!({ "cluster": { "inlineManifests": [{ "name": name, "contents": manifest }] } })
    };
    patch.to_string()
}
