//! `flux inferadb backup`.

use std::time::Duration;

use clap::{Args, Subcommand};
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use serde::Serialize;

use crate::clients::discovery;
use crate::clients::inventory::{AccessArgs, ClusterArgs, RepositoryArgs};
use crate::database::{Backup, Bucket, Timestamp};
use crate::output::duration;
use crate::output::progress::{Poll, Step, wait_until};
use crate::output::{OutputArgs, Report, Table, bytes};
use crate::procedures::{Plan, Region};

/// Show the backups of the database, or bring the current one up to date.
#[derive(Args, Debug)]
pub struct BackupArgs {
    #[command(subcommand)]
    command: Command,
}

impl BackupArgs {
    pub(crate) fn is_list(&self) -> bool {
        matches!(self.command, Command::List(_))
    }
}

#[derive(Debug, Subcommand)]
enum Command {
    List(ListArgs),
    Now(NowArgs),
}

/// Show the times that can be restored.
///
/// Exit codes: 0 if something can be restored, 1 if not, 2 if the bucket cannot be read, 3 if the
/// cluster is unreachable.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  flux inferadb backup list production nyc1

  # Read the replica of nyc1's backups, while nyc1 is down
  flux inferadb backup list production sfo1 --from nyc1")]
struct ListArgs {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// Region whose backups to read, or `s3://BUCKET` [default: that of the cluster]
    #[arg(long, value_name = "REGION")]
    from: Option<String>,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    repository: RepositoryArgs,
    #[command(flatten)]
    access: AccessArgs,
}

/// Wait until all commits so far can be restored, such as before a risky change.
///
/// The backup is continuous, so this needs no new snapshot, and usually takes less than a minute.
///
/// Exit codes: 0 for success, 2 if the backup does not catch up, 3 if the cluster is unreachable.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  flux inferadb backup now production nyc1")]
struct NowArgs {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// Stop after the checks
    #[arg(long)]
    dry_run: bool,
    /// How long to wait
    #[arg(long, value_name = "DURATION", default_value = "45m", value_parser = duration::parse)]
    timeout: Duration,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    repository: RepositoryArgs,
    #[command(flatten)]
    access: AccessArgs,
}

#[derive(Serialize)]
struct Listing {
    bucket: String,
    backups: Vec<Entry>,
}

#[derive(Serialize)]
struct Entry {
    name: String,
    restorable: bool,
    from: Option<String>,
    until: Option<String>,
    bytes: u64,
}

#[derive(Serialize)]
struct Checkpoint<'a> {
    cluster: &'a str,
    #[serde(skip)]
    arguments: String,
    backup: String,
    time: String,
}

pub(crate) async fn run(args: &BackupArgs) -> Result<Status> {
    match &args.command {
        Command::List(args) => list(args).await,
        Command::Now(args) => now(args).await,
    }
}

async fn list(args: &ListArgs) -> Result<Status> {
    let fleet = discovery::fleet(
        &args.repository,
        &args.access,
        Some(&args.cluster.environment),
    )
    .await?;
    let cluster = args.cluster.find(&fleet)?;
    let bucket = Bucket::select(&fleet, cluster, args.from.as_deref())?;
    let step = Step::start(format!("Reading {}", bucket.name()));
    let backups = Region::connect(cluster)
        .await?
        .backups()
        .list(&bucket)
        .await?;
    drop(step);
    let entry = |backup: Backup| {
        let (from, until) = backup
            .period()
            .map(|(start, end)| (start.rounded_up().to_string(), end.to_string()))
            .unzip();
        Entry {
            restorable: backup.versions.is_some(),
            from,
            until,
            bytes: backup.bytes,
            name: backup.name,
        }
    };
    let listing = Listing {
        bucket: bucket.name().to_owned(),
        backups: backups.into_iter().map(entry).collect(),
    };
    args.output.print(&listing)?;
    Ok(if listing.backups.iter().any(|entry| entry.restorable) {
        Status::Success
    } else {
        Status::Findings
    })
}

async fn now(args: &NowArgs) -> Result<Status> {
    let fleet = discovery::fleet(
        &args.repository,
        &args.access,
        Some(&args.cluster.environment),
    )
    .await?;
    let cluster = args.cluster.find(&fleet)?;
    let bucket = Bucket::of(cluster, cluster)?;
    let region = Region::connect(cluster).await?;
    let state = region.state().await?;
    if state.operation.is_some() {
        return Err(Error::new(format!(
            "a command for the database of {} is not finished",
            cluster.name
        ))
        .next(format!(
            "Run `flux inferadb failover {} --to {} --dry-run`, which names it.",
            cluster.environment, cluster.region
        )));
    }
    if state.is_locked {
        return Err(
            Error::new(format!("the database of {} is locked", cluster.name))
                .next("Back up the active cluster."),
        );
    }
    if args.dry_run {
        let steps = vec![format!(
            "Wait until {} has all commits so far",
            bucket.name()
        )];
        args.output.print(&Plan {
            title: format!("Back up {}.", cluster.name),
            steps,
            warnings: Vec::new(),
        })?;
    } else {
        let (backup, time) = checkpoint(&region, &bucket, args.timeout).await?;
        args.output.print(&Checkpoint {
            cluster: &cluster.name,
            arguments: cluster.arguments(),
            backup,
            time: time.to_string(),
        })?;
    }
    Ok(Status::Success)
}

/// Waits until the bucket has all commits so far. Returns the backup, and a whole second that
/// restores them.
async fn checkpoint(
    region: &Region,
    bucket: &Bucket,
    timeout: Duration,
) -> Result<(String, Timestamp)> {
    let version = region.database().commit().await?;
    let name = region.await_backup(timeout).await?;
    let step = Step::start(format!("Reading {}", bucket.name()));
    let time = wait_until(&step, timeout, async || {
        let backup = region.backups().describe(bucket, name.clone()).await?;
        let time = backup
            .period_from(version)
            .map(|(start, _)| start.rounded_up())
            .filter(|time| backup.at(*time).is_some());
        Ok(time.map_or_else(
            || Poll::Pending("waiting for the log and the timeline".to_owned()),
            Poll::Done,
        ))
    });
    let time = time.await?;
    Ok((name, time))
}

impl Report for Listing {
    fn text(&self) -> String {
        if self.backups.is_empty() {
            return format!(
                "{} has no backup. Only the active region writes one.\n",
                self.bucket
            );
        }
        let mut table = Table::new(&["BACKUP", "SIZE", "FROM", "UNTIL"]);
        for Entry {
            name,
            restorable,
            from,
            until,
            bytes: size,
        } in &self.backups
        {
            match from.as_ref().zip(until.as_ref()) {
                Some((from, until)) => table.row(&[name, &bytes(*size), from, until]),
                None if *restorable => table.row(&[name, &bytes(*size), "only `--to latest`"]),
                None => table.row(&[name, "-", "no complete snapshot"]),
            }
        }
        table.text()
    }
}

impl Report for Checkpoint<'_> {
    fn text(&self) -> String {
        format!(
            "To return to this state, run `flux inferadb restore {} --to {}`.\n",
            self.arguments, self.time
        )
    }
}
