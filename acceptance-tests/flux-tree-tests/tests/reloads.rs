//! A new key or configuration reaches the running pods of the monitoring stack.

use std::collections::BTreeSet;

use crate::objects::mappings;
use crate::tree::{built_objects, objects_on_other_clouds, tree_files};

/// The ConfigMaps with a fixed name, and why their pods need no restart.
const RELOADED: [&str; 4] = [
    // The chart's sidecar reloads it.
    "alloy",
    // Only a new cluster has another identity provider.
    "google-credentials",
    // Grafana reads the folder every 30 seconds.
    "grafana-dashboards",
    // Only a new region has another bucket.
    "thanos",
];

/// Nothing restarts a pod when a Secret changes, so its program must read a file again.
#[test]
#[ignore = "needs flux-oracle"]
fn no_pod_keeps_an_old_secret_or_config_map() {
    let mut kept = BTreeSet::new();
    let elsewhere = objects_on_other_clouds();
    let all = built_objects().iter().chain(&elsewhere);
    for built in all.filter(|built| ["alloy", "monitoring"].contains(&built.namespace())) {
        let mappings = mappings(&built.object).into_iter();
        for (key, source) in mappings.flat_map(|mapping| mapping.as_object().unwrap()) {
            let name = source
                .as_str()
                .or(source["name"].as_str())
                .unwrap_or_default();
            let is_kept = match key.as_str() {
                "secretKeyRef" | "secretRef" => true,
                "configMap" | "configMapKeyRef" | "configMapRef" => !RELOADED.contains(&name),
                _ => false,
            };
            kept.extend(is_kept.then(|| format!("{} reads {name} once", built.name())));
        }
    }
    assert_eq!(kept, BTreeSet::new());
}

/// `secrets rotate` waits until the Secret has each property under its `secretKey`.
#[test]
fn the_secret_of_a_bucket_shows_which_key_it_has() {
    let files = tree_files().into_iter();
    for (name, text) in files.filter(|(_, text)| text.contains("key: bucket-")) {
        let drops_properties = text.contains("template:") && !text.contains("mergePolicy: Merge");
        assert!(!drops_properties, "{name}");
    }
}
