//! `flux inferadb failover`.

use std::time::{Duration, Instant};

use clap::Args;
use futures_util::future::join_all;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_warning;
use serde::Serialize;

use crate::deployment::open_environment;
use crate::duration::{self, short};
use crate::fleet::{Cluster, Fleet};
use crate::output::{Report, Table};
use crate::recovery::{Branch, Failover, Method, RecoveryArgs, Region, resumable};
use crate::smoke::{self, Target, TargetArgs};

/// Make a standby the active region.
///
/// If both regions run, it switches without loss. Otherwise, it shows how many seconds of data
/// would be lost, asks, locks the old database if it can, and promotes the standby. It then pushes
/// the commit that changes the roles, runs the smoke test, and waits for a new backup. It needs
/// neither the old region nor Terraform's state. If it is interrupted, run it again: it resumes.
///
/// Exit codes: 0 for success, 1 if the smoke test fails, 2 if a check or a step fails or you
/// cancel, 3 if it cannot reach a server.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # See what a failover would lose
  flux inferadb failover production --to sfo1 --dry-run

  # Fail over
  flux inferadb failover production --to sfo1

  # Fail over without a terminal, unless that loses more than 20 minutes
  flux inferadb failover production --to sfo1 --yes --max-loss 20m")]
pub struct FailoverArgs {
    /// Environment, such as `production`
    #[arg(value_name = "ENVIRONMENT")]
    environment: String,
    /// Region that becomes active
    #[arg(long, value_name = "REGION")]
    to: String,
    /// Refuse a promotion that can lose more data. With `--yes`, a promotion needs this
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    max_loss: Option<Duration>,
    /// Promote the standby, even if a switch seems possible
    #[arg(long)]
    promote: bool,
    /// Promote without locking the old database, which may answer but commit nothing
    #[arg(long)]
    no_lock: bool,
    #[command(flatten)]
    common: RecoveryArgs,
    #[command(flatten)]
    target: TargetArgs,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Outcome {
    environment: String,
    /// An upper bound. `None` if an earlier run has unlocked the database.
    lost_seconds: Option<f64>,
    lost_since: Option<String>,
    /// From the first change of this run until the end of the smoke test.
    recovery_seconds: u64,
    backup: String,
    smoke: smoke::Outcome,
}

pub(crate) async fn run(args: &FailoverArgs) -> Result<Status> {
    let fleet = Fleet::open(&args.common.repository)?.with_access(&args.common.access)?;
    let cluster = fleet.region(&args.environment, &args.to)?;
    let environment = open_environment(&fleet, &args.environment).await?;
    let others = fleet
        .environment(&args.environment)?
        .into_iter()
        .filter(|other| other.name != cluster.name);
    let (target, others) = tokio::join!(
        Region::connect(cluster),
        join_all(others.map(connect_if_possible))
    );
    let target: Region = target?;
    let others: Vec<Region> = others.into_iter().flatten().collect();
    let method = match (args.no_lock, args.promote) {
        (true, _) => Method::PromotionWithoutLock,
        (_, true) => Method::Promotion,
        _ => Method::Best,
    };
    let endpoint = Target::of(cluster, &args.target).await?;
    let failover =
        Failover::prepare(&environment, &target, others.iter().collect(), method).await?;
    if failover.is_unproven() {
        check_role(&fleet, &target).await?;
    }
    let mut plan = failover.plan();
    plan.steps.extend(
        [
            "Commit and push the roles",
            "Run the smoke test, and wait for the backup",
        ]
        .map(str::to_owned),
    );
    if !args.common.approve(&plan).await? {
        return Ok(Status::Success);
    }
    let limit = args.max_loss.or(args.common.yes.then_some(Duration::ZERO));
    if let Some(loss) = failover
        .possible_loss()
        .filter(|loss| limit.is_some_and(|limit| *loss >= limit))
    {
        return Err(Error::new(format!(
            "the promotion can lose {} seconds of data",
            loss.as_secs() + 1
        ))
        .next("Nothing was changed. To accept that, pass `--max-loss` with a longer duration."));
    }

    let started = Instant::now();
    let timeout = args.common.timeout;
    let promotion = failover.run(timeout).await.map_err(resumable)?;
    // The region serves without the commit, so a failure of Git comes last.
    let branch = async {
        let mut branch = Branch::fetch(&fleet, &target).await?;
        branch.activate(cluster).await.map(|()| branch)
    };
    let branch = branch
        .await
        .inspect_err(|error| print_warning(&format!("cannot push the roles: {error}")));
    let smoke = smoke::run_until_it_passes(&endpoint, timeout).await?;
    // Without the lock, the old region can serve until the public name leads to the new one.
    let overlap = if failover.leaves_source_unlocked() {
        started.elapsed()
    } else {
        Duration::ZERO
    };
    let outcome = Outcome {
        environment: args.environment.clone(),
        lost_seconds: promotion.map(|promotion| {
            promotion
                .lost_since
                .map_or(0.0, |_| (promotion.lag + overlap).as_secs_f64())
        }),
        lost_since: promotion
            .and_then(|promotion| promotion.lost_since)
            .map(|time| time.to_string()),
        recovery_seconds: started.elapsed().as_secs(),
        backup: target.await_backup(timeout).await?,
        smoke,
    };
    args.common.output.print(&outcome)?;
    let branch = branch.map_err(|error| {
        resumable(error.context(format!("{} is active, but not in Git", cluster.name)))
    })?;
    branch
        .hand_over(&target, timeout)
        .await
        .map_err(resumable)?;
    for other in &others {
        if let Err(error) = branch.hand_over(other, Duration::from_mins(2)).await {
            print_warning(&format!(
                "{} ignores the roles in Git until its failback: {}.",
                other.name(),
                error.problem()
            ));
        }
    }
    Ok(outcome.smoke.status())
}

async fn connect_if_possible(cluster: &Cluster) -> Option<Region> {
    Region::connect(cluster)
        .await
        .inspect_err(|error| print_warning(error.problem()))
        .ok()
}

/// An old region that has returned also believes that it is active. Finishing a failover to it
/// would lock the newer data.
async fn check_role(fleet: &Fleet, target: &Region) -> Result<()> {
    if target.assignment().await?.is_pinned
        || Branch::fetch(fleet, target)
            .await?
            .is_active(&target.cluster)
            .await?
    {
        return Ok(());
    }
    Err(Error::new(format!(
        "{} accepts writes, but another region has been promoted",
        target.name()
    ))
    .next(format!(
        "Finish that failover, and run `flux inferadb failback {}`. Then you can fail over to {}.",
        target.cluster.environment, target.cluster.region
    )))
}

impl Report for Outcome {
    fn text(&self) -> String {
        let mut table = Table::default();
        match (self.lost_seconds, &self.lost_since) {
            (Some(seconds), Some(time)) => {
                table.row(&[
                    "Lost data",
                    &format!("at most {}s: the commits after {time}", seconds.ceil()),
                ]);
            }
            (Some(_), None) => table.row(&["Lost data", "none"]),
            (None, _) => {}
        }
        table.row(&[
            "Duration",
            &short(Duration::from_secs(self.recovery_seconds)),
        ]);
        table.row(&["Backup", &self.backup]);
        let smoke = self.smoke.text();
        let table = table.text();
        let environment = &self.environment;
        format!(
            "\n{smoke}\n{table}\n\
             To be sure of a standby again, run `flux inferadb failback {environment}`.\n"
        )
    }
}
