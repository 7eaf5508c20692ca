//! `flux inferadb support-bundle`.

mod archive;
mod contents;

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use inferadb_terminal::Status;
use inferadb_terminal::error::Result;
use serde::Serialize;
use time::OffsetDateTime;
use tokio::time::Instant;

use crate::duration::{self, before, format_time};
use crate::inventory::{AccessArgs, ClusterArgs, Fleet, RepositoryArgs};
use crate::kubernetes::Kubernetes;
use crate::output::{OutputArgs, Report, count};
use crate::progress::Step;
use crate::provider::Provider;
use crate::redaction::{Redactor, read_secrets};
use crate::status::{Monitor, compare_copies};
use archive::Archive;
use contents::Collector;

const STATUS_TIMEOUT: Duration = Duration::from_secs(20);

/// Collect the state, events and logs of a cluster in one archive, without secrets.
///
/// Of Secrets and ConfigMaps, the archive has only names and keys. Everywhere else, the command
/// replaces the values of the cluster's Secrets, and text that looks like a password, key or token.
/// Logs can still contain names and addresses of users. What cannot be read is listed in
/// `missing.txt`. The command changes nothing in the cluster.
///
/// Exit codes: 0 for success, 1 if the archive is incomplete, 2 if the command fails, 3 if it
/// cannot reach the cluster.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Write support-prod-nyc1-TIME.tar.gz
  flux inferadb support-bundle production nyc1

  # Include more of each log
  flux inferadb support-bundle production nyc1 --lines 10000 --file incident.tar.gz")]
pub struct SupportBundleArgs {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// Archive to create [default: support-CLUSTER-TIME.tar.gz]
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// How many of the last lines of each container's log to include
    #[arg(long, value_name = "NUMBER", default_value_t = 1000)]
    lines: u32,
    /// When to stop collecting, and write what was read
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = duration::parse)]
    timeout: Duration,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    repository: RepositoryArgs,
    #[command(flatten)]
    access: AccessArgs,
}

#[derive(Serialize)]
struct Bundle {
    file: String,
    objects: usize,
    logs: usize,
    missing: Vec<String>,
}

impl Report for Bundle {
    fn text(&self) -> String {
        let Self {
            file,
            objects,
            logs,
            missing,
        } = self;
        let missing = match missing.len() {
            0 => String::new(),
            number => format!(
                "Could not read {}: see missing.txt in the archive.\n",
                count(number, "part")
            ),
        };
        let contents = format!("{} and {}", count(*objects, "object"), count(*logs, "log"));
        format!(
            "Wrote {file}, with {contents}.\n{missing}Secrets are removed, but logs can name \
             users. Look before you share it.\n"
        )
    }
}

pub(crate) async fn run(args: &SupportBundleArgs) -> Result<Status> {
    let fleet = Fleet::open(&args.repository)?.with_access(&args.access)?;
    let cluster = args.cluster.find(&fleet)?;
    let provider = Provider::locate()?;
    let name = format!(
        "support-{}-{}",
        cluster.name,
        format_time(OffsetDateTime::now_utc()).replace(['-', ':'], "")
    );
    let file = args
        .file
        .clone()
        .unwrap_or_else(|| format!("{name}.tar.gz").into());
    let archive = Archive::create(&file, &name)?;

    let step = Step::start(format!("Collecting from {}", cluster.name));
    let deadline = Instant::now() + args.timeout;
    let connect = async {
        let api = Kubernetes::connect(cluster).await?;
        // This must succeed, because the redactor needs the Secrets' values to remove them from
        // logs.
        let secrets = read_secrets(&api).await?;
        Ok((api, secrets))
    };
    let (api, secrets) = before(deadline, connect)
        .await
        .map_err(|error| error.context(format!("cannot read `{}`", cluster.name)))?;
    let redactor = Redactor::new(&secrets)?;
    let mut collector = Collector::new(&api, &redactor, archive, deadline);
    let mut status = Monitor::new(&fleet.root, &provider, cluster)
        .check(STATUS_TIMEOUT.min(args.timeout / 2))
        .await;
    compare_copies(std::slice::from_mut(&mut status));
    collector
        .add_json(
            "status.json",
            serde_json::to_value(status).unwrap_or_default(),
        )
        .await?;
    step.update("objects and events");
    let pods = collector.add_objects(&secrets).await?;
    step.update(format!("logs of {}", count(pods.len(), "pod")));
    collector.add_logs(&pods, args.lines).await;
    let (objects, logs, missing) = collector.finish().await?;
    drop(step);

    let status = if missing.is_empty() {
        Status::Success
    } else {
        Status::Findings
    };
    args.output.print(&Bundle {
        file: file.display().to_string(),
        objects,
        logs,
        missing,
    })?;
    Ok(status)
}
