//! `kubeconfig` and `talosconfig`, and `credential`, with which kubectl renews its certificate.

mod config_file;
mod renewal;

use std::path::PathBuf;

use clap::Args;
use serde_json::{Value as Json, json};
use talos::credentials::{ADMIN_ROLE, PROVIDER_USER, expiry};
use tf_provider::{Diagnostic, Diagnostics};
use time::format_description::well_known::Rfc3339;
use zeroize::Zeroizing;

use super::{cluster_id, print};
use crate::cluster::ADMIN_GROUP;
use crate::credentials::{Issuer, check_role, parse_ttl};
use crate::provider_data::ProviderData;
use config_file::Format;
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

/// How long a context works.
enum Lifetime {
    /// Until this time, in RFC 3339.
    Until(String),
    /// kubectl gets new certificates from this program.
    Renewed,
    /// kubectl logs in at the identity provider.
    Oidc,
}

impl Lifetime {
    /// Reads the end of the certificate in a kubeconfig or talosconfig.
    fn of(config: &str) -> Result<Self, Diagnostic> {
        let end = expiry(config).and_then(|end| end.format(&Rfc3339).ok());
        end.map(Self::Until).ok_or_else(unreadable)
    }
}

fn user(text: &str) -> Result<String, &'static str> {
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
    let KubeconfigArgs {
        common,
        groups,
        user,
        renew,
        oidc_issuer_url,
        oidc_client_id,
    } = args;
    let oidc = oidc_issuer_url.as_ref().zip(oidc_client_id.as_ref());
    let issuer = Issuer::open(provider, &common.cluster_id, "`CLUSTER_ID`").await?;
    let (mut config, lifetime) = if let Some((issuer_url, client_id)) = oidc {
        let mut config = parse_issued(&issuer.kubeconfig_without_credentials()?)?;
        set(
            &mut config,
            "/users/0/user",
            oidc_login(issuer_url, client_id),
        );
        (config, Lifetime::Oidc)
    } else {
        let credentials = issuer
            .kubernetes(user.as_deref(), groups, common.ttl)
            .await?;
        let mut config = parse_issued(&credentials.kubeconfig)?;
        if *renew {
            let renewal = renewal::start(&common.cluster_id, common.ttl, &credentials).await?;
            set(&mut config, "/users/0/user", renewal);
            (config, Lifetime::Renewed)
        } else {
            (config, Lifetime::of(&credentials.kubeconfig)?)
        }
    };
    // Each set of groups has its own context, so that a viewer's certificate does not replace an
    // admin's.
    let role = if oidc.is_some() {
        "oidc".to_owned()
    } else if groups == &[ADMIN_GROUP] {
        "admin".to_owned()
    } else {
        groups.join("+")
    };
    let context = format!("{role}@{}", issuer.cluster_name());
    for pointer in [
        "/users/0/name",
        "/contexts/0/name",
        "/contexts/0/context/user",
        "/current-context",
    ] {
        set(&mut config, pointer, json!(context));
    }
    deliver(common, Format::Kubeconfig, config, &context, lifetime).await
}

/// Returns the user of a kubeconfig who logs in with int128/kubelogin.
fn oidc_login(issuer_url: &str, client_id: &str) -> Json {
    json!({ "exec": {
        "apiVersion": renewal::API_VERSION,
        "command": "kubectl",
        "args": [
            "oidc-login",
            "get-token",
            format!("--oidc-issuer-url={issuer_url}"),
            format!("--oidc-client-id={client_id}"),
            "--oidc-extra-scope=email",
        ],
        "interactiveMode": "IfAvailable",
    } })
}

/// Returns what to print.
pub(super) async fn talosconfig(
    provider: &ProviderData,
    args: &TalosconfigArgs,
) -> Result<Zeroizing<String>, Diagnostics> {
    let TalosconfigArgs { common, roles } = args;
    let issuer = Issuer::open(provider, &common.cluster_id, "`CLUSTER_ID`").await?;
    let text = issuer.talosconfig(roles, common.ttl)?;
    let name = issuer.cluster_name();
    let context = if roles == &[ADMIN_ROLE] {
        name.to_owned()
    } else {
        format!("{}@{name}", roles.join("+"))
    };
    let config = json!({ "context": context, "contexts": { &context: parse_issued(&text)?["contexts"][name] } });
    deliver(
        common,
        Format::Talosconfig,
        config,
        &context,
        Lifetime::of(&text)?,
    )
    .await
}

fn parse_issued(text: &str) -> Result<Json, Diagnostic> {
    serde_saphyr::from_str(text).map_err(|_| unreadable())
}

fn unreadable() -> Diagnostic {
    Diagnostic::error("Cannot read the new credentials")
        .detail("This is a bug in the provider. Please report it.")
}

fn set(config: &mut Json, pointer: &str, value: Json) {
    if let Some(field) = config.pointer_mut(pointer) {
        *field = value;
    }
}

/// Merges the config into the file, if there is one.
async fn deliver(
    args: &CommonArgs,
    format: Format,
    config: Json,
    context: &str,
    lifetime: Lifetime,
) -> Result<Zeroizing<String>, Diagnostics> {
    let Some(path) = &args.output else {
        return Ok(config_file::to_yaml(&config)?);
    };
    let file = path.clone();
    let others = off_runtime(move || config_file::merge(&file, format, &config)).await?;
    if args.json {
        let expires = match &lifetime {
            Lifetime::Until(end) => Some(end),
            Lifetime::Renewed | Lifetime::Oidc => None,
        };
        let summary = json!({
            "file": path.to_string_lossy(),
            "context": context,
            "otherContexts": others,
            "expires": expires,
            "oidc": matches!(lifetime, Lifetime::Oidc),
        });
        return Ok(Zeroizing::new(format!("{summary}\n")));
    }
    let lifetime = match lifetime {
        Lifetime::Until(end) => format!("The credentials expire at {end}"),
        Lifetime::Renewed => "kubectl renews the credentials".to_owned(),
        Lifetime::Oidc => "kubectl logs you in with its plugin `oidc-login`".to_owned(),
    };
    let kept = if others == 0 {
        String::new()
    } else {
        format!(" The current context is now `{context}`. The others were kept.")
    };
    print(&format!("Wrote `{}`. {lifetime}.{kept}", path.display()));
    Ok(Zeroizing::default())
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
