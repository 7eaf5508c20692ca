//! `flux inferadb apply`.
//!
//! `apply` checks its `preconditions`, plans again, and gets an `approval`. The `progression` then
//! takes one step at a time. After each change of a region, `health` compares the environment with
//! its `baseline`.

mod approval;
mod args;
mod baseline;
mod health;
mod overlap;
mod preconditions;
mod progression;
mod regions;
mod rollout;

use std::collections::BTreeSet;
use std::time::Duration;

use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::{print_error, print_message, print_note, print_warning};
use serde::Serialize;

use crate::clients::git::Branch;
use crate::clients::inventory::Cluster;
use crate::deployment::preview::{self, Format, Preview, Request};
use crate::deployment::{Deployment, Plans, Purpose, RegionPlan};
use crate::output::Report;
use crate::output::duration;
use crate::output::prompt;
use crate::phases::{Checked, Options, Run, checks, keys};
use crate::procedures::{Retirement, check_role, resumable};
pub(crate) use args::ApplyArgs;
use health::Health;
use progression::{Progression, Verdict};

/// A repair must not wait long for a Git host that is down too.
const FETCH_TIMEOUT: Duration = Duration::from_secs(15);

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Outcome {
    plan: Preview,
    /// The clusters that were changed and have passed their checks.
    applied: Vec<String>,
    /// The cluster at whose change the apply has stopped.
    stopped_at: Option<String>,
    /// Whether all steps are done, but the public name fails.
    public_name_fails: bool,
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
    deployment.environment.check_changes()?;
    let outcome = if args.repair {
        Box::pin(repair(args, &deployment)).await?
    } else {
        Box::pin(apply(args, &deployment)).await?
    };
    args.output.print(&outcome)?;
    Ok(
        if outcome.stopped_at.is_some() || outcome.public_name_fails {
            Status::Findings
        } else {
            Status::Success
        },
    )
}

async fn apply(args: &ApplyArgs, deployment: &Deployment) -> Result<Outcome> {
    let region = args.region.as_deref();
    let clusters = deployment.standbys_first(region)?;
    let branch = deployment.fetch_branch().await?;
    deployment.check_pushed(&branch.commit).await?;
    let steps = preconditions::steps(deployment, region).await?;
    deployment.check_credentials(&clusters).await?;
    let mut running = clusters.clone();
    running.retain(|cluster| !preconditions::is_created(&steps, cluster));
    for cluster in &running {
        check_role(cluster).await?;
        preview::check_database_upgrade(deployment, cluster).await?;
        preconditions::check_holder(deployment, cluster).await?;
    }
    preconditions::check_destroyed(deployment, &steps).await?;
    Box::pin(regions::check_added(deployment, &steps)).await?;
    let databases = Box::pin(regions::open(deployment, &steps)).await?;
    let retirements = regions::retire_removed(args, deployment, databases.as_ref(), &steps);
    let retirements = Box::pin(retirements).await?;
    let (phases, installed) = preconditions::phases(deployment, &steps, &clusters);
    let run = Run {
        options: Options {
            phases,
            yes: args.yes || args.plan.is_some(),
            max_disruption: args.chosen_limit(),
            timeout: args.timeout,
            dns: args.dns,
            ..Options::default()
        },
        deployment,
        clusters: installed,
    };
    let checked = if run.options.phases.is_empty() {
        Checked::default()
    } else {
        Box::pin(checks::run(&run)).await?
    };
    let plans = Plans::new(deployment, region.is_none(), &clusters, Purpose::Apply).await?;
    preconditions::check_kept(&plans.regions, &steps)?;
    let base = format!("origin/{}", branch.name);
    let preview = Box::pin(plan(args, deployment, &plans, Some(&base))).await?;
    checked.dns_warnings.iter().for_each(|it| print_warning(it));
    let health = Health::new(deployment, args);
    preconditions::check_agents(deployment, &running, &preview).await?;
    let unfinished = Box::pin(preconditions::unfinished(&running, &preview, &steps)).await?;
    check_can_proceed(args, &running, &preview, &branch).await?;
    keys::confirm_viewers(&run).await?;
    retirements.iter().for_each(Retirement::show);
    approve(args, &preview).await?;
    for retirement in retirements.into_iter().filter(Retirement::has_changes) {
        retirement.execute(async |_| Ok(())).await?;
    }
    if preview.has_changes() {
        print_note("if this apply is interrupted, run `apply` again to resume.");
    }

    let mut progression = Progression {
        args,
        health: &health,
        preview: &preview,
        plans,
        run: &run,
        checked: &checked,
        environment: deployment.environment.clone(),
        unfinished: unfinished.baselines,
        stale: BTreeSet::new(),
    };
    for (cluster, baseline) in &unfinished.preparations {
        if let Verdict::Stopped(_, error) = Box::pin(progression.resume(cluster, baseline)).await? {
            return Err(error);
        }
    }
    let mut applied = Vec::new();
    let mut stopped_at = None;
    for step in &steps {
        match Box::pin(progression.take(step)).await.map_err(resumable)? {
            Verdict::Passed(cluster) if !applied.contains(&cluster.name) => {
                applied.push(cluster.name.clone());
            }
            Verdict::Unchanged | Verdict::Passed(_) => {}
            Verdict::Stopped(cluster, error) => {
                print_error(&error.to_string());
                stopped_at = Some(cluster.name.clone());
                break;
            }
        }
    }
    // A region with a stage left is not up to date.
    let is_done = |cluster: &Cluster| {
        !progression.environment.is_pending(&cluster.region)
            && stopped_at.as_ref() != Some(&cluster.name)
    };
    applied.retain(|name| clusters.iter().any(|it| it.name == *name && is_done(it)));
    drop(progression);
    let is_serving = stopped_at.is_some() || health.conclude(!applied.is_empty()).await;
    Ok(Outcome {
        plan: preview,
        applied,
        stopped_at,
        public_name_fails: !is_serving,
    })
}

async fn plan(
    args: &ApplyArgs,
    deployment: &Deployment,
    plans: &Plans<'_>,
    base: Option<&str>,
) -> Result<Preview> {
    let request = Request {
        root: &deployment.fleet.root,
        environment: &deployment.environment,
        region: args.region.as_deref(),
        plans: Some(plans),
        base,
        format: Format::Text,
        downloads: false,
    };
    preview::gather(&request).await
}

/// Fails if the apply could not finish, or must not run without a person.
async fn check_can_proceed(
    args: &ApplyArgs,
    running: &[&Cluster],
    preview: &Preview,
    branch: &Branch,
) -> Result<()> {
    if preview.regions.iter().any(|region| region.has_commit) {
        branch.check_push().await.map_err(|error| {
            error
                .next("Nothing was changed. To deploy changed keys, use credentials that can push.")
        })?;
    }
    if args.yes && args.region.is_none() && preview.has_changes() {
        for standby in running
            .iter()
            .filter(|it| it.is_standby() && it.has_database())
        {
            health::check_replicates(standby).await?;
        }
    }
    Ok(())
}

async fn repair(args: &ApplyArgs, deployment: &Deployment) -> Result<Outcome> {
    let clusters = deployment.standbys_first(args.region.as_deref())?;
    deployment.check_credentials(&clusters).await?;
    for cluster in &clusters {
        preconditions::check_holder(deployment, cluster).await?;
    }
    let plans = Plans::new(deployment, false, &clusters, Purpose::Repair).await?;
    preconditions::check_kept(&plans.regions, &[])?;
    let mut preview = Box::pin(plan(args, deployment, &plans, None)).await?;
    preview.notes = repair_notes(deployment, &clusters).await;
    approve(args, &preview).await?;
    let mut applied = Vec::new();
    for ((cluster, plan), changes) in plans.regions.into_iter().zip(&preview.regions) {
        if let RegionPlan::Ready(planned) = plan {
            let limit = args.limit(changes.terraform.as_ref());
            planned.apply(&cluster.name, limit).await?;
        }
        applied.extend(changes.has_changes().then(|| cluster.name.clone()));
    }
    Ok(Outcome {
        plan: preview,
        applied,
        stopped_at: None,
        public_name_fails: false,
    })
}

/// Says in which ways the working tree is not what a normal apply would use.
async fn repair_notes(deployment: &Deployment, clusters: &[&Cluster]) -> Vec<String> {
    let checkout = deployment.checkout();
    let deadline = tokio::time::Instant::now() + FETCH_TIMEOUT;
    let mut notes = vec![
        match duration::before(deadline, deployment.fetch_branch()).await {
            Ok(branch) if checkout.includes(&branch.commit).await => {
                "Push your changes afterwards, or the next apply undoes the changes.".to_owned()
            }
            Ok(_) => "This checkout is behind, so the plan can undo newer changes. Run `git pull`."
                .to_owned(),
            Err(error) => format!("This checkout may be behind: {}", error.problem()),
        },
    ];
    let environment = &deployment.environment;
    if clusters.iter().any(|it| environment.is_pending(&it.region)) {
        notes.push(
            "The cluster's nodes get all keys above. Flux gets these keys with the next normal \
             apply."
                .to_owned(),
        );
    }
    notes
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
