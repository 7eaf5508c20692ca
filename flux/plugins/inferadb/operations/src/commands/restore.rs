//! `flux inferadb restore`.

use clap::Args;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use serde::Serialize;

use crate::database::{Bucket, Timestamp};
use crate::fleet::{Cluster, Fleet};
use crate::output::Report;
use crate::recovery::{Plan, RecoveryArgs, Region, Request, Restore, Role, resumable};
use crate::smoke::{self, Target, TargetArgs};

/// Replace the data of a cluster with that of a backup.
///
/// First checks the database, that a backup covers the time, that its files are complete, and that
/// the data fits. Then shows the plan, and asks. The replaced data stays restorable. If the command
/// is interrupted, run it again: it resumes.
///
/// Exit codes: 0 for success, 1 if the smoke test fails, 2 if a check or a step fails or you
/// cancel, 3 if it cannot reach a server.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Return to a time
  flux inferadb restore prod-nyc1 --to 2027-01-15T09:30:00Z

  # Restore the replica of a lost region's backup
  flux inferadb restore prod-sfo1 --from nyc1 --to latest

  # Stop a restore
  flux inferadb restore prod-nyc1 --abort")]
pub struct RestoreArgs {
    /// Cluster whose data is replaced, such as `prod-nyc1`
    #[arg(value_name = "CLUSTER")]
    cluster: String,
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
    common: RecoveryArgs,
    #[command(flatten)]
    target: TargetArgs,
}

#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Outcome {
    restored_time: Option<String>,
    new_backup: Option<String>,
    smoke: Option<smoke::Outcome>,
    next_steps: Vec<String>,
}

pub(crate) async fn run(args: &RestoreArgs) -> Result<Status> {
    let fleet = Fleet::open(&args.common.repository)?.with_access(&args.common.access)?;
    let cluster @ Cluster { environment, .. } = fleet.cluster(&args.cluster)?;
    let Some(time) = &args.to else {
        return abort(&args.common, &Region::connect(cluster).await?).await;
    };
    let request = request(args, time, &fleet, cluster)?;
    let region = Region::connect(cluster).await?;
    let endpoint = Target::of(cluster, &args.target).await?;
    let mut restore = Restore::prepare(&region, request).await?;
    if !args.common.approve(&restore.plan()).await? {
        return Ok(Status::Success);
    }
    restore.run(args.common.timeout).await.map_err(resumable)?;

    let mut outcome = Outcome {
        restored_time: restore.progress.time.map(|time| time.to_string()),
        ..Outcome::default()
    };
    if restore.role == Role::Active {
        outcome.smoke = Some(smoke::run_until_it_passes(&endpoint, args.common.timeout).await?);
        outcome.new_backup = Some(region.await_backup(args.common.timeout).await?);
        region
            .database()
            .forget_restore()
            .await
            .map_err(resumable)?;
        outcome.next_steps.push(format!(
            "A standby no longer replicates. Run `flux inferadb failback {environment}` for it."
        ));
    } else {
        outcome.next_steps.push(format!(
            "To serve this data, run `flux inferadb failover {environment} --to {}`.",
            cluster.region
        ));
    }
    outcome.next_steps.extend(undo(&restore, cluster));
    args.common.output.print(&outcome)?;
    Ok(outcome
        .smoke
        .map_or(Status::Success, |smoke| smoke.status()))
}

fn request<'a>(
    args: &'a RestoreArgs,
    time: &str,
    fleet: &'a Fleet,
    cluster: &Cluster,
) -> Result<Request<'a>> {
    let bucket = Bucket::select(fleet, cluster, args.from.as_deref())?;
    let time = match time {
        // In a rebuilt cluster, that is the backup of the empty database.
        "latest" if bucket.is_own && args.backup.is_none() => {
            return Err(Error::new(format!(
                "the latest backup of {} has the data that it has now",
                cluster.name
            ))
            .next(format!(
                "Pass a time or `--backup`. `flux inferadb backup list {}` shows both.",
                cluster.name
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
    Ok(Request {
        bucket,
        ignores_master_key: args.ignore_master_key,
        backup: args.backup.as_deref(),
        time,
        options: options.join(" "),
    })
}

async fn abort(args: &RecoveryArgs, region: &Region) -> Result<Status> {
    let name = region.name();
    let Some(mut restore) = Restore::under_way(region).await? else {
        let next_steps = vec![format!("No restore of {name} is under way.")];
        return args
            .output
            .print(&Outcome {
                next_steps,
                ..Outcome::default()
            })
            .map(|()| Status::Success);
    };
    let (step, result) = if restore.is_unchanged() {
        (
            "Connect engine and control again",
            "The data is unchanged. To check a standby, run `flux inferadb failback`.",
        )
    } else {
        (
            "Stop the agents' work, and lock the database",
            "The data is incomplete. Clients stay disconnected until another restore.",
        )
    };
    let plan = Plan {
        title: format!("Abort the restore of {name}."),
        steps: vec![step.to_owned()],
        warnings: vec![result.to_owned()],
    };
    if args.approve(&plan).await? {
        restore.abort().await.map_err(resumable)?;
        let undo = undo(&restore, &region.cluster).filter(|_| !restore.is_unchanged());
        let next_steps = [format!("Aborted the restore of {name}.")]
            .into_iter()
            .chain(undo)
            .collect();
        args.output.print(&Outcome {
            next_steps,
            ..Outcome::default()
        })?;
    }
    Ok(Status::Success)
}

fn undo(restore: &Restore<'_>, cluster: &Cluster) -> Option<String> {
    let backup = restore.progress.undo.as_ref()?;
    Some(format!(
        "To get the replaced data back, run `flux inferadb restore {} --backup {backup} --to \
         latest`.",
        cluster.name
    ))
}

impl Report for Outcome {
    fn text(&self) -> String {
        let smoke = self
            .smoke
            .as_ref()
            .map(|smoke| format!("\n{}", smoke.text()))
            .unwrap_or_default();
        format!("{smoke}\n{}\n", self.next_steps.join("\n"))
    }
}
