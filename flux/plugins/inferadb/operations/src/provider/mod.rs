//! The provider's binary. It has the clouds' SDKs, so everything that needs a cloud's API is one of
//! its commands.

mod error;
mod health;
mod home;
mod locate;
mod project;

use std::path::{Path, PathBuf};

use inferadb_terminal::error::{Error, Result};

use crate::inventory::Cluster;
use crate::process::Program;
use crate::secret::Secret;
pub use health::Health;
pub(crate) use home::{HomeRegion, NewKey};
pub(crate) use project::Project;

/// The program `terraform-provider-inferadb`.
#[derive(Clone, Debug)]
pub struct Provider {
    path: PathBuf,
    gcp_project: Option<String>,
}

impl Provider {
    /// Finds the binary.
    pub fn locate() -> Result<Self> {
        locate::locate().map(|path| Self {
            path,
            gcp_project: None,
        })
    }

    /// Fails unless it has the version of this plugin.
    pub(crate) async fn check_version(&self) -> Result<()> {
        let version = self.command("--version").output().await?;
        if version.expose().split_whitespace().last() == Some(env!("CARGO_PKG_VERSION")) {
            return Ok(());
        }
        Err(Error::new(format!(
            "`{}` has another version than this plugin",
            self.path.display()
        ))
        .next("Install both as docs/deploy/install.md describes."))
    }

    /// Returns the path of the binary.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Prepares a command, such as `kubeconfig`.
    pub fn command(&self, name: &str) -> Program {
        let command = Program::new(&self.path)
            .arg(name)
            .env("INFERADB_ERROR_FORMAT", "json")
            .errors(error::parse);
        match &self.gcp_project {
            Some(project) => command.env("GOOGLE_PROJECT", project),
            None => command,
        }
    }

    /// Selects a project on Google Cloud for all commands. Google's credentials do not.
    #[must_use]
    pub(crate) fn in_project(&self, project: Option<&str>) -> Self {
        Self {
            path: self.path.clone(),
            gcp_project: project.map(str::to_owned),
        }
    }

    /// Prepares a command that calls the cloud of a cluster.
    pub fn command_for(&self, cluster: &Cluster, name: &str) -> Program {
        self.in_project(cluster.gcp_project.as_deref())
            .command(name)
    }

    /// Returns an admin's kubeconfig. It is not stored.
    pub async fn kubeconfig(&self, cluster: &Cluster) -> Result<Secret> {
        self.command_for(cluster, "kubeconfig")
            .args([&cluster.id(), "--ttl", "3h"])
            .output()
            .await
    }

    /// Asks the cloud and Talos about a cluster.
    pub async fn health(&self, cluster: &Cluster) -> Result<Health> {
        let conditions = self
            .command_for(cluster, "health")
            .arg(cluster.id())
            .output()
            .await?;
        serde_json::from_str(conditions.expose())
            .map_err(|error| Error::new(format!("the provider printed invalid JSON: {error}")))
    }
}
