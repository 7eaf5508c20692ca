//! `flux inferadb chaos`. `fault` injects and undoes, and `watch` measures.

mod fault;
mod watch;

use std::time::Duration;

use clap::{Args, Subcommand};
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};

use crate::clients::inventory::{ClusterArgs, Fleet};
use crate::health::smoke::{self, Target, TargetArgs};
use crate::output::duration::{self, short};
use crate::procedures::{Plan, RecoveryArgs, Region};
use fault::Fault;
use watch::Watch;

/// Well below the two hours after which the operator replaces processes.
const MAX_DURATION: Duration = Duration::from_mins(30);

/// Inject one fault into the active cluster, and measure the recovery.
///
/// The command refuses to start unless the database is healthy and the smoke test passes. The
/// cluster itself ends the fault after the duration, even if this command is killed.
///
/// Exit codes: 0 if the cluster recovers, 1 if not, 2 if a check fails or you cancel, 3 if a server
/// is unreachable.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  flux inferadb chaos kill-process staging nyc1 --class log
  flux inferadb chaos lose-zone staging nyc1 --duration 5m
  flux inferadb chaos partition production nyc1 --allow-production")]
pub struct ChaosArgs {
    #[command(subcommand)]
    experiment: Experiment,
}

#[derive(Debug, Subcommand)]
enum Experiment {
    /// Cut the database off from the standbys
    Partition(ExperimentArgs),
    /// Kill one FoundationDB server, which the server's pod restarts
    KillProcess {
        /// Class of the server
        #[arg(long, default_value = "log", value_parser = ["storage", "log", "stateless"])]
        class: String,
        #[command(flatten)]
        args: ExperimentArgs,
    },
    /// Cut the database's Tailscale Connector off from the tailnet
    DisconnectTailscale(ExperimentArgs),
    /// Isolate the pods of the database and of the services in one zone, and restart a pod in another
    LoseZone {
        /// Zone, such as `us-east-1a` [default: a random one]
        #[arg(long)]
        zone: Option<String>,
        #[command(flatten)]
        args: ExperimentArgs,
    },
}

#[derive(Args, Debug)]
struct ExperimentArgs {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// How long a fault of the network lasts, at most 30m
    #[arg(long, value_name = "DURATION", default_value = "2m", value_parser = parse_duration)]
    duration: Duration,
    /// Allow a cluster of production
    #[arg(long)]
    allow_production: bool,
    #[command(flatten)]
    common: RecoveryArgs,
    #[command(flatten)]
    target: TargetArgs,
}

fn parse_duration(text: &str) -> std::result::Result<Duration, String> {
    let duration = duration::parse(text)
        .ok()
        .filter(|duration| (Duration::from_secs(1)..=MAX_DURATION).contains(duration));
    duration.ok_or_else(|| format!("use a duration from `1s` to `{}`", short(MAX_DURATION)))
}

pub(crate) async fn run(ChaosArgs { experiment }: &ChaosArgs) -> Result<Status> {
    let (Experiment::Partition(args)
    | Experiment::DisconnectTailscale(args)
    | Experiment::KillProcess { args, .. }
    | Experiment::LoseZone { args, .. }) = experiment;
    let fleet = Fleet::open(&args.common.repository)?.with_access(&args.common.access)?;
    let cluster = args.cluster.find(&fleet)?;
    if cluster.is_production() && !args.allow_production {
        return Err(
            Error::new(format!("{} is a cluster of production", cluster.name))
                .next("Pass `--allow-production`."),
        );
    }
    let region = Region::connect(cluster).await?;
    let target = Target::of(cluster, &args.target).await?;
    if !args.common.dry_run {
        fault::await_earlier(&region, MAX_DURATION).await?;
    }
    let watch = Watch::prepare(&region, &target, args.common.timeout).await?;
    let fault = match experiment {
        Experiment::Partition(_) | Experiment::DisconnectTailscale(_) if !watch.has_standby => {
            return Err(Error::new(format!(
                "no standby replicates {}, so this fault would change nothing",
                cluster.name
            ))
            .next("Choose another fault, or a cluster with a standby."));
        }
        Experiment::Partition(_) => Fault::Partition,
        Experiment::DisconnectTailscale(_) => Fault::Tailscale,
        Experiment::KillProcess { class, .. } => Fault::process(&region, class).await?,
        Experiment::LoseZone { zone, .. } => Fault::zone(&region, zone.as_deref()).await?,
    };
    smoke::check(&target).await?;
    let plan = Plan {
        title: format!("Inject a fault into {}.", cluster.name),
        steps: vec![
            fault.describe(args.duration),
            "Watch commits and the smoke test until the database is healthy".to_owned(),
        ],
        warnings: vec!["Requests can fail, and alerts can fire.".to_owned()],
    };
    if !args.common.approve(&plan).await? {
        return Ok(Status::Success);
    }
    let outcome = Box::pin(watch.run(&fault, args.duration)).await?;
    args.common.output.print(&outcome)?;
    Ok(if outcome.problem.is_none() {
        Status::Success
    } else {
        Status::Findings
    })
}
