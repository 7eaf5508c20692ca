//! Everything that can be checked before anything costs money. Each phase that runs adds its own
//! checks.

use std::collections::BTreeMap;
use std::io::IsTerminal as _;

use clouds::ProviderType;
use inferadb_environment::settings::Order;
use inferadb_terminal::error::Result;
use inferadb_terminal::output::print_note;

use super::git::{self, Git};
use super::run::{Phase, Run};
use super::secrets::{self, Secrets};
use super::{agent_image, delegation, docker_host, flux, images, prerequisites, quotas};
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Kubernetes, Object, kinds};
use crate::health::external_hosts::{self, Records};
use crate::health::readiness::Expected;
use crate::output::progress::Step;

/// What the checks have found out.
#[derive(Default)]
pub(crate) struct Checked {
    pub(crate) git: Git,
    pub(crate) has_images: bool,
    pub(crate) secrets: Secrets,
    /// The clusters in which Flux is not installed yet.
    pub(crate) without_flux: Vec<String>,
    /// What the changes in DNS would break.
    pub(crate) dns_warnings: Vec<String>,
}

impl Checked {
    /// Returns what to wait for. Dev can run without InferaDB's images.
    pub(crate) fn expected<'a>(&'a self, run: &Run<'a>) -> Expected<'a> {
        let mut excused = BTreeMap::new();
        if !self.has_images {
            let reason = "cannot become ready without the images";
            excused.insert("apps".to_owned(), reason.to_owned());
        }
        Expected {
            commit: self.git.commit.as_deref(),
            excused,
            timeout: run.options.timeout,
            records: Records {
                deployment: run.deployment,
                dns: run.options.dns,
            },
        }
    }
}

pub(crate) async fn run(run: &Run<'_>) -> Result<Checked> {
    let deployment = run.deployment;
    if run.includes(Phase::Infrastructure) {
        for cluster in &run.clusters {
            deployment.check_permanent(cluster)?;
        }
    }
    tools(run).await.inspect_err(|_| note_questions(run))?;

    let step = Step::start("Checking the account");
    credentials(run, &run.clusters).await?;
    let mut accounts = Vec::new();
    let mut needs = quotas::Needs::default();
    let mut without_flux = Vec::new();
    for cluster in &run.clusters {
        let account = deployment.account(cluster).await?;
        let exists = account.has_cluster(&cluster.name);
        if !exists && run.includes(Phase::Infrastructure) {
            needs.add(cluster, &account);
            if cluster.is_on_docker() {
                Box::pin(docker_host::check(deployment, cluster)).await?;
            }
        }
        if run.includes(Phase::Flux) && !(exists && has_flux(run, cluster).await?) {
            without_flux.push(cluster.name.clone());
        }
        accounts.push(account);
    }
    needs.check()?;
    let has_checked_quotas = run.includes(Phase::Infrastructure)
        && accounts
            .iter()
            .all(|account| !account.quotas.is_empty() && account.unchecked_quotas.is_empty());
    let quota = if has_checked_quotas {
        ", with enough quota"
    } else {
        ""
    };
    step.finish(match deployment.environment.home() {
        Some(home) => format!(
            "{} {}{quota}",
            home.facts().account_noun,
            deployment.adoption().account
        ),
        None => "Docker is running".to_owned(),
    });

    let mut dns_warnings = Vec::new();
    let environment = &deployment.environment;
    let regions = environment.regions().iter();
    let mut changes = regions.flat_map(|it| environment.changes(&it.name));
    if run.includes(Phase::Infrastructure) || changes.any(|it| it.has_order(Order::Zone)) {
        dns_warnings = Box::pin(delegation::warnings(run)).await?;
    }
    let settings = deployment.settings();
    let hosts = settings.hosts().map(String::as_str);
    let hosts: Vec<&str> = hosts.filter(|host| settings.is_external(host)).collect();
    if !hosts.is_empty()
        && !without_flux.is_empty()
        && let Some(dns) = run.options.dns.open().await?
    {
        dns_warnings.extend(Box::pin(external_hosts::warnings(&dns, hosts.into_iter())).await);
    }
    let git = git::check(run, !without_flux.is_empty()).await;
    let git = git.inspect_err(|_| note_questions(run))?;
    if run.includes(Phase::Flux) || run.includes(Phase::Ready) {
        agent_image::check(deployment, &run.clusters).await?;
    }
    let (has_images, secrets) = if run.includes(Phase::Ready) {
        images_and_secrets(run).await?
    } else {
        (true, secrets::prepare(run).await?)
    };
    Ok(Checked {
        git,
        has_images,
        secrets,
        without_flux,
        dns_warnings,
    })
}

/// Checks the credentials for the cloud. A failure also names what later checks may miss.
pub(crate) async fn credentials(run: &Run<'_>, clusters: &[&Cluster]) -> Result<()> {
    let checked = run.deployment.check_credentials(clusters).await;
    checked.inspect_err(|_| note_questions(run))
}

/// Nobody should type secrets for a run that then fails, unless the check needs one of them.
async fn images_and_secrets(run: &Run<'_>) -> Result<(bool, Secrets)> {
    if !run.deployment.settings().private_registry {
        return Ok((
            images::check(run, None).await?,
            secrets::prepare(run).await?,
        ));
    }
    let secrets = secrets::prepare(run).await?;
    let credentials = secrets.get("registry").await?;
    Ok((images::check(run, credentials).await?, secrets))
}

/// Names the variables that later checks may miss, so that a job in CI does not fail once for each.
fn note_questions(run: &Run<'_>) {
    if std::io::stdin().is_terminal() || run.deployment.is_on_docker() {
        return;
    }
    let mut variables = git::unset_variables(run);
    variables.extend(secrets::unset_variables(run));
    if !variables.is_empty() {
        print_note(&format!(
            "without a terminal, a new environment also needs `{}`.",
            variables.join("`, `")
        ));
    }
}

async fn tools(run: &Run<'_>) -> Result<()> {
    let deployment = run.deployment;
    let clouds: Vec<ProviderType> = run.clusters.iter().map(|it| it.provider_type).collect();
    prerequisites::check(&deployment.environment, &run.options.phases, &clouds).await?;
    let mut found = format!("{} {}", deployment.tool.name, deployment.tool.version);
    if run.includes(Phase::Flux) {
        found = format!("{found} and Helm {}", prerequisites::helm_version().await?);
        flux::age_key(run).await?;
    }
    Step::done(&found);
    Ok(())
}

/// Returns a cluster's API and its `FluxInstance`. A cluster that is not complete yet does not
/// answer, and has no Flux.
pub(crate) async fn running_flux(cluster: &Cluster) -> Option<(Kubernetes, Object)> {
    let kubernetes = Kubernetes::connect(cluster).await.ok()?;
    let instance = kubernetes.get(kinds::FLUX_INSTANCE, Some(flux::NAMESPACE), "flux");
    let instance = instance.await.ok()??;
    Some((kubernetes, instance))
}

/// Whether Flux is installed, and can read the repository that the environment's file names.
async fn has_flux(run: &Run<'_>, cluster: &Cluster) -> Result<bool> {
    let Some((kubernetes, instance)) = running_flux(cluster).await else {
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
    let url = run.deployment.git_url();
    Ok(has_token && url.is_none_or(|url| instance.text("/spec/sync/url") == Some(url)))
}
