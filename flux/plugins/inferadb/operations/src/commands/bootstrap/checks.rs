//! Everything that can be checked before anything costs money. Each phase that runs adds its own
//! checks.

use std::collections::BTreeMap;
use std::time::Duration;

use clouds::ProviderType;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::process::find_on_path;

use super::git::{self, Git};
use super::secrets::{self, Secrets};
use super::{Phase, Run, delegation, flux, images, manifests, quotas};
use crate::inventory::Cluster;
use crate::kubernetes::{Kubernetes, kinds};
use crate::process::Program;
use crate::progress::Step;
use crate::readiness::Expected;

/// What the checks have found out.
pub(super) struct Checked {
    pub(super) git: Git,
    pub(super) has_images: bool,
    pub(super) secrets: Secrets,
    /// The clusters in which Flux is not installed yet.
    pub(super) without_flux: Vec<String>,
}

impl Checked {
    /// Returns what to wait for. It excuses the Kustomizations that cannot become ready without
    /// something that the user has left out.
    pub(super) fn expected(&self, timeout: Duration) -> Expected<'_> {
        let mut excused = BTreeMap::new();
        let mut excuse = |name: &str, missing: &str| {
            excused.insert(
                name.to_owned(),
                format!("cannot become ready without {missing}"),
            );
        };
        if !self.secrets.left_out.is_empty() {
            excuse(
                "operations",
                &format!("the secrets {}", self.secrets.left_out.join(", ")),
            );
        }
        if !self.has_images {
            excuse("apps", "the images");
        }
        Expected {
            commit: self.git.commit.as_deref(),
            excused,
            timeout,
        }
    }
}

pub(super) async fn run(run: &Run<'_>) -> Result<Checked> {
    let deployment = run.deployment;
    if run.includes(Phase::Infrastructure) {
        for cluster in &run.clusters {
            deployment.check_permanent(cluster)?;
        }
    }
    tools(run).await?;
    controller_token(run)?;
    super::keys::check_encryption_key(run)?;

    let step = Step::start("Checking the account");
    deployment.check_credentials(&run.clusters).await?;
    let mut accounts = Vec::new();
    let mut needs = quotas::Needs::default();
    let mut without_flux = Vec::new();
    for cluster in &run.clusters {
        let account = deployment.account(cluster).await?;
        let exists = account.has_cluster(&cluster.name);
        if exists && run.includes(Phase::Infrastructure) {
            check_release(run, cluster).await?;
        }
        if !exists && run.includes(Phase::Infrastructure) {
            needs.add(cluster, &account);
        }
        if run.includes(Phase::Flux) && !(exists && has_flux(run, cluster).await?) {
            without_flux.push(cluster.name.clone());
        }
        accounts.push(account);
    }
    needs.check()?;
    let has_checked_quotas = run.includes(Phase::Infrastructure)
        && accounts.iter().all(|account| !account.quotas.is_empty());
    let quota = if has_checked_quotas {
        ", with enough quota"
    } else {
        ""
    };
    step.finish(match deployment.environment.home() {
        Some(home) => format!(
            "{} {}{quota}",
            home.account_noun(),
            deployment.adoption().account
        ),
        None => "Docker is running".to_owned(),
    });

    if let Some(domain) = deployment.domain()
        && run.includes(Phase::Infrastructure)
        && let Some(zone) = deployment.zone().await?
    {
        delegation::check(run, domain, &zone).await?;
    }
    let git = git::check(run, !without_flux.is_empty()).await?;
    // Nobody should type secrets for a run that then fails, unless the check needs one of them.
    let (has_images, secrets) = if deployment.settings().private_registry {
        let secrets = secrets::prepare(run).await?;
        (
            images::check(run, secrets.get("registry").await?).await?,
            secrets,
        )
    } else {
        (
            images::check(run, None).await?,
            secrets::prepare(run).await?,
        )
    };
    Ok(Checked {
        git,
        has_images,
        secrets,
        without_flux,
    })
}

/// Fails if a running cluster has a pending release. Only `apply` moves Terraform and Flux to a
/// release together, and tries it in the standbys first.
async fn check_release(run: &Run<'_>, cluster: &Cluster) -> Result<()> {
    match run.deployment.pending_release(cluster)? {
        Some((from, to)) if has_flux(run, cluster).await? => Err(Error::new(format!(
            "{} has not moved from release {from} to {to} yet",
            cluster.name
        ))
        .next(format!(
            "Run `flux inferadb apply {}`.",
            cluster.environment
        ))),
        _ => Ok(()),
    }
}

async fn tools(run: &Run<'_>) -> Result<()> {
    const HELM: &str = "Install Helm 4: https://helm.sh/docs/intro/install/";
    let tool = &run.deployment.tool;
    let is_on_docker = run.deployment.is_on_docker();
    let mut found = format!("{} {}", tool.name, tool.version);
    let needs_flux = run.includes(Phase::Flux);
    for (program, is_needed, next) in [
        ("git", true, "Install Git: https://git-scm.com/downloads"),
        ("helm", needs_flux, HELM),
        (
            "docker",
            needs_flux && is_on_docker,
            "Install the Docker CLI: https://docs.docker.com/get-started/get-docker/",
        ),
        (
            "flux",
            needs_flux && is_on_docker,
            "Install the Flux CLI: https://fluxcd.io/flux/installation/",
        ),
    ] {
        if is_needed && find_on_path(program).is_none() {
            return Err(Error::new(format!("cannot find `{program}`")).next(next));
        }
    }
    if needs_flux {
        let version = Program::new("helm")
            .args(["version", "--short"])
            .output()
            .await?;
        let version = version
            .expose()
            .trim()
            .trim_start_matches('v')
            .split('+')
            .next()
            .unwrap_or_default();
        if version
            .split('.')
            .next()
            .and_then(|major| major.parse::<u32>().ok())
            .is_none_or(|major| major < 4)
        {
            return Err(Error::new(format!("Helm {version} is too old")).next(HELM));
        }
        found = format!("{found} and Helm {version}");
        flux::age_key(run).await?;
    }
    Step::done(&found);
    Ok(())
}

/// Fails if the token for DigitalOcean's controllers is missing. Terraform would only report that
/// after the user has delegated the DNS zone.
fn controller_token(run: &Run<'_>) -> Result<()> {
    const VARIABLE: &str = "TF_VAR_digitalocean_controller_token";
    let is_needed = run
        .clusters
        .iter()
        .any(|cluster| cluster.provider_type == ProviderType::DigitalOcean);
    if is_needed
        && run.includes(Phase::Infrastructure)
        && std::env::var_os(VARIABLE).is_none_or(|token| token.is_empty())
    {
        return Err(
            Error::new("the controllers on DigitalOcean need their own token").next(format!(
                "Set `{VARIABLE}`, as docs/deploy/choosing-clouds.md describes."
            )),
        );
    }
    Ok(())
}

/// Whether Flux is installed and can read the repository. A cluster that is not complete yet does
/// not answer, and has no Flux.
async fn has_flux(run: &Run<'_>, cluster: &Cluster) -> Result<bool> {
    let Ok(kubernetes) = Kubernetes::connect(cluster).await else {
        return Ok(false);
    };
    let Ok(Some(instance)) = kubernetes
        .get(kinds::FLUX_INSTANCE, Some(flux::NAMESPACE), "flux")
        .await
    else {
        return Ok(false);
    };
    flux::check_synced_path(run, cluster, &instance)?;
    let has_token = match instance.text("/spec/sync/pullSecret") {
        Some(name) => kubernetes
            .get(kinds::SECRET, Some(flux::NAMESPACE), name)
            .await?
            .is_some(),
        None => true,
    };
    Ok(has_token && flux::has_same_url(&instance, &manifests::instance(cluster).await?))
}
