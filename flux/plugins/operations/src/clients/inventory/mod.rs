//! The clusters of the repository, as their files `cluster.yaml` describe them. Finding a cluster
//! needs no Terraform state.

mod access;
mod target;

use std::io::ErrorKind;
use std::ops::Deref;
use std::path::{Path, PathBuf};

use clap::Args;
use clouds::{CloudRegion, ProviderType};
use inferadb_environment::cluster_file::ClusterFile;
use inferadb_environment::{
    CLUSTER_SETTINGS, Environment, EnvironmentError, Profile, ROLE_COMPONENT, ROLE_SETTINGS,
};
use inferadb_fleet::repository::tree::Tree;
use inferadb_terminal::error::{Error, Result};

pub use access::{AccessArgs, KubeconfigContext};
pub(crate) use access::{has_spare_access, kubectl_files};
pub use inferadb_environment::Role;
pub(crate) use target::ClusterArgs;

const CLUSTERS: &str = "flux/clusters";
/// The ConfigMap with the variables of a cluster's manifests.
pub(crate) const SETTINGS: &str = "cluster-settings";
/// The annotation with the stamp of the data for which a command has last set a cluster's role.
pub(crate) const PINNED_FOR: &str = "inferadb.com/pinned-for";

/// The option `--repo`.
#[derive(Args, Clone, Debug, Default)]
pub struct RepositoryArgs {
    /// Repository to read [default: the one that contains the current folder]
    #[arg(long, value_name = "DIR")]
    repo: Option<PathBuf>,
}

impl RepositoryArgs {
    pub(crate) fn of(repo: Option<PathBuf>) -> Self {
        Self { repo }
    }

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

/// A cluster whose file or role is invalid.
struct Unreadable {
    /// The name of its folder.
    name: String,
    text: String,
    error: Error,
}

/// A cluster, which may not exist yet.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// What its region has deployed.
    pub file: ClusterFile,
    /// From where it is known.
    pub source: Source,
    /// The role that Git gives it, or else the latest failover that a cluster knows of.
    pub role: Role,
    /// The credentials from `--kubeconfig`, which replace those from the cloud.
    pub kubeconfig: Option<KubeconfigContext>,
}

/// What describes a cluster, and decides its role.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// The folder that Flux syncs. The role is in Git.
    Folder(PathBuf),
    /// The cluster itself, or a peer. The role is only in the cluster.
    Description,
}

impl Deref for Cluster {
    type Target = ClusterFile;

    fn deref(&self) -> &ClusterFile {
        &self.file
    }
}

impl Fleet {
    /// Reads all clusters.
    pub fn open(repository: &RepositoryArgs) -> Result<Self> {
        Self::read(repository.root()?)
    }

    /// Reads all clusters of the repository at `root`.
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
            let files = [
                ClusterFile::NAME,
                CLUSTER_SETTINGS,
                ROLE_SETTINGS,
                ROLE_COMPONENT,
            ];
            let files = files.map(|file| entry.path().join(file));
            let Some(file) = files.iter().find(|file| file.exists()) else {
                continue;
            };
            let name = entry.file_name().to_string_lossy().into_owned();
            match Cluster::read(&root, &format!("{CLUSTERS}/{name}")) {
                Ok(cluster) => clusters.extend(cluster),
                Err(error) => unreadable.push(Unreadable {
                    name,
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

    /// Returns the fleet of clusters that describe themselves.
    pub(super) const fn of(root: PathBuf, clusters: Vec<Cluster>) -> Self {
        Self {
            root,
            clusters,
            unreadable: Vec::new(),
        }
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
            if let Ok(cluster) = self.cluster(name) {
                return Err(Error::new(format!("`{name}` is a cluster")).next(format!(
                    "Commands take ENV or ENV REGION, here `{} {}`.",
                    cluster.environment, cluster.region
                )));
            }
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
                let addition = if clusters.iter().all(|it| it.is_in_git()) {
                    format!("add the region with `flux inferadb init {environment} --region`")
                } else {
                    "add the region to the module's `regions`, and apply".to_owned()
                };
                Error::new(format!("{environment} has no cluster in `{region}`"))
                    .next(format!("Use {}, or {addition}.", regions.join(" or ")))
            })
    }

    /// Returns the cluster of an environment that is no standby.
    pub fn active(&self, environment: &str) -> Result<&Cluster> {
        let clusters = self.environment(environment)?;
        let active = clusters.iter().find(|it| !it.is_standby());
        active.copied().ok_or_else(|| {
            let error = Error::new(format!("the active region of {environment} has no cluster"));
            if !clusters.iter().all(|it| it.is_in_git()) {
                return error.next("Name a region.");
            }
            error.next(format!(
                "Restore the cluster's folder or `environments/{environment}.roles.yaml` from \
                 Git's history."
            ))
        })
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
    /// Returns `None` for a folder that is not that of an environment.
    fn read(root: &Path, folder: &str) -> Result<Option<Self>> {
        let path = root.join(folder).join(ClusterFile::NAME);
        let file = match user_files::read(&path) {
            Ok(text) => Some(ClusterFile::parse(&path.to_string_lossy(), &text)?),
            Err(error) if error.kind() == ErrorKind::NotFound => {
                let tree = Tree::from_folder(root).map_err(EnvironmentError::from)?;
                ClusterFile::derive(&tree, folder)?
            }
            Err(error) => {
                let error = Error::file("read", &path, error);
                return Err(error.next("Restore the file from Git's history."));
            }
        };
        let Some(file) = file else { return Ok(None) };
        let active_region = Environment::active_region_of(root, &file.environment)?;
        Ok(Some(Self {
            role: Role::of(&file.region, &active_region),
            file,
            source: Source::Folder(root.join(folder)),
            kubeconfig: None,
        }))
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

    /// Returns the name that the network of its region has on Docker.
    pub(crate) fn network_name(&self) -> String {
        format!("inferadb.{}.{}", self.environment, self.region)
    }

    /// Returns the name of the network with its containers, if it is on Docker.
    pub(crate) fn docker_network(&self) -> Option<String> {
        self.is_on_docker().then(|| self.network_name())
    }

    /// Whether Git decides its role.
    pub(crate) const fn is_in_git(&self) -> bool {
        matches!(self.source, Source::Folder(_))
    }

    /// Returns the folder that Flux syncs.
    pub(crate) fn folder(&self) -> Result<&Path> {
        match &self.source {
            Source::Folder(folder) => Ok(folder),
            Source::Description => Err(Error::new(format!(
                "the repository has no folder for {}",
                self.name
            ))),
        }
    }

    /// Whether the cluster should have a locked copy of the database, which serves no requests.
    pub fn is_standby(&self) -> bool {
        self.role == Role::Standby
    }

    /// Whether injecting faults needs a special approval.
    pub fn is_production(&self) -> bool {
        self.profile == Profile::Production
    }
}
