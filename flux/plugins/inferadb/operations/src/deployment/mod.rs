//! An environment with everything that `init`, `bootstrap` and `destroy` need to work on it.

mod account;
pub(crate) mod dev_registry;
pub(crate) mod kept_backups;
mod origin;
mod workspace;

use std::path::PathBuf;

use inferadb_environment::{Environment, Values};
use inferadb_terminal::error::{Error, Result};

use crate::fleet::{Cluster, Fleet};
use crate::provider::Provider;
use crate::terraform::{Terraform, Tool};
pub(crate) use account::{Account, Zone};
pub(crate) use origin::origin_url;
use workspace::Workspace;

/// An environment that no other command of this checkout works on.
pub(crate) struct Deployment {
    pub(crate) fleet: Fleet,
    pub(crate) environment: Environment,
    pub(crate) values: Values,
    pub(crate) provider: Provider,
    pub(crate) tool: Tool,
    pub(crate) workspace: Workspace,
}

/// Runs a function that reads files or the network, without stopping the progress display.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T> + Send + 'static,
) -> Result<T> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|error| Error::new(format!("a task has failed: {error}")))?
}

/// Reads only an environment's files, for commands that must work without Terraform.
pub(crate) async fn open_environment(fleet: &Fleet, name: &str) -> Result<Environment> {
    let root = fleet.root.clone();
    let name = name.to_owned();
    blocking(move || Ok(Environment::open(&root, &name)?)).await
}

impl Deployment {
    /// Reads an environment and finds the programs. Fails unless its generated files are up to
    /// date.
    pub(crate) async fn open(root: PathBuf, name: &str) -> Result<Self> {
        let name = name.to_owned();
        let (fleet, environment, values, workspace) = blocking(move || {
            let environment = Environment::open(&root, &name)?;
            let values = environment.values()?;
            if let Some(stale) = environment
                .generated_files(&values)?
                .iter()
                .find(|file| file.stale_line.is_some())
            {
                return Err(Error::new(format!(
                    "`{}` does not match `{}`",
                    stale.path,
                    environment.file()
                ))
                .next(format!(
                    "Run `flux inferadb init {name}`, and commit the result."
                )));
            }
            let workspace = Workspace::lock(&root, &name)?;
            Ok((Fleet::read(root)?, environment, values, workspace))
        })
        .await?;
        let provider = Provider::locate()?;
        provider.check_version().await?;
        let tool = Tool::find(&workspace.plugin_cache(), provider.path()).await?;
        Ok(Self {
            fleet,
            environment,
            values,
            provider,
            tool,
            workspace,
        })
    }

    pub(crate) fn name(&self) -> &str {
        self.environment.name()
    }

    pub(crate) fn is_on_docker(&self) -> bool {
        self.environment.account_folder().is_none()
    }

    /// Returns the clusters of the variable `regions`, the active one first.
    pub(crate) fn clusters(&self) -> Result<Vec<&Cluster>> {
        let mut clusters = self
            .environment
            .regions()
            .keys()
            .map(|region| self.cluster(region))
            .collect::<Result<Vec<_>>>()?;
        clusters.sort_by_key(|cluster| cluster.is_standby());
        Ok(clusters)
    }

    /// Returns the cluster of a region, which can be that of a drill.
    pub(crate) fn cluster(&self, region: &str) -> Result<&Cluster> {
        self.fleet.region(self.name(), region)
    }

    /// Returns the root module with the networks and clusters.
    pub(crate) fn infrastructure(&self) -> Terraform {
        self.terraform(
            self.fleet.root.join(self.environment.terraform_folder()),
            "infrastructure",
        )
    }

    /// Returns a root module. `name` is that of its journal.
    pub(crate) fn terraform(&self, folder: PathBuf, name: &'static str) -> Terraform {
        Terraform::new(&self.tool, folder, self.workspace.path(), name)
    }
}
