//! The arguments of `schemas`.

use std::path::PathBuf;

use clap::Args;

use super::{ClusterArgs, RenderArgs};

/// Download the schemas and charts of the versions that the clusters pin.
///
/// The other commands then find the schemas offline. Downloads the schemas of Kubernetes and Flux,
/// the charts of Helm releases with the charts' CustomResourceDefinitions, and the files in
/// `schemas.crds` of `.flux-inferadb.yaml`. Run the command again after you change a version. The
/// command only downloads what is missing, and looks up version ranges again. `--download` adds the
/// charts that other sources define. The downloads use HTTPS_PROXY, NO_PROXY, SSL_CERT_FILE and
/// SSL_CERT_DIR.
///
/// Exit codes: 0 for success, 2 if the command fails, 3 if a server cannot be reached.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Download the schemas of all clusters
  flux inferadb schemas

  # Download the charts of one registry from a mirror
  flux inferadb schemas --mirror https://ghcr.io/v2/=https://harbor.example.com/v2/ghcr/")]
pub struct SchemasArgs {
    #[command(flatten)]
    pub(crate) clusters: ClusterArgs,
    /// Folder to write to. Other commands read the folder that $INFERADB_SCHEMA_DIR names [default:
    /// $INFERADB_SCHEMA_DIR, or `schemas` in the cache]
    #[arg(long, value_name = "DIR")]
    pub(crate) dir: Option<PathBuf>,
    /// Kubernetes version of all clusters [default: `schemas.kubernetes` in `.flux-inferadb.yaml`,
    /// or 1.36]
    #[arg(long, value_name = "VERSION")]
    pub(crate) kube_version: Option<String>,
    /// helm executable, for charts with CustomResourceDefinitions in templates [default: $HELM, or
    /// helm on PATH]
    #[arg(long, value_name = "FILE")]
    pub(crate) helm: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) render: RenderArgs,
}
