//! `flux inferadb kubeconfig` and `talosconfig`. The provider's binary issues the credentials and
//! merges them.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use inferadb_environment::Environment;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use serde::{Deserialize, Serialize};

use crate::duration;
use crate::inventory::{Cluster, Fleet, RepositoryArgs};
use crate::output::{OutputArgs, Report, count};
use crate::process::Program;
use crate::progress::Step;
use crate::provider::Provider;

/// Add a cluster to your kubeconfig, and make it the current context.
///
/// The file keeps its other contexts. An admin's context does not expire: kubectl renews its
/// certificate with your credentials for the cloud. With `--group`, `--user` or `--static`, the file
/// contains the certificate, and needs no such credentials.
///
/// Exit codes: 0 for success, 2 if the command fails.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Use a cluster as an admin
  flux inferadb kubeconfig prod-nyc1

  # Give a colleague read access for a working day
  flux inferadb kubeconfig prod-nyc1 --user ada@example.com --group inferadb:viewers --ttl 8h --file viewer.kubeconfig

  # Write a file without secrets, with which everybody logs in at your identity provider
  flux inferadb kubeconfig prod-nyc1 --oidc --file team.kubeconfig")]
pub struct KubeconfigArgs {
    #[command(flatten)]
    common: CommonArgs,
    /// Kubernetes group of the user; can be repeated [default: inferadb:admins]
    #[arg(long = "group", value_name = "GROUP")]
    groups: Vec<String>,
    /// Name of the user in the audit log [default: your name in the cloud]
    #[arg(long, value_name = "NAME")]
    user: Option<String>,
    /// Store an admin's certificate in the file, instead of renewing it
    #[arg(long = "static")]
    is_static: bool,
    /// Log in with the environment's `oidc`. kubectl needs the plugin `oidc-login`
    #[arg(long, conflicts_with_all = ["groups", "user", "is_static", "ttl"])]
    oidc: bool,
    /// File to merge into [default: the first in $KUBECONFIG, or ~/.kube/config]
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
}

/// Add a cluster to your talosconfig, and make it the current context.
///
/// The file keeps its other contexts. The context expires after `--ttl`. Its default node is the
/// first control-plane node.
///
/// Exit codes: 0 for success, 2 if the command fails.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Check the health of a cluster
  flux inferadb talosconfig prod-nyc1
  talosctl health

  # Give a colleague read access for a working day
  flux inferadb talosconfig prod-nyc1 --role os:reader --ttl 8h --file reader.talosconfig")]
pub struct TalosconfigArgs {
    #[command(flatten)]
    common: CommonArgs,
    /// Talos role of the user, such as `os:reader`; can be repeated [default: os:admin]
    #[arg(long = "role", value_name = "ROLE")]
    roles: Vec<String>,
    /// File to merge into [default: $TALOSCONFIG, or ~/.talos/config]
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
}

#[derive(Args, Debug)]
struct CommonArgs {
    /// Cluster to get credentials for, such as `prod-nyc1`
    #[arg(value_name = "CLUSTER")]
    cluster: String,
    /// How long the certificate is valid. It cannot be revoked
    #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = duration::parse)]
    ttl: Duration,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    repository: RepositoryArgs,
}

/// What the provider has written.
#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
struct Merged {
    file: String,
    context: String,
    other_contexts: usize,
    /// `None` if kubectl renews the certificate, or needs none.
    expires: Option<String>,
    /// Whether kubectl logs in at the identity provider.
    oidc: bool,
}

impl Report for Merged {
    fn text(&self) -> String {
        let kept = if self.other_contexts == 0 {
            String::new()
        } else {
            format!(", beside {}", count(self.other_contexts, "other"))
        };
        let lifetime = match &self.expires {
            Some(time) => format!("It expires at {time}."),
            None if self.oidc => "kubectl logs you in with its plugin `oidc-login`.".to_owned(),
            None => "kubectl renews it with your credentials for the cloud.".to_owned(),
        };
        format!(
            "`{}` is the current context of {}{kept}.\n{lifetime}\n",
            self.context, self.file
        )
    }
}

pub(crate) async fn kubeconfig(args: &KubeconfigArgs) -> Result<Status> {
    let fleet = Fleet::open(&args.common.repository)?;
    let cluster = fleet.cluster(&args.common.cluster)?;
    let mut options: Vec<String> = args
        .groups
        .iter()
        .map(|group| format!("--group={group}"))
        .chain(args.user.iter().map(|user| format!("--user={user}")))
        .collect();
    if args.oidc {
        options.extend(oidc_options(&fleet.root, &cluster.environment)?);
    } else if options.is_empty() && !args.is_static {
        options.push("--renew".to_owned());
    }
    run(
        &args.common,
        cluster,
        "kubeconfig",
        &options,
        &kubeconfig_file(args.file.as_deref())?,
    )
    .await
}

fn oidc_options(root: &Path, name: &str) -> Result<[String; 2]> {
    let environment = Environment::open(root, name)?;
    let oidc = environment.settings().oidc.as_ref().ok_or_else(|| {
        Error::new(format!("the environment `{name}` has no identity provider")).next(format!(
            "Set `oidc` in {}, and run `flux inferadb apply {name}`.",
            environment.file()
        ))
    })?;
    Ok([
        format!("--oidc-issuer-url={}", oidc.issuer_url),
        format!("--oidc-client-id={}", oidc.client_id),
    ])
}

pub(crate) async fn talosconfig(args: &TalosconfigArgs) -> Result<Status> {
    let fleet = Fleet::open(&args.common.repository)?;
    let cluster = fleet.cluster(&args.common.cluster)?;
    let options: Vec<String> = args
        .roles
        .iter()
        .map(|role| format!("--role={role}"))
        .collect();
    let chosen = inferadb_terminal::process::path_from_env("TALOSCONFIG");
    run(
        &args.common,
        cluster,
        "talosconfig",
        &options,
        &or_in_home(args.file.clone().or(chosen), ".talos/config")?,
    )
    .await
}

async fn run(
    args: &CommonArgs,
    cluster: &Cluster,
    command: &str,
    options: &[String],
    file: &Path,
) -> Result<Status> {
    let program = Provider::locate()?
        .command_for(cluster, command)
        .args(options)
        .arg(format!("--ttl={}s", args.ttl.as_secs()));
    let step = Step::start(format!("Getting a {command} for {}", cluster.name));
    let merged = write(program, cluster, file).await?;
    drop(step);
    args.output.print(&merged)?;
    Ok(Status::Success)
}

async fn write(program: Program, cluster: &Cluster, file: &Path) -> Result<Merged> {
    let file = std::path::absolute(file).map_err(|error| Error::file("write", file, error))?;
    let summary = program
        .arg(cluster.id())
        .args(["--json", "--output"])
        .arg(file)
        .output()
        .await?;
    serde_json::from_str(summary.expose()).map_err(|_| {
        Error::new("the provider did not say what it wrote")
            .next("Check that it has the plugin's version.")
    })
}

/// kubectl reads all files in `KUBECONFIG`, and the first one wins.
fn kubeconfig_file(chosen: Option<&Path>) -> Result<PathBuf> {
    let list = std::env::var_os("KUBECONFIG").unwrap_or_default();
    let first = std::env::split_paths(&list).find(|path| !path.as_os_str().is_empty());
    or_in_home(chosen.map(Path::to_owned).or(first), ".kube/config")
}

fn or_in_home(chosen: Option<PathBuf>, default: &str) -> Result<PathBuf> {
    let file = chosen.or_else(|| Some(std::env::home_dir()?.join(default)));
    file.ok_or_else(|| Error::new("cannot find your home folder").next("Pass `--file`."))
}
