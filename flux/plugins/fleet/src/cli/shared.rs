//! Options that several commands have.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

/// The newest Kubernetes version that Flux 2.9 supports. A fixed default gives the same output on
/// every machine.
pub(crate) const KUBERNETES_VERSION: &str = "1.36.0";

/// Options that find the clusters.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Repository options")]
pub struct RepositoryArgs {
    /// Repository to read [default: the one that contains the current folder]
    #[arg(long, value_name = "DIR")]
    pub(crate) repo: Option<PathBuf>,
    /// Folder of a cluster, or folder that contains clusters; can be repeated [default: all folders
    /// that Flux syncs]
    #[arg(long = "clusters", value_name = "DIR")]
    pub cluster_folders: Vec<String>,
}

/// Options for rendering Kustomizations.
#[derive(Args, Clone, Debug)]
pub(crate) struct RenderArgs {
    #[command(flatten)]
    pub(crate) repository: RepositoryArgs,
    /// YAML file with Secrets and other objects that are not in Git. The file can also set
    /// post-build variables, as `NAME: VALUE`. To always read a file of the repository, add the
    /// file to `vars` in `.flux-inferadb.yaml`
    #[arg(long, value_name = "FILE", help_heading = "Build options")]
    pub(crate) vars: Vec<PathBuf>,
    /// Value of a post-build variable whose ConfigMap or Secret (`substituteFrom`) is not in Git
    #[arg(long, value_name = "NAME=VALUE", help_heading = "Build options")]
    pub(crate) set: Vec<String>,
    /// Local folder to use for a Flux source that is not this repository
    #[arg(
        long,
        value_name = "KIND/NAMESPACE/NAME=DIR",
        help_heading = "Build options"
    )]
    pub(crate) source: Vec<String>,
    /// kustomize executable [default: $KUSTOMIZE, or kustomize on PATH]
    #[arg(long, value_name = "FILE", help_heading = "Build options")]
    pub(crate) kustomize: Option<PathBuf>,
    /// Render everything again, and do not write to the cache
    #[arg(long, help_heading = "Build options")]
    pub(crate) no_cache: bool,
    #[command(flatten)]
    pub(crate) downloads: DownloadArgs,
}

/// Options for downloads.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Download options")]
pub(crate) struct DownloadArgs {
    /// Download what the clusters need: other Git and OCI sources, remote bases, charts and
    /// schemas. Logins for private servers come from $FLUX_INFERADB_CREDENTIALS
    #[arg(long)]
    pub(crate) download: bool,
    /// Replace the start of URLs; can be repeated. $FLUX_INFERADB_MIRRORS adds more, separated by
    /// commas
    #[arg(long, value_name = "PREFIX=URL")]
    pub(crate) mirror: Vec<String>,
    /// Server that may have a private address; can be repeated. $FLUX_INFERADB_ALLOWED_HOSTS adds
    /// more, separated by commas
    #[arg(long, value_name = "HOST[:PORT]")]
    pub(crate) allow_host: Vec<String>,
}

/// Options for rendering Helm releases.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Helm options")]
pub(crate) struct ReleaseArgs {
    /// Whether to render Helm releases [default: auto for `build` and with `--download`, otherwise
    /// never]
    #[arg(long, value_name = "WHEN", value_enum)]
    pub(crate) releases: Option<RenderReleases>,
    /// Path template for local charts, such as `DIR/{{.Chart}}-{{.Version}}.tgz`. Takes precedence
    /// over the charts of `flux inferadb schemas`
    #[arg(long, value_name = "TEMPLATE")]
    pub(crate) chart_location: Vec<String>,
    /// helm executable [default: $HELM, or helm on PATH]
    #[arg(long, value_name = "FILE")]
    pub(crate) helm: Option<PathBuf>,
    /// Kubernetes version of all clusters [default: `schemas.kubernetes` in `.flux-inferadb.yaml`,
    /// or 1.36.0]
    #[arg(long, value_name = "VERSION")]
    pub(crate) kube_version: Option<String>,
    /// Additional API versions that charts see, as GROUP/VERSION or GROUP/VERSION/KIND. Built-in
    /// schemas are always included, and so are the schemas that the cluster's objects and rendered
    /// charts define
    #[arg(long, value_name = "VERSION", value_delimiter = ',')]
    pub(crate) api_versions: Vec<String>,
}

/// Whether Helm releases are rendered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum RenderReleases {
    /// Do not render releases
    Never,
    /// Render releases if helm and the chart are available on this machine
    Auto,
    /// Render all releases, and report an error for each release that cannot be rendered
    Always,
}

/// The clusters that a command works on.
#[derive(Args, Debug)]
pub(crate) struct ClusterArgs {
    /// Clusters to include [default: all]
    #[arg(value_name = "CLUSTER")]
    clusters: Vec<String>,
    /// The same as the argument, as in `diff`; can be repeated
    #[arg(long, value_name = "CLUSTER")]
    cluster: Vec<String>,
}

impl ClusterArgs {
    /// Returns no name for all clusters.
    pub(crate) fn names(&self) -> Vec<String> {
        [self.clusters.as_slice(), &self.cluster].concat()
    }
}
