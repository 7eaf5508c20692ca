//! `flux inferadb apply`.
//!
//! `apply` plans again, and gets an `approval`. `regions` then changes one region at a time. After
//! each region, `health` compares the environment with its `baseline`.

mod approval;
mod baseline;
mod health;
mod regions;

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::{print_error, print_message};
use serde::Serialize;

use crate::deployment::{Deployment, Plans, Purpose};
use crate::inventory::{Cluster, RepositoryArgs};
use crate::output::{OutputArgs, Report};
use crate::preview::{self, Format, Preview, RootChanges};
use crate::procedures::check_role;
use crate::smoke::TargetArgs;
use crate::terraform::{Disruption, Rollout};
use crate::{duration, prompt};
use health::Health;
use regions::{Progression, Verdict};

/// A repair must not wait long for a Git host that is down too.
const FETCH_TIMEOUT: Duration = Duration::from_secs(15);

/// Apply the merged changes of an environment, one region at a time, with standbys first.
///
/// Plans again, and asks. For each region, it runs Terraform, moves Flux to the region's release
/// with a commit, and waits for Flux. It stops if `status` has a new error, or if the smoke test no
/// longer passes. It never changes which region is active. If it stops or is interrupted, run it
/// again: it continues once that region is as healthy as before.
///
/// Exit codes: 0 for success, 1 if the environment has become worse, 2 if a check or a step fails
/// or you cancel, 3 if it cannot reach a server.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Show the plan, and ask
  flux inferadb apply staging

  # Apply what a reviewer has approved
  flux inferadb apply production --plan plan.json

  # Replace a node while us-east-1 is down
  flux inferadb apply production sfo1 --repair")]
pub struct ApplyArgs {
    /// Environment to change, such as `staging`
    #[arg(value_name = "ENV")]
    pub(crate) environment: String,
    /// Region to change [default: all, and the account]
    #[arg(value_name = "REGION")]
    region: Option<String>,
    /// Approved report from `plan --out`. Do not ask, and refuse whatever it does not show
    #[arg(long, value_name = "FILE", conflicts_with = "yes")]
    plan: Option<PathBuf>,
    /// Do not ask. A plan that deletes or replaces resources or data is then refused
    #[arg(long, short)]
    yes: bool,
    /// Most that the apply may do to running nodes [default: reboot with `--yes`, otherwise what
    /// the plan shows]
    #[arg(long, value_enum, value_name = "LEVEL")]
    max_disruption: Option<Disruption>,
    /// Change only the region's cluster, from the working tree and without health checks. It needs
    /// no other region, no IAM, no Route 53 and no push
    #[arg(long, requires = "region", conflicts_with = "plan")]
    repair: bool,
    /// Accept the problems at which an earlier apply has stopped
    #[arg(long, conflicts_with = "repair")]
    accept_problems: bool,
    /// How long to wait for each Kustomization, and for a region to recover
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = duration::parse)]
    timeout: Duration,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    pub(crate) repository: RepositoryArgs,
    #[command(flatten)]
    target: TargetArgs,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Outcome {
    plan: Preview,
    /// The clusters that were changed and have passed their checks.
    applied: Vec<String>,
    /// The cluster after whose change the environment was worse.
    stopped_at: Option<String>,
}

pub(crate) async fn run(args: &ApplyArgs) -> Result<Status> {
    let deployment = Deployment::open(args.repository.root()?, &args.environment).await?;
    if deployment.is_on_docker() {
        let name = deployment.name();
        return Err(
            Error::new(format!("{name} runs the working tree, not a branch"))
                .next(format!("Run `flux inferadb bootstrap {name}`.")),
        );
    }
    let outcome = if args.repair {
        Box::pin(repair(args, &deployment)).await?
    } else {
        Box::pin(apply(args, &deployment)).await?
    };
    args.output.print(&outcome)?;
    Ok(match outcome.stopped_at {
        Some(_) => Status::Findings,
        None => Status::Success,
    })
}

async fn apply(args: &ApplyArgs, deployment: &Deployment) -> Result<Outcome> {
    let clusters = deployment.standbys_first(args.region.as_deref())?;
    let branch = deployment.fetch_branch().await?;
    deployment
        .checkout()
        .check_pushed(&branch.commit, &[])
        .await?;
    deployment.check_credentials(&clusters).await?;
    for cluster in &clusters {
        check_role(cluster).await?;
    }
    let plans = Plans::new(deployment, args.region.is_none(), &clusters, Purpose::Apply).await?;
    let base = format!("origin/{}", branch.name);
    let preview = preview::gather(deployment, &plans, Some(&base), Format::Text).await?;
    let regions = regions::existing(plans.regions)?;
    if preview
        .regions
        .iter()
        .any(|region| region.release.is_some())
    {
        branch.check_push().await.map_err(|error| {
            error.next("Nothing was changed. A new release needs credentials that can push.")
        })?;
    }
    let unfinished = regions::unfinished(&clusters, &preview).await?;
    if args.yes && args.region.is_none() && preview.has_changes() {
        for standby in clusters
            .iter()
            .filter(|it| it.is_standby() && it.has_inferadb())
        {
            health::check_replicates(standby).await?;
        }
    }
    approve(args, &preview).await?;

    if let Some(account) = plans.account {
        account
            .planned
            .apply("the account", None)
            .await
            .map_err(|error| {
                error.context(
                    "cannot change the account, which needs an administrator's credentials",
                )
            })?;
        Box::pin(deployment.apply_backup_keys()).await?;
    }
    if let Some(home) = plans.home {
        home.apply(deployment).await?;
    }
    let mut progression = Progression {
        health: Health {
            deployment,
            target: &args.target,
            timeout: args.timeout,
        },
        preview: &preview,
        unfinished,
        accepts_problems: args.accept_problems,
    };
    let mut applied = Vec::new();
    let mut stopped_at = None;
    for ((cluster, planned), changes) in regions.into_iter().zip(&preview.regions) {
        let limit = args.limit(changes.terraform.as_ref());
        match Box::pin(progression.apply(cluster, planned, changes, limit)).await? {
            Verdict::Unchanged => {}
            Verdict::Passed => applied.push(cluster.name.clone()),
            Verdict::Worse(error) => {
                print_error(&error.to_string());
                stopped_at = Some(cluster.name.clone());
                break;
            }
        }
    }
    Ok(Outcome {
        plan: preview,
        applied,
        stopped_at,
    })
}

async fn repair(args: &ApplyArgs, deployment: &Deployment) -> Result<Outcome> {
    let clusters = deployment.standbys_first(args.region.as_deref())?;
    deployment.check_credentials(&clusters).await?;
    let plans = Plans::new(deployment, false, &clusters, Purpose::Repair).await?;
    let mut preview = preview::gather(deployment, &plans, None, Format::Text).await?;
    preview.notes = repair_notes(deployment, &clusters).await?;
    let regions = regions::existing(plans.regions)?;
    approve(args, &preview).await?;
    let mut applied = Vec::new();
    for ((cluster, planned), changes) in regions.into_iter().zip(&preview.regions) {
        planned
            .apply(&cluster.name, args.limit(changes.terraform.as_ref()))
            .await?;
        applied.extend(changes.has_changes().then(|| cluster.name.clone()));
    }
    Ok(Outcome {
        plan: preview,
        applied,
        stopped_at: None,
    })
}

/// Says in which ways the working tree is not what a normal apply would use.
async fn repair_notes(deployment: &Deployment, clusters: &[&Cluster]) -> Result<Vec<String>> {
    let checkout = deployment.checkout();
    let deadline = tokio::time::Instant::now() + FETCH_TIMEOUT;
    let mut notes = vec![
        match duration::before(deadline, deployment.fetch_branch()).await {
            Ok(branch) if checkout.includes(&branch.commit).await => {
                "Push your changes afterwards, or the next apply undoes them.".to_owned()
            }
            Ok(_) => "This checkout is behind, so the plan can undo newer changes. Run `git pull`."
                .to_owned(),
            Err(error) => format!("This checkout may be behind: {}", error.problem()),
        },
    ];
    for cluster in clusters {
        if let Some((from, to)) = deployment.pending_release(cluster)? {
            notes.push(format!(
                "This plan uses the modules of release {to}, while Flux stays on {from}."
            ));
        }
    }
    Ok(notes)
}

async fn approve(args: &ApplyArgs, preview: &Preview) -> Result<()> {
    print_message(&format!("\n{}", preview::render(preview, Format::Text)?));
    preview::check_rollouts(preview.roots(), args.chosen_limit())?;
    match &args.plan {
        Some(file) => approval::check_covered(preview, &approval::read(file).await?),
        None if args.yes => approval::check_unattended(preview),
        None => prompt::confirm("Apply this plan?", !preview.has_changes()).await,
    }
}

impl ApplyArgs {
    fn chosen_limit(&self) -> Option<Disruption> {
        self.max_disruption
            .or(self.yes.then_some(Disruption::Reboot))
    }

    /// Returns the most that the apply may do to nodes. If the plan could not show its steps,
    /// nobody has approved the deletion of a node, so the default allows only reboots.
    fn limit(&self, changes: Option<&RootChanges>) -> Option<Disruption> {
        let is_unknown = changes.and_then(RootChanges::rollout) == Some(&Rollout::Unknown);
        self.chosen_limit()
            .or(is_unknown.then_some(Disruption::Reboot))
    }
}

impl Report for Outcome {
    fn text(&self) -> String {
        let applied = self
            .applied
            .iter()
            .map(|cluster| format!("{cluster} is up to date.\n"));
        let stopped = self
            .stopped_at
            .iter()
            .map(|cluster| format!("Stopped at {cluster}.\n"));
        applied.chain(stopped).collect()
    }
}
