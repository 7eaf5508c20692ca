//! `flux inferadb status`.

use std::io::{IsTerminal as _, Write as _};
use std::time::Duration;

use clap::Args;
use futures_util::future::join_all;
use inferadb_terminal::Status;
use inferadb_terminal::error::Result;
use inferadb_terminal::output::escape_lines;
use time::OffsetDateTime;

use crate::clients::discovery;
use crate::clients::inventory::{AccessArgs, Fleet, RepositoryArgs};
use crate::clients::provider::Provider;
use crate::health::status::{FleetStatus, Monitor, State, compare_copies, recovery_gaps};
use crate::output::duration::{self, format_time};
use crate::output::progress::Step;
use crate::output::{OutputArgs, Report as _, count};

const CLEAR_SCREEN: &str = "\x1b[H\x1b[2J";

/// Show how each cluster is doing, and why something is not ready.
///
/// Prints one row for each cluster, the apps with their images, the error budgets, and then the problems and firing alerts,
/// with causes before effects. LAG is how far the standby is behind, BACKUP the age of the latest
/// point that can be restored, and CERTS the time until the first certificate expires. A cluster
/// that does not answer is a row, too. Finally, `status` lists what is missing for a failover or a
/// restore. The command changes nothing.
///
/// Exit codes: 0 for success, 1 if `--exit-code` is set and a cluster is degraded, unreachable or
/// not found, 2 if the command fails, 3 if a cluster is unreachable and `--exit-code` is not set.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Show all clusters
  flux inferadb status

  # Follow a release
  flux inferadb status production --watch

  # Fail a pipeline unless staging works
  flux inferadb status staging --exit-code --output json")]
pub struct StatusArgs {
    /// Environment to show [default: all]
    #[arg(value_name = "ENV")]
    environment: Option<String>,
    /// Region to show. The other regions are still read, to compare the data [default: all]
    #[arg(value_name = "REGION")]
    region: Option<String>,
    /// Check again until you interrupt the command. JSON then has one line for each check
    #[arg(long, short)]
    watch: bool,
    /// Pause between the checks of `--watch`
    #[arg(long, value_name = "DURATION", default_value = "15s", value_parser = duration::parse, requires = "watch")]
    interval: Duration,
    /// How long a check can take
    #[arg(long, value_name = "DURATION", default_value = "20s", value_parser = duration::parse)]
    timeout: Duration,
    /// Exit with code 1 if a cluster has more than warnings
    #[arg(long, conflicts_with = "watch")]
    exit_code: bool,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    repository: RepositoryArgs,
    #[command(flatten)]
    access: AccessArgs,
}

pub(crate) async fn run(args: &StatusArgs) -> Result<Status> {
    let fleet =
        discovery::fleet(&args.repository, &args.access, args.environment.as_deref()).await?;
    let clusters = fleet.select(args.environment.as_deref())?;
    if let (Some(environment), Some(region)) = (&args.environment, &args.region) {
        fleet.region(environment, region)?;
    }
    let provider = Provider::locate()?;
    let mut monitors: Vec<Monitor<'_>> = clusters
        .iter()
        .map(|cluster| Monitor::new(&fleet.root, &provider, cluster))
        .collect();
    let step = Step::start(format!("Checking {}", count(clusters.len(), "cluster")));
    let mut status = check(&fleet, &mut monitors, args).await;
    drop(step);
    if !args.watch {
        args.output.print(&status)?;
        let works = status
            .clusters
            .iter()
            .all(|cluster| matches!(cluster.state, State::Healthy | State::Warning));
        let mut states = status.clusters.iter().map(|cluster| cluster.state);
        return Ok(if args.exit_code && !works {
            Status::Findings
        } else if states.any(|state| state == State::Unreachable) {
            Status::Unreachable
        } else {
            Status::Success
        });
    }
    while show(&status, args.output).is_ok() {
        tokio::time::sleep(args.interval).await;
        status = check(&fleet, &mut monitors, args).await;
    }
    Ok(Status::Success)
}

async fn check(fleet: &Fleet, monitors: &mut [Monitor<'_>], args: &StatusArgs) -> FleetStatus {
    let timeout = args.timeout;
    let mut clusters = join_all(monitors.iter_mut().map(|monitor| monitor.check(timeout))).await;
    compare_copies(&mut clusters);
    let recovery_gaps = recovery_gaps(fleet, &clusters).await;
    if let Some(region) = &args.region {
        clusters.retain(|cluster| cluster.region == *region);
    }
    FleetStatus {
        time: format_time(OffsetDateTime::now_utc()),
        recovery_gaps,
        clusters,
    }
}

/// Shows one check of a watch. Fails when nobody reads it anymore.
fn show(status: &FleetStatus, output: OutputArgs) -> std::io::Result<()> {
    let mut out = std::io::stdout().lock();
    if output.is_json() {
        writeln!(out, "{}", serde_json::to_string(status)?)?;
    } else {
        let clear = if out.is_terminal() { CLEAR_SCREEN } else { "" };
        writeln!(
            out,
            "{clear}{}\n{}",
            status.time,
            escape_lines(&status.text())
        )?;
    }
    out.flush()
}
