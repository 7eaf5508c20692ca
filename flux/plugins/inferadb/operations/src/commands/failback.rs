//! `flux inferadb failback`.

use clap::Args;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use serde::Serialize;

use crate::deployment::open_environment;
use crate::fleet::{Cluster, Fleet};
use crate::output::Report;
use crate::recovery::{Branch, Failback, RecoveryArgs, Region, resumable};

/// Make a region a standby of the active one.
///
/// Use it after a promotion, after a restore, and for a new region. It saves the region's own data
/// as a backup, empties its database, starts the replication, and waits for a current copy. A
/// standby that already replicates stays as it is. If the command is interrupted, run it again: it
/// resumes. To move the clients back afterwards, run `flux inferadb failover`.
///
/// Exit codes: 0 for success, 2 if a check or a step fails or you cancel, 3 if it cannot reach a
/// server.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Replicate to the region that was active before an outage
  flux inferadb failback production

  # Start the replication to a third region
  flux inferadb failback production --region lon1")]
pub struct FailbackArgs {
    /// Environment, such as `production`
    #[arg(value_name = "ENVIRONMENT")]
    environment: String,
    /// Region that becomes a standby [default: the only one that is not active]
    #[arg(long, value_name = "REGION")]
    region: Option<String>,
    /// Copy all data again, even if the replication runs
    #[arg(long)]
    rebuild: bool,
    #[command(flatten)]
    common: RecoveryArgs,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Outcome<'a> {
    environment: &'a str,
    standby: &'a str,
    saved_as: Option<String>,
}

pub(crate) async fn run(args: &FailbackArgs) -> Result<Status> {
    let fleet = Fleet::open(&args.common.repository)?.with_access(&args.common.access)?;
    let active = Region::connect(fleet.active(&args.environment)?).await?;
    // With roles that are out of date, it would empty the wrong database.
    let branch = Branch::fetch(&fleet, &active).await?;
    if !branch.is_active(&active.cluster).await? {
        return Err(Error::new(format!(
            "{} is active in this checkout, but not in `{}`",
            active.name(),
            branch.name
        ))
        .next("Run `git pull`."));
    }
    let standby = Region::connect(select(args, &fleet, &active.cluster).await?).await?;
    let failback = Failback::prepare(&active, &standby, args.rebuild, args.common.timeout).await?;
    if !args.common.approve(&failback.plan()).await? {
        return Ok(Status::Success);
    }
    failback.run(args.common.timeout).await.map_err(resumable)?;
    for region in [&active, &standby] {
        branch
            .hand_over(region, args.common.timeout)
            .await
            .map_err(resumable)?;
    }
    let outcome = Outcome {
        environment: &args.environment,
        standby: &standby.cluster.region,
        saved_as: failback.saved_as,
    };
    args.common.output.print(&outcome).map(|()| Status::Success)
}

async fn select<'a>(
    args: &FailbackArgs,
    fleet: &'a Fleet,
    active: &Cluster,
) -> Result<&'a Cluster> {
    let regions = open_environment(fleet, &args.environment).await?.regions();
    let others: Vec<&str> = regions
        .keys()
        .map(String::as_str)
        .filter(|region| *region != active.region)
        .collect();
    match (args.region.as_deref(), others.as_slice()) {
        (Some(region), _) if region == active.region => {
            Err(Error::new(format!("{region} is the active region"))
                .next("Fail over to another region first."))
        }
        (Some(region), _) | (None, &[region]) => fleet.region(&args.environment, region),
        (None, []) => Err(
            Error::new(format!("{} has only one region", args.environment))
                .next("Run `flux inferadb new-region`."),
        ),
        (None, _) => Err(Error::new("there are several standbys")
            .next(format!("Pass `--region` with {}.", others.join(" or ")))),
    }
}

impl Report for Outcome<'_> {
    fn text(&self) -> String {
        let Self {
            environment,
            standby,
            saved_as,
        } = self;
        let saved = saved_as
            .as_ref()
            .map(|name| format!(" Its earlier data is in the backup {name}, which never expires."));
        let saved = saved.unwrap_or_default();
        format!(
            "\n{standby} is a standby.{saved}\n\
             To make it active, run `flux inferadb failover {environment} --to {standby}`.\n"
        )
    }
}
