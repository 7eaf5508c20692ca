//! Everything that can be checked before anything costs money. Each phase that runs adds its own
//! checks.

use clouds::ProviderType;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::process::find_on_path;

use super::git::{self, Git};
use super::secrets::{self, Secrets};
use super::{Phase, Run, delegation, flux, images, manifests, quotas};
use crate::deployment::Account;
use crate::fleet::Cluster;
use crate::kubernetes::{Kubernetes, kinds};
use crate::process::Program;
use crate::progress::Step;

/// What the checks have found out.
pub(super) struct Checked {
    /// In the cloud region of the first cluster.
    pub(super) account: Account,
    pub(super) git: Git,
    pub(super) has_images: bool,
    pub(super) secrets: Secrets,
    /// The clusters in which Flux is not installed yet.
    pub(super) without_flux: Vec<String>,
}

pub(super) async fn run(run: &Run<'_>) -> Result<Checked> {
    let deployment = run.deployment;
    let is_drill = |cluster: &&&Cluster| {
        !deployment
            .environment
            .regions()
            .contains_key(&cluster.region)
    };
    if let Some(cluster) = run
        .clusters
        .iter()
        .find(is_drill)
        .filter(|_| run.includes(Phase::Infrastructure))
    {
        return Err(Error::new(format!(
            "`{}` is not in `regions` of {}",
            cluster.region,
            deployment.name()
        ))
        .next(format!(
            "Add it to `{}/terraform.tfvars`.",
            deployment.environment.terraform_folder()
        )));
    }
    tools(run).await?;
    controller_token(run)?;

    let step = Step::start("Checking the account");
    deployment.check_credentials(run.first_cluster()?).await?;
    let mut accounts = Vec::new();
    let mut needs = quotas::Needs::default();
    let mut without_flux = Vec::new();
    for cluster in &run.clusters {
        let account = deployment.account(cluster).await?;
        let exists = account.has_cluster(cluster);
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
    let account = accounts
        .into_iter()
        .next()
        .ok_or_else(|| Error::new("no cluster is selected"))?;
    step.finish(if deployment.is_on_docker() {
        "Docker is running".to_owned()
    } else {
        format!(
            "AWS account {}{}",
            account.id,
            if has_checked_quotas {
                ", with enough quota"
            } else {
                ""
            }
        )
    });

    if let (Some(domain), Some(zone), true) = (
        deployment.values.text("domain"),
        &account.zone,
        run.includes(Phase::Infrastructure),
    ) {
        delegation::check(run, domain, zone).await?;
    }
    let git = git::check(run, !without_flux.is_empty()).await?;
    // Nobody should type secrets for a run that then fails, unless the check needs one of them.
    let (has_images, secrets) = if deployment.values.has_private_registry() {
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
        account,
        git,
        has_images,
        secrets,
        without_flux,
    })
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

/// Terraform would only report it after the user has delegated the DNS zone.
fn controller_token(run: &Run<'_>) -> Result<()> {
    const VARIABLE: &str = "TF_VAR_digitalocean_controller_token";
    let is_needed = run
        .deployment
        .clusters()?
        .iter()
        .any(|cluster| cluster.provider_type == ProviderType::DigitalOcean);
    if is_needed
        && run.includes(Phase::Infrastructure)
        && std::env::var_os(VARIABLE).is_none_or(|token| token.is_empty())
    {
        return Err(
            Error::new("the controllers on DigitalOcean need their own token").next(format!(
                "Set `{VARIABLE}`, as docs/choosing-clouds.md describes."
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
