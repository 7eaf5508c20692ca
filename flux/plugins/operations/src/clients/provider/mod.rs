//! The provider's binary. It has the clouds' SDKs, so everything that needs a cloud's API is a
//! request to it. The crate `provider-requests` has them all.

mod error;
mod home;
mod locate;
mod project;

use std::path::{Path, PathBuf};
use std::time::Duration;

use clouds::digitalocean::SPACES_VARIABLES;
use clouds::{CloudRegion, ProviderType, encryption};
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, ErrorKind, Result};
use provider_requests::cluster::{CheckHealth, Health, IssueKubeconfig};
use provider_requests::general::CheckVersion;
use provider_requests::{ARGUMENTS, MISMATCH_EXIT_CODE, Message, Request};

use crate::clients::inventory::Cluster;
use crate::clients::process::Program;
use crate::output::secret::Secret;
pub(crate) use home::HomeRegion;
pub(crate) use project::Project;

/// Lets the provider report its own timeout.
const GRACE_PERIOD: Duration = Duration::from_mins(1);

/// The program `terraform-provider-inferadb`.
#[derive(Clone, Debug)]
pub struct Provider {
    path: PathBuf,
    gcp_project: Option<String>,
    needs_spaces: bool,
    needs_key: bool,
}

/// A key for buckets, whose secret stays out of the log.
pub(crate) struct NewKey {
    pub(crate) id: String,
    pub(crate) secret: Secret,
}

impl From<provider_requests::NewKey> for NewKey {
    fn from(key: provider_requests::NewKey) -> Self {
        Self {
            id: key.id,
            secret: Secret::from(key.secret.expose().to_owned()).conceal(),
        }
    }
}

/// Returns the target of a request. The provider checks the name.
pub(crate) fn location(cloud: ProviderType, region: &str) -> CloudRegion {
    CloudRegion {
        provider_type: cloud,
        provider_region: region.to_owned(),
    }
}

impl Provider {
    /// Finds the binary.
    pub fn locate() -> Result<Self> {
        locate::locate().map(Self::at)
    }

    pub(crate) fn at(path: PathBuf) -> Self {
        Self {
            path,
            gcp_project: None,
            needs_spaces: true,
            needs_key: true,
        }
    }

    /// Returns the path of the binary.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Selects a project on Google Cloud for all requests. Google's credentials do not.
    #[must_use]
    pub(crate) fn in_project(&self, project: Option<&str>) -> Self {
        Self {
            gcp_project: project.map(str::to_owned),
            ..self.clone()
        }
    }

    /// For requests that only use DigitalOcean's API, before the user has a Spaces key.
    #[must_use]
    pub(crate) fn without_spaces(&self) -> Self {
        Self {
            needs_spaces: false,
            ..self.clone()
        }
    }

    /// For requests that only plan, where nobody has the encryption key.
    #[must_use]
    pub(crate) fn without_key(&self) -> Self {
        Self {
            needs_key: false,
            ..self.clone()
        }
    }

    /// Selects the project of a cluster.
    #[must_use]
    pub(crate) fn for_cluster(&self, cluster: &Cluster) -> Self {
        self.in_project(cluster.gcp_project.as_deref())
    }

    /// Runs the provider, and returns its answer.
    pub(crate) async fn ask<R: Request>(&self, target: R::Target, request: R) -> Result<R::Answer> {
        let output = Box::pin(self.send(request.to(target))).await?;
        match R::read_reply(output.expose()) {
            Some(Ok(answer)) => Ok(answer),
            Some(Err(problems)) => Err(error::from_problems(&problems)),
            None => Err(self.mismatch()),
        }
    }

    async fn send(&self, message: Message) -> Result<Secret> {
        tracing::debug!("ask the provider: {message:?}");
        let input = message
            .encode()
            .map_err(|error| Error::new(format!("cannot ask the provider: {error}")))?;
        let mut program = Program::new(&self.path)
            .args(ARGUMENTS)
            .unconcealed_input(input.as_str().to_owned().into())
            .timeout(message.timeout() + GRACE_PERIOD);
        if let Some(project) = &self.gcp_project {
            program = program.env("GOOGLE_PROJECT", project);
        }
        // The provider does not connect without a key.
        for name in SPACES_VARIABLES.iter().filter(|_| !self.needs_spaces) {
            program = program.env(name, "unused");
        }
        if !self.needs_key {
            program = program.env(encryption::VARIABLE, encryption::WITHHELD);
        }
        match program.output().await {
            Err(error) if error.kind() == ErrorKind::Exit(MISMATCH_EXIT_CODE.into()) => {
                Err(self.mismatch())
            }
            result => result,
        }
    }

    fn mismatch(&self) -> Error {
        Error::new(format!(
            "`{}` has another version than this plugin",
            self.path.display()
        ))
        .next(format!(
            "Install both as {PAGES}/docs/deploy/install.md describes."
        ))
    }

    /// Fails unless it has the version of this plugin.
    pub(crate) async fn check_version(&self) -> Result<()> {
        self.ask((), CheckVersion {}).await
    }

    /// Returns an admin's kubeconfig. It is not stored.
    pub async fn kubeconfig(&self, cluster: &Cluster) -> Result<Secret> {
        let request = IssueKubeconfig {
            ttl: Duration::from_hours(3),
        };
        let text = self.for_cluster(cluster).ask(cluster.id(), request).await?;
        Ok(text.expose().to_owned().into())
    }

    /// Asks the cloud and Talos about a cluster.
    pub async fn health(&self, cluster: &Cluster) -> Result<Health> {
        self.for_cluster(cluster)
            .ask(cluster.id(), CheckHealth {})
            .await
    }
}
