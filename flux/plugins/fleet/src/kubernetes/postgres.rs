//! Where a `Cluster` of CloudNativePG has its backups (cloudnative-pg/plugin-barman-cloud,
//! `internal/cnpgi/operator/config/config.go`).

use serde_json::Value;

use super::object::Object;

const PLUGIN: &str = "barman-cloud.cloudnative-pg.io";

/// A folder with the backups and the WAL of one database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Archive<'o> {
    namespace: &'o str,
    store: &'o str,
    /// The parameter `serverName`.
    pub folder: &'o str,
}

impl<'o> Archive<'o> {
    /// Returns the archive that a Cluster writes to.
    pub fn written_by(cluster: &'o Object) -> Option<Self> {
        let mut plugins = cluster.0["spec"]["plugins"].as_array()?.iter();
        plugins.find_map(|plugin| Self::of(cluster, plugin))
    }

    /// Returns the archive that a Cluster starts from.
    pub fn restored_by(cluster: &'o Object) -> Option<Self> {
        let spec = &cluster.0["spec"];
        let name = spec["bootstrap"]["recovery"].get("source")?;
        let mut sources = spec["externalClusters"].as_array()?.iter();
        let source = sources.find(|source| source["name"] == *name)?;
        Self::of(cluster, &source["plugin"])
    }

    fn of(cluster: &'o Object, plugin: &'o Value) -> Option<Self> {
        if plugin["name"] != PLUGIN || plugin["enabled"] == false {
            return None;
        }
        let parameters = &plugin["parameters"];
        Some(Self {
            namespace: cluster.namespace(),
            store: parameters["barmanObjectName"].as_str()?,
            folder: parameters["serverName"].as_str().unwrap_or(cluster.name()),
        })
    }
}
