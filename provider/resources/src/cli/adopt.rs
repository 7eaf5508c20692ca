//! The command `adopt`.

use std::net::Ipv4Addr;
use std::path::PathBuf;

use clap::Args;
use clouds::MachineRole;
use ipnet::Ipv4Net;
use talos::secrets::{SecretsBundle, SecretsError};
use tf_provider::{Diagnostic, Diagnostics};
use zeroize::Zeroizing;

use crate::cluster::draft_adoption;

/// Print the Terraform configuration that adopts a running Talos cluster
///
/// It only reads the nodes. The output has the patches of each node, and no secrets.
#[derive(Debug, Args)]
pub(super) struct AdoptArgs {
    /// The cluster's secrets, as `talosctl gen secrets` writes them
    #[arg(long, value_name = "FILE")]
    secrets: PathBuf,
    /// Addresses of all control-plane nodes, separated by commas
    #[arg(long, value_name = "ADDRESSES", value_delimiter = ',', required = true)]
    control_plane: Vec<Ipv4Addr>,
    /// Addresses of the workers, separated by commas
    #[arg(long, value_name = "ADDRESSES", value_delimiter = ',')]
    workers: Vec<Ipv4Addr>,
    /// CIDR block of the machines [default: the /24 of the first control-plane node]
    #[arg(long, value_name = "CIDR")]
    cidr_block: Option<Ipv4Net>,
}

pub(super) async fn run(args: &AdoptArgs) -> Result<Zeroizing<String>, Diagnostics> {
    let failed = |detail: String| {
        Diagnostic::error(format!("Cannot read `{}`", args.secrets.display())).detail(detail)
    };
    let file = tokio::fs::read(&args.secrets).await;
    let file = Zeroizing::new(file.map_err(|error| failed(format!("{error}.")))?);
    let text = user_files::decode(&file).map_err(|error| failed(format!("It is {error}.")))?;
    let text = Zeroizing::new(text);
    let (bundle, _) =
        SecretsBundle::from_file(text.as_bytes()).map_err(|error| failed(explain(&error)))?;
    let control_plane = args
        .control_plane
        .iter()
        .map(|it| (MachineRole::ControlPlane, *it));
    let workers = args.workers.iter().map(|it| (MachineRole::Worker, *it));
    let addresses: Vec<_> = control_plane.chain(workers).collect();
    let around_first = args
        .control_plane
        .first()
        .and_then(|first| Ipv4Net::new(*first, 24).ok());
    let network = args.cidr_block.or(around_first).unwrap_or_default().trunc();
    Box::pin(draft_adoption(&bundle, &addresses, network))
        .await
        .map(Zeroizing::new)
}

fn explain(error: &SecretsError) -> String {
    const CREATE: &str = "Create it with `talosctl gen secrets --from-controlplane-config FILE`.";
    match error {
        SecretsError::Encrypted => {
            "It is encrypted with SOPS. Pass `--secrets <(sops decrypt FILE)`.".to_owned()
        }
        // An error of the parser can quote the file.
        SecretsError::UnreadableFile(_) => format!("It is not valid YAML. {CREATE}"),
        SecretsError::NewerVersion(_) => format!("The file cannot be used: {error}."),
        _ => format!("It does not have the secrets of a cluster: {error}. {CREATE}"),
    }
}
