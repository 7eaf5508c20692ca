//! An environment with everything that the commands which run Terraform need to work on it.

pub(crate) mod account;
mod account_state;
pub(crate) mod dev_registry;
pub(crate) mod dns_record;
mod files;
mod homes;
pub(crate) mod kept_backups;
mod plans;
pub(crate) mod preview;
mod provider_check;
mod roots;
mod workspace;

use std::path::{Path, PathBuf};

use clouds::digitalocean::StoredKey;
use inferadb_environment::terraform::source_folders;
use inferadb_environment::{Environment, EnvironmentError, Region, SHARED_FILES, Settings};
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_warning;

use crate::clients::git::{BRANCH, Branch, Checkout, check_origin};
use crate::clients::inventory::{Cluster, Fleet};
use crate::clients::process::blocking;
use crate::clients::provider::Provider;
use crate::clients::terraform::Tool;
use crate::clients::variables;
use crate::output::secret::Secret;
use crate::secrets::secret_store::SecretStore;
pub(crate) use files::{lock_files, take_steps, write_changed};
pub(crate) use homes::{HomePlan, KeyIssuer, Remainder};
pub(crate) use plans::{AccountPlan, Planned, Plans, Purpose, RegionPlan};
pub(crate) use provider_check::check_values;
use workspace::Workspace;

/// An environment that no other command of this checkout works on.
pub(crate) struct Deployment {
    pub(crate) fleet: Fleet,
    pub(crate) environment: Environment,
    pub(crate) provider: Provider,
    pub(crate) tool: Tool,
    pub(crate) workspace: Workspace,
    /// The Spaces key, unless variables have one.
    pub(crate) spaces_key: Option<StoredKey>,
}

/// Reads an environment. Fails unless its generated files are up to date.
pub(crate) fn open_generated(root: &Path, name: &str) -> Result<Environment> {
    let environment = Environment::open(root, name)?;
    if let Some(stale) = environment.stale_paths()?.first() {
        return Err(
            Error::new(format!("`{stale}` does not match `{}`", environment.file())).next(format!(
                "Run `flux inferadb init {name}`, and commit the result."
            )),
        );
    }
    Ok(environment)
}

impl Deployment {
    /// Reads an environment and finds the programs. Fails unless its generated files are up to
    /// date.
    pub(crate) async fn open(root: PathBuf, name: &str) -> Result<Self> {
        Self::open_with(root, name, open_generated).await
    }

    /// The same, but continues with the deployed values if the environment's file has a problem.
    pub(crate) async fn open_for_recovery(root: PathBuf, name: &str) -> Result<Self> {
        Self::open_with(root, name, |root, name| {
            open_generated(root, name).or_else(|error| {
                let deployed = Environment::open_deployed(root, name).map_err(|_| error.clone())?;
                print_warning(&format!(
                    "{}. The command continues with the active region's values.",
                    error.problem().trim_end_matches('.')
                ));
                Ok(deployed)
            })
        })
        .await
    }

    async fn open_with(
        root: PathBuf,
        name: &str,
        read: fn(&Path, &str) -> Result<Environment>,
    ) -> Result<Self> {
        let name = name.to_owned();
        let (fleet, environment, workspace, spaces_key) = blocking(move || {
            let environment = read(&root, &name)?;
            let workspace = Workspace::lock(&root, &name)?;
            let team = environment.settings().digitalocean_team.as_deref();
            let key = team
                .filter(|_| variables::uses_stored_key())
                .map(StoredKey::read);
            let key = key
                .transpose()
                .map_err(|error| Error::new(error.to_string()))?;
            Ok((Fleet::read(root)?, environment, workspace, key.flatten()))
        })
        .await?;
        if let Some(key) = &spaces_key {
            drop(Secret::from(key.secret.to_string()).conceal());
        }
        let project = environment.settings().gcp_project.as_deref();
        let provider = Provider::locate()?.in_project(project);
        provider.check_version().await?;
        let tool = Tool::find(&workspace.plugin_cache()).await?;
        Ok(Self {
            fleet,
            environment,
            provider,
            tool,
            workspace,
            spaces_key,
        })
    }

    /// Runs a method of the environment that can download its release.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Environment) -> std::result::Result<T, EnvironmentError> + Send + 'static,
    ) -> Result<T> {
        let environment = self.environment.clone();
        blocking(move || Ok(read(&environment)?)).await
    }

    pub(crate) fn name(&self) -> &str {
        self.environment.name()
    }

    pub(crate) fn settings(&self) -> &Settings {
        self.environment.settings()
    }

    pub(crate) fn account_id(&self) -> Option<&str> {
        self.settings().home_account()
    }

    pub(crate) fn domain(&self) -> Option<&str> {
        self.settings().domain.as_deref()
    }

    pub(crate) fn git_url(&self) -> Option<&str> {
        self.settings().git_url.as_deref()
    }

    pub(crate) fn monthly_limit(&self) -> Option<f64> {
        Some(self.settings().costs.as_ref()?.monthly_limit.into())
    }

    pub(crate) fn is_on_docker(&self) -> bool {
        !self.environment.profile().is_on_cloud()
    }

    /// Returns the clusters that also exist outside of a drill, the active one first.
    pub(crate) fn clusters(&self) -> Result<Vec<&Cluster>> {
        let regions = self.environment.permanent_regions();
        let mut clusters = regions
            .map(|region| self.cluster(&region.name))
            .collect::<Result<Vec<_>>>()?;
        clusters.sort_by_key(|cluster| cluster.is_standby());
        Ok(clusters)
    }

    /// Returns the cluster of one region, or all in the order in which they may be changed.
    pub(crate) fn standbys_first(&self, region: Option<&str>) -> Result<Vec<&Cluster>> {
        if let Some(region) = region {
            let cluster = self.cluster(region)?;
            self.check_permanent(cluster)?;
            return Ok(vec![cluster]);
        }
        let mut clusters = self.clusters()?;
        clusters.sort_by_key(|cluster| (!cluster.is_standby(), cluster.region.as_str()));
        Ok(clusters)
    }

    /// Fails for the region of a drill. The next drill would delete whatever a command creates
    /// there.
    pub(crate) fn check_permanent(&self, cluster: &Cluster) -> Result<()> {
        if !self.region(cluster)?.drill {
            return Ok(());
        }
        Err(
            Error::new(format!("{} only exists during a drill", cluster.region))
                .next(format!("Run `flux inferadb drill {}`.", self.name())),
        )
    }

    /// Returns the cluster of a region, which can be that of a drill.
    pub(crate) fn cluster(&self, region: &str) -> Result<&Cluster> {
        self.fleet.region(self.name(), region)
    }

    pub(crate) fn region(&self, cluster: &Cluster) -> Result<&Region> {
        Ok(self.environment.region(&cluster.region)?)
    }

    /// Returns the store as the environment's file describes it. Until `apply` has finished, the
    /// clusters' settings can still name a lost region.
    pub(crate) fn secret_store(&self) -> Result<SecretStore> {
        let mut store = SecretStore::new(&self.provider, &self.fleet, self.name())?;
        if let SecretStore::Cloud(store) = &mut store {
            store.follow(self.settings());
        }
        Ok(store)
    }

    pub(crate) fn checkout(&self) -> Checkout<'_> {
        Checkout {
            root: &self.fleet.root,
            branch: BRANCH,
        }
    }

    /// Fails unless `origin` is the repository that the clusters sync.
    pub(crate) async fn check_origin(&self) -> Result<()> {
        check_origin(&self.fleet.root, self.git_url().unwrap_or_default()).await
    }

    pub(crate) async fn fetch_branch(&self) -> Result<Branch> {
        self.check_origin().await?;
        Branch::fetch(&self.fleet.root, BRANCH).await
    }

    /// Returns Git's pathspecs for the files of this environment, and those that all share.
    pub(crate) async fn paths(&self) -> Result<Vec<String>> {
        let name = self.name();
        let generated = self.read(Environment::generated_files).await?;
        let folders = [
            "apps",
            "patches",
            "terraform/accounts",
            "terraform/environments",
        ];
        let mut paths = vec![format!("environments/{name}.*")];
        paths.extend(SHARED_FILES.map(str::to_owned));
        paths.extend(folders.map(|folder| format!("{folder}/{name}")));
        paths.extend(generated.into_iter().map(|file| file.path));
        Ok(paths)
    }

    /// Returns the folders of the repository that Terraform reads, if Git has all their files.
    pub(crate) async fn tracked_modules(&self) -> Result<Vec<String>> {
        let (environment, root) = (self.environment.clone(), self.fleet.root.clone());
        let modules = blocking(move || Ok(Vec::from_iter(source_folders(&environment, &root))));
        let modules = modules.await?;
        self.checkout().check_tracked(self.name(), &modules).await?;
        Ok(modules)
    }

    /// Fails unless a commit has exactly the files that decide what is deployed.
    pub(crate) async fn check_pushed(&self, commit: &str) -> Result<()> {
        let modules = self.tracked_modules().await?;
        self.checkout().check_pushed(commit, &modules, &[]).await
    }
}
