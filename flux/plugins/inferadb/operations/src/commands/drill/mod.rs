//! `flux inferadb drill`. `infrastructure` adds and removes the region, and `exercise` moves the
//! database there and back.

mod exercise;
mod infrastructure;

use std::time::Duration;

use clap::Args;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_error;
use serde::Serialize;

use super::bootstrap;
use crate::database::Bucket;
use crate::deployment::Deployment;
use crate::duration::short;
use crate::fleet::Cluster;
use crate::output::{Report, Table};
use crate::recovery::{LeaseArgs, Plan, RecoveryArgs, Region};
use crate::smoke::{self, Target, TargetArgs};
use exercise::Exercise;
use infrastructure::Infrastructure;

const ENVIRONMENT: &str = "staging";
const RPO: Duration = Duration::from_secs(5);
const RTO: Duration = Duration::from_mins(15);

/// Try a failover in staging, with a temporary region.
///
/// Adds the region of `drill.tfvars`, replicates to it, promotes it, and checks data through the
/// public name. Then moves the data back and deletes the region, also after a failure. It only
/// applies plans that change nothing else, and writes nothing to Git. If it is interrupted, run it
/// again in the same checkout, or pass `--clean-up`. Flux reads the repository with `GIT_PASSWORD`.
///
/// Exit codes: 0 for success, 1 if it misses an objective, 2 if a check or a step fails or you
/// cancel, 3 if it cannot reach a server.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  GIT_PASSWORD=$TOKEN flux inferadb drill

  # End a drill that was killed on another machine
  flux inferadb drill --clean-up")]
pub struct DrillArgs {
    /// Only move the data back, and delete the region
    #[arg(long)]
    clean_up: bool,
    #[command(flatten)]
    common: RecoveryArgs,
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
    let mut deployment = Deployment::open(args.common.repository.root()?, ENVIRONMENT).await?;
    deployment.fleet = deployment.fleet.with_access(&args.common.access)?;
    let (home, away) = regions(&deployment)?;
    let infrastructure = Infrastructure::open(&deployment, &away.region).await?;
    let home = Region::connect(home).await?;
    let timeout = args.common.timeout;
    let exercise = Exercise {
        fleet: &deployment.fleet,
        lease: LeaseArgs {
            take_over: args.clean_up,
        },
        home: &home,
        away,
        endpoint: &args.target,
        timeout,
    };
    if !args.clean_up && !infrastructure.is_ours().await {
        infrastructure.check_unchanged().await?;
        bootstrap::require_git_credentials(&deployment)?;
        // The way back saves staging's data there.
        home.backups()
            .names(&Bucket::of(&home.cluster, &home.cluster)?)
            .await?;
        smoke::check(&Target::of(&home.cluster, &args.target).await?).await?;
    }
    if !args
        .common
        .approve(&plan(&home.cluster.region, &away.region, args.clean_up))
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
    // The region stays while it can have the only current data.
    let clean_up = async {
        if infrastructure.exists().await? {
            Box::pin(exercise.end()).await?;
        }
        infrastructure.delete().await
    };
    clean_up.await.map_err(|error| {
        Error::new(format!(
            "{} still exists, and is billed: {error}",
            away.region
        ))
        .next("Then run `flux inferadb drill --clean-up`.")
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

/// Returns staging's own cluster, and that of the drill.
fn regions(deployment: &Deployment) -> Result<(&Cluster, &Cluster)> {
    let &[home] = deployment.clusters()?.as_slice() else {
        return Err(Error::new(
            "staging has several permanent regions, whose replication a drill would end",
        )
        .next("Try them with `flux inferadb failover staging --to REGION --promote` instead."));
    };
    match deployment
        .environment
        .drill_regions()?
        .keys()
        .collect::<Vec<_>>()
        .as_slice()
    {
        [away] if **away != home.region => Ok((home, deployment.cluster(away)?)),
        _ => Err(
            Error::new("`drill.tfvars` does not name one temporary region")
                .next("Correct `drill_regions` in it."),
        ),
    }
}

fn plan(home: &str, away: &str, only_cleans_up: bool) -> Plan {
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
            "{} a drill in staging.",
            if only_cleans_up { "End" } else { "Run" }
        ),
        steps: exercise
            .into_iter()
            .filter(|_| !only_cleans_up)
            .chain(end)
            .collect(),
        warnings: vec!["Requests to staging fail for some minutes during each move.".to_owned()],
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
