//! The clusters of the repository, as their committed settings describe them. Finding a cluster
//! needs no Terraform state.

mod access;
mod role;
mod target;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum as _};
use clouds::{CloudRegion, ProviderType};
use inferadb_environment::{APP_HOSTS, DATABASE_APPS, GCP_PROJECT, Home, Profile};
use inferadb_terminal::error::{Error, Result};
use serde::Deserialize;
use serde_json::{Value as Json, json};

pub(crate) use access::has_spare_access;
pub use access::{AccessArgs, KubeconfigContext};
pub use role::Role;
pub(crate) use target::ClusterArgs;

const CLUSTERS: &str = "flux/clusters";
const SETTINGS: &str = "cluster-settings.yaml";

/// The option `--repo`.
#[derive(Args, Clone, Debug, Default)]
pub struct RepositoryArgs {
    /// Repository to read [default: the one that contains the current folder]
    #[arg(long, value_name = "DIR")]
    repo: Option<PathBuf>,
}

impl RepositoryArgs {
    /// Returns the root of the repository, as an absolute path.
    pub fn root(&self) -> Result<PathBuf> {
        let start = self.repo.as_deref().unwrap_or(Path::new("."));
        let folder = start
            .canonicalize()
            .map_err(|error| Error::file("read", start, error))?;
        let enclosing = inferadb_fleet::repository::git::enclosing_repository(&folder)
            .filter(|_| self.repo.is_none());
        Ok(enclosing.unwrap_or(&folder).to_owned())
    }
}

/// All clusters of a repository.
pub struct Fleet {
    /// The root of the repository.
    pub root: PathBuf,
    /// The clusters, sorted by name.
    pub clusters: Vec<Cluster>,
    /// They only fail the commands for their own environment.
    unreadable: Vec<Unreadable>,
}

/// A cluster whose settings are invalid.
struct Unreadable {
    /// The name of its folder.
    name: String,
    text: String,
    error: Error,
}

/// A cluster, which may not exist yet.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// The short name, such as `prod-nyc1`.
    pub name: String,
    /// The environment, such as `production`.
    pub environment: String,
    /// The InferaDB region, such as `nyc1`.
    pub region: String,
    /// The cloud, such as `aws`.
    pub provider_type: ProviderType,
    /// The cloud's region, such as `us-east-1`.
    pub provider_region: String,
    /// The cloud with its state, secrets and buckets. A cluster on Docker has none.
    pub home: Option<Home>,
    /// The region of that cloud with its state.
    pub home_region: Option<String>,
    /// The project of a cluster on Google Cloud, once `init` has set it.
    pub gcp_project: Option<String>,
    /// The folder that Flux syncs.
    pub folder: PathBuf,
    /// The role that Git gives it.
    pub role: Role,
    /// The credentials from `--kubeconfig`, which replace those from the cloud.
    pub kubeconfig: Option<KubeconfigContext>,
    settings: BTreeMap<String, String>,
    annotations: BTreeMap<String, String>,
}

impl Fleet {
    /// Reads the settings of all clusters.
    pub fn open(repository: &RepositoryArgs) -> Result<Self> {
        Self::read(repository.root()?)
    }

    /// Reads the settings of all clusters of the repository at `root`.
    pub fn read(root: PathBuf) -> Result<Self> {
        let folder = root.join(CLUSTERS);
        let missing = |error| {
            Error::file("read", &folder, error)
                .next("Run the command in the repository of your deployment, or pass `--repo`.")
        };
        let mut clusters = Vec::new();
        let mut unreadable = Vec::new();
        for entry in std::fs::read_dir(&folder).map_err(missing)? {
            let entry = entry.map_err(missing)?;
            let file = entry.path().join(SETTINGS);
            if !file.exists() {
                continue;
            }
            match Cluster::read(entry.path()) {
                Ok(cluster) => clusters.push(cluster),
                Err(error) => unreadable.push(Unreadable {
                    name: entry.file_name().to_string_lossy().into_owned(),
                    text: std::fs::read_to_string(file).unwrap_or_default(),
                    error,
                }),
            }
        }
        clusters.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(Self {
            root,
            clusters,
            unreadable,
        })
    }

    /// Gives clusters their credentials from `--kubeconfig`.
    pub fn with_access(mut self, access: &AccessArgs) -> Result<Self> {
        let names: Vec<&str> = self
            .clusters
            .iter()
            .map(|cluster| cluster.name.as_str())
            .collect();
        let mut contexts = access.contexts(&names)?;
        for cluster in &mut self.clusters {
            cluster.kubeconfig = contexts.remove(&cluster.name);
        }
        Ok(self)
    }

    /// Returns the cluster with this short name.
    pub fn cluster(&self, name: &str) -> Result<&Cluster> {
        let cluster = self.clusters.iter().find(|cluster| cluster.name == name);
        cluster.ok_or_else(|| self.unknown("cluster", name, |cluster| &cluster.name))
    }

    /// Returns the clusters of an environment. There is at least one.
    pub fn environment(&self, name: &str) -> Result<Vec<&Cluster>> {
        let clusters: Vec<&Cluster> = self
            .clusters
            .iter()
            .filter(|cluster| cluster.environment == name)
            .collect();
        if clusters.is_empty() {
            return Err(self.unknown("environment", name, |cluster| &cluster.environment));
        }
        // Without one of its regions, a command could miss the newest data.
        let source = format!("environments/{name}.yaml");
        let is_member = |it: &&Unreadable| {
            it.text.contains(&source) || clusters.iter().any(|cluster| cluster.knows(&it.name))
        };
        match self.unreadable.iter().find(is_member) {
            Some(member) => Err(member.error.clone()),
            None => Ok(clusters),
        }
    }

    /// Returns the cluster of an environment in a region, which can be that of a drill.
    pub fn region(&self, environment: &str, region: &str) -> Result<&Cluster> {
        let clusters = self.environment(environment)?;
        clusters
            .iter()
            .copied()
            .find(|cluster| cluster.region == region)
            .ok_or_else(|| {
                let regions: Vec<&str> = clusters
                    .iter()
                    .map(|cluster| cluster.region.as_str())
                    .collect();
                Error::new(format!("{environment} has no cluster in `{region}`")).next(format!(
                    "Use {}, or add it with `flux inferadb init {environment} --region`.",
                    regions.join(" or ")
                ))
            })
    }

    /// Returns the cluster of an environment that is no standby.
    pub fn active(&self, environment: &str) -> Result<&Cluster> {
        match self
            .environment(environment)?
            .into_iter()
            .filter(|cluster| !cluster.is_standby())
            .collect::<Vec<_>>()
            .as_slice()
        {
            [active] => Ok(active),
            _ => Err(
                Error::new(format!("{environment} needs exactly one active region"))
                    .next("Correct `DATABASE_ROLE` in its settings."),
            ),
        }
    }

    /// Returns the clusters of an environment, or all clusters.
    pub fn select(&self, environment: Option<&str>) -> Result<Vec<&Cluster>> {
        match (environment, self.unreadable.first()) {
            (Some(name), _) => self.environment(name),
            (None, Some(unreadable)) => Err(unreadable.error.clone()),
            (None, None) if self.clusters.is_empty() => {
                Err(Error::new(format!("`{CLUSTERS}` has no cluster"))
                    .next("Run `flux inferadb init`."))
            }
            (None, None) => Ok(self.clusters.iter().collect()),
        }
    }

    fn unknown(&self, noun: &str, name: &str, select: fn(&Cluster) -> &str) -> Error {
        // It may be the one that the user means.
        if let Some(unreadable) = self.unreadable.first() {
            return unreadable.error.clone();
        }
        let known: std::collections::BTreeSet<&str> = self.clusters.iter().map(select).collect();
        let error = Error::new(format!("unknown {noun} `{name}`"));
        if known.is_empty() {
            error
        } else {
            error.next(format!("Available: {}.", Vec::from_iter(known).join(", ")))
        }
    }
}

impl Cluster {
    fn read(folder: PathBuf) -> Result<Self> {
        #[derive(Deserialize)]
        struct Metadata {
            #[serde(default)]
            annotations: BTreeMap<String, String>,
        }
        #[derive(Deserialize)]
        struct ConfigMap {
            metadata: Metadata,
            data: BTreeMap<String, String>,
        }
        let path = folder.join(SETTINGS);
        let text =
            std::fs::read_to_string(&path).map_err(|error| Error::file("read", &path, error))?;
        let ConfigMap { metadata, data } = serde_saphyr::from_str(&text).map_err(|error| {
            Error::file("read", &path, error).next("Restore it from Git's history.")
        })?;
        // These values become arguments of programs and names of files.
        let name = |key: &str| {
            let is_name = |value: &&String| {
                value.starts_with(|c: char| c.is_ascii_alphanumeric())
                    && value.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
            };
            data.get(key).filter(is_name).cloned().ok_or_else(|| {
                Error::new(format!("`{}` has no valid `{key}`", path.display()))
                    .next("Set it to letters, digits and hyphens.")
            })
        };
        let provider_type = name("PROVIDER_TYPE")?.parse().map_err(|why: String| {
            Error::new(format!("`{}` has no valid `PROVIDER_TYPE`", path.display())).next(why)
        })?;
        let role = data
            .get("DATABASE_ROLE")
            .map_or("", String::as_str)
            .parse()
            .map_err(|error: Error| error.context(path.display()))?;
        let home = match provider_type {
            ProviderType::Docker | ProviderType::Metal => None,
            ProviderType::Aws | ProviderType::DigitalOcean | ProviderType::Gcp => {
                let home = name("HOME_CLOUD")?.parse().ok().and_then(Home::on);
                Some(home.ok_or_else(|| {
                    Error::new(format!("`{}` has no valid `HOME_CLOUD`", path.display()))
                        .next("Run `flux inferadb init` to restore the file.")
                })?)
            }
        };
        Ok(Self {
            name: name("CLUSTER_NAME")?,
            environment: name("ENVIRONMENT")?,
            region: name("REGION")?,
            provider_region: name("PROVIDER_REGION")?,
            home,
            home_region: home.map(|_| name("BUCKET_REGION")).transpose()?,
            gcp_project: metadata
                .annotations
                .get(GCP_PROJECT)
                .filter(|_| provider_type == ProviderType::Gcp)
                .cloned(),
            annotations: metadata.annotations,
            provider_type,
            folder,
            role,
            kubeconfig: None,
            settings: data,
        })
    }

    /// Returns the `id` of the `inferadb_cluster`.
    pub fn id(&self) -> String {
        format!(
            "{}/{}/{}/{}/{}",
            self.environment, self.provider_type, self.provider_region, self.region, self.name
        )
    }

    /// Returns the cloud region of its nodes.
    pub fn location(&self) -> CloudRegion {
        CloudRegion {
            provider_type: self.provider_type,
            provider_region: self.provider_region.clone(),
        }
    }

    /// Returns the home's cloud and region.
    pub fn home_location(&self) -> Option<CloudRegion> {
        Some(CloudRegion {
            provider_type: self.home?.cloud(),
            provider_region: self.home_region.clone()?,
        })
    }

    /// Whether the nodes are containers.
    pub fn is_on_docker(&self) -> bool {
        self.provider_type == ProviderType::Docker
    }

    /// Returns the name of the network with the containers of a cluster on Docker.
    pub(crate) fn docker_network(&self) -> Option<String> {
        self.is_on_docker()
            .then(|| format!("inferadb.{}.{}", self.environment, self.region))
    }

    /// Whether Git gives the cluster a locked copy of the database, which serves no requests.
    pub fn is_standby(&self) -> bool {
        self.role == Role::Standby
    }

    /// Returns `None` if the setting is missing or unknown.
    pub(crate) fn profile(&self) -> Option<Profile> {
        Profile::from_str(self.setting("PROFILE")?, false).ok()
    }

    /// Whether injecting faults needs a special approval. An unknown profile counts as production.
    pub fn is_production(&self) -> bool {
        matches!(self.profile(), None | Some(Profile::Production))
    }

    /// Whether it runs InferaDB's services.
    pub fn has_inferadb(&self) -> bool {
        self.setting("INFERADB") != Some("false")
    }

    /// Whether it runs FoundationDB.
    pub fn has_database(&self) -> bool {
        self.setting("FOUNDATIONDB") != Some("false")
    }

    /// Returns the user's apps that use the database.
    pub(crate) fn database_apps(&self) -> impl Iterator<Item = &str> {
        let list = self.annotation(DATABASE_APPS);
        list.into_iter().flat_map(|list| list.split(','))
    }

    /// Returns the Kustomizations of the release that depend on the role.
    pub(crate) fn layers_with_role(&self) -> impl Iterator<Item = &'static str> + use<> {
        let inferadb = self.has_inferadb().then_some("apps");
        std::iter::once("database").chain(inferadb)
    }

    /// Returns the hosts of each of the user's apps that has some.
    pub(crate) fn app_hosts(&self) -> Result<BTreeMap<String, Vec<String>>> {
        serde_json::from_str(self.annotation(APP_HOSTS).unwrap_or("{}")).map_err(|error| {
            Error::new(format!(
                "`{APP_HOSTS}` of {} is invalid: {error}",
                self.name
            ))
            .next(format!("Run `flux inferadb init {}`.", self.environment))
        })
    }

    /// Whether it refers to a cluster as a permanent one of its environment.
    pub(crate) fn knows(&self, name: &str) -> bool {
        let entry = json!({ "cluster": name });
        let clusters = self
            .setting("FLEET_CLUSTERS")
            .map(serde_json::from_str::<Vec<Json>>);
        // If the list cannot be read, no region counts as absent.
        clusters
            .and_then(std::result::Result::ok)
            .is_none_or(|list| list.contains(&entry))
    }

    /// Returns a fact about it that only commands need.
    pub(crate) fn annotation(&self, key: &str) -> Option<&str> {
        self.annotations.get(key).map(String::as_str)
    }

    /// Returns a setting, unless it is missing or empty.
    pub fn setting(&self, key: &str) -> Option<&str> {
        self.settings
            .get(key)
            .map(String::as_str)
            .filter(|value| !value.is_empty())
    }
}
