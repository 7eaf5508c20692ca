//! The settings of existing clusters, in `cluster-settings.yaml` in each cluster's folder.

use inferadb_fleet::clusters::{self, UnbuiltCluster};
use inferadb_fleet::error::{Error, Result};
use inferadb_fleet::repository::tree::Tree;
use inferadb_go_compat::yaml::{self, Node};

use super::error::RegionError;

const FILE: &str = "cluster-settings.yaml";
const MAX_CLUSTER_NAME: usize = 32;

/// Settings that differ between the regions of an environment.
const REGIONAL_SETTINGS: [&str; 11] = [
    "CLUSTER_NAME",
    "DATABASE_ROLE",
    "REGION",
    "AWS_REGION",
    "PROVIDER_TYPE",
    "PROVIDER_REGION",
    "AUTOSCALING_GROUPS",
    "POD_CIDR",
    "FDB_REDUNDANCY_MODE",
    "FDB_BACKUP_BUCKET",
    "FDB_BACKUP_URL",
];

pub(super) struct ClusterSettings {
    /// The name of the cluster, which is the name of its folder.
    pub(super) cluster: String,
    pub(super) folder: String,
    /// The file that makes Flux sync the folder.
    pub(super) sync_file: String,
    /// The file of the settings.
    pub(super) path: String,
    pub(super) values: Vec<(String, String)>,
}

impl ClusterSettings {
    pub(super) fn get(&self, key: &str) -> Option<&str> {
        self.values
            .iter()
            .find(|(name, _)| name == key)
            .map(|(_, value)| value.as_str())
    }

    /// Returns an error if the setting is missing.
    pub(super) fn require(&self, key: &str) -> Result<&str> {
        self.get(key)
            .ok_or_else(|| self.unexpected(format!("`{key}` is missing")))
    }

    pub(super) fn unexpected(&self, problem: String) -> Error {
        RegionError::UnexpectedSettings {
            path: self.path.clone(),
            problem,
        }
        .into()
    }

    /// Returns the name of the same environment's cluster in another region.
    pub(super) fn cluster_in(&self, region: &str) -> Result<String> {
        let name = self.require("CLUSTER_NAME")?;
        let own_region = self.require("REGION")?;
        match name.strip_suffix(own_region) {
            Some(prefix) if name == self.cluster => Ok(format!("{prefix}{region}")),
            _ => {
                let problem = format!(
                    "`CLUSTER_NAME` must be the name of the folder and end with `{own_region}`, \
                     but is `{name}`"
                );
                Err(self.unexpected(problem))
            }
        }
    }

    /// Returns the folder of the same environment's cluster in another region.
    pub(super) fn folder_in(&self, region: &str) -> Result<String> {
        let name = self.cluster_in(region)?;
        if name.len() > MAX_CLUSTER_NAME {
            return Err(RegionError::NameTooLong {
                name,
                what: "the cluster",
                max: MAX_CLUSTER_NAME,
            }
            .into());
        }
        Ok(format!(
            "{}{name}",
            self.folder.strip_suffix(&self.cluster).unwrap_or_default()
        ))
    }
}

/// Reads the settings of all clusters that have any.
pub(super) fn read_all(tree: &Tree, cluster_folders: &[String]) -> Result<Vec<ClusterSettings>> {
    let mut all = Vec::new();
    for UnbuiltCluster {
        name: cluster,
        folder,
        location,
        ..
    } in clusters::find(tree, cluster_folders)
    {
        let path = format!("{folder}/{FILE}");
        if tree.has_file(&path) {
            let data = parse_data(&path, &tree.text(&path)?)?;
            all.push(ClusterSettings {
                cluster,
                folder,
                sync_file: location.file,
                path,
                values: text_values(&data),
            });
        }
    }
    Ok(all)
}

/// Returns the `data` of the ConfigMap in a file.
pub(super) fn parse_data(path: &str, text: &str) -> Result<Node> {
    let documents = yaml::parse(text).map_err(|source| Error::Yaml {
        path: path.to_owned(),
        source,
    })?;
    let config_map = documents
        .into_iter()
        .find(|one| one.at(&["kind"]).and_then(Node::text) == Some("ConfigMap"));
    let data = config_map
        .as_ref()
        .and_then(|config_map| config_map.at(&["data"]))
        .cloned();
    data.ok_or_else(|| {
        let problem = "it contains no ConfigMap with `data`".to_owned();
        RegionError::UnexpectedSettings {
            path: path.to_owned(),
            problem,
        }
        .into()
    })
}

pub(super) fn text_values(data: &Node) -> Vec<(String, String)> {
    match &data.kind {
        yaml::Kind::Map(entries) => entries
            .iter()
            .filter_map(|entry| Some((entry.key.clone(), entry.value.text()?.to_owned())))
            .collect(),
        _ => Vec::new(),
    }
}

/// Returns the cluster whose settings a new cluster of the environment copies: the active one, or
/// else the first one.
pub(super) fn find_template<'c>(
    clusters: &'c [ClusterSettings],
    environment: &str,
) -> Result<&'c ClusterSettings> {
    let clusters: Vec<&ClusterSettings> = clusters
        .iter()
        .filter(|cluster| cluster.get("ENVIRONMENT") == Some(environment))
        .collect();
    let active = clusters
        .iter()
        .find(|cluster| cluster.get("DATABASE_ROLE") == Some("active"));
    let Some(template) = active.or(clusters.first()) else {
        return Err(RegionError::NoCluster {
            environment: environment.to_owned(),
        }
        .into());
    };
    for other in &clusters {
        let differs = |(key, value): &&(String, String)| {
            !REGIONAL_SETTINGS.contains(&key.as_str()) && other.get(key) != Some(value)
        };
        if let Some((key, _)) = template.values.iter().find(differs) {
            let first = template.cluster.clone();
            let second = other.cluster.clone();
            return Err(RegionError::SettingsDiffer {
                first,
                second,
                key: key.clone(),
            }
            .into());
        }
    }
    Ok(template)
}
