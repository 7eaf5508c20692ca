//! Arguments of `new-region`.

use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clouds::ProviderType;
use inferadb_fleet::RepositoryArgs;

/// Add a region to an environment.
///
/// Writes the region's Terraform module, its values for the environment, and the folder of its
/// cluster. Then prints the steps that remain. Nothing is written if the region already exists or a
/// check fails.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Add London to staging
  flux inferadb new-region lon1 --provider aws --env staging

  # Show the changes first
  flux inferadb new-region lon1 --provider aws --env staging --dry-run")]
pub struct NewRegionArgs {
    /// Name of the region, such as `lon1`. It becomes part of the names of new cloud resources
    pub(crate) name: String,
    /// Cloud provider that has a template in terraform/regions/_template
    #[arg(long, value_parser = provider_types())]
    pub(crate) provider: ProviderType,
    /// Environment, which is a folder in terraform/environments
    #[arg(long = "env", value_name = "ENVIRONMENT")]
    pub(crate) environment: String,
    /// Region of the cloud provider [default: derived from NAME]
    #[arg(long, value_name = "REGION")]
    pub(crate) provider_region: Option<String>,
    /// Three availability zones [default: a, b and c of the region]
    #[arg(long, value_name = "ZONE,ZONE,ZONE", value_delimiter = ',')]
    pub(crate) zones: Vec<String>,
    /// AWS region for the secrets and buckets of a region on another cloud [default: derived from
    /// NAME]
    #[arg(long, value_name = "REGION")]
    pub(crate) aws_region: Option<String>,
    /// AWS region to copy backups to [default: a nearby region]
    #[arg(long, value_name = "REGION")]
    pub(crate) backup_replica_region: Option<String>,
    /// CIDR block of the network [default: an unused block]
    #[arg(long, value_name = "CIDR")]
    pub(crate) cidr: Option<String>,
    /// CIDR block of pods [default: an unused block, derived from `--cidr` if possible]
    #[arg(long, value_name = "CIDR")]
    pub(crate) pod_cidr: Option<String>,
    /// CIDR block of services [default: an unused block, derived from `--cidr` if possible]
    #[arg(long, value_name = "CIDR")]
    pub(crate) service_cidr: Option<String>,
    /// Print the changes as a patch, without writing them
    #[arg(long)]
    pub(crate) dry_run: bool,
    #[command(flatten)]
    pub(crate) repository: RepositoryArgs,
}

fn provider_types() -> impl TypedValueParser<Value = ProviderType> {
    PossibleValuesParser::new(ProviderType::ALL.iter().map(|cloud| cloud.as_str()))
        .try_map(|name| name.parse::<ProviderType>())
}
