//! `flux inferadb drill`. `infrastructure` adds and removes the region, and `exercise` moves the
//! database there and back.

mod exercise;
mod infrastructure;

use std::time::Duration;

use clap::Args;
use inferadb_environment::Home;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_error;
use serde::Serialize;

use super::bootstrap;
use crate::clients::inventory::Cluster;
use crate::database::Bucket;
use crate::deployment::Deployment;
use crate::health::smoke::{self, Target, TargetArgs};
use crate::output::duration::short;
use crate::output::{Report, Table};
use crate::phases;
use crate::procedures::{LeaseArgs, Plan, RecoveryArgs, Region};
use exercise::Exercise;
use infrastructure::Infrastructure;

const RPO: Duration = Duration::from_secs(5);
const RTO: Duration = Duration::from_mins(15);

/// Try a failover, with a temporary region.
///
/// Adds the region with `drill: true`, replicates to that region, promotes that region, and checks
/// data through the public name. Then moves the data back and deletes the region, also after a
/// failure. A drill writes nothing to Git. If the command is interrupted, run the command again in
/// the same checkout, or pass `--clean-up`. Flux reads the repository with `GIT_PASSWORD`.
///
/// Exit codes: 0 for success, 1 if the drill misses an objective, 2 if a check or a step fails or
/// you cancel, 3 if a server is unreachable.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  GIT_PASSWORD=$TOKEN flux inferadb drill staging

  # End a drill that was killed on another machine
  flux inferadb drill staging --clean-up")]
pub struct DrillArgs {
    /// Environment with one permanent region, such as `staging`
    #[arg(value_name = "ENV")]
    pub(crate) environment: String,
    /// Only move the data back, and delete the region
    #[arg(long)]
    clean_up: bool,
    #[command(flatten)]
    pub(crate) common: RecoveryArgs,
    #[command(flatten)]
    target: TargetArgs,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Outcome {
    /// How far the standby was behind when the active database was locked.
    rpo_seconds: f64,
    /// From the start of the failover until the smoke test passed.
    rto_seconds: u64,
}

pub(crate) async fn run(args: &DrillArgs) -> Result<Status> {
    let mut deployment =
        Deployment::open_for_recovery(args.common.repository.root()?, &args.environment).await?;
    deployment.fleet = deployment.fleet.with_access(&args.common.access)?;
    let (home, away) = regions(&deployment)?;
    let infrastructure = Infrastructure::open(&deployment, away).await?;
    let home = Region::connect(home).await?;
    let timeout = args.common.timeout;
    let exercise = Exercise {
        fleet: &deployment.fleet,
        lease: LeaseArgs {
            take_over: args.clean_up,
        },
        home: &home.cluster,
        away,
        endpoint: &args.target,
        timeout,
    };
    if !args.clean_up && !infrastructure.is_ours().await {
        infrastructure.check_absent().await?;
        phases::require_git_credentials(&deployment)?;
        phases::agent_image::check(&deployment, &[away]).await?;
        // `replicate` at the end saves this region's data in its bucket. If that failed, the data
        // could not return from the drill's region.
        home.backups()
            .names(&Bucket::of(&home.cluster, &home.cluster)?)
            .await?;
        smoke::check(&Target::of(&home.cluster, &args.target).await?).await?;
    }
    if !args
        .common
        .approve(&plan(
            &args.environment,
            &home.cluster.region,
            &away.region,
            args.clean_up,
        ))
        .await?
    {
        return Ok(Status::Success);
    }

    let attempt = async {
        infrastructure.create().await?;
        bootstrap::install_flux(&deployment, away, timeout).await?;
        Box::pin(exercise.run()).await
    };
    let result = if args.clean_up {
        Ok(None)
    } else {
        Box::pin(attempt).await.map(Some)
    };
    let outcome = result
        .inspect_err(|error| print_error(&error.to_string()))
        .map(|measured| {
            measured.map(|(lag, duration)| Outcome {
                rpo_seconds: lag.as_secs_f64(),
                rto_seconds: duration.as_secs(),
            })
        });
    // The drill's region is only deleted once the data is back, because until then it can have the
    // only current copy.
    let clean_up = async {
        // After `destroy --lost`, only the pinned role is left.
        if infrastructure.exists().await? || home.assignment().await?.is_pinned {
            Box::pin(exercise.end(&deployment)).await?;
        }
        infrastructure.delete().await
    };
    clean_up.await.map_err(|error| {
        Error::new(format!(
            "{} still exists, and is billed: {error}",
            away.region
        ))
        .next(format!(
            "Then run `flux inferadb drill {} --clean-up`.",
            args.environment
        ))
    })?;
    let outcome = outcome.map_err(|error| {
        error
            .context("the drill has failed")
            .next("Its region is deleted.")
    })?;
    let Some(outcome) = outcome else {
        return Ok(Status::Success);
    };
    args.common.output.print(&outcome)?;
    let is_met = outcome.rpo_seconds <= RPO.as_secs_f64() && outcome.rto_seconds <= RTO.as_secs();
    Ok(if is_met {
        Status::Success
    } else {
        Status::Findings
    })
}

/// Returns the environment's own cluster, and that of the drill.
fn regions(deployment: &Deployment) -> Result<(&Cluster, &Cluster)> {
    let name = deployment.name();
    let instead = format!("Use `flux inferadb failover {name} --to REGION` instead.");
    let has_drills = match deployment.environment.home() {
        Some(Home::Aws) => deployment.settings().has_database(),
        None | Some(Home::DigitalOcean | Home::Gcp) => false,
    };
    if !has_drills {
        return Err(
            Error::new("a drill needs the home `aws` and the component `foundationdb`").next(format!(
                "To practice, add a permanent region, and run `flux inferadb failover {name} --to REGION`."
            )),
        );
    }
    let &[home] = deployment.clusters()?.as_slice() else {
        return Err(Error::new(format!(
            "{name} has several permanent regions, whose replication a drill would end"
        ))
        .next(instead));
    };
    if home.is_production() {
        return Err(Error::new(format!(
            "a drill makes requests fail, and {name} has the profile `production`"
        ))
        .next("Run it in another environment."));
    }
    let mut others = deployment.fleet.environment(name)?;
    others.retain(|cluster| cluster.name != home.name);
    match others[..] {
        [away] => Ok((home, away)),
        _ => Err(Error::new(format!(
            "{name} needs exactly one region with `drill: true`"
        ))
        .next(format!("Correct `regions` in `environments/{name}.yaml`."))),
    }
}

fn plan(environment: &str, home: &str, away: &str, only_cleans_up: bool) -> Plan {
    let exercise = [
        format!("Create {away}, and install Flux"),
        format!("Replicate {home}, and compare the data"),
        format!("Promote {away}, and check data through the public name"),
    ];
    let end = [
        format!("Move the data back to {home}"),
        format!("Delete {away}"),
    ];
    Plan {
        title: format!(
            "{} a drill in {environment}.",
            if only_cleans_up { "End" } else { "Run" }
        ),
        steps: exercise
            .into_iter()
            .filter(|_| !only_cleans_up)
            .chain(end)
            .collect(),
        warnings: vec![format!(
            "Requests to {environment} fail for some minutes during each move."
        )],
    }
}

impl Report for Outcome {
    fn text(&self) -> String {
        let mut table = Table::new(&["", "MEASURED", "OBJECTIVE"]);
        table.row(&["RPO", &format!("{:.1}s", self.rpo_seconds), &short(RPO)]);
        table.row(&[
            "RTO",
            &short(Duration::from_secs(self.rto_seconds)),
            &short(RTO),
        ]);
        format!("\n{}", table.text())
    }
}
