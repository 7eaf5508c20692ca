//! `flux inferadb kubeconfig` and `talosconfig`. The provider's binary issues the credentials and
//! merges them.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use inferadb_environment::Environment;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_warning;
use provider_requests::Request;
use provider_requests::cluster::{Login, MergeKubeconfig, MergeTalosconfig, Merged};
use provider_requests::general::RemoveContexts;

use crate::clients::discovery;
use crate::clients::inventory::{AccessArgs, Cluster, ClusterArgs, RepositoryArgs, kubectl_files};
use crate::clients::provider::Provider;
use crate::output::duration;
use crate::output::progress::Step;
use crate::output::{OutputArgs, Report, count};

/// Add a cluster to your kubeconfig, and switch to the cluster's context.
///
/// The other contexts in the file stay. An admin's context does not expire: kubectl renews the
/// certificate with your credentials for the cloud. With `--group`, `--user` or `--static`, the
/// file contains the certificate, and needs no such credentials. ENV can also be the `id` of an
/// `inferadb_cluster`.
///
/// Exit codes: 0 for success, 2 if the command fails.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Use a cluster as an admin
  flux inferadb kubeconfig production nyc1

  # Use a cluster of the module `platform`. The other commands then find its environment
  flux inferadb kubeconfig production/digitalocean/sfo3/sfo3/production-sfo3

  # Give a colleague read access for a working day
  flux inferadb kubeconfig production nyc1 --user ada@example.com --group inferadb:viewers --ttl 8h --file viewer.kubeconfig

  # Write a file without secrets, with which everybody logs in at your identity provider
  flux inferadb kubeconfig production nyc1 --oidc --file team.kubeconfig")]
pub struct KubeconfigArgs {
    #[command(flatten)]
    common: CommonArgs,
    /// Kubernetes group of the user; can be repeated [default: inferadb:admins]
    #[arg(long = "group", value_name = "GROUP")]
    groups: Vec<String>,
    /// Name of the user in the audit log [default: your name in the cloud]
    #[arg(long, value_name = "NAME")]
    user: Option<String>,
    /// Store an admin's certificate in the file, instead of a command that renews the certificate
    #[arg(long = "static")]
    is_static: bool,
    /// Log in with the environment's `oidc`. kubectl needs the plugin `oidc-login`
    #[arg(long, conflicts_with_all = ["groups", "user", "is_static", "ttl"])]
    oidc: bool,
    /// File to merge into [default: the first in $KUBECONFIG, or ~/.kube/config]
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
}

/// Add a cluster to your talosconfig, and switch to the cluster's context.
///
/// The other contexts in the file stay. The context expires after `--ttl`. The context's default
/// node is the first control-plane node. ENV can also be the `id` of an `inferadb_cluster`.
///
/// Exit codes: 0 for success, 2 if the command fails.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Check the health of a cluster
  flux inferadb talosconfig production nyc1
  talosctl health

  # Give a colleague read access for a working day
  flux inferadb talosconfig production nyc1 --role os:reader --ttl 8h --file reader.talosconfig")]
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
    #[command(flatten)]
    cluster: ClusterArgs,
    /// How long the certificate is valid. A certificate cannot be revoked
    #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = duration::parse)]
    ttl: Duration,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    repository: RepositoryArgs,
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
    let login = if args.oidc {
        let root = args.common.repository.root()?;
        oidc_login(&root, &args.common.cluster.environment)?
    } else if args.groups.is_empty() && args.user.is_none() && !args.is_static {
        Login::Renewed
    } else {
        Login::Certificate {
            user: args.user.clone(),
            groups: args.groups.clone(),
        }
    };
    let request = MergeKubeconfig {
        file: kubeconfig_file(args.file.as_deref())?,
        ttl: args.common.ttl,
        login,
    };
    run(&args.common, "kubeconfig", request).await
}

fn oidc_login(root: &Path, name: &str) -> Result<Login> {
    let environment = Environment::open(root, name)?;
    let oidc = environment.settings().oidc.as_ref().ok_or_else(|| {
        Error::new(format!("the environment `{name}` has no identity provider")).next(format!(
            "Set `oidc` in {}, and run `flux inferadb apply {name}`.",
            environment.file()
        ))
    })?;
    Ok(Login::Oidc {
        issuer_url: oidc.issuer_url.clone(),
        client_id: oidc.client_id.clone(),
    })
}

pub(crate) async fn talosconfig(args: &TalosconfigArgs) -> Result<Status> {
    let chosen = inferadb_terminal::process::path_from_env("TALOSCONFIG");
    let request = MergeTalosconfig {
        file: or_in_home(args.file.clone().or(chosen), ".talos/config")?,
        ttl: args.common.ttl,
        roles: args.roles.clone(),
    };
    run(&args.common, "talosconfig", request).await
}

async fn run(
    args: &CommonArgs,
    noun: &str,
    request: impl Request<Target = String, Answer = Merged>,
) -> Result<Status> {
    let target = &args.cluster.environment;
    // No environment has a slash in its name. The provider checks the ID.
    let (id, provider) = if target.contains('/') {
        (target.clone(), Provider::locate()?)
    } else {
        let access = AccessArgs::default();
        let fleet = discovery::fleet(&args.repository, &access, Some(target)).await?;
        let cluster = args.cluster.find(&fleet)?;
        (cluster.id(), Provider::locate()?.for_cluster(cluster))
    };
    let name = id.rsplit('/').next().unwrap_or_default();
    let step = Step::start(format!("Getting a {noun} for {name}"));
    let merged = provider.ask(id, request).await?;
    drop(step);
    args.output.print(&merged)?;
    Ok(Status::Success)
}

/// Removes the contexts of a deleted cluster. A new cluster of the same name has another CA.
pub(super) async fn forget(cluster: &Cluster) {
    let remove = async {
        let request = RemoveContexts {
            file: kubeconfig_file(None)?,
            cluster: cluster.name.clone(),
        };
        Provider::locate()?.ask((), request).await
    };
    match remove.await {
        Ok(names) if names.is_empty() => {}
        Ok(names) => Step::done(&format!(
            "Removed {} from your kubeconfig",
            names.join(" and ")
        )),
        Err(error) => print_warning(&format!(
            "your kubeconfig still has the contexts of {}: {}",
            cluster.name,
            error.problem()
        )),
    }
}

fn kubeconfig_file(chosen: Option<&Path>) -> Result<PathBuf> {
    let first = kubectl_files().into_iter().next();
    or_in_home(chosen.map(Path::to_owned).or(first), ".kube/config")
}

fn or_in_home(chosen: Option<PathBuf>, default: &str) -> Result<PathBuf> {
    let file = chosen
        .or_else(|| Some(std::env::home_dir()?.join(default)))
        .ok_or_else(|| Error::new("cannot find your home folder").next("Pass `--file`."))?;
    std::path::absolute(&file).map_err(|error| Error::file("write", &file, error))
}
