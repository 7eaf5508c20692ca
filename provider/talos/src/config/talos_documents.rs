//! Documents that configure Talos itself. Before contract v1.14, most of this is in the main
//! document.

use crate::value::{ConfigValue, value};

use super::context::Context;

const DISCOVERY_SERVICE: &str = "https://discovery.talos.dev/";

/// Generates the documents for contracts since v1.14.
pub(super) fn generate(context: &Context<'_>) -> Vec<ConfigValue> {
    let mut documents = vec![
        value!({
            "apiVersion": "v1alpha1", "kind": "DiscoveryServiceConfig",
            "name": "default", "endpoint": DISCOVERY_SERVICE,
        }),
        value!({
            "apiVersion": "v1alpha1", "kind": "DiscoveryIdentityConfig",
            "clusterID": context.bundle.cluster_id.as_str(),
            "clusterSecret": context.bundle.cluster_secret.as_str(),
        }),
    ];
    if let Some(disk) = &context.node.install_disk {
        let selector = format!("disk.dev_path == {disk:?}");
        documents.push(value!({
            "apiVersion": "v1alpha1", "kind": "UnattendedInstallConfig",
            "installer": { "image"?: context.node.install_image.as_deref() },
            "provisioning": { "diskSelector": { "match": selector }, "wipe": false },
        }));
    }
    documents.extend([
        value!({ "apiVersion": "v1alpha1", "kind": "ResolverConfig", "hostDNS": host_dns() }),
        value!({
            "apiVersion": "v1alpha1", "kind": "VolumeConfig",
            "name": "EPHEMERAL", "mount": { "secure": true },
        }),
        value!({ "apiVersion": "v1alpha1", "kind": "FilesystemTrimConfig", "interval": "168h0m0s" }),
        value!({ "apiVersion": "v1alpha1", "kind": "SecurityProfileConfig", "workloadIsolation": true }),
        hostname(),
    ]);
    documents
}

/// Generates the hostname document, which exists since contract v1.12.
pub(super) fn hostname() -> ConfigValue {
    value!({ "apiVersion": "v1alpha1", "kind": "HostnameConfig", "auto": "stable" })
}

pub(super) fn host_dns() -> ConfigValue {
    value!({ "enabled": true, "forwardKubeDNSToHost": true })
}
