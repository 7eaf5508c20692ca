//! The clusters in this repository, as the plugin builds them.

use std::process::Command;

use serde_json::Value;

use crate::support::built;
use crate::{pod_security, repository};

/// A cluster and its objects.
pub(crate) struct Cluster {
    pub(crate) name: String,
    pub(crate) objects: Vec<Value>,
}

impl Cluster {
    /// Returns the Pod Security configuration of the cluster's environment.
    pub(crate) fn pod_security(&self) -> Value {
        let settings =
            self.objects.iter().find(|one| one["kind"] == "ConfigMap" && one["metadata"]["name"] == "cluster-settings");
        let settings = settings.unwrap_or_else(|| panic!("{} has no ConfigMap cluster-settings", self.name));
        pod_security::admission_configuration(settings["data"]["ENVIRONMENT"].as_str().unwrap())
    }
}

/// Builds all clusters.
pub(crate) fn all() -> Vec<Cluster> {
    let cache = tempfile::tempdir().unwrap();
    let output = Command::new(env!("CARGO_BIN_EXE_flux-inferadb"))
        .args(["build", "--output", "json", "--vars", "flux/bootstrap.yaml"])
        .current_dir(repository())
        .env("KUSTOMIZE", built("kustomize"))
        .env("FLUX_INFERADB_CACHE", cache.path())
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let built: Value = serde_json::from_slice(&output.stdout).unwrap();
    let list = |value: &Value| value.as_array().unwrap().clone();
    let objects = |cluster: &Value| list(&cluster["kustomizations"]).iter().flat_map(|one| list(&one["objects"])).collect();
    list(&built["clusters"])
        .iter()
        .map(|cluster| Cluster { name: cluster["name"].as_str().unwrap().to_owned(), objects: objects(cluster) })
        .collect()
}
