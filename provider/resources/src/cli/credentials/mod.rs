//! `kubeconfig` and `talosconfig`, and `credential`, with which kubectl renews its certificate.

mod config_file;
mod context;
mod renewal;

use std::path::{Path, PathBuf};

use clap::Args;
use provider_requests::cluster::Login;
use serde_json::json;
use talos::credentials::{ADMIN_ROLE, PROVIDER_USER};
use tf_provider::{Diagnostic, Diagnostics};
use zeroize::Zeroizing;

use super::{cluster_id, print};
use crate::cluster::ADMIN_GROUP;
use crate::credentials::{check_role, parse_ttl};
use crate::provider_data::ProviderData;
pub(super) use context::Context;
pub(super) use renewal::{CredentialArgs, credential};

/// Print a short-lived kubeconfig for a cluster, or merge it into a file.
///
/// The command reads the cluster's secrets with your own credentials for its cloud, from the same
/// places as the AWS CLI and the Docker CLI. On AWS, you need the permission
/// `ec2:DescribeInstanceAttribute`. Without it, set `TALOSCONFIG` to a talosconfig of the cluster
/// with the role `os:admin`.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Add the cluster to kubectl's file, with a certificate that renews itself
  terraform-provider-inferadb kubeconfig production/aws/us-east-1/nyc1/prod-nyc1 --renew --output ~/.kube/config

  # Give somebody the permissions of the group `viewers` for 8 hours
  terraform-provider-inferadb kubeconfig production/aws/us-east-1/nyc1/prod-nyc1 --user ada@example.com --group viewers --ttl 8h > kubeconfig")]
pub(super) struct KubeconfigArgs {
    #[command(flatten)]
    common: CommonArgs,
    /// Kubernetes group of the user; can be repeated
    #[arg(long = "group", value_name = "GROUP", default_value = ADMIN_GROUP, value_parser = clap::builder::NonEmptyStringValueParser::new())]
    groups: Vec<String>,
    /// Name of the user in the audit log [default: your name in the cloud]
    #[arg(long, value_name = "NAME", value_parser = user)]
    user: Option<String>,
    /// Let kubectl get a new certificate from this program whenever the last one expires
    #[arg(long, conflicts_with_all = ["groups", "user"])]
    renew: bool,
    /// Write no certificate, and let the kubectl plugin `oidc-login` log in at this issuer
    #[arg(long, value_name = "URL", requires = "oidc_client_id", conflicts_with_all = ["groups", "user", "renew"])]
    oidc_issuer_url: Option<String>,
    /// ID of the client at that issuer
    #[arg(long, value_name = "ID", requires = "oidc_issuer_url")]
    oidc_client_id: Option<String>,
}

/// Print a short-lived talosconfig for a cluster, or merge it into a file.
///
/// The command reads the cluster's secrets with your own credentials for its cloud, from the same
/// places as the AWS CLI and the Docker CLI. On AWS, you need the permission
/// `ec2:DescribeInstanceAttribute`. Without it, set `TALOSCONFIG` to a talosconfig of the cluster
/// with the role `os:admin`.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Show the services of the first control-plane node
  terraform-provider-inferadb talosconfig production/aws/us-east-1/nyc1/prod-nyc1 --role os:reader --output talosconfig
  talosctl --talosconfig talosconfig services")]
pub(super) struct TalosconfigArgs {
    #[command(flatten)]
    common: CommonArgs,
    /// Talos role of the user, such as `os:reader`; can be repeated
    #[arg(long = "role", value_name = "ROLE", default_value = ADMIN_ROLE, value_parser = role)]
    roles: Vec<String>,
}

#[derive(Args, Debug)]
struct CommonArgs {
    /// `id` of the `inferadb_cluster`, such as `production/aws/us-east-1/nyc1/prod-nyc1`
    #[arg(value_name = "CLUSTER_ID", value_parser = cluster_id)]
    cluster_id: String,
    /// How long the certificate is valid, such as `90m` or `8h`
    #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = parse_ttl)]
    ttl: time::Duration,
    /// File to add the context to. It keeps its other contexts, and only you can read it [default:
    /// standard output]
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Describe what was written as JSON, on standard output
    #[arg(long, requires = "output")]
    json: bool,
}

pub(super) fn user(text: &str) -> Result<String, &'static str> {
    let is_reserved =
        text == PROVIDER_USER || text.starts_with("system:") || text.starts_with("talos:");
    if text.is_empty() || is_reserved {
        return Err("expected the name of a person, such as `ada@example.com`");
    }
    Ok(text.to_owned())
}

fn role(text: &str) -> Result<String, String> {
    check_role(text).map(|()| text.to_owned())
}

/// Returns what to print.
pub(super) async fn kubeconfig(
    provider: &ProviderData,
    args: &KubeconfigArgs,
) -> Result<Zeroizing<String>, Diagnostics> {
    let oidc = args
        .oidc_issuer_url
        .clone()
        .zip(args.oidc_client_id.clone());
    let login = match oidc {
        Some((issuer_url, client_id)) => Login::Oidc {
            issuer_url,
            client_id,
        },
        None if args.renew => Login::Renewed,
        None => Login::Certificate {
            user: args.user.clone(),
            groups: args.groups.clone(),
        },
    };
    let common = &args.common;
    let context = Context::kubernetes(provider, &common.cluster_id, common.ttl, &login).await?;
    deliver(common, context).await
}

/// Returns what to print.
pub(super) async fn talosconfig(
    provider: &ProviderData,
    args: &TalosconfigArgs,
) -> Result<Zeroizing<String>, Diagnostics> {
    let TalosconfigArgs { common, roles } = args;
    let context = Context::talos(provider, &common.cluster_id, common.ttl, roles).await?;
    deliver(common, context).await
}

/// Merges the context into the file, if there is one.
async fn deliver(args: &CommonArgs, context: Context) -> Result<Zeroizing<String>, Diagnostics> {
    let Some(path) = &args.output else {
        return Ok(context.to_yaml()?);
    };
    let merged = context.merge_into(path).await?;
    if args.json {
        return Ok(Zeroizing::new(format!("{}\n", json!(merged))));
    }
    let lifetime = match merged.expires {
        Some(end) => format!("The credentials expire at {end}"),
        None if merged.oidc => "kubectl logs you in with its plugin `oidc-login`".to_owned(),
        None => "kubectl renews the credentials".to_owned(),
    };
    let kept = if merged.other_contexts == 0 {
        String::new()
    } else {
        format!(
            " The current context is now `{}`. The others were kept.",
            merged.context
        )
    };
    print(&format!("Wrote `{}`. {lifetime}.{kept}", path.display()));
    Ok(Zeroizing::default())
}

/// Removes the contexts of a cluster from a kubeconfig, and returns their names.
pub(super) async fn remove_contexts(file: &Path, cluster: &str) -> Result<Vec<String>, Diagnostic> {
    let (file, cluster) = (file.to_owned(), cluster.to_owned());
    off_runtime(move || config_file::remove_contexts(&file, &cluster)).await
}

/// Runs work with files.
async fn off_runtime<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Diagnostic> + Send + 'static,
) -> Result<T, Diagnostic> {
    let result = tokio::task::spawn_blocking(work).await;
    result.unwrap_or_else(|error| {
        Err(Diagnostic::error("Cannot write the credentials").detail(format!("{error}.")))
    })
}
