//! What one apply of the module `platform` leaves in a cluster, and what Flux makes of it.

use std::fs;

use serde_json::{Value, json};
use test_support::repository;

fn read(path: &str) -> String {
    fs::read_to_string(repository().join(path)).unwrap()
}

fn in_folder(file: &str) -> String {
    read(&format!(
        "examples/platform/flux/clusters/inferadb-production/{file}"
    ))
}

/// Returns the ConfigMaps `cluster-settings` and `cluster-state` of a new cluster.
pub(super) fn config_maps(region: &str) -> [Value; 2] {
    let description = read("terraform/modules/platform/tests/description.json");
    let mut description: Value = serde_json::from_str(&description).unwrap();
    description["region"] = json!(region);
    let (role, pods) = match region {
        "nyc1" => ("active", "10.110.0.0/16"),
        _ => ("standby", "10.120.0.0/16"),
    };
    let mut settings: Value = serde_saphyr::from_str(&in_folder("cluster-settings.yaml")).unwrap();
    settings["data"]["CLUSTER_NAME"] = description["regions"][region]["cluster"].clone();
    settings["data"]["POD_CIDR"] = json!(pods);
    settings["data"]["FLEET_DESCRIPTION"] = json!(description.to_string());
    let data =
        json!({ "DATABASE_ROLE": role, "ACTIVE_REGION_DNS": "10.210.0.10", "HELD_IMAGES": "" });
    let state = json!({ "metadata": { "name": "cluster-state" }, "data": data });
    [settings, state]
}

/// Returns the Kustomizations that depend on the role.
pub(super) fn layers(role: &str) -> [Value; 2] {
    ["apps.yaml", "database.yaml"].map(|file| {
        serde_saphyr::from_str(&in_folder(file).replace("${DATABASE_ROLE}", role)).unwrap()
    })
}
