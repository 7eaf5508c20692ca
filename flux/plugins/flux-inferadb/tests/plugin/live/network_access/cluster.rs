//! The clusters in this repository, as the plugin builds them.

use std::collections::BTreeSet;
use std::sync::OnceLock;

use serde_json::Value;

use super::workloads::{self, Pod};
use super::{items, text};
use crate::repo::build_on_every_cloud;

pub(crate) const METADATA_SERVICE: &str = "169.254.169.254/32";

pub(crate) struct Cluster {
    pub(crate) name: String,
    /// The objects in Git, and those of rendered charts.
    pub(crate) objects: Vec<Value>,
    /// The namespaces that Git has a Namespace for.
    pub(crate) own_namespaces: BTreeSet<String>,
    pub(crate) pods: Vec<Pod>,
}

impl Cluster {
    fn parse(build: &Value) -> Self {
        let kustomizations = || items(&build["kustomizations"]);
        let mut objects: Vec<Value> = kustomizations()
            .flat_map(|one| items(&one["objects"]))
            .cloned()
            .collect();
        let namespaces = objects
            .iter()
            .filter(|object| object["kind"] == "Namespace");
        let own_namespaces = namespaces
            .map(|namespace| text(&namespace["metadata"]["name"]).to_owned())
            .collect();

        let (rendered, not_rendered): (Vec<_>, Vec<_>) = kustomizations()
            .flat_map(|one| items(&one["releases"]))
            .partition(|release| release["objects"].is_array());
        objects.extend(
            rendered
                .iter()
                .flat_map(|release| items(&release["objects"]))
                .cloned(),
        );

        let mut cluster = Cluster {
            name: text(&build["name"]).to_owned(),
            objects,
            own_namespaces,
            pods: Vec::new(),
        };
        let releases: Vec<_> = not_rendered
            .iter()
            .map(|one| cluster.object("HelmRelease", text(&one["namespace"]), text(&one["name"])))
            .collect();
        cluster.pods = workloads::find(&cluster, &releases);
        cluster
    }

    pub(crate) fn of_kind(&self, kind: &str) -> Vec<&Value> {
        self.objects
            .iter()
            .filter(|object| object["kind"] == kind)
            .collect()
    }

    /// The namespace is empty for a cluster-scoped object.
    pub(crate) fn object(&self, kind: &str, namespace: &str, name: &str) -> &Value {
        let is_match = |object: &&Value| {
            text(&object["metadata"]["namespace"]) == namespace
                && object["metadata"]["name"] == name
        };
        let found = self.of_kind(kind).into_iter().find(is_match);
        found.unwrap_or_else(|| panic!("{} has no {kind} {namespace}/{name}", self.name))
    }

    pub(crate) fn setting(&self, name: &str) -> &str {
        text(&self.object("ConfigMap", "flux-system", "cluster-settings")["data"][name])
    }

    /// Returns the CIDR blocks that policies name. Each is an endpoint of its own.
    pub(crate) fn cidr_blocks(&self) -> BTreeSet<&str> {
        let policies = self.objects.iter().filter(|object| is_policy(object));
        let values = policies
            .flat_map(|policy| values_of(policy, &["cidr", "except", "fromCIDR", "toCIDR"]));
        values
            .flat_map(|value| items(value).chain([value]))
            .filter_map(Value::as_str)
            .collect()
    }
}

fn is_policy(object: &Value) -> bool {
    text(&object["kind"]).ends_with("NetworkPolicy")
}

pub(crate) fn policies(cluster: &Cluster) -> Vec<Value> {
    cluster
        .objects
        .iter()
        .filter(|object| is_policy(object))
        .cloned()
        .collect()
}

/// Returns the values of all fields with one of the names, at any depth.
pub(crate) fn values_of<'v>(value: &'v Value, names: &[&str]) -> Vec<&'v Value> {
    match value {
        Value::Array(list) => list
            .iter()
            .flat_map(|item| values_of(item, names))
            .collect(),
        Value::Object(fields) => fields
            .iter()
            .flat_map(|(name, field)| {
                if names.contains(&name.as_str()) {
                    vec![field]
                } else {
                    values_of(field, names)
                }
            })
            .collect(),
        _ => Vec::new(),
    }
}

pub(crate) fn all() -> &'static [Cluster] {
    static CLUSTERS: OnceLock<Vec<Cluster>> = OnceLock::new();
    CLUSTERS.get_or_init(|| {
        build_on_every_cloud(&["--releases", "auto"])
            .iter()
            .map(Cluster::parse)
            .collect()
    })
}

pub(crate) fn named(name: &str) -> &'static Cluster {
    all().iter().find(|cluster| cluster.name == name).unwrap()
}
