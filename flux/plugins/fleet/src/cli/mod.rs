//! The command line: arguments and help of all commands. This module only parses; `commands` does
//! the work.

mod schemas;
mod shared;

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum};

pub(crate) use schemas::SchemasArgs;
pub use shared::RepositoryArgs;
pub(crate) use shared::{
    ClusterArgs, DownloadArgs, KUBERNETES_VERSION, ReleaseArgs, RenderArgs, RenderReleases,
};

/// The commands for any Flux repository.
#[expect(missing_docs, reason = "the help of each command is on its arguments")]
#[derive(Debug, Subcommand)]
pub enum Command {
    Build(BuildArgs),
    Graph(GraphArgs),
    Diff(DiffArgs),
    Validate(ValidateArgs),
    Schemas(SchemasArgs),
    Doctor(DoctorArgs),
}

/// Print the objects that Flux would apply to each cluster.
///
/// Objects are grouped by Kustomization, in Flux' order. The objects of a Helm release are printed
/// after the HelmRelease, if helm and the chart are available on this machine. If a Kustomization
/// fails to build, the others are still printed, and the exit code is 1.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Print the objects of one cluster
  flux inferadb build staging-nyc1

  # List the images of one Helm release
  flux inferadb build --only HelmRelease/shop/web --download --output images

  # List the files that define and patch a Helm release
  flux inferadb build staging-nyc1 --only kube-prometheus-stack --output origins

  # Print all clusters as JSON, and read Secrets that are not in Git from a file
  flux inferadb build --vars ~/secrets.yaml --output json")]
pub struct BuildArgs {
    #[command(flatten)]
    pub(crate) clusters: ClusterArgs,
    /// Kustomization, ResourceSet or HelmRelease to show, including the created objects; can be
    /// repeated
    #[arg(long, value_name = "[[KIND/]NAMESPACE/]NAME")]
    pub(crate) only: Vec<String>,
    /// Output format: YAML documents, a JSON document that also contains errors, the images of
    /// all containers, or the files that each object came from, in the order of their use
    #[arg(long, short, value_enum, default_value_t = BuildOutput::Yaml)]
    pub(crate) output: BuildOutput,
    #[command(flatten)]
    pub(crate) releases: ReleaseArgs,
    #[command(flatten)]
    pub(crate) render: RenderArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum BuildOutput {
    Yaml,
    Json,
    Images,
    Origins,
}

/// Print the dependency graph of each cluster.
///
/// The graph shows Kustomizations and Helm releases. The links show which Kustomization creates
/// which, and the dependencies (`dependsOn`). The exit code is 1 if a Kustomization fails to build,
/// or if dependencies are missing or form a cycle.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Print the graphs of all clusters as trees
  flux inferadb graph

  # Draw the graph of one cluster
  flux inferadb graph staging-nyc1 --output svg > graph.svg")]
pub struct GraphArgs {
    #[command(flatten)]
    pub(crate) clusters: ClusterArgs,
    /// Output format. `svg` supports one cluster only
    #[arg(long, short, value_enum, default_value_t = GraphOutput::Text)]
    pub(crate) output: GraphOutput,
    #[command(flatten)]
    pub(crate) render: RenderArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum GraphOutput {
    Text,
    Mermaid,
    Dot,
    Svg,
}

/// Show what a change does to each cluster.
///
/// Compares the objects that Flux applies before and after the change. New findings of `validate`
/// and updates that the API server rejects come first. Deleted objects follow, starting with the
/// objects that hold data. Values of Secrets are masked. Changed files whose effect is unknown are
/// listed as not compared. Network access that the change opens or closes is listed after the
/// objects.
///
/// One revision, or `OLD...NEW`, shows what a merge would do: the comparison starts at the merge
/// base. Two revisions are compared as they are.
///
/// Exit codes: 1 for a new finding or a rejected update. Otherwise, 2 if something was not compared
/// or the command fails, 1 if there are changes and `--exit-code` is set, and else 0.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Show what merging the working tree into the main branch does
  flux inferadb diff main

  # Also compare charts and other sources, and download what both revisions need
  flux inferadb diff main --download

  # Show what merging a branch does, as a comment for a pull request
  flux inferadb diff main...topic --output markdown")]
pub struct DiffArgs {
    /// Old revision: a commit, branch or tag. Can also be `OLD...NEW` or `OLD..NEW`
    #[arg(value_name = "REVISION")]
    pub(crate) old: String,
    /// New revision: a commit, branch or tag [default: the working tree]
    #[arg(value_name = "REVISION")]
    pub(crate) new: Option<String>,
    /// Cluster to compare; can be repeated [default: all]
    #[arg(long = "cluster", value_name = "CLUSTER")]
    pub(crate) clusters: Vec<String>,
    /// Kustomization, ResourceSet or HelmRelease to show, including the created objects; can be
    /// repeated
    #[arg(long, value_name = "[[KIND/]NAMESPACE/]NAME")]
    pub(crate) only: Vec<String>,
    /// Output format
    #[arg(long, short, value_enum, default_value_t = DiffOutput::Terminal)]
    pub(crate) output: DiffOutput,
    /// Keep one comment with the report on the pull request, in GitHub Actions or GitLab CI. Needs
    /// $GITHUB_TOKEN or $GITLAB_TOKEN. Each NAME has its own comment
    #[arg(long, value_name = "NAME", num_args = 0..=1, require_equals = true, default_missing_value = "diff")]
    pub(crate) comment: Option<String>,
    /// Exit with code 1 if there are changes
    #[arg(long)]
    pub(crate) exit_code: bool,
    /// Rule of `validate` to skip; can be repeated
    #[arg(long, value_name = "RULE", value_delimiter = ',')]
    pub(crate) skip_rule: Vec<String>,
    /// List each network connection that opens or closes, instead of a summary
    #[arg(long)]
    pub(crate) connections: bool,
    /// Labels and annotations to ignore, or `''` for none [default: those that change with every
    /// version of a chart]
    #[arg(long, value_name = "KEY", value_delimiter = ',')]
    pub(crate) strip: Vec<String>,
    /// For `plan`: compare exactly this revision with the working tree after the edits on standard
    /// input, and print JSON that has the report of `--output` in `rendered`
    #[arg(long, hide = true, conflicts_with = "new")]
    pub(crate) for_plan: bool,
    #[command(flatten)]
    pub(crate) releases: ReleaseArgs,
    #[command(flatten)]
    pub(crate) render: RenderArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum DiffOutput {
    Terminal,
    Markdown,
    Json,
}

/// Check the objects of each cluster against a set of rules.
///
/// The rules cover builds, references, variables, versions, network policies and schemas. Each
/// finding names the file, the line and the next step. To waive a rule for an object, annotate the
/// object with `waive.inferadb.com/RULE: REASON`. The exit code is 1 if there are findings that are
/// not waived. With `--strict`, the exit code is 2 if `flux inferadb schemas` has not downloaded
/// the schemas.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Check all clusters, and list what could not be checked
  flux inferadb validate --not-checked

  # List the rules
  flux inferadb validate --rules")]
pub struct ValidateArgs {
    #[command(flatten)]
    pub(crate) clusters: ClusterArgs,
    /// Output format. `github` prints annotations for GitHub Actions
    #[arg(long, short, value_enum, default_value_t = ValidateOutput::Text)]
    pub(crate) output: ValidateOutput,
    /// Path template for JSON schemas, in kubeconform's format. Takes precedence over the JSON
    /// schemas of `flux inferadb schemas`
    #[arg(long, value_name = "TEMPLATE")]
    pub(crate) schema_location: Vec<String>,
    /// File or folder with additional CustomResourceDefinitions. If Flux applies a CRD for the same
    /// kind, that CRD is used instead. Takes precedence over the CRDs of `flux inferadb schemas`
    #[arg(long, value_name = "PATH")]
    pub(crate) crd_location: Vec<PathBuf>,
    /// Report a finding if an object has no schema, or if this plugin cannot evaluate a CEL rule of
    /// the object's CRD
    #[arg(long)]
    pub(crate) require_schemas: bool,
    /// Also check the strict rules. These rules are off by default, because healthy clusters often
    /// fail them. To always check these rules, set `strict: true` in `.flux-inferadb.yaml`
    #[arg(long)]
    pub(crate) strict: bool,
    /// Rule to skip; can be repeated. To always skip a rule, add the rule to `skip-rules` in
    /// `.flux-inferadb.yaml`
    #[arg(long, value_name = "RULE", value_delimiter = ',')]
    pub(crate) skip_rule: Vec<String>,
    /// List waived findings too, with the reasons
    #[arg(long)]
    pub(crate) waived: bool,
    /// List the objects that a rule could not check, with the reasons. JSON output always includes
    /// waived findings
    #[arg(long)]
    pub(crate) not_checked: bool,
    /// List the rules and exit
    #[arg(long)]
    pub(crate) rules: bool,
    #[command(flatten)]
    pub(crate) releases: ReleaseArgs,
    #[command(flatten)]
    pub(crate) render: RenderArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum ValidateOutput {
    Text,
    Json,
    Sarif,
    Github,
}

/// Check that this machine and the repository are ready for the other commands.
///
/// Prints a fix for each problem. The exit code is 1 if something is missing that the other
/// commands need.
#[derive(Args, Debug)]
pub struct DoctorArgs {
    #[command(flatten)]
    pub(crate) render: RenderArgs,
}
