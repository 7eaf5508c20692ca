//! The clusters in this repository, as the plugin builds them.

use serde_json::Value;

use super::pod_security;
use crate::repo::build_on_every_cloud;

/// A cluster and its objects.
#[derive(Clone)]
pub(crate) struct Cluster {
    pub(crate) name: String,
    pub(crate) objects: Vec<Value>,
}

impl Cluster {
    pub(crate) fn named<'c>(name: &str, clusters: &'c [Self]) -> &'c Self {
        let found = clusters.iter().find(|one| one.name == name);
        found.unwrap_or_else(|| panic!("no cluster {name}"))
    }

    /// Returns the Pod Security configuration of the cluster's environment.
    pub(crate) fn pod_security(&self) -> Value {
        let settings = self.objects.iter().find(|one| {
            one["kind"] == "ConfigMap" && one["metadata"]["name"] == "cluster-settings"
        });
        let settings =
            settings.unwrap_or_else(|| panic!("{} has no ConfigMap cluster-settings", self.name));
        pod_security::admission_configuration(settings["data"]["ENVIRONMENT"].as_str().unwrap())
    }
}

/// Builds all clusters.
pub(crate) fn all() -> Vec<Cluster> {
    let built = build_on_every_cloud(&["--releases", "never"]);
    let list = |value: &Value| value.as_array().unwrap().clone();
    let objects = |cluster: &Value| {
        list(&cluster["kustomizations"])
            .iter()
            .flat_map(|one| list(&one["objects"]))
            .collect()
    };
    built
        .iter()
        .map(|cluster| Cluster {
            name: cluster["name"].as_str().unwrap().to_owned(),
            objects: objects(cluster),
        })
        .collect()
}
