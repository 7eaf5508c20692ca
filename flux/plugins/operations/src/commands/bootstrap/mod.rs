//! `flux inferadb bootstrap`.
//!
//! It is the first `apply`: it runs all `phases`, for clusters that have nothing to protect yet.

mod backup;
mod databases;
mod pending;
mod spaces_key;
mod stand_in;
mod summary;
mod withheld;

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueEnum as _};
use inferadb_environment::Environment;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::{print_error, print_message, print_note};
use provider_requests::Disruption;

use crate::clients::dns::DnsArgs;
use crate::clients::inventory::{Cluster, RepositoryArgs};
use crate::clients::kubernetes::{Kubernetes, kinds};
use crate::clients::process::blocking;
use crate::deployment::{Deployment, Plans};
use crate::health::external_hosts::Records;
use crate::health::readiness;
use crate::health::smoke::{self, Target, TargetArgs};
use crate::output::OutputArgs;
use crate::output::duration;
use crate::output::prompt;
use crate::phases::{
    Checked, Options, Phase, Run, checks, flux, infrastructure, keys, prerequisites,
};
use crate::procedures::{check_creation, resumable};
use crate::secrets::secret_store::export_marker;
use summary::{Outcome, Summary};

/// Create an environment, from an empty account to a cluster that serves your apps.
///
/// First checks that the file accepts the environment's risks, and then the tools, credentials,
/// quotas, Git token, images and DNS. Then shows the plan with the monthly cost, and asks. After an interruption, run the command again to
/// resume. `bootstrap` never overwrites a secret. To change a running environment, use `apply`.
///
/// `bootstrap` asks for the secrets that cannot be generated, or reads these variables:
/// `GIT_PASSWORD` for Flux' read-only token, `GIT_USERNAME`, `GIT_PRIVATE_KEY` and
/// `GIT_KNOWN_HOSTS` for SSH, and `INFERADB_SECRET_KEY_PROPERTY` for the secret store. `TF_BIN`
/// selects Terraform or OpenTofu.
///
/// Exit codes: 0 for success, 1 if the smoke test fails, 2 if a check or a phase fails or you
/// cancel, 3 if a server is unreachable.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Push and create a new environment
  flux inferadb bootstrap qa --push

  # Only check, and show the plan
  flux inferadb bootstrap production --dry-run

  # Create one region of production, in CI
  GIT_PASSWORD=$TOKEN flux inferadb bootstrap production nyc1 --yes --output json

  # Replace the Git token of a cluster
  GIT_PASSWORD=$NEW_TOKEN flux inferadb bootstrap staging nyc1 --only flux")]
pub struct BootstrapArgs {
    /// Environment to create, such as `trial`
    #[arg(value_name = "ENV")]
    pub(crate) environment: String,
    /// Region to create [default: all]
    #[arg(value_name = "REGION")]
    region: Option<String>,
    /// Do not ask. A plan that deletes or replaces resources is then refused
    #[arg(long, short)]
    yes: bool,
    /// Most that the apply may do to running nodes [default: reboot with `--yes`, otherwise replace]
    #[arg(long, value_enum, value_name = "LEVEL")]
    max_disruption: Option<Disruption>,
    /// Also commit and push the environment's files, after the question
    #[arg(long)]
    push: bool,
    /// Stop after the checks and the plan. On DigitalOcean, the command can offer to create your
    /// Spaces key
    #[arg(long, conflicts_with = "yes")]
    dry_run: bool,
    /// Stop after this phase
    #[arg(long, value_enum, value_name = "PHASE")]
    until: Option<Phase>,
    /// Run only this phase
    #[arg(long, value_enum, value_name = "PHASE", conflicts_with = "until")]
    only: Option<Phase>,
    /// How long to wait for each change in DNS, and for each Kustomization
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = duration::parse)]
    timeout: Duration,
    #[command(flatten)]
    dns: DnsArgs,
    /// Age key with which Flux decrypts files. With `--only flux`, the new key replaces the
    /// cluster's key
    #[arg(long, value_name = "FILE")]
    age_key_file: Option<PathBuf>,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    pub(crate) repository: RepositoryArgs,
    #[command(flatten)]
    target: TargetArgs,
}

impl BootstrapArgs {
    fn options(&self) -> Options {
        let is_selected = |phase: &Phase| {
            self.only.is_none_or(|only| only == *phase)
                && self.until.is_none_or(|last| *phase <= last)
        };
        let phases = Phase::value_variants().iter().copied();
        Options {
            phases: phases.filter(is_selected).collect(),
            replaces_credentials: self.only.is_some(),
            yes: self.yes,
            push: self.push,
            dry_run: self.dry_run,
            max_disruption: self
                .max_disruption
                .or(self.yes.then_some(Disruption::Reboot)),
            timeout: self.timeout,
            dns: self.dns,
            age_key_file: self.age_key_file.clone(),
        }
    }
}

pub(crate) async fn run(args: &BootstrapArgs) -> Result<Status> {
    let (root, name) = (args.repository.root()?, &args.environment);
    let options = args.options();
    if [Phase::Infrastructure, Phase::Flux]
        .iter()
        .any(|phase| options.phases.contains(phase))
    {
        check_risks(root.clone(), name.clone()).await?;
    }
    let deployment = match Deployment::open(root.clone(), name).await {
        Ok(deployment) => deployment,
        Err(error) => return Err(prerequisites::complete(error, root, name, &options.phases).await),
    };
    let clusters = match &args.region {
        Some(region) => vec![deployment.cluster(region)?],
        None => deployment.clusters()?,
    };
    let run = Run {
        options,
        deployment: &deployment,
        clusters,
    };
    let has_new_key = !args.yes && Box::pin(spaces_key::offer(&deployment)).await?;
    let checked = if has_new_key || Box::pin(pending::catch_up(&run)).await? {
        None
    } else {
        let checked = Box::pin(checks::run(&run)).await?;
        (checked.has_images || !stand_in::offer(&run).await?).then_some(checked)
    };
    let Some(checked) = checked else {
        // Start again with the new files. `deployment` has the old ones, and locks the checkout.
        drop(run);
        drop(deployment);
        return Box::pin(self::run(args)).await;
    };
    let plans = Box::pin(infrastructure::plan(&run)).await?;
    Box::pin(databases::check_plans(&deployment, &plans.regions)).await?;
    Box::pin(pending::check_plans(&plans.regions)).await?;
    let summary = Summary::new(&run, &checked, &plans).await?;
    if args.dry_run {
        args.output.print(&summary)?;
        return Ok(Status::Success);
    }
    if summary.has_changes() {
        print_message(&format!("\n{}", crate::output::Report::text(&summary)));
        summary.check_rollouts(run.options.max_disruption)?;
        keys::confirm_viewers(&run).await?;
        approve(&summary, args.yes).await?;
    }
    let ended = Box::pin(create(args, &run, checked, plans, summary)).await;
    if deployment.is_on_docker() || matches!(ended, Ok(Status::Success)) {
        return ended.map_err(resumable);
    }
    let ways_on = ways_on(&run).await;
    match ended {
        Ok(status) => {
            print_message(&ways_on);
            Ok(status)
        }
        Err(error) => {
            let next = format!("{}\n{ways_on}", error.next_step().unwrap_or_default());
            Err(error.next(next))
        }
    }
}

/// Fails if the environment takes a risk that its file does not accept. That needs no program and no
/// credential, so it comes first.
async fn check_risks(root: PathBuf, name: String) -> Result<()> {
    let next = format!("Nothing was changed. After the edit, run `flux inferadb init {name}`.");
    let environment = blocking(move || Ok(Environment::open(&root, &name)?)).await?;
    let risks = environment.settings().unaccepted_risks();
    let lines: Vec<String> = risks.iter().map(ToString::to_string).collect();
    if lines.is_empty() {
        return Ok(());
    }
    Err(Error::new(format!("{}\n", lines.join("\n"))).next(next))
}

/// Says what a failed run leaves billed, and which commands continue.
async fn ways_on(run: &Run<'_>) -> String {
    let name = run.deployment.name();
    let estimate = run.deployment.read(Environment::estimate).await;
    let cost = match estimate.ok().and_then(|estimate| estimate.hourly()) {
        Some(dollars) => format!("costs up to ${dollars:.2} an hour"),
        None => "is billed".to_owned(),
    };
    let region = run.clusters.first().map_or("", |it| &it.region);
    format!(
        "What exists of {name} keeps running, and {cost}.\n  \
         To resume it: flux inferadb bootstrap {name}\n  \
         To remove it: flux inferadb destroy {name}\n  \
         To report it: flux inferadb support-bundle {name} {region}"
    )
}

/// Runs the phases of an approved plan.
async fn create<'a>(
    args: &BootstrapArgs,
    run: &Run<'a>,
    mut checked: Checked,
    plans: Plans<'a>,
    summary: Summary,
) -> Result<Status> {
    let deployment = run.deployment;
    checked.git.push(deployment).await?;
    let mut outcome = Outcome::new(summary);
    Box::pin(checked.secrets.change_recipients()).await?;
    Box::pin(infrastructure::apply_account(
        deployment,
        plans.account,
        plans.home,
    ))
    .await?;
    if run.includes(Phase::Secrets) {
        Box::pin(checked.secrets.store()).await?;
    }
    if run.includes(Phase::Infrastructure) {
        Box::pin(infrastructure::apply(run, plans.regions)).await?;
    }
    checked.git.include_secrets(run).await?;
    // A standby's database starts after the active one. Without a database, all clusters start at once.
    let starts_at_once = !deployment.settings().has_database();
    for cluster in run.clusters.iter().filter(|_| starts_at_once) {
        Box::pin(start(run, &checked, cluster)).await?;
    }
    for cluster in &run.clusters {
        if !starts_at_once {
            Box::pin(start(run, &checked, cluster)).await?;
        }
        if run.includes(Phase::Ready) {
            let kubernetes = Kubernetes::connect(cluster).await?;
            let expected = checked.expected(run);
            tokio::select! {
                result = Box::pin(readiness::wait(cluster, &kubernetes, &expected)) => result?,
                error = Box::pin(withheld::watch(cluster, &kubernetes)) => return Err(error),
            }
        }
        // A standby serves no requests.
        if run.includes(Phase::Smoke) && !cluster.is_standby() && checked.has_images {
            outcome
                .smoke
                .push(Box::pin(smoke_test(args, deployment, cluster)).await?);
        }
    }
    args.output.print(&outcome)?;
    pending::advise(deployment);
    if let Some(cluster) = run.clusters.first().filter(|_| run.includes(Phase::Smoke))
        && let Some(advice) = export_marker::advice(&deployment.fleet.root, cluster).await
    {
        print_note(&format!("the secrets are not exported yet. {advice}."));
    }
    for cluster in &run.clusters {
        Box::pin(backup::prove(run, cluster)).await?;
    }
    let Some(failure) = outcome.smoke.iter().find_map(smoke::Outcome::failure) else {
        return Ok(Status::Success);
    };
    print_error(failure.problem());
    Ok(Status::Findings)
}

/// Gives a cluster what it needs to build itself.
async fn start(run: &Run<'_>, checked: &Checked, cluster: &Cluster) -> Result<()> {
    if !run.includes(Phase::Flux) && !run.includes(Phase::Ready) {
        return Ok(());
    }
    let kubernetes = Kubernetes::connect(cluster).await?;
    if cluster.is_on_docker() {
        Box::pin(checked.secrets.store_in(&kubernetes)).await?;
    }
    if !run.includes(Phase::Flux) {
        return Ok(());
    }
    // Flux starts the database, which can be long after the plan, or in another run.
    if !cluster.is_standby() && checked.without_flux.contains(&cluster.name) {
        Box::pin(check_creation(run.deployment, cluster)).await?;
    }
    Box::pin(flux::install(run, cluster, &kubernetes, &checked.git)).await
}

/// Does what `--only flux` does, unless Flux already applies the repository.
pub(crate) async fn install_flux(
    deployment: &Deployment,
    cluster: &Cluster,
    timeout: Duration,
) -> Result<()> {
    let kubernetes = Kubernetes::connect(cluster).await?;
    if kubernetes
        .get(kinds::KUSTOMIZATION, Some(flux::NAMESPACE), "database")
        .await?
        .is_some()
    {
        return Ok(());
    }
    let run = Run {
        options: Options {
            phases: vec![Phase::Flux],
            replaces_credentials: true,
            timeout,
            ..Options::default()
        },
        deployment,
        clusters: vec![cluster],
    };
    let checked = Box::pin(checks::run(&run)).await?;
    Box::pin(flux::install(&run, cluster, &kubernetes, &checked.git)).await
}

async fn approve(summary: &Summary, is_approved: bool) -> Result<()> {
    if is_approved && summary.deletes() {
        return Err(Error::new("the plan deletes or replaces resources")
            .next("Nothing was changed. Run `bootstrap` without `--yes`."));
    }
    prompt::confirm("Apply this plan?", is_approved).await
}

/// Repeats the test until it passes, and returns the last result.
async fn smoke_test(
    args: &BootstrapArgs,
    deployment: &Deployment,
    cluster: &Cluster,
) -> Result<smoke::Outcome> {
    let mut options = args.target.clone();
    let has_names = deployment.domain().is_some() || deployment.settings().has_external_hosts();
    if has_names {
        let dns = args.dns;
        options = Records { deployment, dns }
            .bypass(cluster, &options)
            .await?;
    }
    let ports = deployment.region(cluster)?.options.ports.as_ref();
    if let Some(port) = ports.and_then(|ports| ports.get("443")) {
        options.connect_to = options
            .connect_to
            .or_else(|| format!("127.0.0.1:{port}").parse().ok());
    }
    let target = Target::with_apps(cluster, &options).await?;
    let timeout = smoke::SETTLE_TIMEOUT.min(args.timeout);
    smoke::run_until_it_passes(&target, timeout).await
}
