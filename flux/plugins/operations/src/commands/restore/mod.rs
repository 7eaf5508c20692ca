//! `flux inferadb restore`.

mod source;

use clap::Args;
use inferadb_environment::cluster_file::ClusterFile;
use inferadb_recovery::{Action, Limit, Request};
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use serde::Serialize;

use super::abort;
use crate::clients::discovery;
use crate::clients::inventory::{Cluster, ClusterArgs, Fleet};
use crate::database::{Bucket, Timestamp};
use crate::health::smoke::{self, Target, TargetArgs};
use crate::output::Report;
use crate::output::progress::Step;
use crate::procedures::{LeaseArgs, RecoveryArgs, Region, Regions, Session, resumable};
use source::Selection;

/// Replace a cluster's data with the data of a backup.
///
/// First checks the database, that a backup covers the time, that the backup's files are complete,
/// and that the data fits. Then shows the plan, and asks. The replaced data stays restorable. After
/// an interruption, run the command again to resume.
///
/// Exit codes: 0 for success, 1 if the smoke test fails, 2 if a check or a step fails or you
/// cancel, 3 if a server is unreachable.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Return to a time
  flux inferadb restore production nyc1 --to 2027-01-15T09:30:00Z

  # Restore the replica of a lost region's backup
  flux inferadb restore production sfo1 --from nyc1 --to latest

  # Stop a restore
  flux inferadb restore production nyc1 --abort")]
#[command(mut_arg("region", |arg| arg.help("Region of the cluster, such as `nyc1` [default: the only one]")))]
pub struct RestoreArgs {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// Time with a zone, such as `2027-01-15T09:30:00Z`, or `latest`
    #[arg(long, value_name = "TIME", required_unless_present = "abort")]
    to: Option<String>,
    /// Region whose backups to read, or `s3://BUCKET` [default: that of the cluster]
    #[arg(long, value_name = "REGION")]
    from: Option<String>,
    /// Backup to read [default: the newest that covers the time]
    #[arg(long, value_name = "NAME")]
    backup: Option<String>,
    /// Restore although the cluster has another master key than the backup
    #[arg(long)]
    ignore_master_key: bool,
    /// Stop the restore that is under way
    #[arg(long, conflicts_with_all = ["to", "from", "backup"])]
    abort: bool,
    #[command(flatten)]
    lease: LeaseArgs,
    #[command(flatten)]
    common: RecoveryArgs,
    #[command(flatten)]
    target: TargetArgs,
}

#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Outcome {
    restored_time: Option<String>,
    smoke: Option<smoke::Outcome>,
    next_steps: Vec<String>,
}

pub(crate) async fn run(args: &RestoreArgs) -> Result<Status> {
    let fleet = discovery::fleet(
        &args.common.repository,
        &args.common.access,
        Some(&args.cluster.environment),
    )
    .await?;
    let cluster = args.cluster.find_named(&fleet)?;
    let own_bucket = Bucket::of(cluster, cluster)?;
    let name = Regions::name_of(cluster)?;
    let regions = Regions::open(&fleet, &cluster.environment).await?;
    let session = |request| Session::new(&regions, request, args.lease, args.common.timeout);
    let Some(time) = &args.to else {
        let operation = format!("restore of {}", cluster.name);
        return abort::run(
            session(Request::AbortRestore(name)).await,
            &args.common,
            &operation,
        )
        .await;
    };
    let selection = selection(args, time, &fleet, cluster)?;
    let mut session = session(Request::Restore(name)).await;
    session.set_restore_options(&selection.options);
    let mut proposal = session.propose().await?;
    let region = regions.get(name).await?;
    let endpoint = Target::of(cluster, &args.target).await?;
    // A bucket that cannot be read would otherwise only fail the command after it has locked out
    // the clients.
    if proposal.has(|action| action == Action::Save) {
        region.backups().names(&own_bucket).await?;
    }
    let mut source = Box::pin(selection.check(region, name, &mut proposal)).await?;
    if !session.ask(&args.common, &proposal, Limit::ZERO).await? {
        return Ok(Status::Success);
    }
    // Before the first lock, so that the copy does not add to the outage.
    if source.needs_recovery {
        let step = Step::start("Copying the original files");
        source.point.url = region
            .backups()
            .recover(&source.point.url, source.point.version)
            .await?;
        step.finish("Copied the original files into a new backup");
    }
    session.restore_point = Some(source.point);
    session.execute().await?;
    Box::pin(report(args, region, &endpoint, regions.has_several()))
        .await
        .map_err(resumable)
}

/// Reports the result that the database has stored. An earlier run or the pods may have finished
/// the restore.
async fn report(
    args: &RestoreArgs,
    region: &Region,
    endpoint: &Target,
    has_standby: bool,
) -> Result<Status> {
    let ClusterFile {
        name, environment, ..
    } = &region.cluster.file;
    let state = region.state().await?;
    let details = state.details.as_ref();
    let time = details.and_then(|it| it.restore.as_ref()?.time);
    let mut outcome = Outcome {
        restored_time: time.map(|time| time.to_string()),
        ..Outcome::default()
    };
    if state.fence.is_some() {
        outcome.next_steps.push(format!(
            "Another region has taken over, so {name} does not serve this data. To make it a \
             standby, run `flux inferadb replicate {environment} {}`.",
            region.cluster.region
        ));
    } else if state.is_locked {
        outcome.next_steps.push(format!(
            "To serve this data, run `flux inferadb failover {environment} --to {}`.",
            region.cluster.region
        ));
    } else {
        outcome.smoke = Some(smoke::run_until_it_passes(endpoint, args.common.timeout).await?);
        outcome.next_steps.extend(has_standby.then(|| {
            format!(
                "A standby no longer replicates. Run `flux inferadb replicate {environment}` for \
                 it."
            )
        }));
    }
    if let Some(backup) = details.and_then(|it| it.undo.as_ref()) {
        outcome.next_steps.push(format!(
            "To get the replaced data back, run `flux inferadb restore {} --backup {backup} --to \
             latest`.",
            region.cluster.arguments()
        ));
    }
    args.common.output.print(&outcome)?;
    if !state.is_locked {
        region.await_backup(args.common.timeout).await?;
    }
    // This comes last. If the command failed after it, running it again would restore again, and
    // delete the commits since.
    region.acknowledge(&state).await?;
    Ok(outcome
        .smoke
        .map_or(Status::Success, |smoke| smoke.status_of_recovery()))
}

fn selection<'a>(
    args: &'a RestoreArgs,
    time: &str,
    fleet: &'a Fleet,
    cluster: &Cluster,
) -> Result<Selection<'a>> {
    let bucket = Bucket::select(fleet, cluster, args.from.as_deref())?;
    let time = match time {
        // The cluster's own latest backup has its current data. In a rebuilt cluster, that would
        // restore the empty database.
        "latest" if bucket.is_own && args.backup.is_none() => {
            return Err(Error::new(format!(
                "`--to latest` would only restore the data that {} already has",
                cluster.name
            ))
            .next(format!(
                "Pass a time or `--backup`. `flux inferadb backup list {}` shows both.",
                cluster.arguments()
            )));
        }
        "latest" => None,
        _ => Some(Timestamp::parse(time).ok_or_else(|| {
            Error::new(format!("invalid time `{time}`"))
                .next("Write it like `2027-01-15T09:30:00Z` or `2027-01-15T04:30:00-05:00`.")
        })?),
    };
    let options = [
        ("--to", &args.to),
        ("--from", &args.from),
        ("--backup", &args.backup),
    ];
    let options: Vec<String> = options
        .iter()
        .filter_map(|(name, value)| Some(format!("{name} {}", value.as_ref()?)))
        .collect();
    Ok(Selection {
        bucket,
        ignores_master_key: args.ignore_master_key,
        is_unattended: args.common.yes,
        backup: args.backup.as_deref(),
        time,
        options: options.join(" "),
    })
}

impl Report for Outcome {
    fn text(&self) -> String {
        let smoke = self
            .smoke
            .as_ref()
            .map_or_default(|smoke| format!("\n{}", smoke.text()));
        format!("{smoke}\n{}\n", self.next_steps.join("\n"))
    }
}
