//! The clusters' folders.

use std::collections::BTreeSet;

use serde_json::Value as Json;

use crate::tree::{REQUIRED, built_objects, clusters, config_map, files, read, tree_files, yaml};

fn settings(cluster: &str) -> serde_json::Map<String, Json> {
    config_map(cluster)["data"].as_object().unwrap().clone()
}

#[test]
fn required_clusters_exist() {
    for cluster in REQUIRED {
        assert!(clusters().any(|name| name == cluster), "{cluster}");
    }
}

#[test]
fn the_instances_of_flux_differ_only_in_their_sync() {
    // Also removes the patches for the source and the Kustomization of the sync.
    let without_sync = |cluster: &str| {
        let mut instance = yaml(&format!(
            "flux/clusters/{cluster}/flux-system/flux-instance.yaml"
        ));
        let sync = instance["spec"]
            .as_object_mut()
            .unwrap()
            .remove("sync")
            .unwrap();
        let patches = instance["spec"]["kustomize"]["patches"]
            .as_array_mut()
            .unwrap();
        patches.retain(|patch| patch["target"]["kind"] != sync["kind"]);
        let root = serde_json::json!({ "kind": "Kustomization", "name": "flux-system" });
        patches.retain(|patch| patch["target"] != root);
        // `privileges.rs` checks the patch that moves all controllers to the control plane.
        patches.retain(|patch| patch["target"] != serde_json::json!({ "kind": "Deployment" }));
        // Only the component `slack` needs notification-controller.
        let controllers = instance["spec"]["components"].as_array_mut().unwrap();
        controllers.retain(|controller| controller != "notification-controller");
        instance
    };
    for cluster in clusters() {
        assert_eq!(
            without_sync("dev-local"),
            without_sync(cluster),
            "{cluster}"
        );
    }
}

/// Nothing between the file and the cluster changes a layer, except for its role.
#[test]
#[ignore = "needs flux-oracle"]
fn each_layer_is_applied_as_it_is_written() {
    let layers = built_objects().iter();
    for built in layers.filter(|built| built.kind() == "Kustomization") {
        let (cluster, name) = (&built.cluster, built.name());
        let role = settings(cluster)["DATABASE_ROLE"].take();
        let files = files(&format!("flux/clusters/{cluster}"));
        let text = &files[&format!("{}.yaml", name.trim_prefix("cluster-"))];
        let text = text.replace("${DATABASE_ROLE}", role.as_str().unwrap());
        let written: Json = serde_saphyr::from_str(&text).unwrap();
        assert_eq!(built.object["spec"], written["spec"], "{cluster}: {name}");
    }
}

/// The Kustomization `controllers` waits up to 15 minutes for its objects, and each dependency
/// delays a commit by one retry.
#[test]
fn commits_wait_neither_for_old_health_checks_nor_for_slow_retries() {
    for cluster in clusters() {
        let instance = yaml(&format!(
            "flux/clusters/{cluster}/flux-system/flux-instance.yaml"
        ));
        let patches = instance["spec"]["kustomize"]["patches"].as_array().unwrap();
        let patch = patches
            .iter()
            .find(|patch| patch["target"]["name"] == "kustomize-controller")
            .unwrap();
        let operations: Json = serde_saphyr::from_str(patch["patch"].as_str().unwrap()).unwrap();
        assert_eq!(
            operations[0]["value"], "--feature-gates=CancelHealthCheckOnNewRevision=true",
            "{cluster}"
        );
        assert_eq!(
            operations[1]["value"], "--requeue-dependency=5s",
            "{cluster}"
        );
        // After a restart, `status` reports a layer as failed until its next attempt.
        let layer = yaml(&format!("flux/clusters/{cluster}/operations.yaml"));
        assert_eq!(layer["spec"]["retryInterval"], "1m", "{cluster}");
    }
}

#[test]
fn clusters_have_the_same_setting_names() {
    let names: Vec<_> = settings("dev-local").keys().cloned().collect();
    for cluster in clusters() {
        let settings = settings(cluster);
        assert_eq!(
            names,
            settings.keys().cloned().collect::<Vec<_>>(),
            "{cluster}"
        );
        assert!(
            settings.values().all(Json::is_string),
            "{cluster}: values of a ConfigMap must be strings"
        );
        assert_eq!(settings["CLUSTER_NAME"], cluster);
    }
}

#[test]
fn readme_lists_the_settings_in_use() {
    let page = read("flux/README.md");
    let section = page.split("## Settings in use\n").nth(1).unwrap();
    let table = section
        .lines()
        .skip_while(|line| !line.starts_with('|'))
        .take_while(|line| line.starts_with('|'));
    let documented: BTreeSet<_> = table
        .filter_map(|line| line.strip_prefix("| `")?.split('`').next())
        .map(str::to_owned)
        .collect();
    let files = tree_files();
    let manifests: Vec<_> = files
        .iter()
        .filter(|(name, _)| *name != "README.md")
        .collect();
    let in_use: BTreeSet<_> = settings("dev-local")
        .keys()
        .filter(|name| {
            let references = [
                format!("${{{name}}}"),
                format!("${{{name}:"),
                format!("${{{name}%"),
                format!("${{{name}/"),
            ];
            manifests
                .iter()
                .any(|(_, text)| references.iter().any(|reference| text.contains(reference)))
        })
        .cloned()
        .collect();
    assert_eq!(documented, in_use);
    assert_eq!(in_use.len(), settings("dev-local").len(), "one is unused");
}

#[test]
fn clusters_sync_their_own_directory() {
    for cluster in clusters() {
        let instance = yaml(&format!(
            "flux/clusters/{cluster}/flux-system/flux-instance.yaml"
        ));
        assert_eq!(
            instance["spec"]["sync"]["path"],
            format!("flux/clusters/{cluster}")
        );
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn flux_builds_every_kustomization_of_every_cluster() {
    let objects = built_objects();
    for cluster in clusters() {
        let kustomizations: BTreeSet<_> = objects
            .iter()
            .filter(|object| object.cluster == cluster)
            .map(|object| object.kustomization.as_str())
            .collect();
        let expected = BTreeSet::from([
            "apps",
            "cluster-state",
            "configs",
            "controllers",
            "database",
            "flux-system",
            "operations",
            "sources",
        ]);
        assert_eq!(kustomizations, expected, "{cluster}");
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn kustomizations_use_the_paths_and_source_of_their_cluster() {
    let objects = built_objects();
    for built in objects
        .iter()
        .filter(|built| built.kind() == "Kustomization" && built.name() != "sources")
    {
        let environment = settings(&built.cluster)["ENVIRONMENT"]
            .as_str()
            .unwrap()
            .to_owned();
        let path = built.object["spec"]["path"].as_str().unwrap();
        let is_own = match built.name() {
            "cluster-state" => path == format!("./flux/clusters/{}/state", built.cluster),
            _ => path.split('/').any(|part| part == environment),
        };
        assert!(
            is_own,
            "{}: {} has the path {path}",
            built.cluster,
            built.name()
        );
        let source = if built.cluster == "dev-local" {
            "OCIRepository"
        } else {
            "GitRepository"
        };
        assert_eq!(
            built.object["spec"]["sourceRef"]["kind"],
            source,
            "{}: {}",
            built.cluster,
            built.name()
        );
    }
}

/// Otherwise Cilium would restart when Flux adopts the release. A node without WireGuard cannot
/// reach the pods of the others, so it must be on from the first boot.
#[test]
#[ignore = "needs flux-oracle"]
fn traffic_between_pods_is_encrypted() {
    let manifest = read("terraform/talos/patches/common/cilium.yaml");
    for setting in [r#"enable-wireguard: "true""#, r#"routing-mode: "tunnel""#] {
        assert!(manifest.contains(setting), "{setting}");
    }
    for built in built_objects()
        .iter()
        .filter(|built| built.kind() == "HelmRelease" && built.name() == "cilium")
    {
        let values = &built.object["spec"]["values"];
        assert_eq!(
            values["encryption"],
            serde_json::json!({ "enabled": true, "type": "wireguard" }),
            "{}",
            built.cluster
        );
        assert!(
            values["MTU"].is_null(),
            "Cilium subtracts the overhead from the interface's MTU"
        );
    }
    let has_firewall = files("terraform/talos/patches")
        .values()
        .any(|patch| patch.contains("NetworkDefaultActionConfig"));
    assert!(
        !has_firewall,
        "allow UDP port 51871 between nodes in Talos' firewall, and check that here"
    );
}

#[test]
fn flux_manages_cilium_with_the_values_from_bootstrap() {
    let release = yaml("flux/infrastructure/base/controllers/cilium/helmrelease.yaml");
    assert_eq!(
        release["spec"]["values"],
        yaml("terraform/talos/cilium-values.yaml")
    );
    let namespace_and_name = (
        &release["metadata"]["namespace"],
        &release["spec"]["releaseName"],
    );
    assert_eq!(
        namespace_and_name,
        (&Json::from("kube-system"), &Json::from("cilium"))
    );
    assert!(
        read("terraform/talos/patches/common/cilium.yaml").contains("namespace: kube-system\n")
    );
}
