//! `flux inferadb replicate`.

use clap::Args;
use inferadb_recovery::{Action, Limit, Request, Stake};
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_warning;
use serde::Serialize;

use super::abort;
use crate::clients::discovery;
use crate::clients::git::Branch;
use crate::clients::inventory::Fleet;
use crate::database::Bucket;
use crate::output::Report;
use crate::procedures::{LeaseArgs, RecoveryArgs, Region, Regions, Session, resumable};

/// Make a region a standby of the one with the newest data.
///
/// Use `replicate` after a promotion, after a restore, and for a new region. The command saves the
/// region's data as a backup, empties the region's database, starts the replication, and waits for
/// a current copy. A standby that already replicates is not changed. After an interruption, run the
/// command again to resume. To move the clients back afterwards, run `flux inferadb failover`.
///
/// Exit codes: 0 for success, 2 if a check or a step fails or you cancel, 3 if a server is
/// unreachable.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Replicate to the region that was active before an outage
  flux inferadb replicate production

  # Start the replication to a third region
  flux inferadb replicate production lon1")]
pub struct ReplicateArgs {
    /// Environment, such as `production`
    #[arg(value_name = "ENV")]
    pub(crate) environment: String,
    /// Region that becomes a standby [default: the only one that is not active]
    #[arg(value_name = "REGION")]
    region: Option<String>,
    /// Copy all data again, even if the replication runs
    #[arg(long)]
    rebuild: bool,
    /// Cancel an interrupted run that has not deleted data yet
    #[arg(long, conflicts_with = "rebuild")]
    abort: bool,
    #[command(flatten)]
    lease: LeaseArgs,
    #[command(flatten)]
    pub(crate) common: RecoveryArgs,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Outcome<'a> {
    environment: &'a str,
    standby: &'a str,
    saved_as: Option<String>,
}

pub(crate) async fn run(args: &ReplicateArgs) -> Result<Status> {
    let fleet = discovery::fleet(
        &args.common.repository,
        &args.common.access,
        Some(&args.environment),
    )
    .await?;
    let regions = Regions::open(&fleet, &args.environment).await?;
    let mut session = Session::new(
        &regions,
        args.request(&fleet)?,
        args.lease,
        args.common.timeout,
    )
    .await;
    if args.abort {
        return abort::run(session, &args.common, "replicate").await;
    }
    let mut proposal = match session.propose().await {
        Err(_) if regions.await_new_databases(args.common.timeout).await? => {
            session.propose().await?
        }
        proposal => proposal?,
    };
    let Some(&Stake::Follows(standby, data)) = proposal.plan.stakes.first() else {
        return Err(Error::new("the plan names no standby")
            .next("This is a bug in the plugin. Please report it."));
    };
    let standby = regions.get(standby).await?;
    let active = regions.get(data.epoch.region).await?;
    // A bucket that cannot be read would otherwise only fail the command after it has locked the
    // database and ended its replication.
    if proposal.has(|action| action == Action::Save) {
        standby
            .backups()
            .names(&Bucket::of(&standby.cluster, &standby.cluster)?)
            .await?;
    }
    let mut stakes = proposal.plan.stakes.iter();
    if stakes.any(|stake| matches!(stake, Stake::Deletes(..)))
        && let Some(size) = active.database().storage().await?.size()
    {
        standby.check_room(active.name(), size).await?;
    }
    proposal.text.title = format!("Make {} a standby of {}.", standby.name(), active.name());
    if !session.ask(&args.common, &proposal, Limit::ZERO).await? {
        return Ok(Status::Success);
    }
    session.execute().await?;
    let details = standby.state().await?.details;
    args.common.output.print(&Outcome {
        environment: &args.environment,
        standby: &standby.cluster.region,
        saved_as: details
            .filter(|it| it.restore.is_none())
            .and_then(|it| it.undo),
    })?;
    let branch = if active.cluster.is_in_git() {
        match branch_with_roles(&fleet, active).await {
            Some(branch) => Some(branch),
            None => return Ok(Status::Success),
        }
    } else {
        None
    };
    for region in [active, standby] {
        let release = region.release_role(branch.as_ref(), args.common.timeout);
        release.await.map_err(resumable)?;
    }
    Ok(Status::Success)
}

impl ReplicateArgs {
    fn request(&self, fleet: &Fleet) -> Result<Request> {
        let standby = match &self.region {
            Some(region) => Some(Regions::name_of(fleet.region(&self.environment, region)?)?),
            None => None,
        };
        Ok(if self.abort {
            Request::AbortReplicate(standby)
        } else {
            Request::Replicate {
                standby,
                rebuilds: self.rebuild,
            }
        })
    }
}

/// Returns the branch that the clusters sync, or warns unless it names the same active region as
/// the data. It can have changed during the copy, and Flux would then stop the services.
async fn branch_with_roles(fleet: &Fleet, active: &Region) -> Option<Branch> {
    let (environment, region) = (&active.cluster.environment, &active.cluster.region);
    let failover = format!("flux inferadb failover {environment} --to {region}");
    let branch: Result<Option<Branch>> = async {
        let branch = Branch::synced_by(fleet, active).await?;
        let agrees = branch.deploys_as_active(&active.cluster).await?;
        Ok(agrees.then_some(branch))
    }
    .await;
    match branch {
        Ok(Some(branch)) => return Some(branch),
        Ok(None) => print_warning(&format!(
            "Git does not name {region} as the active region. To correct that, run `{failover}`."
        )),
        Err(error) => print_warning(&format!(
            "cannot check that Git names {region} as the active region: {}. When that is fixed, \
             run `{failover}`.",
            error.problem()
        )),
    }
    None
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
