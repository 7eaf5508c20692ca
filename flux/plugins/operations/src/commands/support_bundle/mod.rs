//! `flux inferadb support-bundle`.

mod archive;
mod contents;
mod outside;

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use inferadb_terminal::Status;
use inferadb_terminal::error::Result;
use provider_requests::cluster::Inspection;
use serde::Serialize;
use time::OffsetDateTime;
use tokio::time::Instant;

use crate::clients::inventory::{AccessArgs, ClusterArgs, Fleet, RepositoryArgs};
use crate::clients::kubernetes::Kubernetes;
use crate::clients::provider::Provider;
use crate::health::status::{Monitor, compare_copies};
use crate::output::duration::{self, before, format_time};
use crate::output::progress::Step;
use crate::output::{OutputArgs, Report, count};
use crate::secrets::redaction::{Redactor, read_secrets};
use archive::Archive;
use contents::Collector;

const CONNECT_TIMEOUT: Duration = Duration::from_mins(1);
const STATUS_TIMEOUT: Duration = Duration::from_secs(20);

/// Collect the state, events and logs of a cluster in one archive, without secrets.
///
/// The command always writes what is available, even if the cluster is missing or does not answer.
///
/// Of Secrets and ConfigMaps, the archive has only names and keys. Everywhere else, the command
/// replaces the values of the cluster's Secrets, and text that looks like a password, key or token.
/// Logs can still contain names and addresses of users. What cannot be read is listed in
/// `missing.txt`. The command changes nothing in the cluster.
///
/// Exit codes: 0 for success, 1 if the archive is incomplete, 2 if the command fails.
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
        // Nothing else is read from Kubernetes without them: the redactor needs their values.
        let secrets = read_secrets(&api).await?;
        Ok((api, secrets))
    };
    let (kubernetes, inspection) = tokio::join!(
        before(
            deadline.min(Instant::now() + CONNECT_TIMEOUT),
            Box::pin(connect)
        ),
        before(deadline, Box::pin(outside::inspect(cluster, args.lines))),
    );
    let secrets = kubernetes.as_ref().map_or(&[][..], |(_, secrets)| secrets);
    let redactor = Redactor::for_process_and_cluster(&[], secrets)?;
    let mut collector = Collector::new(&redactor, archive, deadline);
    Box::pin(outside::add_local(&mut collector, &fleet.root, cluster)).await;
    match inspection {
        Ok(Inspection { files, missing }) => {
            for (name, text) in files {
                collector.add_text(name, &text).await;
            }
            for line in missing {
                collector.add_missing(&line);
            }
        }
        Err(error) => collector.miss("cloud and nodes", &error),
    }
    match &kubernetes {
        Ok((api, secrets)) => {
            if let Ok(provider) = Provider::locate() {
                let mut monitor = Monitor::new(&fleet.root, &provider, cluster);
                let mut status = monitor.check(STATUS_TIMEOUT.min(args.timeout / 2)).await;
                compare_copies(std::slice::from_mut(&mut status));
                let status = serde_json::to_value(status).unwrap_or_default();
                collector.add_json("status.json", status).await?;
            }
            step.update("objects and events");
            let pods = collector.add_objects(api, secrets).await?;
            step.update(format!("logs of {}", count(pods.len(), "pod")));
            collector.add_logs(api, &pods, args.lines).await;
        }
        Err(error) => collector.miss("Kubernetes", error),
    }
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
