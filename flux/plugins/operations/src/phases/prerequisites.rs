//! The programs and variables that the phases need on the user's machine. All that are missing are
//! reported in one run.

use std::path::PathBuf;

use clouds::ProviderType;
use inferadb_environment::{Environment, SecretCopies};
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::process::find_on_path;

use super::run::Phase;
use crate::clients::process::{Program, blocking};
use crate::clients::provider::Provider;
use crate::clients::terraform::Tool;
use crate::clients::variables;
use crate::output::joined;

const HELM: &str =
    "Install Helm 4 with `brew install helm`, or see https://helm.sh/docs/intro/install/";

/// Fails with everything that is missing, except Terraform and the provider. Terraform manages the
/// regions on `clouds`.
pub(super) async fn check(
    environment: &Environment,
    phases: &[Phase],
    clouds: &[ProviderType],
) -> Result<()> {
    joined("prerequisites", missing(environment, phases, clouds).await).map_or(Ok(()), Err)
}

/// Adds what else is missing to the error of opening a deployment, if Terraform or the provider
/// has caused it.
pub(crate) async fn complete(error: Error, root: PathBuf, name: &str, phases: &[Phase]) -> Error {
    let programs = [provider().await, terraform().await];
    let mut errors: Vec<Error> = programs.into_iter().filter_map(Result::err).collect();
    if !errors.iter().any(|it| it.problem() == error.problem()) {
        return error;
    }
    let name = name.to_owned();
    if let Ok(environment) = blocking(move || Ok(Environment::open(&root, &name)?)).await {
        let clouds: Vec<_> = environment.regions().iter().map(|it| it.cloud).collect();
        errors.extend(missing(&environment, phases, &clouds).await);
    }
    joined("prerequisites", errors).unwrap_or(error)
}

async fn missing(
    environment: &Environment,
    phases: &[Phase],
    clouds: &[ProviderType],
) -> Vec<Error> {
    let programs = missing_programs(environment, phases).into_iter();
    let mut errors: Vec<Error> = programs.map(|(_, error)| error).collect();
    if phases.contains(&Phase::Flux) && find_on_path("helm").is_some() {
        errors.extend(helm_version().await.err());
    }
    if phases.contains(&Phase::Infrastructure) {
        let team = environment.settings().digitalocean_team.as_deref();
        errors.extend(variables::check(clouds, team).err());
    }
    errors
}

/// Returns the programs that are not on `PATH`, by name.
pub(crate) fn missing_programs(
    environment: &Environment,
    phases: &[Phase],
) -> Vec<(&'static str, Error)> {
    let installs_flux = phases.contains(&Phase::Flux);
    let is_on_docker = !environment.profile().is_on_cloud();
    let has_secrets_in_git = environment
        .home()
        .is_some_and(|home| home.facts().secret_copies == SecretCopies::Git);
    let encrypts = installs_flux && phases.contains(&Phase::Secrets) && has_secrets_in_git;
    [
        (
            "git",
            true,
            "Run `brew install git`, or see https://git-scm.com/downloads",
        ),
        ("helm", installs_flux, HELM),
        (
            "docker",
            is_on_docker && (installs_flux || phases.contains(&Phase::Infrastructure)),
            "Install the Docker CLI: https://docs.docker.com/get-started/get-docker/",
        ),
        (
            "flux",
            is_on_docker && installs_flux,
            "Run `brew install fluxcd/tap/flux`, or see https://fluxcd.io/flux/installation/",
        ),
        (
            "sops",
            encrypts,
            "Run `brew install sops`, or see https://getsops.io",
        ),
    ]
    .into_iter()
    .filter(|(name, is_needed, _)| *is_needed && find_on_path(name).is_none())
    .map(|(name, _, next)| (name, Error::new(format!("cannot find `{name}`")).next(next)))
    .collect()
}

/// Fails for a Helm before 4.
pub(super) async fn helm_version() -> Result<String> {
    let output = Program::new("helm")
        .args(["version", "--short"])
        .output()
        .await?;
    let version = output.expose().trim().trim_start_matches('v');
    let version = version.split('+').next().unwrap_or_default();
    let major = version.split('.').next().unwrap_or_default();
    if major.parse::<u32>().is_ok_and(|major| major >= 4) {
        Ok(version.to_owned())
    } else {
        Err(Error::new(format!("Helm {version} is too old")).next(HELM))
    }
}

/// Describes the Terraform or OpenTofu that would be used.
pub(crate) async fn terraform() -> Result<String> {
    let (path, name, version) = Tool::identify().await?;
    Ok(format!("{name} {version} ({})", path.display()))
}

/// Describes the provider that would be used.
pub(crate) async fn provider() -> Result<String> {
    let provider = Provider::locate()?;
    provider.check_version().await?;
    let version = env!("CARGO_PKG_VERSION");
    Ok(format!(
        "provider {version} ({})",
        provider.path().display()
    ))
}
